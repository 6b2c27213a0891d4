import type { Client, KeyHistory, WriteOptions } from "@dister/client";
import { DisterError, type KvRecord } from "@dister/types";
import { createTwoFilesPatch } from "diff";
import { done, type Reply } from "../output.ts";
import { firstCharacters, formatTable } from "../table.ts";

const SHOWN_CHARACTERS = 60;

/** The current value and the earlier ones, newest first. */
export async function showHistory(client: Client, key: string): Promise<Reply> {
  const { current, versions } = await readHistory(client, key);
  const rows = [
    ...(current === null ? [] : [[String(current.modifyIndex), "now", shortened(current)]]),
    ...versions.map((version) => [String(version.modifyIndex), version.until, shortened(version)]),
  ];
  const columns = [{ title: "INDEX" }, { title: "UNTIL" }, { title: "VALUE" }];
  return { data: { current, versions }, text: formatTable(columns, rows) };
}

/** The changes from an earlier value to the current one, as a patch. */
export async function showDifference(client: Client, key: string, index: number | undefined): Promise<Reply> {
  const { current, versions } = await readHistory(client, key);
  const old = versionAt(versions, key, index);
  const [from, to] = [`${key} (index ${old.modifyIndex})`, current === null ? "deleted" : `${key} (now)`];
  const text = createTwoFilesPatch(from, to, old.value, current?.value ?? "")
    .replace(/^=+\n/, "")
    .trimEnd();
  return { data: { from: old, to: current }, text };
}

/** Writes an earlier value again, unless the key has changed in the meantime. */
export async function rollBack(
  client: Client,
  { key, index }: { readonly key: string; readonly index: number | undefined },
  write: WriteOptions,
): Promise<Reply> {
  const { current, versions } = await readHistory(client, key);
  const { value, encoding, flags } = versionAt(versions, key, index);
  const condition = current === null ? { ifAbsent: true } : { ifModifyIndex: current.modifyIndex };
  return done(
    await client.kv.set(key, value, { ...write, ...condition, ...(encoding && { encoding }), ...(flags && { flags }) }),
  );
}

async function readHistory(client: Client, key: string): Promise<KeyHistory> {
  const history = await client.kv.history(key);
  if (history.current === null && history.versions.length === 0) throw new DisterError("DISTER_ERR_KEY_NOT_FOUND");
  return history;
}

/** @throws DisterError `DISTER_ERR_INVALID` if the cluster does not keep the version. */
function versionAt(versions: KeyHistory["versions"], key: string, index: number | undefined): KvRecord {
  const found = index === undefined ? versions[0] : versions.find(({ modifyIndex }) => modifyIndex === index);
  if (found !== undefined) return found;
  const allowed = versions.length === 0 ? "a key with earlier values" : "an index of dister kv history";
  throw new DisterError("DISTER_ERR_INVALID", { field: "index", got: index ?? `none for ${key}`, allowed });
}

function shortened({ value }: KvRecord): string {
  return firstCharacters(value, SHOWN_CHARACTERS);
}
