import { REDACTED, type ServiceNode, type ServiceType } from "@dister/types";

/** Fields of an instance or a check that can have a secret, which replies, events, backups, and log lines never include. */
export const SECRET_NODE_FIELDS = Object.freeze(["pass", "headers", "body", "url"] as const);

/**
 * Splits the value of a field into its public start and its secret rest; undefined if it has no secret. Of a URL, the query
 * and the fragment are secret.
 */
export function splitSecret(field: string, value: unknown): { start: string; secret: string } | undefined {
  if (typeof value !== "string" || !SECRET_NODE_FIELDS.some((one) => one === field)) return undefined;
  if (field !== "url") return { start: "", secret: value };
  const at = value.search(/[?#]/) + 1;
  return at === 0 ? undefined : { start: value.slice(0, at), secret: value.slice(at) };
}

/** The value of a field with stars for its secret. */
export function redactField<T>(field: string, value: T): T | string {
  const parts = splitSecret(field, value);
  return parts === undefined ? value : parts.start + REDACTED;
}

/** True if a field has stars in place of its secret. */
export function isRedacted(field: string, value: unknown): boolean {
  return splitSecret(field, value)?.secret === REDACTED;
}

/**
 * The target that receives the secrets of a check. A stored secret can only replace a redacted one for the same target.
 * Loopback addresses are different targets on each member and agent.
 */
export function secretAudience(type: ServiceType, node: Partial<ServiceNode>): string {
  const { host, port, url, user, script, tls, verify, method, member, agent } = node;
  return JSON.stringify([type, host, port, redactField("url", url), user, script, tls, verify, method, member, agent]);
}

/** Copies the definition of an instance without its secrets. */
export function redactNode<T extends ServiceNode>(node: T): T {
  const shown = redacted(node);
  return node.checks === undefined ? shown : { ...shown, checks: node.checks.map(redacted) };
}

function redacted<T extends object>(fields: T): T {
  const shown = { ...fields } as Record<string, unknown>;
  for (const field of SECRET_NODE_FIELDS)
    if (shown[field] !== undefined) shown[field] = redactField(field, shown[field]);
  return shown as T;
}
