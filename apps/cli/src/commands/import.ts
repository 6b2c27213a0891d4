import { isUtf8 } from "node:buffer";
import { stat } from "node:fs/promises";
import type { Client, Operation } from "@dister/client";
import { DisterError, LIMITS } from "@dister/types";
import { FlagsSchema, KeySchema, parseOrThrow } from "@dister/types/schemas";
import type { Io } from "../io.ts";
import { readJson } from "../json-text.ts";
import type { Reply } from "../output.ts";
import { Progress } from "../progress.ts";
import { repeatable } from "./repeatable.ts";
import { countText } from "./units.ts";
import { decodedValue, inputAt } from "./value.ts";

/** Size of a portion. A larger line is written alone. */
const PORTION_BYTES = 1024 * 1024;
/** Leaves room for the rest of the request. */
const LINE_BYTES_MAX = LIMITS.httpBodyBytesMax - 1024;
const NEWLINE = 10;
const FIELDS = new Set(["key", "value", "encoding", "flags"]);

type Put = Extract<Operation, { op: "put" }>;

/**
 * Sets the keys of an export, in batches. Nothing is written if any line is invalid, and repeating an import is safe.
 * @param path - file, or `-` for standard input.
 * @throws DisterError `DISTER_ERR_INVALID` with the number of the line.
 */
export async function importPairs(client: Client, path: string, io: Pick<Io, "stdin" | "stderr">): Promise<Reply> {
  const input = await repeatableInput(path, io.stdin);
  let total = 0;
  for await (const _put of putsIn(input())) total++;
  const progress = new Progress(io);
  let keys = 0;
  try {
    for await (const then of portionsOf(putsIn(input()))) {
      await repeatable(client.txn({ then }));
      keys += then.length;
      progress.show(`imported ${keys} of ${countText(total, "key")}`);
    }
  } catch (error) {
    progress.end();
    if (keys > 0) io.stderr.write(`imported ${keys} of ${countText(total, "key")}; repeat the import to continue\n`);
    throw error;
  } finally {
    progress.end();
  }
  return { data: { keys }, text: `imported ${countText(keys, "key")}` };
}

/** Only regular files can be read twice; other input is kept in memory. */
async function repeatableInput(path: string, stdin: Io["stdin"]): Promise<() => AsyncIterable<Uint8Array>> {
  const isFile = path !== "-" && (await stat(path).catch(() => undefined))?.isFile() === true;
  if (isFile) return () => inputAt(path, stdin);
  const chunks: Uint8Array[] = [];
  for await (const chunk of inputAt(path, stdin)) chunks.push(chunk);
  return async function* () {
    yield* chunks;
  };
}

async function* portionsOf(puts: AsyncIterable<SizedPut>): AsyncGenerator<readonly Put[]> {
  let portion: Put[] = [];
  let bytes = 0;
  for await (const { put, lineBytes } of puts) {
    if (portion.length === LIMITS.txnOperationsMax || (bytes + lineBytes > PORTION_BYTES && portion.length > 0)) {
      yield portion;
      [portion, bytes] = [[], 0];
    }
    portion.push(put);
    bytes += lineBytes;
  }
  if (portion.length > 0) yield portion;
}

interface SizedPut {
  readonly put: Put;
  readonly lineBytes: number;
}

async function* putsIn(input: AsyncIterable<Uint8Array>): AsyncGenerator<SizedPut> {
  let number = 0;
  for await (const line of linesOf(input)) {
    number++;
    if (line.length > 0) yield { put: parsePut(line, `line ${number}`), lineBytes: line.length };
  }
}

function parsePut(line: Buffer, where: string): Put {
  const read = isUtf8(line) ? readJson(line.toString("utf8")) : { error: "other bytes than UTF-8" };
  if ("error" in read) throw invalid(where, `invalid JSON (${read.error.replace("line 1, ", "")})`);
  if (typeof read.value !== "object" || read.value === null || Array.isArray(read.value)) {
    throw invalid(where, "another JSON value");
  }
  const fields = read.value as Readonly<Record<string, unknown>>;
  const { key, flags } = fields;
  const unknown = Object.keys(read.value).find((field) => !FIELDS.has(field));
  if (unknown !== undefined) throw invalid(where, `the field ${JSON.stringify(unknown.slice(0, 80))}`);
  return {
    op: "put",
    key: parseOrThrow(KeySchema, key, `key (${where})`),
    value: decodedValue(fields, where),
    ...(flags === undefined ? {} : { flags: parseOrThrow(FlagsSchema, flags, `flags (${where})`) }),
  };
}

function invalid(field: string, got: string): DisterError {
  const allowed = '{"key":"…","value":"…"}, optionally with "encoding":"base64"';
  return new DisterError("DISTER_ERR_INVALID", { field, got, allowed });
}

/** Splits at newlines only: other line separators are valid within JSON. */
async function* linesOf(input: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  let parts: Uint8Array[] = [];
  let bytes = 0;
  const add = (part: Uint8Array): void => {
    parts.push(part);
    bytes += part.length;
    if (bytes > LINE_BYTES_MAX) throw invalid("line", `more than ${LINE_BYTES_MAX} bytes`);
  };
  for await (const chunk of input) {
    let start = 0;
    for (let end = chunk.indexOf(NEWLINE); end !== -1; end = chunk.indexOf(NEWLINE, start)) {
      add(chunk.subarray(start, end));
      yield Buffer.concat(parts);
      [parts, bytes, start] = [[], 0, end + 1];
    }
    add(chunk.subarray(start));
  }
  yield Buffer.concat(parts);
}
