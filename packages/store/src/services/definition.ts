import {
  INSTANCE_STATE_FIELDS,
  type InstanceConfig,
  LIMITS,
  type ServiceInstance,
  type ServiceSettings,
  type ServiceType,
} from "@dister/types/internal";
import { InvalidValue } from "../codec/bytes.ts";
import { type Codec, flag, refine, text } from "../codec/codec.ts";
import { type Fields, optional } from "../codec/composite.ts";
import { NAME } from "../core/fields.ts";

const STATE_FIELDS: ReadonlySet<string> = new Set(INSTANCE_STATE_FIELDS);
const OTHER_THAN_TEXT: ReadonlySet<string> = new Set(["tags", "meta", "checks", "draining"]);

const NUMBER_TEXT = optional(text(1, 15));

/** The settings of a service, in commands and in its row. */
export const SETTINGS: Fields<ServiceSettings> = {
  name: refine(NAME, (name) => {
    if (name.includes("/")) throw new InvalidValue(name, "a name without a slash");
  }),
  type: optional(NAME as Codec<ServiceType>),
  lastResort: optional(flag),
  slowStartMs: NUMBER_TEXT,
  forgetMs: NUMBER_TEXT,
};

/**
 * Returns the definition of an instance as JSON: its registered fields, without its state. With JSON, a new field of a check
 * needs no new format.
 */
export function stringifyDefinition(instance: ServiceInstance): string {
  const definition: Record<string, unknown> = Object.create(null);
  for (const field of Object.keys(instance) as (keyof ServiceInstance)[]) {
    if (!STATE_FIELDS.has(field)) definition[field] = instance[field];
  }
  return JSON.stringify(definition);
}

/**
 * Decodes the definition of an instance. Validates only the shape on which applying depends: registrations are validated
 * before the proposal, and another version of the software must not decide differently later.
 * @throws InvalidValue
 */
export function parseDefinition(json: string): InstanceConfig {
  let read: unknown;
  try {
    read = JSON.parse(json);
  } catch {
    throw new InvalidValue("text that is not valid JSON", "an instance");
  }
  if (!isDefinition(read)) throw new InvalidValue("invalid fields of an instance", "a valid definition");
  if (JSON.stringify(read) !== json) throw new InvalidValue("other JSON", "the canonical form");
  return read;
}

/** Encodes the definition of an instance. It is checked first, because JSON would drop or convert a value of a wrong type. */
export function definitionJson(instance: InstanceConfig): string {
  if (!isDefinition(instance)) throw new InvalidValue("invalid fields of an instance", "a valid definition");
  const json = JSON.stringify(instance);
  parseDefinition(json);
  return json;
}

function isDefinition(read: unknown): read is InstanceConfig {
  if (!isRecord(read)) return false;
  const { id, tags, meta, checks = [], draining = true } = read;
  if (draining !== true) return false;
  // A definition must not use the field names that are reserved for the state of an instance.
  const isText = (field: string): boolean =>
    read[field] === undefined || (typeof read[field] === "string" && !STATE_FIELDS.has(field));
  if (!isId(id) || !Object.keys(read).every((field) => OTHER_THAN_TEXT.has(field) || isText(field))) return false;
  if (tags !== undefined && !(Array.isArray(tags) && tags.every((tag) => typeof tag === "string"))) return false;
  if (!Array.isArray(checks) || checks.length > LIMITS.instanceChecksMax || !checks.every(isCheck)) return false;
  return meta === undefined || isTexts(meta);
}

function isCheck(read: unknown): boolean {
  return isTexts(read) && (read["id"] === undefined || isId(read["id"]));
}

function isId(read: unknown): boolean {
  return typeof read === "string" && read.length > 0 && read.length <= LIMITS.instanceIdCharsMax && read.isWellFormed();
}

function isTexts(read: unknown): read is Record<string, string> {
  return isRecord(read) && Object.values(read).every((value) => value === undefined || typeof value === "string");
}

function isRecord(read: unknown): read is Record<string, unknown> {
  return typeof read === "object" && read !== null && !(Symbol.iterator in read || read instanceof Promise);
}
