// The type of each field in the definition of an instance. Ranges and relations between fields are validated before the proposal.

import { LIMITS } from "@dister/types";
import {
  CHECK_TYPE_NAMES,
  type CheckConfig,
  type ConsulFields,
  type DefinedCheck,
  type FileSource,
  type FixedCheck,
  type InstanceConfig,
} from "@dister/types/internal";
import { InvalidValue } from "../codec/bytes.ts";

/** Throws `InvalidValue` for a value of another type. @param path - names the value in the error. */
type Shape = (value: unknown, path: string) => void;

function when(expected: string, isValid: (value: unknown) => boolean): Shape {
  return (value, path) => {
    if (!isValid(value)) throw new InvalidValue(`another value in ${path}`, expected);
  };
}

const text = when("a string", (value) => typeof value === "string");
const boolean = when("a boolean", (value) => typeof value === "boolean");
const integer = when("an integer from 0", (value) => Number.isSafeInteger(value) && (value as number) >= 0);
const anyObject = when(
  "an object",
  (value) => typeof value === "object" && value !== null && !(Symbol.iterator in value || value instanceof Promise),
);
const id = when(
  `well-formed text of 1 to ${LIMITS.instanceIdCharsMax} characters`,
  (value) =>
    typeof value === "string" && value.length > 0 && value.length <= LIMITS.instanceIdCharsMax && value.isWellFormed(),
);

function oneOf(choices: readonly unknown[]): Shape {
  return when(`one of ${choices.join(", ")}`, (value) => choices.includes(value));
}

function list(item: Shape, countMax = Number.POSITIVE_INFINITY): Shape {
  const expected = Number.isFinite(countMax) ? `a list of at most ${countMax}` : "a list";
  const array = when(expected, (value) => Array.isArray(value) && value.length <= countMax);
  return (value, path) => {
    array(value, path);
    for (const one of value as unknown[]) item(one, path);
  };
}

function byName(item: Shape): Shape {
  return (value, path) => {
    anyObject(value, path);
    for (const one of Object.values(value as object)) if (one !== undefined) item(one, path);
  };
}

/** The compiler demands a shape for every field of `T`. A field that is undefined counts as missing. */
function object<T>(fields: Record<keyof T, Shape>, required: readonly (keyof T & string)[] = []): Shape {
  const shapes = new Map(Object.entries<Shape>(fields));
  return (value, path) => {
    anyObject(value, path);
    const given = value as Record<string, unknown>;
    for (const name of required) if (given[name] === undefined) shapes.get(name)!(undefined, name);
    for (const name of Object.keys(given)) {
      if (given[name] === undefined) continue;
      const shape = shapes.get(name);
      if (shape === undefined) throw new InvalidValue(`the field ${name.slice(0, 80)} in ${path}`, "a known field");
      shape(given[name], name);
    }
  };
}

const CHECK = object<CheckConfig>(
  {
    id,
    type: oneOf(CHECK_TYPE_NAMES),
    name: text,
    notes: text,
    host: text,
    port: integer,
    user: text,
    pass: text,
    database: text,
    tls: when("a boolean or a string", (value) => typeof value === "boolean" || typeof value === "string"),
    verify: boolean,
    loopback: boolean,
    url: text,
    method: text,
    headers: text,
    expect: text,
    contains: text,
    equals: text,
    body: text,
    redirects: integer,
    service: text,
    script: text,
    result: text,
    ttlMs: integer,
    intervalMs: integer,
    timeoutMs: integer,
    rise: integer,
    fall: integer,
    jitter: integer,
  },
  ["type"],
);

const FIXED_CHECK = object<FixedCheck>(
  { id: text, name: text, status: oneOf(["passing", "warning", "critical"]), notes: text, output: text },
  ["id", "status"],
);

const DEFINED_CHECK = object<DefinedCheck>(
  {
    id: text,
    intervalMs: integer,
    hasDefaultTimeout: boolean,
    forgetMs: integer,
    method: text,
    skipsVerify: boolean,
    headerParts: list(list(integer)),
  },
  ["id"],
);

const CONSUL = object<ConsulFields>({
  name: text,
  warningWeight: integer,
  usesNodeAddress: boolean,
  enableTagOverride: boolean,
  taggedAddresses: byName(object({ host: text, port: integer }, ["host", "port"])),
  maintenanceReason: text,
  checks: list(FIXED_CHECK),
  definitions: list(DEFINED_CHECK),
});

const INSTANCE = object<InstanceConfig>(
  {
    id,
    host: text,
    port: integer,
    tags: list(text),
    meta: byName(text),
    weight: integer,
    checks: list(CHECK, LIMITS.instanceChecksMax),
    start: oneOf(["critical", "passing"]),
    forgetMs: integer,
    lease: integer,
    installed: boolean,
    draining: boolean,
    local: text,
    member: text,
    agent: text,
    machine: text,
    revision: text,
    consul: CONSUL,
    file: object<FileSource>({ names: list(text), digest: text, checks: list(text) }, ["names", "digest"]),
  },
  ["id", "weight", "checks"],
);

/** @throws InvalidValue with the name of the first field that is missing, unknown, or of another type. */
export function assertDefinition(value: unknown): asserts value is InstanceConfig {
  INSTANCE(value, "the instance");
}
