import { type Head, NO_VERSION, type Version } from "@dister/deploy/internal/browser";
import type { LocalState } from "@dister/deploy/internal/instance";
import type { World } from "../applications/world.ts";
import { behaviorOfVersion, type Ledger } from "./ledger.ts";

/** A rollback that a machine has seen. */
interface SeenRollback {
  readonly to: Version;
  /** The `runId` of the version that the machine had taken for current. */
  readonly from: string;
  readonly acceptedMs: number;
  /** Whether the machine still knows of it after a crash. */
  isSaved: boolean;
}

/** The rules for the versions that one machine takes for current, saves, and starts. It outlasts each `dister run`. */
export class VersionRules {
  readonly #world: World;
  readonly #ledger: Ledger;
  readonly #name: string;
  /** When each local rollback was ordered, by the id of its order. */
  readonly #ordersMs = new Map<string, number>();
  /** The `runId` of each version that a local rollback has asked for. */
  readonly #ordered = new Set<string>();
  #rollback: SeenRollback | undefined;

  constructor(world: World, ledger: Ledger, name: string) {
    this.#world = world;
    this.#ledger = ledger;
    this.#name = name;
  }

  noteOrder(id: string, { runId }: Version): void {
    this.#ordersMs.set(id, this.#world.nowMs);
    this.#ordered.add(runId);
  }

  /** A new `dister run` knows only what was saved. */
  noteStart(): void {
    if (!this.#rollback?.isSaved) this.#rollback = undefined;
  }

  /** Called when a write of the state begins. Returns what to call if it succeeds. */
  noteWrite(): () => void {
    const rollback = this.#rollback;
    return () => {
      if (rollback !== undefined) rollback.isSaved = true;
    };
  }

  /** Returns the version of a rollback that the machine has seen, if that has rolled back a version, and nobody has stored it again. */
  rolledBackBy(runId: string): Version | undefined {
    const rollback = this.#rollback;
    if (rollback?.from !== runId) return undefined;
    return (this.#ledger.storedAtMs(runId) ?? 0) > rollback.acceptedMs ? undefined : rollback.to;
  }

  /** Called when the machine takes another head for current. */
  checkHead(before: Head, after: Head): void {
    const from = before.current.runId;
    const to = after.current;
    if (to.isAutoRollback && to.number !== before.current.number) this.#ledger.rejections.checkResult(this.#name, to);
    if (from === to.runId) return;
    const isOrdered = this.#ordersMs.has(after.history);
    const text = `${this.#name} goes from ${from} to ${to.runId}`;
    if (!isOrdered && this.rolledBackBy(to.runId))
      this.#world.fail("final-rollbacks", `${text}, which was rolled back`);
    if (!isOrdered && !this.#ledger.leads(before, after) && this.#ledger.decidedMs < this.#madeAtMs(before))
      this.#world.fail("kept-versions", `${text} in another history, although nobody has decided that`);
    if (isOrdered) this.#rollback = undefined;
    if (to.kind === "rollback") this.#rollback = { to, from, acceptedMs: this.#madeAtMs(after), isSaved: false };
  }

  /**
   * Called when the machine notes a version as the one to fall back on.
   * @param needsProof - false if it has nothing better, or runs no process.
   */
  checkWorked({ worked }: LocalState, needsProof: boolean): void {
    const { version } = worked[0]!;
    const { runId } = version;
    this.#world.count("saved versions");
    if (runId === NO_VERSION.runId || this.#ordered.has(runId)) return;
    if (this.#ledger.storedAtMs(runId) === undefined)
      this.#world.fail("trial-not-saved", `${this.#name} saves ${runId}, which was never stored`);
    if (needsProof && behaviorOfVersion(version).defect !== undefined && !this.#ledger.vouchedFor.has(runId))
      this.#world.fail("saved-version", `${this.#name} saves ${runId}, which has not served for long`);
  }

  #madeAtMs(head: Head): number {
    return this.#ledger.writtenAtMs(head) ?? this.#ordersMs.get(head.history)!;
  }
}
