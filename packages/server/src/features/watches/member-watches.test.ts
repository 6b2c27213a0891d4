import { setImmediate } from "node:timers/promises";
import { TurnScheduler } from "@dister/model/scheduling";
import { follow, queueRoom } from "@dister/model/watches";
import { encodeCommand, openStore } from "@dister/store";
import { ManualClock, SeededRng } from "@dister/testing";
import { type Command, DisterError, ENTRY_KIND, LIMITS, NO_LOGGER } from "@dister/types";
import type { TxnOperation, WatchEvent, WatchQuery, WatchState } from "@dister/types/internal";
import { ServiceSpecSchema } from "@dister/types/internal/schemas";
import { expect, onTestFinished, test, vi } from "vitest";
import type { MemberState } from "../../cluster/member-state.ts";
import { MemberWatches } from "./member-watches.ts";

const QUIET = { target: { type: "key", name: "quiet" }, previous: false } as const;

async function open() {
  const state = await openStore({ path: ":memory:", logger: NO_LOGGER });
  onTestFinished(() => state.close());
  const clock = new ManualClock();
  const member = { services: { raft: { leader: "a" } } } as MemberState;
  const reads = {
    ready: () => undefined,
    current: () => undefined,
    includes: async () => false,
    applied: async () => undefined,
  };
  const apply = async (command: Command): Promise<void> => {
    const index = state.applied().index + 1;
    const payload = encodeCommand({ requestId: `r${index}`, timeMs: 0, wallMs: index * 1_000, command });
    await state.apply([{ index, term: 1, r: 0, kind: ENTRY_KIND.command, payload }]);
  };
  const write = (keys: readonly string[]) => apply({ type: "kvSet", pairs: keys.map((key) => [key, ""]) });
  const watches = new MemberWatches({
    state,
    clock,
    scheduler: new TurnScheduler(clock),
    member,
    reads,
    self: { cluster: "C" },
  });
  const source = (signal: AbortSignal) => watches.of({ isBusy: false, turn: async () => undefined }, signal);
  return {
    source,
    state,
    clock,
    reads,
    apply,
    write,
    watches,
  };
}

const busyKeys = (length: number): string[] => Array.from({ length }, (_, at) => `busy/${at}`);

test("a node without a leader refuses a position of another cluster, so that the watch continues elsewhere", async () => {
  const { reads, watches } = await open();
  const query = { ...QUIET, cluster: "other" };
  expect(await watches.changes(query, 0, 0)).toMatchObject({ compacted: true });
  vi.spyOn(reads, "ready").mockImplementation(() => {
    throw new DisterError("DISTER_ERR_NO_LEADER");
  });
  await expect(watches.changes(query, 0, 0)).rejects.toMatchObject({ code: "DISTER_ERR_NO_LEADER" });
});

test("a waiting watch is not compacted by any number of changes of other keys", async () => {
  const { state, clock, write, watches } = await open();
  const changes = watches.changes(QUIET, 0, 1_000);
  for (let count = 0; count < 2; count++) await write(busyKeys(LIMITS.changesRetainedMax));
  clock.advance(1_000);
  expect(await changes).toEqual({ compacted: false, events: [], logId: state.appliedLogId(), cluster: "C" });
});

test("a watch finds a change that follows thousands of changes of other keys", async () => {
  const { state, write, watches } = await open();
  for (const keys of [busyKeys(2_000), busyKeys(2_000), ["quiet"]]) await write(keys);
  expect(await watches.changes(QUIET, 0, 0)).toMatchObject({ events: [{ key: "quiet" }], logId: state.appliedLogId() });
});

