import { decodeCommand, encodeCommand } from "@dister/store";
import { sampleOf, sampleSize } from "@dister/testing/internal";
import { type Command, isDisterError, LIMITS } from "@dister/types";
import { type OperationName, ROUTES } from "@dister/types/internal";
import { operationNamed } from "@dister/types/internal/api";
import { parseOrThrow } from "@dister/types/internal/schemas";
import { systemClock, systemRng } from "@dister/types/system";
import { expect, it } from "vitest";
import type { Handlers } from "../src/dispatch/call.ts";
import { machineHandlers } from "../src/features/agents/handlers.ts";
import { zoneHandlers } from "../src/features/agents/zone-handlers.ts";
import { keyHandlers } from "../src/features/keys/handlers.ts";
import { leaseHandlers } from "../src/features/leases/handlers.ts";
import { LockClaims } from "../src/features/leases/lock-claims.ts";
import { serviceHandlers } from "../src/features/services/handlers.ts";
import { tokenHandlers } from "../src/features/tokens/handlers.ts";

type Json = string | number | boolean | null | readonly Json[] | { readonly [field: string]: Json };
interface Input {
  readonly query?: { readonly [field: string]: string | readonly string[] };
  readonly body?: Json;
}

const conditions = { ifModifyIndex: "1", fence: "lock:1" };
const timing = { intervalMs: 1_000, timeoutMs: 1_000, rise: 1, fall: 1, jitter: 1 };
const login = { type: "pgsql", host: "h", port: 1, user: "u", pass: "p", database: "d", tls: "name" };
const page = {
  type: "http",
  url: "http://h/",
  method: "GET",
  headers: "a: b",
  expect: "200",
  contains: "c",
  equals: "e",
};
const checks = [
  { ...login, ...timing, id: "c", name: "n", notes: "n" },
  page,
  { type: "custom", script: "s" },
  { type: "grpc", service: "s" },
];
const instance = { id: "i", host: "h", port: 1, tags: ["t"], meta: { m: "v" }, lease: 1, weight: 1, forgetMs: 60_000 };
const settings = { lastResort: false, slowStartMs: 1, forgetMs: 60_000 };
const checked = { ...instance, checks };
const consul = {
  name: "n",
  warningWeight: 1,
  taggedAddresses: { wan: { host: "h", port: 1 } },
  maintenanceReason: "r",
  checks: [{ id: "c", name: "n", status: "passing", notes: "n", output: "o" }],
  definitions: [
    {
      id: "d",
      intervalMs: 1,
      hasDefaultTimeout: true,
      forgetMs: 1,
      method: "GET",
      skipsVerify: true,
      headerParts: [[1]],
    },
  ],
};
const reported = {
  host: "h",
  checks: [{ type: "ttl", ttlMs: 1_000 }],
  member: "A".repeat(16),
  machine: "m",
  consul,
  file: { names: ["f"], digest: "d", checks: ["c"] },
};
const services: Record<string, Json>[] = [{ ...settings, instances: [checked] }, { instances: [reported] }];
const { id, ...withoutId } = checked;
const steps = [
  { op: "put", key: "k", value: "v", lease: 1, flags: "1" },
  { op: "put", key: "k", value: "AA==", encoding: "base64" },
  { op: "delete", key: "k" },
  { op: "deletePrefix", prefix: "p" },
  { op: "get", key: "k" },
];
const compare = [
  { key: "k", value: "v" },
  { key: "k", modifyIndex: 1 },
  { key: "k", lease: 1 },
  { lock: "l", token: 1 },
];

/** Valid requests with every field, for each operation that writes. The test varies them. */
const VALID: Partial<Record<OperationName, readonly Input[]>> = {
  "kv.setMany": [
    { body: { k: "v" } },
    { query: { ...conditions, ttlMs: "1000", flags: "1" }, body: { k: "v" } },
    { query: { lease: "1", encoding: "base64" }, body: { k: "AA==" } },
  ],
  "kv.purge": [{ body: ["k"] }],
  "counter.add": [{ query: { key: "k" }, body: { by: -1 } }],
  "kv.deleteMany": [{ body: ["k"] }, { query: conditions, body: ["k"] }],
  "kv.set": [{ query: { key: "k", ...conditions, lease: "1" }, body: "v" }],
  "kv.delete": [{ query: { key: "k", ...conditions } }],
  "txn.run": [{ body: { compare, then: steps, else: steps, ttlMs: 1_000 } }],
  "lease.create": [{ body: { ttlMs: 1_000 } }],
  "lease.end": [{ query: { id: ["1"] } }],
  "lock.acquire": [
    { query: { name: "l" }, body: { ttlMs: 1_000, value: "v", delayMs: 1 } },
    { query: { name: "l" }, body: { lease: 1 } },
  ],
  "lock.release": [
    { query: { name: "l", lease: "1" } },
    { query: { name: "l", lease: "1", token: "1", force: "true" } },
  ],
  "service.set": [
    ...services.map((body) => ({ query: { name: "s", replace: "true" }, body })),
    { query: { name: "s" }, body: settings },
  ],
  "service.delete": [{ query: { name: ["s"] } }],
  "service.setMany": [
    ...services.map((service) => ({ body: [{ name: "s", ...service }] })),
    { query: { replace: "true" }, body: [{ name: "s", ...services[1] }] },
  ],
  "instance.set": [{ query: { name: "s", id, ifLease: "1" }, body: withoutId }],
  "instance.delete": [{ query: { name: "s", id: ["i"] } }],
  "instance.deleteMany": [{ body: [{ name: "s", id: "i" }] }],
  "instance.setMode": [{ query: { name: "s", id: ["i"] }, body: { mode: "draining" } }],
  "machine.setMode": [{ query: { name: "node1" }, body: { mode: "draining", reason: "r" } }],
  "zone.setMode": [{ query: { name: "east" }, body: { mode: "draining", reason: "r", force: true } }],
  "token.create": [{ body: { name: "t", rules: ["kv:read p"], roles: ["r"], ttlMs: 1_000, quota: { bytes: 1 } } }],
  "token.revoke": [{ query: { id: ["A".repeat(16)] } }],
  "role.set": [{ query: { name: "r" }, body: { rules: ["kv:read p"], quota: { leases: 1 } } }],
  "role.delete": [{ query: { name: ["r"] } }],
};

