import type { AuditView } from "@dister/types";
import type { AuditRecord } from "./request-auth.ts";

const RECORDS_MAX = 500;

type Entry = Omit<AuditView, "time"> & { readonly wallMs: number; readonly sequence: number };

/** The newest audit records in memory. Denials have their own ring: any caller can cause them, and must not displace writes. */
export class RecentAudit {
  readonly #refused = { entries: [] as Entry[], count: 0 };
  readonly #others = { entries: [] as Entry[], count: 0 };

  add({ wallMs, token, address, call, names: parts, omitted = 0, grants, outcome, isRefused }: AuditRecord): void {
    // Copies, because a part of a string retains the whole request body.
    const names = parts.map((name) => Buffer.from(name).toString());
    const sequence = this.#refused.count + this.#others.count;
    const ring = isRefused ? this.#refused : this.#others;
    ring.entries[ring.count++ % RECORDS_MAX] = {
      sequence,
      wallMs,
      token,
      address,
      call,
      names,
      omitted,
      ...(grants && { grants }),
      outcome,
    };
  }

  newestFirst(): AuditView[] {
    return [...this.#refused.entries, ...this.#others.entries]
      .sort((a, b) => b.sequence - a.sequence)
      .map(({ sequence: _sequence, wallMs, ...fields }) => ({ time: new Date(wallMs).toISOString(), ...fields }));
  }
}