test("a watch of recent changes skips those that are compacted, or older than one reply", async () => {
  const { apply, write, watches } = await open();
  const recent = { ...QUIET, recent: true };
  for (const keys of [["quiet"], busyKeys(LIMITS.changesRetainedMax), ["quiet"]]) await write(keys);
  expect(await watches.changes(QUIET, 0, 0)).toMatchObject({ compacted: true });
  expect(await watches.changes(recent, 0, 0)).toMatchObject({ events: [{ version: 2 }] });
  for (const letter of "abc") await apply({ type: "kvSet", pairs: [["quiet", letter.repeat(300_000)]] });
  expect(await watches.changes(recent, 0, 0)).toMatchObject({ events: [{ version: 4 }, { version: 5 }] });
});

test("recent changes of instances have their time, and the output of a failing check", async () => {
  const { state, apply, watches } = await open();
  const services = [ServiceSpecSchema.parse({ name: "a", instances: [{ id: "1", host: "h", port: 1 }] })];
  const instance = { service: "a", id: "1" };
  await apply({ type: "serviceSet", services });
  const { definedIndex } = state.instance(instance)!;
  for (const status of ["passing", "critical"] as const) {
    await apply({
      type: "serviceStatus",
      changes: [{ ...instance, check: "1", definedIndex, status, output: status }],
    });
  }
  await apply({ type: "instanceDelete", instances: [instance] });
  const query = { target: { type: "services" }, previous: false } as const;
  const read = async (recent: boolean) => {
    const changes = await watches.changes({ ...query, recent }, 0, 0);
    const events = changes.compacted ? [] : changes.events.filter((event) => event.type === "instance");
    return events.map(({ time, output }) => [time && Date.parse(time), output]);
  };
  expect((await read(false)).flat().filter(Boolean)).toEqual([]);
  expect(await read(true)).toEqual([
    [1_000, undefined],
    [2_000, undefined],
    [3_000, "critical"],
    [4_000, undefined],
  ]);
});

test("a watch gets the settings of a service only when they change", async () => {
  const { apply, watches } = await open();
  await apply({ type: "serviceSet", services: [serviceConfig("a", ["1"], 1)] });
  await apply({ type: "instanceSet", services: [serviceConfig("a", ["2"], 1)] });
  await apply({ type: "serviceSet", services: [{ ...serviceConfig("a", ["1", "2"], 1), slowStartMs: 5000 }] });
  await apply({ type: "serviceDelete", names: ["a"] });
  expect(await watches.changes({ target: { type: "services" }, previous: true }, 0, 0)).toMatchObject({
    events: [
      { type: "settings", settings: { name: "a" }, previous: null },
      { type: "instance", id: "1" },
      { type: "instance", id: "2" },
      { type: "settings", settings: { slowStartMs: 5_000 }, previous: { name: "a" } },
      { type: "instance", id: "1", instance: null },
      { type: "instance", id: "2", instance: null },
      { type: "settings", settings: null, previous: { slowStartMs: 5_000 } },
    ],
  });
});

test("the watches of a service get one list of events for a change", async () => {
  const { apply, watches } = await open();
  const query = { target: { type: "service", name: "a" }, previous: false } as const;
  const polls = Array.from({ length: 100 }, () => watches.changes(query, 0, 1_000));
  await apply({ type: "serviceSet", services: [serviceConfig("a", ["1"], 1)] });
  const lists = (await Promise.all(polls)).map((changes) => !changes.compacted && changes.events);
  expect([...new Set(lists)]).toMatchObject([
    [
      { type: "settings", name: "a" },
      { type: "instance", id: "1" },
    ],
  ]);
});

test("thousands of watches that one change wakes continue in several turns", async () => {
  const { write, watches } = await open();
  let count = 0;
  const polls = Array.from({ length: 5_000 }, () => watches.changes(QUIET, 0, 1_000).then(() => count++));
  await write(["quiet"]);
  await setImmediate();
  expect(count).toBeLessThan(100);
  await Promise.all(polls);
});

