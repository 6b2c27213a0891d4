import type { Client, KeyHistory, KvRecord, SetOptions } from "@dister/client";
import { betweenVersions } from "@dister/model/keys";
import { DisterError } from "@dister/types";
import { usageError } from "../terminal/failure.ts";
import type { Io } from "../terminal/io.ts";
import { done, type Reply } from "../terminal/output.ts";
import { formatTable, shortened } from "../terminal/table.ts";
import { sinceText } from "../terminal/units.ts";
import { shownDifference, showsValues } from "./difference.ts";
import { type ShowFlag, shownRecord, shownText } from "./hidden.ts";
import { keyNotFound, setKeeping } from "./kv.ts";
import { encoded } from "./value.ts";

const SHOWN_CHARACTERS = 60;

interface Version {
  readonly key: string;
  /** The `modifyIndex` of the version; by default, the most recent earlier version. */
  readonly index: number | undefined;
}

type Row = Pick<KvRecord, "modifyIndex" | "author" | "message"> & { readonly value: string };

/** Lists the current value of a key, its earlier values, and the deletions between them, newest first. */
export async function showHistory(client: Client, key: string, flag: ShowFlag): Promise<Reply> {
  const { current, versions } = await readHistory(client, key);
  const records = current === null ? versions : [current, ...versions];
  // A version records only when it was replaced. That is also the time of the next version, or of the deletion.
  const times = new Map<number, string>();
  const deleted: Row[] = [];
  for (const [at, version] of versions.entries()) {
    const { untilIndex, until, deletedBy: author } = version;
    const next = versions[at - 1] ?? current ?? undefined;
    const between = betweenVersions(version, next);
    times.set(between === "nothing" ? next!.modifyIndex : untilIndex, until);
    if (between === "deletion")
      deleted.push({ modifyIndex: untilIndex, value: "(deleted)", ...(author && { author }) });
  }
  const written = records.map((record): Row => ({ ...record, value: shownText(record, flag, records) }));
  const all = [...written, ...deleted];
  const fields = (["author", "message"] as const).filter((field) => all.some((row) => field in row));
  const rows = all
    .sort((a, b) => b.modifyIndex - a.modifyIndex)
    .map((row) => [
      String(row.modifyIndex),
      sinceText(times.get(row.modifyIndex)),
      ...fields.map((field) => shortValue(row[field] ?? "-")),
      shortValue(row.value),
    ]);
  const columns = ["index", "written", ...fields, "value"].map((title) => ({ title: title.toUpperCase() }));
  const shown = (record: KvRecord) => shownRecord(record, flag, records);
  return {
    data: { current: current && shown(current), versions: versions.map(shown) },
    text: formatTable(columns, rows),
  };
}

/** The changes from an earlier value to the current one, as a patch. */
export async function showDifference(
  client: Client,
  { key, index, showValues }: Version & ShowFlag,
  io: Io,
): Promise<Reply> {
  const { current, versions } = await readHistory(client, key);
  const old = versionAt(versions, key, index);
  if (!showsValues({ showValues }, io.stdout, io.env))
    throw usageError("the values may be passwords, so kv diff prints them only at a terminal. Add --show-values");
  const text = shownDifference({ key, showValues }, [old.value, current?.value], io.stdout, io.env);
  return {
    data: { from: encoded(old), to: current && encoded(current) },
    text: text || "no difference",
    isColored: true,
  };
}

/** Writes an earlier value again, with the present lease, unless the key has changed in the meantime. */
export async function rollBack(client: Client, { key, index, ...write }: Version & SetOptions): Promise<Reply> {
  const { current, versions } = await readHistory(client, key);
  const { value, flags = "0", modifyIndex } = versionAt(versions, key, index);
  const { message = `rollback to index ${modifyIndex}` } = write;
  const condition = current === null ? { ifAbsent: true } : { ifModifyIndex: current.modifyIndex };
  return done(await setKeeping(client, { key, value, ...write, ...condition, flags, message }));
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
  throw new DisterError(
    "DISTER_ERR_INVALID",
    { field: "index", got: index ?? `none for ${key}`, allowed },
    {
      message:
        versions.length === 0
          ? `${key} has no earlier values`
          : `${key} has no earlier value with the index ${index}. List the indexes with "dister kv history"`,
    },
  );
}

function shortValue(text: string): string {
  return shortened(text, SHOWN_CHARACTERS);
}
