import type { Client, KvRecord, Page, SetOptions, Value } from "@dister/client";
import { withoutField } from "@dister/client/internal";
import { DisterError } from "@dister/types";
import type { Connection } from "../session/connection.ts";
import { withMetadata } from "../session/with-metadata.ts";
import { EXIT, type ExitCode } from "../terminal/exit-code.ts";
import type { Io } from "../terminal/io.ts";
import { done, indented, type Reply, removed, withMetadataText } from "../terminal/output.ts";
import { displayLength, formatTable, printable, shortened } from "../terminal/table.ts";
import { type ShowFlag, shownRecord, shownText } from "./hidden.ts";
import { encoded } from "./value.ts";

/** Lists show at most this many characters of a value, as the original system of 2018 did. */
const SHOWN_CHARACTERS = 100;

type Pair = { readonly key: string; readonly value: Value };

export async function getValue(client: Client, key: string): Promise<Reply> {
  const { value: record, metadata } = await withMetadata((onMetadata) => client.kv.record(key, { onMetadata }));
  const stored = found(record, key).value;
  const { value, encoding } = encoded({ value: stored });
  const reply = withMetadataText({ data: value, text: value }, { ...metadata, ...(encoding && { encoding }) });
  return typeof stored === "string" ? reply : { ...reply, bytes: stored };
}

/** The value with its version, indexes, and lease. */
export async function getRecord(client: Client, key: string): Promise<Reply> {
  return indented(encoded(found(await client.kv.record(key), key)));
}

/** Writes exactly the bytes of a value. */
export async function writeRawValue(client: Client, key: string, { stdout }: Pick<Io, "stdout">): Promise<ExitCode> {
  stdout.write(found(await client.kv.getBytes(key), key));
  return EXIT.done;
}

/** Writes a value, and keeps the lease of its key. That needs no right to the lease. */
export function setKeeping(client: Client, { key, value, ...options }: Pair & SetOptions) {
  const set = (more?: SetOptions) => client.kv.set(key, value, { ...options, ...more });
  return set({ keep: true }).catch(withoutField("keep", set));
}

/** Changes only the value. After a write with a condition on the key, the text has the number that the next condition takes. */
export async function setValue(client: Client, options: Pair & SetOptions): Promise<Reply> {
  const data = await setKeeping(client, options);
  const isConditional = options.ifAbsent === true || options.ifModifyIndex !== undefined;
  return isConditional ? { data, text: `ok, modifyIndex ${data.modifyIndex}` } : done(data);
}

export async function deleteKeys(
  { client, write }: Connection,
  keys: readonly string[],
  ifModifyIndex?: number,
): Promise<Reply> {
  const options = ifModifyIndex === undefined ? write : { ...write, ifModifyIndex };
  return removed(await client.kv.delete(keys, options), new Set(keys).size);
}

/** All pairs as one object. A hidden value is null. */
export async function allPairs(client: Client, flag: ShowFlag): Promise<Reply> {
  const pairs = await readPairs(client, "");
  const text = pairs.length === 0 ? EMPTY : new PairTable().add(pairs, flag);
  const shown = pairs.map((pair) => shownRecord(pair, flag));
  return { data: Object.fromEntries(shown.map((one) => [one.key, "hidden" in one ? null : one.value])), text };
}

export interface ListOptions extends ShowFlag {
  readonly prefix: string;
  /** Lists only the keys, without their values. */
  readonly keys?: boolean;
}

/** Lists all keys with a prefix. Each page is consistent, but different pages can show different moments. */
export async function listPairs(client: Client, { prefix, keys, ...flag }: ListOptions): Promise<Reply> {
  const pairs = await readPairs(client, prefix);
  return indented(keys === true ? pairs.map(({ key }) => key) : pairs.map((pair) => shownRecord(pair, flag)));
}

async function readPairs(client: Client, prefix: string) {
  const pairs = [];
  for await (const { key, value } of client.kv.list(prefix)) pairs.push({ key, value });
  return pairs;
}

/** Prints each page when it arrives. */
export async function printPairs(
  client: Client,
  { prefix, keys, ...flag }: ListOptions,
  { stdout, outputLost }: Pick<Io, "stdout" | "outputLost">,
): Promise<ExitCode> {
  const table = new PairTable();
  let count = 0;
  for await (const pairs of pagesOf(client, prefix)) {
    if (outputLost?.aborted) break;
    if (pairs.length === 0) continue;
    count += pairs.length;
    const text = keys === true ? pairs.map(({ key }) => printable(key)).join("\n") : table.add(pairs, flag);
    stdout.write(`${text}\n`);
  }
  if (count === 0 && keys !== true) stdout.write(`${EMPTY}\n`);
  return EXIT.done;
}

/** Formats a key and its shortened value as one line. */
export function pairText(pair: Pair, flag: ShowFlag): string {
  return printable(`${pair.key} : ${shortValue(pair, flag)}`);
}

function shortValue(pair: Pair, flag: ShowFlag): string {
  return shortened(shownText(pair, flag), SHOWN_CHARACTERS);
}

/** All pages of a list. */
export async function* pagesOf(client: Client, prefix: string): AsyncGenerator<readonly KvRecord[]> {
  let after: string | null = "";
  while (after !== null) {
    const { items, next }: Page = await client.kv.page(prefix, { after });
    yield items;
    after = next;
  }
}

const EMPTY = "it's empty";

/** Formats a table of keys and values page by page. The key column can grow with each page, but never shrinks. */
class PairTable {
  #width = 0;

  /** Formats the rows of one page. The first page also gets the titles. */
  add(pairs: readonly Pair[], flag: ShowFlag): string {
    const isFirst = this.#width === 0;
    for (const { key } of pairs) this.#width = Math.max(this.#width, displayLength(printable(key)));
    const rows = pairs.map((pair) => [pair.key, shortValue(pair, flag)]);
    const text = formatTable([{ title: "K", width: this.#width }, { title: "V" }], rows, " : ");
    return isFirst ? text : text.slice(text.indexOf("\n") + 1);
  }
}

/** @throws DisterError `DISTER_ERR_KEY_NOT_FOUND` for undefined. */
function found<T>(value: T | undefined, key: string): T {
  if (value === undefined) throw keyNotFound(key);
  return value;
}

/** Returns the error for a missing key. Its message starts with `data not found`, as in the original system of 2018. */
export function keyNotFound(key: string): DisterError {
  const message = `data not found: key '${printable(key)}' does not exist`;
  return new DisterError("DISTER_ERR_KEY_NOT_FOUND", { key }, { message });
}
