// Checks the arguments of `RaftNode`, and adds their defaults. Everything here throws `DISTER_ERR_INVALID`.

import {
  DisterError,
  isDisterError,
  LIMITS,
  type LogEntry,
  type Member,
  type Membership,
  NO_LOGGER,
  ROLE,
} from "@dister/types";
import { membershipOf, stateVersionOf } from "@dister/types/internal";
import {
  type ArgumentCheck,
  accepts,
  CONTRACT_CHECKS,
  checkArray,
  checkBoolean,
  checkBytes,
  checkFunction,
  checkHexId,
  invalidArgument,
  TIMER_MS_MAX,
  withDefaults,
} from "@dister/types/internal/arguments";
import { systemClock, systemRng } from "@dister/types/system";
import { COMPACTION_DEFAULTS, type CompactionOptions } from "./compactor.ts";
import { type RaftOptions, raftOptions } from "./core/options.ts";
import { checkMembership } from "./identity/membership-check.ts";
import type { GivenMember, GivenMembership, RaftComponents, RaftNodeOptions } from "./node-options.ts";
import { NO_OBSERVER } from "./observer.ts";
import { SCRUB_DEFAULTS, type ScrubOptions } from "./scrubber.ts";

/** The components of a node, with all defaults. */
export type NodeParts<R> = { readonly [Name in keyof RaftComponents<R>]-?: NonNullable<RaftComponents<R>[Name]> };

/** The options of a node, with all defaults. */
export interface NodeSettings<R> extends RaftNodeOptions<R> {
  readonly bootstrapMembership: Membership;
  readonly raft: RaftOptions;
  readonly compaction: CompactionOptions;
  readonly scrub: ScrubOptions;
  readonly onFatal: (error: unknown) => void;
}

const { optional } = accepts;
const checkAmount = optional(accepts.number(0, Number.POSITIVE_INFINITY));

const checkComponents = accepts.fields<RaftComponents<unknown>>({
  log: CONTRACT_CHECKS.log,
  stateMachine: CONTRACT_CHECKS.stateMachine,
  transport: CONTRACT_CHECKS.transport,
  clock: optional(CONTRACT_CHECKS.clock),
  rng: optional(CONTRACT_CHECKS.rng),
  logger: optional(CONTRACT_CHECKS.logger),
  defer: optional(checkFunction),
});

export const checkCompaction: ArgumentCheck = accepts.fields<CompactionOptions>({
  checkpointEntries: optional(accepts.integer(1)),
  checkpointBytes: checkAmount,
  keepEntries: optional(accepts.integer()),
  keepBytes: checkAmount,
  holdEntries: optional(accepts.integer()),
  holdBytes: checkAmount,
});

const checkOptions = accepts.fields<RaftNodeOptions<unknown>>({
  id: checkHexId,
  bootstrapMembership: checkMembership,
  connectsToMembers: optional(checkBoolean),
  raft: (_field, value) => void raftOptions(value as RaftOptions),
  compaction: optional(checkCompaction),
  scrub: optional(
    accepts.fields<ScrubOptions>({
      scrubBytes: optional(accepts.integer(1)),
      scrubPauseMs: optional(accepts.number(0, TIMER_MS_MAX)),
    }),
  ),
  addressOf: optional(checkFunction),
  acceptsUnknown: optional(checkFunction),
  checkCommand: optional(checkFunction),
  isPurge: optional(checkFunction),
  onApplied: optional(checkFunction),
  onStatus: optional(checkFunction),
  onRestored: optional(checkFunction),
  onFatal: optional(checkFunction),
  observer: optional(accepts.methods(...Object.keys(NO_OBSERVER))),
});

export function partsOf<R>(components: RaftComponents<R>): NodeParts<R> {
  checkComponents("components", components);
  const defer = (run: () => void): void => void setImmediate(run);
  return withDefaults({ clock: systemClock, rng: systemRng, logger: NO_LOGGER, defer }, components);
}

export function settingsOf<R>(options: RaftNodeOptions<R>): NodeSettings<R> {
  checkOptions("options", options);
  const bootstrapMembership = completeMembership("options.bootstrapMembership", options.bootstrapMembership);
  checkInitialMembers(bootstrapMembership);
  return {
    ...options,
    bootstrapMembership,
    raft: raftOptions(options.raft),
    compaction: withDefaults(COMPACTION_DEFAULTS, options.compaction),
    scrub: withDefaults(SCRUB_DEFAULTS, options.scrub),
    onFatal:
      options.onFatal ?? ((error) => process.emitWarning(`Raft node ${options.id} has stopped: ${String(error)}`)),
  };
}

/** Sorts the members, and adds the fields that they lack. */
export function completeMembership(field: string, given: GivenMembership): Membership {
  checkMembership(field, given);
  return membershipOf(given.members.map(completeMember), stateVersionOf(given as Membership));
}

function completeMember({
  id,
  name = id,
  role = ROLE.server,
  voter = role === ROLE.server,
  address,
}: GivenMember): Member {
  const { raft, repl, api = 0 } = address.ports;
  return { id, name, role, voter, address: { host: address.host, ports: { raft, repl, api } } };
}

/** Refuses initial members that could never elect a leader, or that could not be stored. */
function checkInitialMembers({ members }: Membership): void {
  const isDistinct = new Set(members.map(({ id }) => id)).size === members.length;
  const hasVoter = members.some(({ voter }) => voter);
  if (members.length === 0 || (isDistinct && hasVoter && members.length <= LIMITS.membersMax)) return;
  const allowed = `no members, or up to ${LIMITS.membersMax} with distinct ids and at least one voter`;
  throw invalidArgument("options.bootstrapMembership.members", members, allowed);
}

/** Returns the command if the application's `checkCommand` accepts it. The followers would refuse any other command. */
export function checkedCommand(payload: Uint8Array, check: ((payload: Uint8Array) => void) | undefined): Uint8Array {
  checkBytes("payload", payload);
  try {
    check?.(payload);
  } catch (cause) {
    const details = {
      field: "payload",
      got: `a refused command (${String(cause)})`,
      allowed: "one that checkCommand accepts",
    };
    throw new DisterError("DISTER_ERR_INVALID", details, { cause });
  }
  return payload;
}

/**
 * Converts all payloads before the first is appended, so that an unexpected exception of `prepare` leaves the log unchanged.
 * @returns for each payload its bytes, or the error with which `prepare` has rejected it.
 */
export function prepareAll<Payload>(
  payloads: readonly Payload[],
  prepare: (payload: Payload) => Uint8Array,
): (Uint8Array | DisterError)[] {
  checkArray("payloads", payloads);
  checkFunction("prepare", prepare);
  const prepared: (Uint8Array | DisterError)[] = [];
  for (const payload of payloads) {
    let bytes: Uint8Array;
    try {
      bytes = prepare(payload);
    } catch (error) {
      if (!isDisterError(error)) throw error;
      prepared.push(error);
      continue;
    }
    checkBytes("result of prepare", bytes);
    prepared.push(bytes);
  }
  return prepared;
}

/** Checks what a state machine has returned for a batch of entries. */
export function checkResults(results: unknown, entries: readonly LogEntry[]): void {
  if (Array.isArray(results) && results.length === entries.length) return;
  throw invalidArgument("result of stateMachine.apply", results, "an array with one result for each entry");
}
