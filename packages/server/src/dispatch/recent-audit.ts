import { isDeepStrictEqual } from "node:util";
import type { AuditView } from "@dister/types/internal";
import type { AuditRecord } from "./request-auth.ts";

const LIST_ENTRIES_MAX = 500;
const ENTRIES_MAX = 2_000;

interface Entry extends Pick<AuditRecord, "wallMs"> {
  readonly fields: Omit<AuditView, "time" | "count">;
  readonly logId: AuditRecord["logId"];
  readonly sequence: number;
  readonly count: number;
}

/**
 * Keeps the newest audit records in memory. Each token name has one list for its refused calls and one for its other calls, so a
 * busy caller displaces only its own records. All callers without a valid token count as one caller. When the total limit is
 * reached, the longest list loses its oldest record.
 */
export class RecentAudit {
  readonly #lists = new Map<string, Entry[]>();
  #sequence = 0;
  #size = 0;

  add(record: AuditRecord): void {
    const { wallMs, token, tokenName = "", address, call, omitted = 0, grants, outcome, isRefused, logId } = record;
    // Copy the names, because a substring would keep the whole request body in memory.
    const names = record.names.map((name) => Buffer.from(name).toString());
    const fields = { token, address, call, names, omitted, ...(grants && { grants }), outcome };
    const listName = `${isRefused} ${tokenName}`;
    const list = this.#lists.getOrInsertComputed(listName, () => []);
    const isRepeat = list.at(-1)?.logId === logId && isDeepStrictEqual(list.at(-1)?.fields, fields);
    const count = isRepeat ? list.pop()!.count + 1 : 1;
    list.push({ wallMs, fields, logId, sequence: this.#sequence++, count });
    if (isRepeat) return;
    if (list.length > LIST_ENTRIES_MAX) list.shift();
    else if (this.#size < ENTRIES_MAX) this.#size++;
    else this.#shortenLongest();
  }

  newestFirst(): AuditView[] {
    return [...this.#lists.values()]
      .flat()
      .sort((a, b) => b.sequence - a.sequence)
      .map(({ wallMs, fields, count }) => ({
        time: new Date(wallMs).toISOString(),
        ...fields,
        ...(count > 1 && { count }),
      }));
  }

  #shortenLongest(): void {
    const [name, list] = [...this.#lists].reduce((longest, one) => (one[1].length > longest[1].length ? one : longest));
    list.shift();
    if (list.length === 0) this.#lists.delete(name);
  }
}
