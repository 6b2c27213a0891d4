import type { Client, Conditions, KvPair, Page, SetOptions } from "@dister/client";
import { DisterError } from "@dister/types";
import { EXIT, type ExitCode } from "../exit-code.ts";
import type { Io } from "../io.ts";
import { done, indented, type Reply, withMetadataText } from "../output.ts";
import { displayLength, firstCharacters, formatTable, printable } from "../table.ts";
import { type Value, valueBytes } from "./value.ts";
import { withMetadata } from "./with-metadata.ts";

/** Lists truncate values, as in the original system. */
const SHOWN_CHARACTERS = 100;

const AS_BASE64 = "binary value, printed as base64; kv get --raw prints its bytes";

export async function getValue(client: Client, key: string): Promise<Reply> {
  const { value, metadata } = await withMetadata((onMetadata) => client.kv.get(key, { onMetadata }));
  const reply = withMetadataText({ data: found(value), text: found(value) }, metadata);
  return metadata.encoding === undefined ? reply : { ...reply, note: AS_BASE64 };
}

/** The value with its version, indexes, and lease. */
export async function getRecord(client: Client, key: string): Promise<Reply> {
  return indented(found(await client.kv.record(key)));
}

/** Writes exactly the bytes of a value. */
export async function writeRawValue(client: Client, key: string, { stdout }: Pick<Io, "stdout">): Promise<ExitCode> {
  stdout.write(valueBytes(found(await client.kv.record(key))));
  return EXIT.done;
}

export async function setValue(
  client: Client,
  { key, value, encoding }: Pick<KvPair, "key"> & Value,
  options: SetOptions,
): Promise<Reply> {
  return done(await client.kv.set(key, value, { ...options, ...(encoding === undefined ? {} : { encoding }) }));
}

export async function deleteKeys(client: Client, keys: readonly string[], options: Conditions): Promise<Reply> {
  return done(await client.kv.delete(keys, options));
}

/** All pairs as one object, as in `GET /kv`; the node rejects more than 1,000 keys. */
export async function allPairs(client: Client): Promise<Reply> {
  const pairs = [...(await client.kv.all())].map(([key, value]) => ({ key, value }));
  const text = pairs.length === 0 ? EMPTY : new PairTable().add(pairs);
  return { data: Object.fromEntries(pairs.map(({ key, value }) => [key, value])), text };
}

export interface ListOptions {
  readonly prefix: string;
  /** Without values. */
  readonly keys?: boolean;
}

/** All keys with a prefix. Each page is consistent, but pages can be from different moments. */
export async function listPairs(client: Client, { prefix, keys }: ListOptions): Promise<Reply> {
  const pairs: KvPair[] = [];
  for await (const page of pagesOf((after) => client.kv.getMany({ prefix, after }))) pairs.push(...page);
  return indented(keys === true ? pairs.map(({ key }) => key) : pairs);
}

/** Prints each page when it arrives. */
export async function printPairs(
  client: Client,
  { prefix, keys }: ListOptions,
  { stdout }: Pick<Io, "stdout">,
): Promise<ExitCode> {
  const table = new PairTable();
  let count = 0;
  for await (const pairs of pagesOf((after) => client.kv.getMany({ prefix, after }))) {
    if (pairs.length === 0) continue;
    count += pairs.length;
    const text = keys === true ? pairs.map(({ key }) => printable(key)).join("\n") : table.add(pairs);
    stdout.write(`${text}\n`);
  }
  if (count === 0 && keys !== true) stdout.write(`${EMPTY}\n`);
  return EXIT.done;
}

/** One pair for people. */
export function pairText({ key, value }: KvPair): string {
  return printable(`${key} : ${firstCharacters(value, SHOWN_CHARACTERS)}`);
}

/** All pages of a list. */
export async function* pagesOf<Item>(load: (after: string) => Promise<Page<Item>>): AsyncGenerator<readonly Item[]> {
  let after: string | null = "";
  while (after !== null) {
    const { items, next }: Page<Item> = await load(after);
    yield items;
    after = next;
  }
}

const EMPTY = "it's empty";

/** A table that grows by pages; the column of keys never becomes narrower. */
class PairTable {
  #width = 0;

  /** @returns the rows, and before the first ones the titles. */
  add(pairs: readonly KvPair[]): string {
    const isFirst = this.#width === 0;
    for (const { key } of pairs) this.#width = Math.max(this.#width, displayLength(printable(key)));
    const rows = pairs.map(({ key, value }) => [key, firstCharacters(value, SHOWN_CHARACTERS)]);
    const text = formatTable([{ title: "K", width: this.#width }, { title: "V" }], rows, " : ");
    return isFirst ? text : text.slice(text.indexOf("\n") + 1);
  }
}

/** @throws DisterError `DISTER_ERR_KEY_NOT_FOUND` for undefined. */
function found<T>(value: T | undefined): T {
  if (value === undefined) throw new DisterError("DISTER_ERR_KEY_NOT_FOUND");
  return value;
}
