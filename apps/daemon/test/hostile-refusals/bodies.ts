// The largest bodies that the API accepts, and the ways to make a body as costly to refuse as its limits allow.

import { LIMITS } from "@dister/types";
import type { OperationName } from "@dister/types/internal";
import type { BodyLimits } from "@dister/types/internal/api";
import { KIB, times } from "../hostile-tenant/attack.ts";

/** Bodies as JSON, by what is special about them. */
export type Bodies = Readonly<Record<string, string>>;
export type Room = Required<BodyLimits>;

/** Far from every known name, and so the most work for a suggestion. */
const UNKNOWN = "q".repeat(80);
/** Fails as many checks of a text as possible. */
const BAD_TEXT = "\u0000 [\ud800";

function valuesIn(value: unknown): number {
  if (typeof value !== "object" || value === null) return 1;
  // A node counts an empty list or object twice.
  return Math.max(
    2,
    Object.values(value).reduce((sum: number, one) => sum + valuesIn(one), 1),
  );
}

/** Returns as many items as fit, with a little room to spare. */
export function fill<Item>(room: Room, create: (at: number) => Item, countMax = Number.POSITIVE_INFINITY): Item[] {
  const widest = create(room.valuesMax);
  const byBytes = (room.bytesMax - KIB) / (Buffer.byteLength(JSON.stringify(widest)) + 1);
  return times(Math.floor(Math.min(countMax, byBytes, (room.valuesMax - 50) / valuesIn(widest))), create);
}

function fieldsOf(room: Room, nameOf: (at: number) => string, value: unknown, countMax?: number): object {
  const width = nameOf(room.valuesMax).length + JSON.stringify(value).length + 2;
  return Object.fromEntries(fill(room, () => "x".repeat(width), countMax).map((_, at) => [nameOf(at), value]));
}

/** Makes a valid body as large as it can be. Each item passes through `change`, which can spoil it. */
type Largest = (room: Room, change: (item: unknown) => unknown) => unknown;

const TTL_CHECK = { type: "ttl", ttlMs: LIMITS.checkIntervalMsMax };
const INSTANCE_FIELDS = {
  instances: { checks: [TTL_CHECK], tags: ["a", "b"] },
  checks: { checks: times(LIMITS.instanceChecksMax, () => TTL_CHECK) },
  tags: { checks: [], tags: times(LIMITS.instanceTagsMax, String) },
  meta: { checks: [], meta: Object.fromEntries(times(LIMITS.instanceMetaMax, (at) => [`m${at}`, "x"])) },
};

function registrations(bodyOf: (instances: unknown[]) => unknown): Record<string, Largest> {
  const entries = Object.entries(INSTANCE_FIELDS).map(([name, fields]): [string, Largest] => {
    const countMax = LIMITS.instancesPerWriteMax / Math.max(1, fields.checks.length);
    const instance = (at: number) => ({ id: `i${at}`, host: "127.0.0.1", port: 8080, ...fields });
    return [name, (room, change) => bodyOf(fill(room, (at) => change(instance(at)), countMax))];
  });
  return Object.fromEntries(entries);
}

const key = (at: number): string => `shop/${at}/`.padEnd(300, "x");
const keys: Largest = (room, change) => fill(room, (at) => change(key(at)), LIMITS.keysPerWriteMax);

/** For each operation whose JSON body can be large. All names start with `shop`. */
export const LARGEST: Partial<Record<OperationName, Readonly<Record<string, Largest>>>> = {
  "kv.setMany": { keys: (room, change) => fieldsOf(room, key, change("x".repeat(100)), LIMITS.keysPerWriteMax) },
  "kv.deleteMany": { keys },
  "kv.purge": { keys },
  "txn.run": {
    operations: (room, change) => {
      const third = { bytesMax: room.bytesMax / 3, valuesMax: room.valuesMax / 3 };
      const list = (create: (at: number) => object) => fill(third, (at) => change(create(at)), LIMITS.txnOperationsMax);
      const puts = list((at) => ({ op: "put", key: key(at), value: "x".repeat(900) }));
      return { compare: list((at) => ({ key: key(at), exists: false })), then: puts, else: puts };
    },
  },
  "service.set": registrations((instances) => ({ instances })),
  "service.setMany": registrations((instances) => [{ name: "shop", instances }]),
  "instance.set": {
    tags: (room, change) => {
      const tags = fill(room, (at) => change(String(at).padEnd(4_000, "x")), LIMITS.instanceTagsMax);
      return { host: "127.0.0.1", port: 8080, checks: [], tags };
    },
  },
  "instance.deleteMany": {
    names: (room, change) => fill(room, (at) => change({ name: "shop", id: key(at) }), LIMITS.serviceInstancesMax),
  },
};

