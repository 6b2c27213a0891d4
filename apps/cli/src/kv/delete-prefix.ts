import type { Client } from "@dister/client";
import { countText } from "@dister/model/text";
import { repeatable } from "../session/repeatable.ts";
import { confirm } from "../terminal/confirm.ts";
import { usageError } from "../terminal/failure.ts";
import type { Io } from "../terminal/io.ts";
import { done, type Reply } from "../terminal/output.ts";
import { Progress } from "../terminal/progress.ts";

export interface DeletePrefixOptions {
  readonly prefix: string;
  /** Skip the confirmation. */
  readonly yes?: boolean;
}

/** Deletes all keys with a prefix, one page at a time. If they all fit in one page, the deletion is atomic. */
export async function deletePrefix(
  client: Client,
  { prefix, yes = false }: DeletePrefixOptions,
  io: Pick<Io, "stdin" | "stderr">,
): Promise<Reply> {
  let page = await client.kv.page(prefix);
  if (!yes) assertMeant(prefix, page.items);
  const count = `${page.next === null ? "" : "more than "}${countText(page.items.length, "key")}`;
  if (!yes && page.items.length > 0) await confirm(`Delete ${count} with the prefix ${JSON.stringify(prefix)}?`, io);
  const progress = new Progress(io);
  let changed = 0;
  try {
    for (;;) {
      const isLast = page.next === null;
      // The last batch deletes by prefix, so that it includes keys that were created in the meantime.
      const then = isLast
        ? ([{ op: "deletePrefix", prefix }] as const)
        : page.items.map(({ key }) => ({ op: "delete", key }) as const);
      const result = await repeatable(client.txn({ then }));
      changed += result.changed;
      if (isLast) return { ...done({ logId: result.logId, changed }), text: `deleted ${countText(changed, "key")}` };
      progress.show(`deleted ${countText(changed, "key")}`);
      page = await client.kv.page(prefix);
    }
  } catch (error) {
    progress.end();
    if (changed > 0) io.stderr.write(`deleted ${countText(changed, "key")}; repeat the command to continue\n`);
    throw error;
  } finally {
    progress.end();
  }
}

/** Refuses a prefix such as `shop` if it matches both the directory `shop/` and other keys, such as `shopping`. */
function assertMeant(prefix: string, items: readonly { readonly key: string }[]): void {
  const isInDirectory = ({ key }: { readonly key: string }): boolean => key.startsWith(`${prefix}/`);
  const other = items.find((item) => !isInDirectory(item));
  if (prefix === "" || prefix.endsWith("/") || other === undefined || !items.some(isInDirectory)) return;
  throw usageError(
    `the prefix ${prefix} also matches ${other.key}. Write ${prefix}/ for the directory, or add --yes to delete both`,
  );
}
