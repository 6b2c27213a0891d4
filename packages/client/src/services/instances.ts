// The HTTP API keeps the field names of the original Go project. This file converts between those and the names of the library.

import * as api from "@dister/types/internal";

/** The library's name for each field that is named differently in the HTTP API. */
export const FIELDS = {
  node: "instances",
  priority: "weight",
  interval: "intervalMs",
  timeout: "timeoutMs",
  ttl: "ttlMs",
  forget: "forgetMs",
  slowstart: "slowStartMs",
} as const;

/** The library's name for each value of `type` and `policy` that is named differently in the HTTP API. */
const VALUES = { web: "http", priority: "weighted" } as const;

/** Fields that contain services, instances, checks, or settings. Others, such as `meta`, are never converted. */
const NESTED = ["node", "instances", "checks", "chosen", "settings", "instance", "previous"] as const;

type Renamed<Name, Names> = Name extends keyof Names ? Names[Name] : Name;

/** Converts a type of the HTTP API to the names that the client library uses, such as `instances` instead of `node`. */
export type FromApi<T> = T extends readonly unknown[]
  ? { [Index in keyof T]: FromApi<T[Index]> }
  : T extends object
    ? {
        readonly [Field in keyof T as Renamed<Field, typeof FIELDS> & string]: Field extends "type" | "policy"
          ? Renamed<T[Field], typeof VALUES>
          : Field extends (typeof NESTED)[number]
            ? FromApi<T[Field]>
            : T[Field];
      }
    : T;

/** An instance with its state, without secrets. Its fields are described in docs/reference/http-api.md. */
export interface Instance extends FromApi<api.InstanceView> {}

/** A service with its settings and its `instances`. */
export interface Service extends FromApi<api.ServiceView> {}

/** The check results of the instances of a service. */
export interface ServiceChecks extends FromApi<api.ServiceChecks> {}

/** The check results of one instance. */
export type InstanceChecks = ServiceChecks["instances"][number];

/** A choice among the instances of a service, with its reasons. */
export interface BalanceExplanation extends FromApi<api.BalanceExplanation> {}

/** How an instance is chosen; see docs/guides/services.md. */
export type BalancePolicy = Renamed<api.BalancePolicy, typeof VALUES>;

/** The names of all policies, with the default first. */
export const BALANCE_POLICIES: readonly BalancePolicy[] = api.BALANCE_POLICIES.map((policy) =>
  policy === "priority" ? VALUES[policy] : policy,
);

export type ServiceEvent = FromApi<Extract<api.WatchEvent, { type: "settings" | "instance" }>>;

type Optional<T> = { readonly [Field in keyof T]?: T[Field] | undefined };

/** Fields whose type in a definition is wider than in a reply. */
interface Widened {
  /** True: the check uses TLS. A name: also expects this name in the certificate. */
  readonly tls?: boolean | string | undefined;
}

type Check = NonNullable<Instance["checks"]>[number];

/** A check of an instance. Address and timing default to those of the instance. */
export interface CheckDefinition extends Optional<Omit<Check, "type" | "tls">>, Widened {
  readonly type: Check["type"];
}

/** Definition of an instance. The fields of its state are ignored, so that an {@link Instance} can be registered again. */
export interface InstanceDefinition extends Optional<Omit<Instance, "checks" | "tags" | "tls">>, Widened {
  /** Labels for the filters of callers, for the policy `first`, and for Prometheus; at most `LIMITS.instanceTagsMax`. */
  readonly tags?: readonly string[] | undefined;
  /**
   * Checks that replace the default check given by the service's `type`. With an empty list, the instance is passing unless
   * `start` says otherwise.
   */
  readonly checks?: readonly CheckDefinition[] | undefined;
}

/**
 * Definition of a service. A {@link Service} can be registered again.
 *
 * The fields are those of `POST /service` in docs/reference/http-api.md, with these names: `instances` for `node`, `weight` for
 * `priority`, the type `http` for `web`, and `Ms` at the end of each time.
 */
export interface ServiceDefinition extends Optional<Omit<Service, "name" | "instances">> {
  readonly name: string;
  readonly instances: readonly InstanceDefinition[];
}

const toLibrary = converter(Object.entries(FIELDS), Object.entries(VALUES));

/** Converts services, instances, check results, and explanations of the HTTP API. */
export function fromApi<T>(value: T): FromApi<T> {
  return toLibrary(value) as FromApi<T>;
}

/**
 * Converts services, instances, balancing explanations, and watch events from the names of the client library to the names of the
 * HTTP API. A value that already uses the API's names stays as it is.
 * @internal
 */
export const toApi: (value: unknown) => unknown = converter(inverted(FIELDS), inverted(VALUES));

/**
 * Converts the field of a node's error to the names in the given definitions: `0.node.2.priority (service "web")` becomes
 * `0.instances.2.weight (service "web")`. A definition with `node`, as from a service file, already uses the names of the HTTP API.
 */
export function fieldAsWritten(field: string, definitions: readonly unknown[]): string {
  const [path, ...explanation] = field.split(" ");
  const steps = path!.split(".");
  if (childOf(childOf(definitions, steps[0]!), "node") !== undefined) return field;
  let parent: unknown = definitions;
  const names = steps.map((step) => {
    // A name that the application has written itself stays. So do the parts of a name with dots in `meta`, which have no parent.
    const isRenamed = parent !== undefined && Object.hasOwn(FIELDS, step) && childOf(parent, step) === undefined;
    const name = isRenamed ? FIELDS[step as keyof typeof FIELDS] : step;
    parent = childOf(parent, name);
    return name;
  });
  return [names.join("."), ...explanation].join(" ");
}

function childOf(parent: unknown, name: string): unknown {
  return (parent as Readonly<Record<string, unknown>> | null | undefined)?.[name];
}

type Pairs = readonly (readonly [from: string, to: string])[];

function inverted(names: Readonly<Record<string, string>>): Pairs {
  return Object.entries(names).map(([from, to]) => [to, from]);
}

function converter(fieldPairs: Pairs, valuePairs: Pairs): (value: unknown) => unknown {
  const fields = new Map(fieldPairs);
  const values = new Map<unknown, string>(valuePairs);
  const nested = new Set<string>(NESTED);
  const convertField = (field: string, value: unknown): unknown => {
    if (field === "type" || field === "policy") return values.get(value) ?? value;
    return nested.has(field) ? convert(value) : value;
  };
  const convert = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(convert);
    if (typeof value !== "object" || value === null) return value;
    const entries = Object.entries(value);
    return Object.fromEntries(entries.map(([field, one]) => [fields.get(field) ?? field, convertField(field, one)]));
  };
  return convert;
}