test.each<[string, WatchQuery]>([
  ["keys", { target: { type: "prefix", name: "" }, previous: false }],
  ["services", { target: { type: "services" }, previous: false }],
])(
  "the first state of %s is that of one log id, whatever changes between its parts",
  { tags: "slow" },
  async (_name, query) => {
    const { state, apply, write, source, watches } = await open();
    const rng = new SeededRng(5);
    const names = busyKeys(2_000).map((key) => key.replace("/", "-"));
    const existing = names.filter((_, at) => at % 4 > 0);
    await write(existing);
    for (const name of existing) await apply({ type: "serviceSet", services: [serviceConfig(name, ["1"], 1)] });
    const logId = state.appliedLogId();
    const expected: WatchEvent[] = [];
    for (let after: string | null | undefined; after !== null;) {
      const part: WatchState = await source(new AbortController().signal).state(query, after);
      expected.push(...part.events);
      after = part.next;
    }

    const received: WatchEvent[] = [];
    const batches = follow(source, query, { room: queueRoom(Number.POSITIVE_INFINITY) });
    for (let port = 2; received.at(-1)?.type !== "progress"; port++) {
      received.push(...(await batches.next()).value.events);
      const some = () => names.filter(() => rng.next() < 0.01);
      await write(some());
      await apply({ type: "kvDelete", keys: some() });
      await apply({ type: "serviceSet", services: some().map((name) => serviceConfig(name, [`${port % 2}`], port)) });
      await apply({ type: "serviceDelete", names: some() });
    }
    expect(received).toEqual([...expected, { type: "progress", logId }]);

    const changes: WatchEvent[] = [];
    for (let at = logId; at < state.appliedLogId();) {
      const found = await watches.changes(query, at, 0);
      changes.push(...(found.compacted ? [] : found.events));
      at = found.logId;
    }
    const later: WatchEvent[] = [];
    while (later.length < changes.length)
      later.push(...(await batches.next()).value.events.filter(({ type }) => type !== "progress"));
    expect(later).toEqual(changes);
  },
);

test("a watch keeps changes for a busy consumer only within its room, and releases it at its end", async () => {
  const { apply, write, source } = await open();
  const room = queueRoom(10_000);
  const batches = follow(source, QUIET, { room });
  await batches.next();
  for (let count = 0; count < 3; count++) {
    await apply({ type: "kvSet", pairs: [["quiet", String(count).repeat(6_000)]] });
    await setImmediate();
  }
  expect(room.take(6_000)).toBe(false);
  for (let count = 0; count < 2; count++) await write(busyKeys(LIMITS.changesRetainedMax));
  expect((await batches.next()).value.events).toMatchObject([{ version: 1 }]);
  expect((await batches.next()).value.events).toMatchObject([{ type: "compacted" }]);
  expect((await batches.next()).value.events).toMatchObject([{ version: 3 }]);
  await apply({ type: "kvSet", pairs: [["quiet", "x".repeat(6_000)]] });
  await setImmediate();
  await batches.return(undefined as never);
  expect(room.take(9_999)).toBe(true);
});

function serviceConfig(name: string, ids: readonly string[], port: number) {
  return ServiceSpecSchema.parse({ name, instances: ids.map((id) => ({ id, host: "h", port })) });
}

/** A member with a key with an earlier version that sorts between the busy keys. */
async function openWithBystander() {
  const opened = await open();
  for (let count = 0; count < 2; count++) await opened.write([BYSTANDER]);
  const received = async (type: "key" | "prefix", name: string, from: number) => {
    const changes = await opened.watches.changes({ target: { type, name }, previous: false }, from, 0);
    return changes.compacted ? "compacted" : changes.events.length;
  };
  return { ...opened, received };
}

const BYSTANDER = "busy/5555-config";
const DOOMED = busyKeys(LIMITS.leaseKeysMax).map((key) => `${key}/job`);
const TXN = { type: "txn", compare: [], else: [] } as const;
const inThousands = (operation: (key: string) => TxnOperation): Command[] =>
  Array.from({ length: 10 }, (_, at) => ({ ...TXN, then: DOOMED.slice(at * 1_000, (at + 1) * 1_000).map(operation) }));

