import type { Client, KeyHistory, KvRecord, WriteOptions } from "@dister/client";
import { DisterError } from "@dister/types";
import { createTwoFilesPatch } from "diff";
import { done, type Reply } from "../output.ts";
import { firstCharacters, formatTable } from "../table.ts";
import { keyNotFound } from "./kv.ts";
import { encoded } from "./value.ts";

const SHOWN_CHARACTERS = 60;

/** The current value and the earlier ones, newest first. */
export async function showHistory(client: Client, key: string): Promise<Reply> {
  const { current, versions } = await readHistory(client, key);
  const rows = [
    ...(current === null ? [] : [[String(current.modifyIndex), "now", shortened(current)]]),
    ...versions.map((version) => [String(version.modifyIndex), version.until, shortened(version)]),
  ];
  const columns = [{ title: "INDEX" }, { title: "UNTIL" }, { title: "VALUE" }];
  return {
    data: { current: current && encoded(current), versions: versions.map(encoded) },
    text: formatTable(columns, rows),
  };
}

/** The changes from an earlier value to the current one, as a patch. */
export async function showDifference(client: Client, key: string, index: number | undefined): Promise<Reply> {
  const { current, versions } = await readHistory(client, key);
  const [old, now] = [encoded(versionAt(versions, key, index)), current && encoded(current)];
  const [from, to] = [`${key} (index ${old.modifyIndex})`, current === null ? "deleted" : `${key} (now)`];
  const text = createTwoFilesPatch(from, to, old.value, now?.value ?? "")
    .replace(/^=+\n/, "")
    .trimEnd();
  return { data: { from: old, to: now }, text };
}

/** Writes an earlier value again, unless the key has changed in the meantime. */
export async function rollBack(
  client: Client,
  { key, index }: { readonly key: string; readonly index: number | undefined },
  write: WriteOptions,
): Promise<Reply> {
  const { current, versions } = await readHistory(client, key);
  const { value, flags } = versionAt(versions, key, index);
  const condition = current === null ? { ifAbsent: true } : { ifModifyIndex: current.modifyIndex };
  return done(await client.kv.set(key, value, { ...write, ...condition, ...(flags && { flags }) }));
}

async function readHistory(client: Client, key: string): Promise<KeyHistory> {
  const history = await client.kv.history(key);
  if (history.current === null && history.versions.length === 0) throw keyNotFound(key);
  return history;
}

/** @throws DisterError `DISTER_ERR_INVALID` if the cluster does not keep the version. */
function versionAt(versions: KeyHistory["versions"], key: string, index: number | undefined): KvRecord {
  const found = index === undefined ? versions[0] : versions.find(({ modifyIndex }) => modifyIndex === index);
  if (found !== undefined) return found;
  const allowed = versions.length === 0 ? "a key with earlier values" : "an index of dister kv history";
  throw new DisterError("DISTER_ERR_INVALID", { field: "index", got: index ?? `none for ${key}`, allowed });
}

function shortened(record: KvRecord): string {
  return firstCharacters(encoded(record).value, SHOWN_CHARACTERS);
}
