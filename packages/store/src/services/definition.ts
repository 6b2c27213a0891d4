import type { ServiceInstance } from "@dister/types";
import { INSTANCE_STATE_FIELDS, type InstanceConfig, type ServiceSettings } from "@dister/types/internal";
import { InvalidValue } from "../codec/bytes.ts";
import { flag, refine, uint } from "../codec/codec.ts";
import { type Fields, optional } from "../codec/composite.ts";
import { NAME } from "../core/fields.ts";
import { assertDefinition } from "./definition-shape.ts";

const STATE_FIELDS: ReadonlySet<string> = new Set(INSTANCE_STATE_FIELDS);

/** The settings of a service, in commands and in its row. */
export const SETTINGS: Fields<ServiceSettings> = {
  name: refine(NAME, (name) => {
    if (name.includes("/")) throw new InvalidValue(name, "a name without a slash");
  }),
  lastResort: optional(flag),
  slowStartMs: optional(uint()),
  forgetMs: optional(uint()),
};

/**
 * Returns the definition of an instance as JSON: its registered fields, without its state.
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
  assertDefinition(read);
  if (JSON.stringify(read) !== json) throw new InvalidValue("other JSON", "the canonical form");
  return read;
}

/** Encodes the definition of an instance. It is checked first, because JSON would drop or convert a value of a wrong type. */
export function definitionJson(instance: InstanceConfig): string {
  assertDefinition(instance);
  const json = JSON.stringify(instance);
  parseDefinition(json);
  return json;
}