test.each<[string, (lease: number) => Command[]]>([
  ["the end of a lease", (lease) => [{ type: "leaseEnd", leases: [lease], isExpiry: false }]],
  ["the expiry of a lease", (lease) => [{ type: "leaseEnd", leases: [lease], isExpiry: true }]],
  ["one deletion", () => [{ type: "kvDelete", keys: DOOMED }]],
  ["single deletions", () => DOOMED.map((key) => ({ type: "kvDelete", keys: [key] }))],
  ["transactions", () => inThousands((key) => ({ type: "delete", key }))],
  ["deletions of prefixes", () => inThousands((prefix) => ({ type: "deletePrefix", prefix }))],
  [
    "a deletion and a purge",
    () => [
      { type: "kvDelete", keys: DOOMED },
      { type: "kvPurge", keys: DOOMED },
    ],
  ],
])("removing 10,000 keys by %s displaces no change and no version of another key", async (_how, commands) => {
  const { state, apply, write, received } = await openWithBystander();
  await apply({ type: "leaseAdd", lease: { ttlMs: 0 } });
  const lease = state.appliedLogId();
  for (const command of inThousands((key) => ({ type: "put", key, value: "", lease }))) await apply(command);
  const from = state.appliedLogId();
  await write([BYSTANDER]);
  for (const command of commands(lease)) await apply(command);
  expect(await received("key", BYSTANDER, from)).toBe(1);
  expect(await received("key", DOOMED[0]!, from)).toBe(1);
  expect(state.kvVersions(BYSTANDER)).toHaveLength(2);
});

test("a deletion for which the history has no room restarts only the watches of what it has deleted", {
  tags: "slow",
}, async () => {
  const { state, apply, write, received } = await openWithBystander();
  const keys = [...DOOMED.slice(1), "z/1"].map((key) => key.padEnd(1_000, "x"));
  await apply({ type: "leaseAdd", lease: { ttlMs: 0 } });
  const lease = state.appliedLogId();
  for (const key of keys) await apply({ ...TXN, then: [{ type: "put", key, value: "", lease }] });
  const from = state.appliedLogId();
  await apply({ type: "leaseEnd", leases: [lease], isExpiry: false });
  await write([keys[0]!]);
  for (const key of keys.slice(0, 2)) expect(await received("key", key, from)).toBe("compacted");
  for (const prefix of ["", "busy/77", "z/"]) expect(await received("prefix", prefix, from)).toBe("compacted");
  expect(await received("key", BYSTANDER, from)).toBe(0);
  expect(await received("prefix", "config/", from)).toBe(0);

  await apply({ type: "kvPurge", keys: [keys.at(-1)!] });
  expect(state.changesSince(from - 1, 1), "a purge erases a value whose deletion is in a gap").toMatchObject({
    events: [{ record: null, erased: "record" }],
  });
});

function registration(name: string): Command {
  const instances = [{ host: "127.0.0.2", port: 1, checks: [] }];
  return { type: "instanceSet", services: [ServiceSpecSchema.parse({ name, instances })] };
}

const servicesIn = (events: readonly WatchEvent[]) => [...new Set(events.map((one) => "name" in one && one.name))];

test("the watch of a name gets the services with that name in any case, and no other service wakes it", async () => {
  const { apply, source, watches } = await open();
  const query = { target: { type: "named", name: "web" }, previous: false, records: true } as const;
  for (const name of ["Web", "db"]) await apply(registration(name));
  const { events, logId } = await source(new AbortController().signal).state(query);
  expect(servicesIn(events)).toEqual(["Web"]);
  const waiting = watches.changes(query, logId, 60_000);
  await setImmediate();
  await apply(registration("cache"));
  expect(await Promise.race([waiting, setImmediate("waits")])).toBe("waits");
  await apply(registration("web"));
  const changes = await waiting;
  expect(changes.compacted || servicesIn(changes.events)).toEqual(["web"]);
});
