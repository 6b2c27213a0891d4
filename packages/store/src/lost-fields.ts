import { DisterError } from "@dister/types";

/**
 * Refuses a field that is lost when a value is encoded and decoded again, such as a misspelled optional field. A field whose value
 * is undefined loses nothing.
 * @param place - the name of the value in an error.
 * @throws DisterError `DISTER_ERR_INVALID`.
 */
export function assertNoLostField(place: string, given: unknown, decoded: unknown): void {
  if (!hasFields(given) || !hasFields(decoded)) return;
  for (const [name, value] of Object.entries(given)) {
    if (value === undefined) continue;
    if (!Object.hasOwn(decoded, name)) throw lostField(place, name);
    assertNoLostField(Array.isArray(given) ? `${place}[${name}]` : `${place}.${name}`, value, decoded[name]);
  }
}

function hasFields(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !ArrayBuffer.isView(value);
}

function lostField(place: string, name: string): DisterError {
  const allowed = "only the fields that the type Command has there";
  return new DisterError("DISTER_ERR_INVALID", { field: place, got: `the field "${name}"`, allowed });
}
