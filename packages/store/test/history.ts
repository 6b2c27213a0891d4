import { type Command, LIMITS, type LogEntry, type ServiceSpec } from "@dister/types";
import {
  type Comparison,
  INSTANCE_MODES,
  type InstanceConfig,
  type LeaseOptions,
  REDACTED,
  type StatusChange,
  type TxnOperation,
} from "@dister/types/internal";
import * as fc from "fast-check";
import { result } from "./check.ts";
import { commandEntry, membershipEntry, TIME_MS } from "./harness.ts";
import { NaiveState } from "./naive-state.ts";

// Few names, so that commands affect each other often; unusual ones, to test order and prefixes.
const key = fc.constantFrom(
  ...["a", "a/b", "a/\u{10FFFF}", "a0", "é", "\uFFFF", "\u{1F600}", "__proto__", "constructor", "\0"],
);
export const SERVICE_NAMES = ["web", "db", "__proto__", "\u{1F600}", "\uFFFF"] as const;
const name = fc.oneof({ weight: 5, arbitrary: fc.constant("web") }, fc.constantFrom(...SERVICE_NAMES));
const IDS = ["1", "2", "3", "4", "5", "__proto__"];
const id = fc.constantFrom(...IDS);
const value = fc.constantFrom("", "1", "zwei", "\u{1F600}");

const check = fc.constantFrom<object>(
  ...[{ type: "tcp" }, { type: "tcp", rise: 2 }, { type: "tcp", id: "x" }, { type: "tcp", host: "g", pass: "p" }],
  ...[
    { type: "redis", pass: "p" },
    { type: "redis", pass: REDACTED },
    { type: "ttl", ttlMs: 5000 },
  ],
);

const login = fc.constantFrom<object>(...["p", "q", REDACTED].map((pass) => ({ type: "tcp", pass })));

/** Definitions that are equal, or differ in check settings or in the target; some with secrets. */
const instance = fc
  .record(
    {
      id,
      host: fc.oneof({ weight: 5, arbitrary: fc.constant("h") }, fc.constant("g")),
      weight: fc.constantFrom(1, 2),
      start: fc.constantFrom("passing", "critical"),
      tags: fc.constantFrom<string[]>(["a"], ["a", "b"]),
      checks: fc.oneof(fc.array(check, { maxLength: 2 }), fc.tuple(login)),
      lease: fc.constantFrom(1, 2, 3),
      draining: fc.constant(true),
      installed: fc.constant(true),
      local: fc.constant("10.0.0.1"),
      meta: fc.constantFrom<Record<string, string>>({ a: "x" }, { b: "c" }),
    },
    { requiredKeys: ["id", "host", "weight", "checks"], noNullPrototype: true },
  )
  .map(({ draining, ...fields }) => (draining && fields.lease ? { ...fields, draining } : fields) as InstanceConfig);
const instances = fc.uniqueArray(instance, { maxLength: 6, selector: (one) => one.id });
const lastResort = fc.constantFrom(true, true, false);
const varied = fc
  .record(
    {
      name,
      lastResort,
      slowStartMs: fc.constantFrom(0, 1_000),
      forgetMs: fc.constant(60_000),
      instances,
    },
    { requiredKeys: ["name", "instances"], noNullPrototype: true },
  )
  .map((fields) => fields as ServiceSpec);
/** Several instances, with only few differences between registrations. */
const usual = fc
  .record({
    ids: fc.subarray(IDS, { minLength: 3 }),
    settings: fc.record({ lastResort, forgetMs: fc.constant(60_000) }, { requiredKeys: [] }),
    fields: fc.constantFrom<Partial<InstanceConfig>>(
      {},
      { lease: 1 },
      { lease: 1, installed: true },
      { checks: [{ type: "ttl", ttlMs: 5000 }] },
    ),
  })
  .map(
    ({ ids, settings, fields }): ServiceSpec => ({
      name: "web",
      ...settings,
      instances: ids.map((id) => ({ id, host: "h", weight: 1, checks: [{ type: "tcp" }], ...fields })),
    }),
  );
const service = fc.oneof(varied, { weight: 3, arbitrary: usual });

/** A check result for the current definition or for another one. */
const finding = fc.record({
  service: name,
  ids: fc.subarray(IDS, { minLength: 1 }),
  status: fc.oneof({ weight: 9, arbitrary: fc.constantFrom(0 as const, 1 as const) }, fc.constant(null)),
  isReachable: fc.oneof({ weight: 3, arbitrary: fc.constant(false) }, fc.constant(true)),
  isWarning: fc.boolean(),
  /** Positions of the checks; an instance can have fewer. */
  checks: fc.oneof({ weight: 3, arbitrary: fc.constant([0, 1]) }, fc.constantFrom([0], [1])),
  output: fc.constantFrom("", "", "", "why"),
  isStale: fc.oneof({ weight: 9, arbitrary: fc.constant(false) }, fc.constant(true)),
});
type Finding = typeof finding extends fc.Arbitrary<infer T> ? T : never;
type Described = Exclude<Command, { type: "serviceStatus" }> | { type: "serviceStatus"; findings: Finding[] };

