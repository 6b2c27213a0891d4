import { sampleSize, wrongCalls } from "@dister/testing/internal";
import { type Command, type DisterError, LIMITS, type StampedCommand } from "@dister/types";
import { CHECK_STATUSES, INSTANCE_MODES, MACHINE_MODES, PORT_FAILURES, type Rule } from "@dister/types/internal";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { Variant } from "../src/codec/composite.ts";
import { decodeCommand, encodeCommand, stateHash } from "../src/index.ts";
import { someService } from "./check.ts";
import { commandEntry, open, transfer } from "./harness.ts";

/** Mostly one of the usual values, and sometimes one at or beyond a limit. */
const mostly = <T>(usual: readonly T[], extreme: readonly T[]): fc.Arbitrary<T> =>
  fc.oneof({ weight: 9, arbitrary: fc.constantFrom(...usual) }, { weight: 1, arbitrary: fc.constantFrom(...extreme) });
const few = <T>(element: fc.Arbitrary<T>) => fc.array(element, { maxLength: 3 });
const around = (limit: number): number[] => [limit, limit + 1];

const LENGTHS = [16, LIMITS.nameCharsMax, LIMITS.instanceIdCharsMax, LIMITS.keyBytesMax].flatMap(around);
const text = mostly(
  ["a", "b", "é\u{1F600}", "__proto__"],
  ["", "\0", "\uD800", "é".repeat(600), "\u{1F600}".repeat(200), ...LENGTHS.map((length) => "x".repeat(length))],
);
/** 10,001 is the lease that the first entry of a test creates. */
const number = mostly([0, 1, 10_001], [-1, 0.5, Number.NaN, ...around(LIMITS.leaseTtlMsMax), ...around(2 ** 53 - 1)]);
const rules = few(fc.oneof(fc.constant("admin"), text)) as fc.Arbitrary<Rule[]>;
const instance = { service: text, id: text };
const services = few(text.map((name) => someService(name, [1, 2])));
const is = fc.constantFrom("=", "!=", "<", ">");

const comparison = fc.oneof(
  fc.record({ field: fc.constant("value"), name: text, is, to: text }),
  fc.record({ field: fc.constant("value"), name: text, is, to: text, encoding: fc.constant("base64") }),
  fc.record({ field: fc.constantFrom("modifyIndex", "lease", "token", "delay", "count"), name: text, is, to: number }),
);
const putOptions = {
  encoding: fc.constant("base64"),
  flags: mostly(["0", "18446744073709551615"], ["", "01", "-1", "1".repeat(21)]),
  lockIndex: number,
  autoPurge: fc.constant(true),
  keeps: fc.constant(true),
  message: text,
  lease: number,
};
const operations = few(
  fc.oneof(
    fc.record(
      { type: fc.constant("put"), key: text, value: text, ...putOptions },
      { requiredKeys: ["type", "key", "value"] },
    ),
    fc.record({ type: fc.constantFrom("delete", "get"), key: text }),
    fc.record({ type: fc.constant("deletePrefix"), prefix: text }),
    fc.record({
      type: fc.constant("lock"),
      name: text,
      lease: number,
      value: text,
      delayMs: number,
      waits: fc.boolean(),
    }),
    fc.record({ type: fc.constant("unlock"), name: text, lease: number }),
    fc.record({ type: fc.constant("unlock"), name: text, lease: number, isForced: fc.constant(true) }),
  ),
);
const leaseOptions = {
  name: text,
  keepsKeys: fc.constant(true),
  lockDelayMs: number,
  member: text,
  agent: text,
  needsAgent: fc.constant(true),
  instances: few(fc.record({ ...instance, check: text }, { requiredKeys: ["service", "id"] })),
};

