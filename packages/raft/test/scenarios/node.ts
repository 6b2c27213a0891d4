import { ENTRY_KIND, type LogEntry, type LogPosition, type Membership, type NodeId, type Rng } from "@dister/types";
import { decodeMembership, type SnapshotHeader } from "@dister/types/internal";
import type { RaftOptions, Ready } from "../../src/internal.ts";
import { LoneCore } from "../lone-core.ts";
import { at } from "../messages.ts";
import { idOf, numberOf } from "./parse.ts";
import { type AppliedEntry, entryText, nameOf, OF_A_SNAPSHOT, printLog, printPosition } from "./print.ts";

/**
 * Returns the numbers of the script, otherwise a constant. By default a is the first node with an election timeout,
 * then b.
 */
class ScriptedRng implements Rng {
  readonly #usual: number;
  readonly draws: number[] = [];

  constructor(usual: number) {
    this.#usual = usual;
  }

  next(): number {
    return this.draws.shift() ?? this.#usual;
  }

  bytes(count: number): Uint8Array {
    return new Uint8Array(count);
  }
}

/** Contents of the disk of a node at the start of a transcript. */
export interface Disk {
  readonly entries: readonly LogEntry[];
  readonly term?: number;
  readonly vote?: NodeId;
  readonly commit?: number;
  readonly base?: LogPosition;
  /** Applied index of the state machine. */
  readonly applied?: number;
}

export interface NodeParts {
  readonly name: string;
  readonly bootstrap: Membership;
  readonly options: Partial<RaftOptions>;
  readonly onReady: (node: ScenarioNode, ready: Ready) => void;
  readonly disk?: Disk;
}

/** A node of a transcript: a core with its log and clock, and a state machine that records applied entries. */
export class ScenarioNode {
  readonly name: string;
  readonly id: NodeId;
  readonly rng: ScriptedRng;
  readonly lone: LoneCore;
  up = true;
  /** Writes wait for `store`. */
  diskHeld = false;
  applied: AppliedEntry[] = [];
  /** Applied membership. */
  membership: Membership;
  /** Entries passed to the state machine, but not applied yet. */
  applyingEntries: readonly LogEntry[] = [];
  /** Snapshot that is being received. */
  incoming: {
    readonly from: string;
    readonly header: SnapshotHeader;
    readonly applied: readonly AppliedEntry[];
  } | null = null;
  readonly #bootstrap: Membership;

  constructor({ name, bootstrap, options, onReady, disk = { entries: [] } }: NodeParts) {
    this.name = name;
    this.id = idOf(name);
    this.membership = bootstrap;
    this.#bootstrap = bootstrap;
    this.rng = new ScriptedRng(numberOf(name) / 10);
    const { applied: appliedIndex = disk.base?.index ?? 0, ...rest } = disk;
    if (disk.base !== undefined && disk.base.index > 0) this.applied = [{ position: disk.base, text: OF_A_SNAPSHOT }];
    for (const entry of disk.entries) if (entry.index <= appliedIndex) this.apply(entry);
    this.lone = new LoneCore({
      ...rest,
      number: numberOf(name),
      membership: this.membership,
      applied: this.appliedPosition,
      options,
      rng: this.rng,
      onReady: (ready) => onReady(this, ready),
    });
  }

  get appliedPosition(): LogPosition {
    return this.applied.at(-1)?.position ?? at(0, 0);
  }

  /** Applies an entry. */
  apply(entry: LogEntry): void {
    this.applied.push({ position: at(entry.index, entry.term), text: entryText(entry) });
    if (entry.kind === ENTRY_KIND.membership) this.membership = decodeMembership(entry.payload);
  }

  /** Restarts from durable data, with or without the applied state. */
  restart(forgetting: boolean): void {
    if (forgetting) {
      this.applied = [];
      this.membership = this.#bootstrap;
    }
    this.applyingEntries = [];
    this.incoming = null;
    this.diskHeld = false;
    this.up = true;
    this.lone.applying = true;
    this.lone.restart(this.appliedPosition, this.membership);
  }

  /** Returns the state of the node in one line. */
  get state(): string {
    if (!this.up) return "down";
    const { role, term, leader, durableIndex, commitIndex, appliedIndex, transferring, damaged } = this.lone.status;
    const { vote } = this.lone.hardState;
    const what = role === "follower" && leader !== null ? `follower of ${nameOf(leader)}` : role;
    const more = [
      ...(transferring ? [", transferring leadership"] : []),
      ...(damaged ? [", damaged log"] : []),
      ...(this.incoming === null ? [] : [", receiving a snapshot"]),
    ].join("");
    const positions = `durable ${durableIndex} commit ${commitIndex} applied ${appliedIndex}`;
    return `${what}${more}, term ${term} vote ${vote === null ? "-" : nameOf(vote)}; log ${this.#log}; ${positions}`;
  }

  get #log(): string {
    const { log } = this.lone;
    const base = log.base();
    const kept = log.lastIndex() < log.firstIndex() ? [] : log.read(log.firstIndex(), log.lastIndex(), 1e9);
    const parts = [...(base.index > 0 ? [`(${printPosition(base)})`] : []), printLog(kept)];
    return parts.filter((part) => part !== "").join(" ") || "-";
  }
}
