import { type CheckConfig, type InstanceSpec, REDACTED } from "@dister/types/internal";

/**
 * The fields of a check that may contain a secret. Replies, events, backups, and log lines never include these
 * secrets.
 */
export const SECRET_CHECK_FIELDS = Object.freeze(["pass", "headers", "body", "url"] as const);

/**
 * Splits the value of a field into its public start and its secret rest; undefined if it contains no secret. In a URL, the query
 * and the fragment are secret.
 */
export function splitSecret(field: string, value: unknown): { start: string; secret: string } | undefined {
  if (typeof value !== "string" || !SECRET_CHECK_FIELDS.some((one) => one === field)) return undefined;
  if (field !== "url") return { start: "", secret: value };
  const at = value.search(/[?#]/) + 1;
  return at === 0 ? undefined : { start: value.slice(0, at), secret: value.slice(at) };
}

/** Returns the value of a field, with its secret part replaced by stars. */
export function redactField<T>(field: string, value: T): T | string {
  const parts = splitSecret(field, value);
  return parts === undefined ? value : parts.start + REDACTED;
}

/** Copies the definition of an instance without its secrets. */
export function redactInstance<T extends InstanceSpec>(instance: T): T {
  return { ...instance, checks: instance.checks.map(redactCheck) };
}

/** Returns a check without its secrets; the same object if it has none. */
export function redactCheck(check: CheckConfig): CheckConfig {
  let shown = check;
  for (const field of SECRET_CHECK_FIELDS) {
    const value = redactField(field, check[field]);
    if (value !== check[field]) shown = { ...shown, [field]: value };
  }
  return shown;
}