/** A new type of command does not compile without an entry. */
const FIELDS: { readonly [Type in Command["type"]]: fc.Arbitrary<Variant<Command, Type>> } = {
  kvSet: fc.record({ pairs: few(fc.tuple(text, text)) }),
  kvPurge: fc.record({ keys: few(text) }),
  kvAdd: fc.record({ key: text, by: fc.integer() }),
  kvDelete: fc.record({ keys: few(text) }),
  txn: fc.record(
    { compare: few(comparison), then: operations, else: operations, ttlMs: number },
    { requiredKeys: ["compare", "then", "else"] },
  ),
  leaseAdd: fc.record({ lease: fc.record({ ttlMs: number, ...leaseOptions }, { requiredKeys: ["ttlMs"] }) }),
  leaseRenew: fc.record({ leases: few(number) }),
  timersStart: fc.record({ kind: fc.constantFrom("leases", "checks", "other" as never) }),
  leaseEnd: fc.record({ leases: few(number), isExpiry: fc.boolean() }),
  serviceSet: fc.record({ services }),
  serviceDelete: fc.record({ names: few(text) }),
  serviceStatus: fc.record({
    changes: few(
      fc.record({
        ...instance,
        check: text,
        definedIndex: number,
        status: fc.constantFrom(...CHECK_STATUSES),
        output: text,
      }),
    ),
  }),
  portStatus: fc.record({
    changes: few(fc.record({ ...instance, definedIndex: number, failure: fc.constantFrom(...PORT_FAILURES) })),
  }),
  lastResortStart: fc.record({ instances: few(fc.record({ ...instance, definedIndex: number })) }),
  lastResortEnd: fc.record({ instances: few(fc.record({ ...instance, untilMs: number })) }),
  instanceSet: fc.record({ services, ifLease: number }, { requiredKeys: ["services"] }),
  instanceDelete: fc.record({ instances: few(fc.record(instance)) }),
  instanceMode: fc.record({
    changes: few(
      fc.record(
        { ...instance, mode: fc.constantFrom(...INSTANCE_MODES), lease: number },
        { requiredKeys: ["service", "id", "mode"] },
      ),
    ),
  }),
  machineJoin: fc.record({
    name: text,
    address: text,
    aliases: few(text),
    agent: text,
    place: fc.record({ directory: text, boot: text }),
    isMember: fc.boolean(),
    isCopy: fc.boolean(),
    knownAddress: text,
    leaseMs: number,
    keepsAddress: fc.boolean(),
  }),
  machineStop: fc.record({ agent: text }),
  machineSet: fc.record({ name: text, address: text, meta: few(fc.tuple(text, text)).map(Object.fromEntries) }),
  machineMeta: fc.record(
    {
      name: text,
      meta: few(fc.tuple(text, text)).map(Object.fromEntries),
      aliases: few(text),
      reportedAddresses: few(text),
    },
    { requiredKeys: ["name", "meta"] },
  ),
  zoneMode: fc.record(
    { zone: text, mode: fc.constantFrom(...MACHINE_MODES), reason: text, isForced: fc.constant(true) },
    { requiredKeys: ["zone", "mode"] },
  ),
  machineMode: fc.record(
    {
      name: text,
      mode: fc.constantFrom(...MACHINE_MODES),
      reason: text,
      member: fc.record({ address: text, aliases: few(text) }),
    },
    { requiredKeys: ["name", "mode"] },
  ),
  machineRename: fc.record({ from: text, name: text, agent: text }, { requiredKeys: ["from", "name"] }),
  machineDelete: fc.record({ name: text }),
  tokenAdd: fc.record({
    token: fc.record({ id: text, hash: text, name: text, rules, roles: few(text), expiresMs: number }),
    isFirst: fc.boolean(),
  }),
  tokenDelete: fc.record({ ids: few(text) }),
  roleSet: fc.record({ role: fc.record({ name: text, rules }) }),
  tokenUpdate: fc.record({ id: text, roles: few(text), description: text }),
  policySet: fc.record({
    name: text,
    policy: fc.record({
      id: text,
      description: text,
      datacenters: few(text),
      text,
      rules: few(
        fc.record({
          resource: fc.constantFrom("key", "service", "node", "acl"),
          access: fc.constantFrom("read", "write"),
          name: text,
          isPrefix: fc.boolean(),
        }),
      ),
    }),
    isNew: fc.boolean(),
  }),
  policyDelete: fc.record({ id: text }),
  sealingKeySet: fc.record({ key: text, replaces: text }),
  roleDelete: fc.record({ names: few(text) }),
  invitationUse: fc.record({
    id: text,
    token: fc.record({
      id: text,
      hash: text,
      name: text,
      rules,
      roles: few(text),
      expiresMs: number,
      node: fc.record({ role: fc.constantFrom(0, 1, 2), joinedMs: number }),
      invitation: fc.record({ name: text, services: few(text), reusable: fc.boolean() }),
    }),
  }),
  stateLimitSet: fc.record({ bytes: number }),
  authoritySet: fc.record({ authority: fc.record({ generation: number, cert: text, key: text, bridge: text }) }),
  ownerRemove: fc.record({ owner: text, keys: few(text) }),
  digest: fc.record({}),
};

