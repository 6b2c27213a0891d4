import type { ChangeEvent, LeaseId, LogId } from "@dister/types";
import type { Process } from "../simulation/process.ts";
import type { Invariant } from "./invariant.ts";

/** Each token of a lock belongs to one lease, and later holders have higher tokens. */
export class OneLockHolder implements Invariant {
  readonly name = "16-one-lock-holder";
  /** The lease of each token, by lock. */
  readonly #holders = new Map<string, Map<LogId, LeaseId>>();
  /** Last token that each process has reported, by lock. */
  readonly #lastTokens = new Map<Process, Map<string, LogId>>();

  streamReset(process: Process): void {
    this.#lastTokens.delete(process);
  }

  changed(process: Process, event: ChangeEvent): void {
    if (event.type !== "lock") return;
    const [holder, ...waiting] = event.lock?.claims ?? [];
    if (waiting.some(({ token }) => token > 0)) throw new Error(`lock ${event.name} has two holders`);
    if (holder === undefined || holder.token === 0) return;
    const { token, lease } = holder;
    const holders = this.#holders.get(event.name) ?? new Map<LogId, LeaseId>();
    this.#holders.set(event.name, holders.set(token, holders.get(token) ?? lease));
    if (holders.get(token) !== lease) throw new Error(`token ${token} of lock ${event.name} has two leases`);
    const lastTokens = this.#lastTokens.get(process) ?? new Map<string, LogId>();
    const last = lastTokens.get(event.name) ?? 0;
    if (token < last) throw new Error(`lock ${event.name} has token ${token} after ${last}`);
    this.#lastTokens.set(process, lastTokens.set(event.name, token));
  }
}