/** The position of an existing lease, or the new one. */
const lease = fc.nat(3);
const lockName = fc.constantFrom("l1", "l2");
const operation: fc.Arbitrary<TxnOperation> = fc.oneof(
  fc.record({ type: fc.constant("put" as const), key, value, message: fc.constantFrom("", "why") }),
  fc.record({ type: fc.constant("put" as const), key, value, encoding: fc.constant("base64" as const), lease }),
  fc.record({ type: fc.constant("put" as const), key, value, flags: fc.constantFrom("0", "18446744073709551615") }),
  fc.record({
    type: fc.constant("put" as const),
    key: lockName,
    value,
    lease,
    message: fc.constantFrom("", "why"),
    lockIndex: fc.integer({ min: 1, max: 2 }),
  }),
  fc.record(
    { type: fc.constant("put" as const), key, value, lease, autoPurge: fc.constant(true as const) },
    { requiredKeys: ["type", "key", "value", "autoPurge"] },
  ),
  fc.record({ type: fc.constant("delete" as const), key }),
  fc.record({ type: fc.constant("deletePrefix" as const), prefix: fc.constantFrom("a/", "_", "") }),
  fc.record({ type: fc.constant("get" as const), key }),
  fc.record({
    type: fc.constant("lock" as const),
    name: lockName,
    lease,
    value,
    delayMs: fc.constantFrom(0, 5_000),
    waits: fc.boolean(),
  }),
  fc.record(
    { type: fc.constant("unlock" as const), name: lockName, lease, isForced: fc.constant(true as const) },
    { requiredKeys: ["type", "name", "lease"] },
  ),
);
const is = fc.constantFrom("=" as const, "!=" as const, "<" as const, ">" as const);
const comparison: fc.Arbitrary<Comparison> = fc.oneof(
  fc.record({ field: fc.constant("value" as const), name: key, is, to: value }),
  fc.record({
    field: fc.constantFrom("createIndex" as const, "modifyIndex" as const, "lease" as const),
    name: key,
    is,
    to: fc.nat(5),
  }),
  fc.record({ field: fc.constantFrom("lockIndex" as const, "delay" as const), name: lockName, is, to: fc.nat(2) }),
  fc.record({ field: fc.constant("count" as const), name: fc.constantFrom("a/", ""), is, to: fc.nat(3) }),
  fc.record({ field: fc.constant("token" as const), name: lockName, is, to: fc.constantFrom(0, 100_000) }),
);

const few = <T>(one: fc.Arbitrary<T>, maxLength: number) => fc.array(one, { maxLength });
const weighted = (weight: number, arbitrary: fc.Arbitrary<Described>) => ({ weight, arbitrary });
export const txn = fc.record(
  {
    type: fc.constant("txn" as const),
    compare: fc.oneof({ weight: 2, arbitrary: fc.constant([]) }, few(comparison, 2)),
    then: few(operation, 4),
    else: few(operation, 2),
    ttlMs: fc.constant(1_000),
  },
  { requiredKeys: ["type", "compare", "then", "else"], noNullPrototype: true },
);
const leaseOptions = fc.constantFrom<LeaseOptions>(
  { ttlMs: 0, name: "é", keepsKeys: true, lockDelayMs: 5_000 },
  { ttlMs: 1_000, lockDelayMs: 1, member: "A", instances: [{ service: "web", id: "a" }] },
);
const command = fc.oneof(
  weighted(
    2,
    few(fc.tuple(key, value), 4).map((pairs) => ({ type: "kvSet", pairs })),
  ),
  weighted(
    1,
    few(key, 4).map((keys) => ({ type: "kvDelete", keys })),
  ),
  weighted(
    1,
    few(key, 4).map((keys) => ({ type: "kvPurge", keys })),
  ),
  weighted(8, txn),
  weighted(2, fc.record({ type: fc.constant("leaseAdd" as const), lease: leaseOptions })),
  weighted(2, fc.record({ type: fc.constant("leaseRenew" as const), leases: few(lease, 2) })),
  weighted(
    3,
    fc.record({
      type: fc.constant("timersStart" as const),
      kind: fc.constantFrom("leases" as const, "checks" as const),
    }),
  ),
  weighted(3, fc.record({ type: fc.constant("leaseEnd" as const), leases: few(lease, 2), isExpiry: fc.boolean() })),
  weighted(
    4,
    few(service, 3).map((services) => ({ type: "serviceSet", services })),
  ),
  weighted(
    1,
    few(name, 2).map((names) => ({ type: "serviceDelete", names })),
  ),
  weighted(
    20,
    few(finding, 2).map((findings) => ({ type: "serviceStatus", findings })),
  ),
  weighted(
    3,
    few(service, 2).map((services) => ({ type: "instanceSet", services })),
  ),
  weighted(
    2,
    few(fc.record({ service: name, id }), 3).map((gone) => ({ type: "instanceDelete", instances: gone })),
  ),
  weighted(
    3,
    few(fc.record({ service: name, id, mode: fc.constantFrom(...INSTANCE_MODES) }), 2).map((changes) => ({
      type: "instanceMode",
      changes,
    })),
  ),
  weighted(
    2,
    few(fc.record({ service: name, id, mode: fc.constantFrom(...INSTANCE_MODES), lease }), 3).map((changes) => ({
      type: "instanceMode",
      changes,
    })),
  ),
);

