// `dister kv purge`, and the option `--purge` of the commands that replace or delete values.

import type { Client, WriteOptions } from "@dister/client";
import { countText } from "@dister/model/text";
import { repeatable } from "../session/repeatable.ts";
import type { Io } from "../terminal/io.ts";
import { type Reply, warn } from "../terminal/output.ts";
import { printable } from "../terminal/table.ts";

export const PURGE = ["--purge", "Then erase all earlier versions, so that no rollback can return to them"] as const;

export const COPIES_REMAIN = "Copies remain in older backups. If a password has leaked, change it.";

/** Erases the earlier versions of keys. */
export async function purgeKeys(client: Client, keys: readonly string[], write: WriteOptions = {}) {
  const data = await client.kv.purge(keys, write);
  const erased = `erased ${countText(data.changed, "earlier version")} of ${printable(keys.join(", "))} from the history`;
  return {
    data,
    text:
      data.changed === 0
        ? erased
        : `${erased}; a rollback to an erased version is no longer possible\n${COPIES_REMAIN}`,
  };
}

/**
 * Erases the earlier versions of the keys that a command has changed, and adds the outcome to that command's `reply`. Does
 * nothing if the command has failed.
 */
export async function purgeAfter(reply: Reply, client: Client, keys: readonly string[], io: Io): Promise<Reply> {
  if (reply.exitCode) return reply;
  const { data, text } = await repeatable(purgeKeys(client, keys)).catch((error: unknown) => {
    warn(io, 'the change is stored, but the purge failed; erase the earlier versions with "dister kv purge"');
    throw error;
  });
  return { ...reply, data: { ...(reply.data as object), erased: data.changed }, text: `${reply.text}\n${text}` };
}
