import { decodeCommand } from "@dister/store";
import type { Command, CommandOutcome, LogEntry } from "@dister/types";
import { ANONYMOUS, type StoredRule, type Token } from "@dister/types/internal";
import type { Process } from "../simulation/process.ts";
import { hasEffect } from "./17-write-outcomes.ts";
import type { Invariant } from "./invariant.ts";

/** Prefix of the keys that are written with tokens. A value starts with the id of its token, or `anonymous`, and a space. */
export const GUARDED_PREFIX = "t/";

/**
 * A write is applied only if its token exists at its position in the log, and its rules there allow it. Tokens and roles are
 * derived from the log, without the code that is tested.
 */
export class AuthorizedWrites implements Invariant {
  readonly name = "19-authorized-writes";
  readonly #tokens = new Map<string, Token>();
  readonly #roles = new Map<string, readonly StoredRule[]>();
  #lastIndex = 0;

  applied(_process: Process, entries: readonly LogEntry[], outcomes: readonly (CommandOutcome | undefined)[]): void {
    for (const [at, entry] of entries.entries()) {
      if (entry.index <= this.#lastIndex) continue;
      this.#lastIndex = entry.index;
      if (hasEffect(entry, outcomes[at])) this.#apply(decodeCommand(entry.payload).command);
    }
  }

  #apply(command: Command): void {
    if (command.type === "tokenAdd") this.#tokens.set(command.token.id, command.token);
    if (command.type === "tokenDelete") for (const id of command.ids) this.#tokens.delete(id);
    if (command.type === "roleSet") this.#roles.set(command.role.name, command.role.rules);
    if (command.type !== "kvSet" || this.#tokens.size === 0) return;
    for (const [key, value] of command.pairs) {
      if (key.startsWith(GUARDED_PREFIX)) this.#assertAllowed(key, value.split(" ")[0]!);
    }
  }

  #assertAllowed(key: string, caller: string): void {
    const token = caller === ANONYMOUS ? { rules: [], roles: [ANONYMOUS] } : this.#tokens.get(caller);
    if (token === undefined) throw new Error(`the revoked token ${caller} wrote ${key} at ${this.#lastIndex}`);
    const rules = [...token.rules, ...token.roles.flatMap((name) => this.#roles.get(name) ?? [])];
    if (rules.some((rule) => `kv:write ${key}`.startsWith(rule) || rule === `kv:write=${key}`)) return;
    throw new Error(`${caller} wrote ${key} at ${this.#lastIndex} with the rules [${rules.join(", ")}]`);
  }
}
