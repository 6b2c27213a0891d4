import { DisterError, ERRORS, type ErrorCode, type ErrorDetails, isDisterError } from "@dister/types";
import { invalidArgument } from "@dister/types/internal/arguments";
import { asBuffer } from "@dister/types/internal/platform";
import { allocateFrame, encodeFrame, FRAME_HEADER_BYTES, FRAME_KIND, sealFrame } from "./frame.ts";
import { badMessage, MessageWriter } from "./message-writer.ts";

const METHOD = /^[\x20-\x7e]{1,64}$/;
const MESSAGE_CHARS_MAX = 4_096;

/** @throws DisterError `DISTER_ERR_INVALID` unless `method` can be the name of a method. */
export function checkMethod(method: unknown): void {
  if (typeof method !== "string" || !METHOD.test(method))
    throw invalidArgument("method", method, "1 to 64 ASCII characters");
}

/** Encodes a call frame: length of the method (1 byte), method in ASCII, body. */
export function encodeCall(correlation: number, method: string, body: Uint8Array): Uint8Array {
  checkMethod(method);
  const frame = allocateFrame(1 + method.length + body.length);
  const out = new MessageWriter(frame, FRAME_HEADER_BYTES);
  out.u8(method.length);
  out.raw(Buffer.from(method, "latin1"));
  out.raw(body);
  return sealFrame(frame, { kind: FRAME_KIND.call, correlation });
}

/** Decodes the body of a call frame; the returned body is a view. @throws DisterError `DISTER_ERR_MESSAGE`. */
export function decodeCall(bytes: Uint8Array): { readonly method: string; readonly body: Uint8Array } {
  const end = 1 + (bytes[0] ?? 0);
  const method = asBuffer(bytes).toString("latin1", 1, end);
  if (end > bytes.length || !METHOD.test(method)) throw badMessage("a call has no valid method");
  return { method, body: bytes.subarray(end) };
}

/** Encodes the error of a failed call. Errors without a dister code are sent as `DISTER_ERR_INTERNAL`. */
export function encodeFailureFrame(correlation: number, error: unknown): Uint8Array {
  const reported = isDisterError(error) ? error : new DisterError("DISTER_ERR_INTERNAL");
  const { code } = reported;
  // A handler in JavaScript can put anything into the details, and the caller accepts only plain values.
  const details = Object.fromEntries(Object.entries(reported.details ?? {}).filter(isPlainDetail));
  const message = reported.message.slice(0, MESSAGE_CHARS_MAX);
  const body = Buffer.from(JSON.stringify({ code, message, details }), "utf8");
  return encodeFrame({ kind: FRAME_KIND.failure, correlation }, body);
}

/**
 * Decodes the error of a failed call. An unknown code becomes `DISTER_ERR_INTERNAL`.
 * @throws DisterError `DISTER_ERR_MESSAGE` if the body is malformed.
 */
export function decodeFailure(bytes: Uint8Array): DisterError {
  const read = parse(bytes);
  if (typeof read !== "object" || read === null) throw badMessage("a failure is not an object");
  const { code, message, details } = read as Record<string, unknown>;
  if (typeof code !== "string" || typeof message !== "string") throw badMessage("a failure has no code or no message");
  if (!isCode(code)) return new DisterError("DISTER_ERR_INTERNAL");
  return new DisterError(code, plainDetails(details), { message });
}

function isCode(code: string): code is ErrorCode {
  return Object.hasOwn(ERRORS, code);
}

function parse(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(bytes));
  } catch {
    throw badMessage("a failure is not JSON");
  }
}

function plainDetails(details: unknown): ErrorDetails {
  if (typeof details !== "object" || details === null) throw badMessage("a failure has no details");
  if (!Object.entries(details).every(isPlainDetail)) throw badMessage("a detail of a failure is not a plain value");
  return { ...details } as ErrorDetails;
}

function isPlainDetail([name, value]: [string, unknown]): boolean {
  const isPlain =
    value === null || typeof value === "string" || typeof value === "number" || typeof value === "boolean";
  return isPlain && name !== "__proto__";
}
