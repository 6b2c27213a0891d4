import { decodeCommand, encodeCommand } from "@dister/store";
import { type Command, DisterError, isDisterError } from "@dister/types";
import { checkObject, invalidArgument } from "@dister/types/internal/arguments";

/**
 * Checks a command that a caller has built by hand, by encoding it and decoding it again. The encoder alone trusts the compiler:
 * it would take the text "hello" for the pair of "h" and "e".
 * @throws DisterError `DISTER_ERR_INVALID`, `DISTER_ERR_TOO_LARGE`.
 */
export function checkCommand(command: Command): void {
  checkObject("command", command);
  checkSameTypes("command", command, roundTrip(command));
}

function roundTrip(command: Command): Command {
  try {
    return decodeCommand(encodeCommand({ requestId: "check", timeMs: 0, wallMs: 0, command })).command;
  } catch (cause) {
    if (isDisterError(cause, "DISTER_ERR_INVALID") || isDisterError(cause, "DISTER_ERR_TOO_LARGE")) throw cause;
    const details = {
      field: "command",
      got: `one that cannot be encoded (${String(cause)})`,
      allowed: "a Command of @dister/types",
    };
    throw new DisterError("DISTER_ERR_INVALID", details, { cause });
  }
}

function checkSameTypes(field: string, given: unknown, decoded: unknown): void {
  if (given === undefined) return;
  const type = typeOf(decoded);
  if (typeOf(given) !== type) throw invalidArgument(field, given, `a value of the type ${type}`);
  if (type !== "array" && type !== "object") return;
  for (const [name, value] of Object.entries(decoded as object)) {
    checkSameTypes(`${field}.${name}`, (given as Record<string, unknown>)[name], value);
  }
}

function typeOf(value: unknown): string {
  if (value === null) return "null";
  if (value instanceof Uint8Array) return "Uint8Array";
  return Array.isArray(value) ? "array" : typeof value;
}
