import type { ReplyMetadata } from "@dister/client";
import { durationText } from "@dister/model/text";
import { colored } from "./colors.ts";
import type { ExitCode } from "./exit-code.ts";
import type { Failure } from "./failure.ts";
import type { Io } from "./io.ts";
import { printable } from "./table.ts";

/** The result of a command. */
export interface Reply {
  /** The result for programs, which `--json` prints as `data`. */
  readonly data: unknown;
  /** The result as text for people, without a final newline. */
  readonly text: string;
  /** A binary value, which a file or a pipe gets in place of the text. The text is then the value in base64. */
  readonly bytes?: Uint8Array;
  /** True if the text has states of members or instances, which a terminal shows in color. */
  readonly hasStates?: boolean;
  /** True if the text has its colors already, and the control characters of values are escaped in it. */
  readonly isColored?: boolean;
  /** Metadata of the reply, such as the age of the data. */
  readonly metadata?: ReplyMetadata;
  /** An extra line for standard error, for remarks that must not be mixed into the result on standard output. */
  readonly note?: string;
  /** Default: `EXIT.done`. */
  readonly exitCode?: ExitCode;
  /** The error of a command that has failed but still has a result. The output of `--json` contains both this error and `data`. */
  readonly failure?: Pick<Failure, "code" | "message">;
}

/** The result of a command without output. */
export function done(data: unknown = null): Reply {
  return { data, text: "ok" };
}

/** Returns the reply to the removal of `count` things. It says so if some of them did not exist, because a name may be misspelled. */
export function removed(result: { readonly changed: number }, count: number): Reply {
  return result.changed >= count ? done(result) : { data: result, text: `ok, ${result.changed} of ${count} existed` };
}

/** Returns a reply whose text is the data as JSON, indented by four spaces as in the original system of 2018. */
export function indented(data: unknown): Reply {
  return { data, text: printableLines(JSON.stringify(data, null, 4)) };
}

/** Adds the metadata to a result, with a note if the data is stale. */
export function withMetadataText(reply: Reply, metadata: ReplyMetadata): Reply {
  const note = staleText(metadata);
  return { ...reply, metadata, ...(note === undefined ? {} : { note }) };
}

const AS_BASE64 = "binary value, printed as base64; kv get --raw prints its bytes";

/** Prints a result: with `json`, exactly one document in one line. */
export function showReply(io: Io, json: boolean, reply: Reply): void {
  const document = {
    result: reply.failure ? 0 : 1,
    message: "ok",
    ...reply.failure,
    data: reply.data,
    ...reply.metadata,
  };
  // The text can contain a stored value. Only a pipe or a file gets that value as it is.
  const plain = io.stdout.isTTY && !reply.isColored ? reply.text.replace(/[^\t\n]+/g, printable) : reply.text;
  const text = reply.hasStates ? colored(plain, io.stdout, io.env) : plain;
  if (json) return void io.stdout.write(`${printable(JSON.stringify(document))}\n`);
  io.stdout.write(io.stdout.isTTY ? `${text}\n` : (reply.bytes ?? `${text}\n`));
  if (io.stdout.isTTY && reply.bytes !== undefined) io.stderr.write(`${AS_BASE64}\n`);
  if (reply.note !== undefined) io.stderr.write(`${reply.note}\n`);
}

/** Prints a warning on standard error. */
export function warn({ stderr, env }: Io, text: string): void {
  stderr.write(`${colored(`warning: ${printable(text)}`, stderr, env)}\n`);
}

/** A warning with the age of stale data; undefined for fresh data. */
export function staleText({ stale, ageMs }: ReplyMetadata): string | undefined {
  if (stale !== true) return undefined;
  const age = ageMs === undefined ? "since its start" : `for ${durationText(ageMs)}`;
  return `stale data: no leader has confirmed the state of this node ${age}`;
}

/** Prints an error: with `json` on standard output, so that programs always read one document there. */
export function showFailure(io: Io, json: boolean, { message, code, details, text }: Failure): void {
  if (json) io.stdout.write(`${printable(JSON.stringify({ result: 0, message, code, details }))}\n`);
  else io.stderr.write(`${colored(printableLines(text), io.stderr, io.env)}\n`);
}

/** Escapes the control characters in each line. JSON output needs this too, because JSON leaves some of them unescaped. */
export function printableLines(text: string): string {
  return text.split("\n").map(printable).join("\n");
}