const limits = [...new Set([0, 1, 255, 2 ** 32, 2 ** 53 - 1, ...Object.values(LIMITS)])];
const aroundLimits = limits.flatMap((limit) => [limit - 1, limit, limit + 1]);
const numbers = sampleOf(aroundLimits);
const lengths = aroundLimits.filter((length) => length >= 0 && length <= 2_049);
const characters = ["a", "é", "€", "🗝", "\ud800", "\u0000"];
const paddings = sampleOf(characters.flatMap((one) => lengths.map((length) => [one, length] as const)));
const counts = [8, 100, 101, 1_000, 1_001, 10_000].slice(0, sampleSize(6, 3));

/** Generates the value with each of its parts in turn at and around every limit. */
function* variations(value: Json): Generator<Json> {
  if (typeof value === "number") yield* numbers;
  if (typeof value === "string") {
    yield* paddings.map(([one, length]) => value + one.repeat(Math.max(0, length - value.length)));
    if (/\d$/.test(value)) yield* numbers.map((number) => value.replace(/\d+$/, String(number)));
  }
  if (typeof value !== "object" || value === null) return;
  const entries = Object.entries(value);
  for (const [at, [name, field]] of entries.entries()) {
    for (const varied of variations(field))
      yield Array.isArray(value) ? value.with(at, varied) : Object.fromEntries(entries.with(at, [name, varied]));
  }
  for (const count of counts) {
    const first = entries[0]![1];
    yield Array.isArray(value)
      ? Array(count).fill(first)
      : Object.fromEntries(Array.from({ length: count }, (_, at) => [`k${at}`, first]));
  }
}

/** Returns the command of a request; undefined if its schemas reject it. */
async function commandOf(name: OperationName, { query = {}, body }: Input): Promise<Command | undefined> {
  const operation = operationNamed(name);
  let input: object;
  try {
    const parsed = parseOrThrow(operation.query, query, "query");
    input = {
      query: parsed,
      body: operation.body?.parse(name === "kv.set" ? Buffer.from(body as string) : structuredClone(body), parsed),
    };
  } catch (error) {
    if (isDisterError(error)) return undefined;
    throw error;
  }
  return new Promise((onCommand) => {
    const auth = { caller: { secret: "" }, confirm: () => ({ allows: () => true, rules: [] }) };
    const call = { onCommand, waitMs: 0, auth, request: {} };
    void (HANDLERS[name] as (input: object, call: object) => unknown)(input, call);
  });
}

// Before its write, a handler uses only these parts.
const state = { lock: () => undefined, lease: () => undefined, instance: () => undefined };
const capture = (command: Command, call: { onCommand(command: Command): void }) =>
  new Promise(() => call.onCommand(command));
const writes = { write: capture, writeAndReply: capture };
const parts = {
  clock: systemClock,
  rng: systemRng,
  state,
  member: { services: { gateway: { readBarrier: () => undefined } } },
  hasStateVersion: async () => true,
  writes,
  reads: { onServiceChanged: () => undefined },
} as never;
const HANDLERS: Partial<Handlers> = {
  ...keyHandlers(parts),
  ...leaseHandlers({ ...(parts as object), claims: new LockClaims(parts) } as never),
  ...serviceHandlers(parts),
  ...machineHandlers({ members: () => [], writes } as never),
  ...zoneHandlers({ writes } as never),
  ...tokenHandlers(parts),
};

it("this test has every operation with a command", () => {
  const commands = Object.entries(ROUTES).filter(([, { effect }]) => effect === "command");
  expect(Object.keys(VALID).sort()).toEqual([...commands.map(([name]) => name), "token.create"].sort());
});

it.each(Object.keys(VALID) as OperationName[])("what %s accepts encodes, and what encodes decodes", async (name) => {
  const assertEncodable = async (input: Input): Promise<void> => {
    const command = await commandOf(name, input);
    if (command === undefined) return;
    const stamped = { requestId: "r", timeMs: 1, wallMs: 1 };
    const bytes = encodeCommand({ ...stamped, command });
    expect(Buffer.compare(encodeCommand(decodeCommand(bytes)), bytes)).toBe(0);
  };
  for (const valid of VALID[name]!) {
    expect(await commandOf(name, valid)).toBeDefined();
    for (const varied of variations(valid as Json)) await assertEncodable(varied as Input);
  }
});