const TYPES = Object.keys(FIELDS) as Command["type"][];
const commandOf = (type: Command["type"]) =>
  (FIELDS[type] as fc.Arbitrary<object>).map((fields) => ({ type, ...fields }) as Command);
const stamp = (command: Command): StampedCommand => ({ requestId: "r", timeMs: 1, wallMs: 2, command });

/** Undefined for a command that is rejected as it must be. */
function encoded(command: Command): Uint8Array | undefined {
  try {
    return encodeCommand(stamp(command));
  } catch (error) {
    expect(error).toMatchObject({ code: "DISTER_ERR_INVALID" });
    expect((error as DisterError).details["field"]).toMatch(/^command\.\w+/);
    return undefined;
  }
}

test.each(TYPES)("a command %s is rejected with its field, or is equal after encoding and decoding", async (type) => {
  const results = new Set<string>();
  await fc.assert(
    fc.property(commandOf(type), (command) => {
      const payload = encoded(command);
      results.add(payload === undefined ? "rejected" : "encoded");
      if (payload !== undefined) expect(decodeCommand(payload)).toEqual(stamp(command));
    }),
    { numRuns: sampleSize(2_000) },
  );
  expect([...results].sort()).toEqual(type === "digest" ? ["encoded"] : ["encoded", "rejected"]);
});

test.each(TYPES)("a command %s with a value of a wrong type is rejected, and is never converted", async (type) => {
  const samples = (await fc.sample(commandOf(type), { numRuns: 100, seed: 59 })).filter(encoded).slice(0, 12);
  const places = new Set<string>();
  for (const sample of samples) {
    // The generators make objects without a prototype, which `wrongCalls` would not enter.
    for (const { args, change } of wrongCalls([JSON.parse(JSON.stringify(sample))])) {
      const place = change.replaceAll(/\[\d+\]/g, "[]");
      if (change.startsWith("[0] =") || places.has(place)) continue;
      places.add(place);
      const command = args[0] as Command;
      const payload = encoded(command);
      if (payload !== undefined) expect(decodeCommand(payload), change).toEqual(stamp(command));
    }
  }
  expect(places.size).toBeGreaterThan(0);
});

test("all commands that encode can be applied, and the state after them can be saved and restored", async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(fc.oneof(...TYPES.map(commandOf)), { minLength: 100 }), async (commands) => {
      const store = await open();
      const copy = await open();
      const valid: Command[] = [{ type: "leaseAdd", lease: { ttlMs: 0 } }, ...commands.filter(encoded)];
      await store.apply(valid.map((command, at) => commandEntry(at + 1, command)));
      await transfer(store, copy);
      expect(await stateHash(copy)).toBe(await stateHash(store));
    }),
    { numRuns: sampleSize(30) },
  );
});

test.each<[field: string, command: Command]>([
  ["command.ttlMs", { type: "txn", compare: [], then: [], else: [], ttlMs: LIMITS.leaseTtlMsMax + 1 }],
  [
    "command.then[0].prefix",
    { type: "txn", compare: [], then: [{ type: "deletePrefix", prefix: "\uD800" }], else: [] },
  ],
  [
    "command.pairs[1].key",
    {
      type: "kvSet",
      pairs: [
        ["a", ""],
        ["", ""],
      ],
    },
  ],
])("the error for an invalid %s names this field", (field, command) => {
  expect(() => encodeCommand(stamp(command))).toThrow(`invalid ${field}: got`);
});

test.each<[place: string, name: string, command: object]>([
  ["command", "ttl", { type: "txn", compare: [], then: [], else: [], ttl: 1_000 }],
  ["command.lease", "keepKeys", { type: "leaseAdd", lease: { ttlMs: 1_000, keepKeys: true } }],
  [
    "command.then[0]",
    "leas",
    { type: "txn", compare: [], then: [{ type: "put", key: "k", value: "v", leas: 1 }], else: [] },
  ],
])("a misspelled field of %s is refused with its name", (place, name, command) => {
  expect(() => encodeCommand({ command: command as Command })).toThrow(`invalid ${place}: got the field "${name}"`);
});
