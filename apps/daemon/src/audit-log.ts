import type { AuditRecord } from "@dister/server";
import { type Output, openOutput } from "./logger.ts";

/**
 * The audit trail as JSON lines, in files or on standard output. Refusals have files of their own: any caller can cause them, and
 * must not be able to displace the lines of writes.
 */
export class AuditLog {
  readonly #calls: Output;
  readonly #refusals: Output;
  readonly #pending = new Map<Output, string>();

  /** @param folder - empty for standard output. */
  constructor(folder: string) {
    this.#calls = openOutput("audit", { folder });
    this.#refusals = openOutput("refused", { folder });
  }

  /** Writes the lines of one turn of the event loop together, at its end. */
  readonly add = ({ wallMs, isRefused, ...fields }: AuditRecord): void => {
    if (this.#pending.size === 0) setImmediate(() => this.#flush());
    const line = JSON.stringify({ level: "info", time: new Date(wallMs).toISOString(), ...fields, msg: "audit" });
    const output = isRefused ? this.#refusals : this.#calls;
    this.#pending.set(output, `${this.#pending.get(output) ?? ""}${line}\n`);
  };

  #flush(): void {
    for (const [output, lines] of this.#pending) output.write(lines);
    this.#pending.clear();
  }
}
