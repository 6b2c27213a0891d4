import type {
  Clock,
  LogEntry,
  Logger,
  LogPosition,
  LogStore,
  Member,
  Membership,
  NodeId,
  PeerAddress,
  Ports,
  Rng,
  StateMachine,
  Transport,
} from "@dister/types";
import type { CompactionOptions } from "./compactor.ts";
import type { RaftOptions } from "./core/options.ts";
import type { CoreStatus } from "./core/status.ts";
import type { RaftObserver } from "./observer.ts";
import type { ScrubOptions } from "./scrubber.ts";

/** Dependencies of a node: everything with side effects. */
export interface RaftComponents<R> {
  readonly log: LogStore;
  readonly stateMachine: StateMachine<R>;
  readonly transport: Transport;
  /** Default: the clock of the system. */
  readonly clock?: Clock;
  /** Default: the random numbers of the system. */
  readonly rng?: Rng;
  /** Default: no log. */
  readonly logger?: Logger;
  /** Runs a function after pending input is handled; by default `setImmediate`. */
  readonly defer?: (run: () => void) => void;
}

/** A member as a caller describes it. By default, it is a server that votes, and its name is its id. */
export interface GivenMember extends Pick<Member, "id">, Partial<Pick<Member, "name" | "role" | "voter">> {
  readonly address: { readonly host: string; readonly ports: Pick<Ports, "raft" | "repl"> & { readonly api?: number } };
}

/** A membership as a caller describes it, with the members in any order. */
export interface GivenMembership extends Pick<Membership, "stateVersion"> {
  readonly members: readonly GivenMember[];
}

export interface RaftNodeOptions<R> {
  readonly id: NodeId;
  /** Initial membership of a new cluster; empty on a node that joins. */
  readonly bootstrapMembership: GivenMembership;
  /**
   * By default, the node tells the transport the address of every member. Set this to false if you find the addresses in
   * another way, and call `transport.setPeer` yourself.
   */
  readonly connectsToMembers?: boolean;
  /** Returns the address of a node that has connected to this node, so that it gets replies even if it is not a known member. */
  readonly addressOf?: (id: NodeId) => PeerAddress | undefined;
  readonly raft?: Partial<RaftOptions>;
  readonly compaction?: Partial<CompactionOptions>;
  readonly scrub?: Partial<ScrubOptions>;
  /**
   * Decides whether to accept messages and snapshots from a node outside the known memberships. It can be a foreign
   * node, or a member that joined while this node was offline. By default, all are accepted.
   */
  readonly acceptsUnknown?: (from: NodeId, membership: Membership) => boolean;
  /** Throws for an invalid command, so that it never gets into the log. `proposeAll` leaves this check to its `prepare`. */
  readonly checkCommand?: (payload: Uint8Array) => void;
  /** True for a command that erases data from the state. Soon after it is applied, the log and the snapshots from before it are removed. */
  readonly isPurge?: (payload: Uint8Array) => boolean;
  /** Called with applied entries and their results, in order. Must not throw. */
  readonly onApplied?: (entries: readonly LogEntry[], results: readonly (R | undefined)[]) => void;
  /** Called when role, term, leader, or membership changes. Must not throw. */
  readonly onStatus?: (status: CoreStatus) => void;
  /** Called when a snapshot has replaced the state. */
  readonly onRestored?: (position: LogPosition) => void;
  /** Called once when the node has stopped after a failed disk, database, or assertion. Default: a warning of the process. */
  readonly onFatal?: (error: unknown) => void;
  /** Receives events for metrics. */
  readonly observer?: RaftObserver;
}
