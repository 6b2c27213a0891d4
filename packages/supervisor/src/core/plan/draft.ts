import { Layout } from "../layout.ts";
import {
  type ActualState,
  type Goal,
  LEAVING_MS,
  type Placement,
  type ProcessView,
  type Role,
  type SlotView,
  viewOf,
} from "../state.ts";
import type { VersionState } from "../version-state.ts";

/** One thing that the supervisor must do. */
export type Action =
  | { readonly kind: "start"; readonly process: Placement }
  | { readonly kind: "assign"; readonly id: number; readonly role: Exclude<Role, "retired"> }
  | { readonly kind: "retire"; readonly id: number }
  | { readonly kind: "removeSurplusSlots" }
  | { readonly kind: "requestTurn" }
  | { readonly kind: "endTurn" };

export type DraftProcess = { -readonly [Field in keyof ProcessView]: ProcessView[Field] };

/**
 * A plan that is being written. It collects actions, and applies each one to its own copy of the actual state, so that a rule sees
 * the effects of the rules before it.
 */
export class Draft extends Layout<DraftProcess, SlotView> {
  readonly actions: Action[] = [];
  readonly nowMs: number;
  readonly #extrasNotBeforeMs: number;
  #lastId: number;

  constructor(desired: Goal, actual: ActualState, nowMs: number) {
    super(desired, { ...actual, processes: actual.processes.map(viewOf) });
    this.nowMs = nowMs;
    this.#extrasNotBeforeMs = actual.extraBackoff.notBeforeMs;
    this.#lastId = actual.lastId;
  }

  /** The retired processes that still count as extra processes. */
  get leaving(): DraftProcess[] {
    return this.processes.filter(
      ({ role, retiredAtMs }) => role === "retired" && this.nowMs < retiredAtMs + LEAVING_MS,
    );
  }

  /** Returns the most extra processes that a version allows. */
  maxSurge({ spec }: VersionState): number {
    return spec.program.maxSurge ?? Math.ceil(this.desired.count / 2);
  }

  /** Returns how many further extra processes a version allows now. */
  roomFor(version: VersionState): number {
    const extraCount = this.withRole("successor", "canary", "standby").length + this.leaving.length;
    return Math.max(0, this.maxSurge(version) - extraCount);
  }

  /**
   * Whether a process of a version must wait, because it or an existing process is exclusive. Only the current processes of one
   * exclusive version can run together.
   * @param slot - given for a current process.
   */
  isBlocked(version: VersionState, slot?: SlotView): boolean {
    const isSibling = (other: DraftProcess): boolean =>
      slot !== undefined && other.slot !== slot.number && other.version.spec.id === version.spec.id;
    return this.processes.some((other) => (version.isExclusive || other.version.isExclusive) && !isSibling(other));
  }

  /** Whether an extra process of a version can start now, provided that there is room. */
  canStartExtra(version: VersionState): boolean {
    return this.nowMs >= this.#extrasNotBeforeMs && !this.isBlocked(version);
  }

  /** Starts a process in a role that is vacant in its slot. The number defaults to that of the slot. */
  start(
    slot: SlotView,
    { role, version, number = slot.number }: Pick<Placement, "role" | "version"> & { number?: number },
  ): void {
    const process = { id: ++this.#lastId, slot: slot.number, number, role, version };
    this.actions.push({ kind: "start", process });
    this.add({
      ...process,
      state: "starting",
      isLaunched: false,
      passesCheck: false,
      isOversized: false,
      retiredAtMs: Number.POSITIVE_INFINITY,
    });
  }

  /** Gives a process another role, and retires the process that has had this role in the slot. */
  assign(process: DraftProcess, role: Exclude<Role, "retired">): void {
    const holder = this.at(this.slots[process.slot - 1]!, role);
    if (holder !== undefined) this.retire(holder);
    this.actions.push({ kind: "assign", id: process.id, role });
    process.role = role;
  }

  retire(process: DraftProcess): void {
    this.actions.push({ kind: "retire", id: process.id });
    process.role = "retired";
    process.state = "draining";
    process.retiredAtMs = this.nowMs;
  }

  /** Removes the surplus slots, and retires their processes. */
  removeSurplusSlots(): void {
    for (const process of this.withRole("current", "successor", "canary", "standby")) {
      if (process.slot > this.desired.count) this.retire(process);
    }
    this.actions.push({ kind: "removeSurplusSlots" });
    this.slots = this.keptSlots;
  }

  requestTurn(): void {
    this.actions.push({ kind: "requestTurn" });
    this.turn = "waiting";
  }

  endTurn(): void {
    this.actions.push({ kind: "endTurn" });
    this.turn = "none";
  }
}