/** Returns a copy in which `change` has replaced each value, the innermost first. */
function mapped(value: unknown, change: (value: unknown) => unknown): unknown {
  if (Array.isArray(value)) return change(value.map((one) => mapped(one, change)));
  if (typeof value !== "object" || value === null) return change(value);
  return change(Object.fromEntries(Object.entries(value).map(([name, one]) => [name, mapped(one, change)])));
}

const isObject = (value: unknown): value is object => typeof value === "object" && !Array.isArray(value);

/** Converting it to Punycode takes far longer than parsing an ASCII name. */
const INTERNATIONAL_HOST = times(130, (at) => String.fromCodePoint(0x4e00 + at)).join("");
const withHost = (item: unknown, fields: object) => (isObject(item) && "host" in item ? { ...item, ...fields } : null);

const MISTAKES: Readonly<Record<string, (item: unknown) => unknown>> = {
  "an unknown field": (item) => (isObject(item) ? { ...item, [UNKNOWN]: 1 } : { [UNKNOWN]: 1 }),
  "wrong types": (item) => mapped(item, (value) => (typeof value === "object" ? value : null)),
  "an international host": (item) => withHost(item, { host: INTERNATIONAL_HOST, checks: [{ type: "tcp" }] }),
  "an international URL": (item) =>
    withHost(item, { checks: [{ type: "http", url: `http://${INTERNATIONAL_HOST}/` }] }),
  "invalid texts": (item) => mapped(item, (value) => (typeof value === "string" ? BAD_TEXT : value)),
};

/** Returns invalid variants of a largest body. */
export function spoiled(largest: Largest, room: Room): Bodies {
  const inEach = Object.entries(MISTAKES).map(([name, mistake]) => [
    `${name} in each item`,
    JSON.stringify(largest(room, mistake)),
  ]);
  // The last name or text becomes invalid, so the node finds the mistake only after all other work.
  const valid = JSON.stringify(largest(room, (item) => item));
  const lastQuote = valid.lastIndexOf('"');
  const last = `${valid.slice(0, lastQuote)}\\ud800${valid.slice(lastQuote)}`;
  return { ...Object.fromEntries(inEach), "a mistake in the last item": last, "a missing end": valid.slice(0, -1) };
}

/** Returns bodies that no schema accepts, and that are costly for a parser or for the text of an error. */
export function shapeless(room: Room): Bodies {
  const chars = room.bytesMax - KIB;
  const nested = (levels: number): string => `${"[".repeat(levels)}${"]".repeat(levels)}`;
  const bodies = {
    "many fields": fieldsOf(room, (at) => `f${at}`, 1),
    "many long names": fieldsOf(room, (at) => `${UNKNOWN}${at}`, 1),
    "objects with different fields": fill(room, (at) => ({ [`f${at}`]: 1 })),
    "many empty objects": fill(room, () => ({})),
    "many invalid texts": fill(room, () => BAD_TEXT),
    "many nested lists": fill(room, () => JSON.parse(nested(LIMITS.jsonDepthMax - 4))),
    "a long name": { ["pas/".repeat(chars / 4)]: 1 },
    "a long text": "A=/?@\u0000".repeat(chars / 12),
    "many escapes": '"\\'.repeat(chars / 4),
  };
  const texts = Object.entries(bodies).map(([name, body]) => [name, JSON.stringify(body)]);
  return { ...Object.fromEntries(texts), "deep nesting": nested(chars / 2) };
}

/** Returns the bodies, each as the value of a field. @param others - JSON of further fields, with a comma at its end. */
export function inField(field: string, bodies: Bodies, others = ""): Bodies {
  const entries = Object.entries(bodies).map(([name, body]) => [
    `${name} in ${field}`,
    `{${others}"${field}":${body}}`,
  ]);
  return Object.fromEntries(entries);
}
