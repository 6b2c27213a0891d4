import {
  type ActualState,
  CRASH_LOOP_FAILURES,
  type Goal,
  type ProcessView,
  type Role,
  type SlotView,
  type TurnState,
} from "./state.ts";

/** Looks up processes by slot and role, and compares them with the goal. The plan, the routing, and the status all use it. */
export class Layout<Process extends ProcessView, Slot extends SlotView> {
  readonly desired: Goal;
  readonly processes: Process[] = [];
  slots: readonly Slot[];
  turn: TurnState;
  readonly #bySlot = new Map<number, Process[]>();

  constructor(desired: Goal, { processes, slots, turn }: ActualState<Process, Slot>) {
    this.desired = desired;
    this.slots = slots;
    this.turn = turn;
    for (const process of processes) this.add(process);
  }

  get keptSlots(): Slot[] {
    return this.slots.slice(0, this.desired.count);
  }

  /** Whether a slot is outdated or surplus, or an exclusive process is being replaced. */
  get isChanging(): boolean {
    const hasSurplus = this.slots.length > this.desired.count;
    return hasSurplus || this.turn !== "none" || this.slots.some((slot) => this.isOutdated(slot));
  }

  /** Returns the process that has a role in a slot. */
  at({ number }: SlotView, role: Exclude<Role, "retired">): Process | undefined {
    return this.#bySlot.get(number)?.find((process) => process.role === role);
  }

  /** Returns the processes that have one of these roles, in the order of their slots. */
  withRole(...roles: Exclude<Role, "retired">[]): Process[] {
    return this.slots.flatMap((slot) => roles.flatMap((role) => this.at(slot, role) ?? []));
  }

  /** Whether the current process of a slot must be replaced: for its version, its number, or its memory. */
  isOutdated(slot: SlotView): boolean {
    const { target } = this.desired;
    const current = this.at(slot, "current");
    if (target === undefined || current === undefined) return false;
    return current.version !== target || current.number !== slot.number || current.isOversized;
  }

  /** Whether a slot is empty, or its current process is starting. */
  isPending(slot: SlotView): boolean {
    const current = this.at(slot, "current");
    return current === undefined || current.state === "starting";
  }

  /** Whether a slot waits for a process that will probably work. */
  isExpecting(slot: SlotView): boolean {
    return this.isPending(slot) && slot.backoff.failedStartCount < CRASH_LOOP_FAILURES;
  }

  protected add(process: Process): void {
    this.processes.push(process);
    this.#bySlot.getOrInsert(process.slot, []).push(process);
  }
}
