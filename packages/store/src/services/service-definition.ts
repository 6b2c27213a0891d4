import { INSTANCE_STATE_FIELDS, LIMITS, type ServiceConfig } from "@dister/types";
import { InvalidValue } from "../codec/bytes.ts";

/** Encodes a service for commands, the database, and snapshots: JSON with fields in this order. */
export function stringifyDefinition({ name, type, protect, slowstart, forget, node }: ServiceConfig): string {
  return JSON.stringify({ name, type, protect, slowstart, forget, node });
}

/**
 * Decodes the output of {@link stringifyDefinition}. Validates only the shape on which applying depends: registrations
 * are validated before the proposal, and another version of the software must not decide differently later.
 * @throws InvalidValue
 */
export function parseDefinition(json: string): ServiceConfig {
  let read: unknown;
  try {
    read = JSON.parse(json);
  } catch {
    throw new InvalidValue("text that is not valid JSON", "a service");
  }
  if (!isDefinition(read)) throw new InvalidValue("invalid fields of a service", "a valid definition");
  if (stringifyDefinition(read) !== json) throw new InvalidValue("other JSON", "the canonical form");
  return read;
}

const FIELDS: ReadonlySet<string> = new Set(["name", "type", "protect", "slowstart", "forget", "node"]);

function isDefinition(read: unknown): read is ServiceConfig {
  if (!isRecord(read) || !Object.keys(read).every((field) => FIELDS.has(field))) return false;
  const { name, type, protect, slowstart, forget, node } = read;
  if (typeof name !== "string" || name.length === 0 || name.length > LIMITS.nameCharsMax) return false;
  if (!name.isWellFormed() || !["string", "undefined"].includes(typeof type)) return false;
  if (protect !== undefined && protect !== "off" && !isTexts(protect)) return false;
  if (!isTexts(Object.fromEntries(Object.entries({ slowstart, forget }).filter(([, value]) => value !== undefined))))
    return false;
  return Array.isArray(node) && node.length <= LIMITS.serviceNodesMax && node.every(isInstance) && areNamed(node);
}

function isInstance(read: unknown): read is { id: string } {
  if (!isRecord(read) || (read["status"] !== 0 && read["status"] !== 1)) return false;
  const { id, status: _status, tags, meta, checks = [], ...texts } = read;
  if (typeof id !== "string" || id.length === 0 || id.length > LIMITS.instanceIdCharsMax) return false;
  // These names are reserved for the state of an instance, which is stored separately.
  if (!id.isWellFormed() || INSTANCE_STATE_FIELDS.some((field) => Object.hasOwn(texts, field))) return false;
  if (tags !== undefined && !(Array.isArray(tags) && tags.every((tag) => typeof tag === "string"))) return false;
  if (!Array.isArray(checks) || !checks.every(isTexts)) return false;
  return (meta === undefined || isTexts(meta)) && isTexts(texts);
}

/** Whether the instances have distinct ids. */
function areNamed(instances: readonly { readonly id: string }[]): boolean {
  return new Set(instances.map(({ id }) => id)).size === instances.length;
}

function isTexts(read: unknown): boolean {
  return isRecord(read) && Object.values(read).every((value) => typeof value === "string");
}

function isRecord(read: unknown): read is Record<string, unknown> {
  return typeof read === "object" && read !== null && !Array.isArray(read);
}