/** One entry of a history. */
export const step = fc.record({
  command: fc.option(command, { freq: 12 }),
  requestId: fc.oneof(
    { weight: 4, arbitrary: fc.constant(null) },
    fc.constantFrom("r1", "r2", "r3", "r4", "constructor", "__proto__"),
    // Numbered requests of two sessions, with repeated, confirmed, and invalid numbers.
    fc
      .tuple(fc.constantFrom("s", "r1"), fc.nat(6), fc.nat(6))
      .map(([session, number, openFrom]) => `${session}~${number}~${openFrom}`),
  ),
  // Time that is constant, advances, exceeds time limits and the retention of requests, or goes back.
  timeMs: fc.oneof(
    { weight: 3, arbitrary: fc.constantFrom(0, 1, 1_000, 5_000) },
    fc.constantFrom(30_000, 60_001, 300_001, LIMITS.requestIdRetentionMs, LIMITS.requestIdRetentionMs + 1, -5_000),
  ),
  endsBatch: fc.boolean(),
});
export type Step = typeof step extends fc.Arbitrary<infer T> ? T : never;

/** Converts the steps to entries from index 1, divided into batches. */
export function batchesOf(steps: readonly Step[]): LogEntry[][] {
  const batches: LogEntry[][] = [[membershipEntry(1, { members: [] })]];
  // A check result needs the index of the current definition.
  const state = new NaiveState();
  state.apply(batches[0]![0]!);
  let timeMs = TIME_MS;
  for (const [at, given] of steps.entries()) {
    timeMs += given.timeMs;
    const requestId = given.requestId ?? `step${at}`;
    const entry =
      given.command === null
        ? membershipEntry(at + 2, { members: [] })
        : commandEntry(at + 2, resolved(given.command, state), { requestId, timeMs });
    state.apply(entry);
    batches.at(-1)!.push(entry);
    if (given.endsBatch) batches.push([]);
  }
  return batches.filter((batch) => batch.length > 0);
}

function resolved(described: Described, state: NaiveState): Command {
  const leases = state.leases().map(({ id }) => id);
  /** Unknown if there are not enough leases. */
  const leaseAt = (at: number): number => (at === 0 ? 0 : (leases.at(-at) ?? at));
  const operationOf = (one: TxnOperation): TxnOperation =>
    "lease" in one && one.lease !== undefined ? { ...one, lease: leaseAt(one.lease) } : one;
  if (described.type === "txn") {
    return { ...described, then: described.then.map(operationOf), else: described.else.map(operationOf) };
  }
  if (described.type === "leaseEnd" || described.type === "leaseRenew")
    return { ...described, leases: described.leases.map(leaseAt) };
  if (described.type === "instanceMode") {
    const changes = described.changes.map((one) => (one.lease ? { ...one, lease: leaseAt(one.lease) } : one));
    return { ...described, changes };
  }
  if (described.type === "serviceSet" || described.type === "instanceSet") {
    const services = described.services.map((one) => ({
      ...one,
      instances: one.instances.map(({ lease: at, ...instance }) => {
        // Mostly without an unknown lease, which rejects the command.
        const id = at === 3 ? 3 : leases.at(-(at ?? 9));
        return id === undefined ? instance : { ...instance, lease: id };
      }),
    }));
    return { ...described, services };
  }
  if (described.type !== "serviceStatus") return described;
  const changes = described.findings.flatMap(({ service: of, ids, checks, output, ...finding }) =>
    ids.flatMap((its) => {
      const known = state.service(of)?.instances.find((one) => one.id === its);
      const definedIndex = (known?.definedIndex ?? 1) + (finding.isStale ? 1 : 0);
      return checks.map((at): StatusChange => {
        const check = known?.checkStates[at]?.id ?? "missing";
        const change = { service: of, id: its, definedIndex, output, ...result(finding.status), check };
        if (finding.isWarning && finding.status === 1) return { ...change, status: "warning" };
        return finding.isReachable && finding.status === 0 ? { ...change, reachable: true } : change;
      });
    }),
  );
  return { type: "serviceStatus", changes };
}
