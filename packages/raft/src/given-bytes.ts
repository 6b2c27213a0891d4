import { invalidArgument } from "@dister/types/internal/arguments";

/** Returns bytes as they are, and a string as UTF-8. @throws DisterError `DISTER_ERR_INVALID` for anything else. */
export function bytesOf(field: string, value: unknown): Uint8Array {
  if (typeof value === "string") return Buffer.from(value);
  if (value instanceof Uint8Array) return value;
  throw invalidArgument(field, value, "a string, a Uint8Array, or a Buffer");
}
