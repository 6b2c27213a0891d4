import { rulesOf } from "@dister/model/access";
import { compareText } from "@dister/model/collections";
import {
  isExpiredForGood,
  isForgotten,
  isHealthy,
  isLastResortOver,
  isMachineForgotten,
  machineKeyOf,
  machineKeys,
  ownZoneOf,
} from "@dister/model/services";
import { RANDOM_NAMES, RandomCluster, sampleSize } from "@dister/testing/internal";
import type { Command, KvRecord, Service, ServiceInstance } from "@dister/types";
import { fullness, RESOURCE_NAMES, type Token } from "@dister/types/internal";
import { expect, test } from "vitest";
import { quotaOf } from "../src/access/quota.ts";
import { encodeCommand, type Store } from "../src/index.ts";
import type { State } from "../src/state.ts";
import { open, transfer } from "./harness.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

const { hosts: HOSTS, machines: MACHINES, owners: OWNERS, services: SERVICES } = RANDOM_NAMES;
const STEPS = 250;
const MACHINE_KEYS = [
  ...MACHINES.map((name) => `name ${name.toLowerCase()}`),
  ...HOSTS.map((host) => `alias ${host}`),
  ...["A", "B", "C"].map((letter) => `agent ${letter.repeat(16)}`),
];

/** Returns what an index finds, and what a scan finds. */
type Lookup = (store: Store, state: State) => [indexed: unknown, scanned: unknown];

function scan(store: Store, matches: (instance: ServiceInstance, service: Service) => boolean) {
  return store.services().flatMap((service) => {
    const instances = service.instances.filter((instance) => matches(instance, service));
    return instances.map(({ id }) => ({ service: service.name, id }));
  });
}

function namesOf(found: readonly { readonly service: string; readonly instance: ServiceInstance }[]) {
  return found.map(({ service, instance }) => ({ service, id: instance.id }));
}

function forEach<Key>(
  keys: readonly Key[],
  lookup: (key: Key, ...rest: Parameters<Lookup>) => [unknown, unknown],
): Lookup {
  return (store, state) => {
    const pairs = keys.map((key) => lookup(key, store, state));
    return [pairs.map(([indexed]) => indexed), pairs.map(([, scanned]) => scanned)];
  };
}

function keysOf(store: Store, owner: string): KvRecord[] {
  const records: KvRecord[] = [];
  for (let after: string | undefined = ""; after !== undefined;) {
    const page = store.kvOfOwner({ owner, after, readMax: 7 });
    records.push(...page.records);
    after = page.next;
  }
  return records;
}

const drainedWith = (store: Store, key: string) =>
  store.machines().find((machine) => machine.mode !== "active" && machineKeys(machine).includes(key));
const idsOf = (tokens: Iterable<{ readonly id: string }>) => [...new Set(Array.from(tokens, ({ id }) => id))].sort();

const INDEXES: Record<string, Lookup> = {
  "services by name in lower case": forEach(SERVICES, (name, store) => [
    store.servicesNamed(name),
    store.services().filter((one) => one.name.toLowerCase() === name),
  ]),
  "services from a name": forEach(SERVICES, (name, store) => [
    [...store.servicesFrom(name)],
    store.services().filter((one) => one.name >= name),
  ]),
  "instances in use": forEach(SERVICES, (name, store) => [
    store.inUseCount(name),
    store.service(name)?.instances.filter(isHealthy).length ?? 0,
  ]),
  "instances by machine": forEach(MACHINE_KEYS, (key, store) => [
    namesOf(store.instancesOnMachine(key)),
    scan(store, (instance) => machineKeyOf(instance) === key),
  ]),
  "drained machines": forEach(MACHINE_KEYS, (key, store) => [store.drainedMachine(key), drainedWith(store, key)]),
  "instances with a wrong drain": (store, { services, machines }) => {
    const isDrained = (one: ServiceInstance): boolean =>
      drainedWith(store, machineKeyOf(one)) !== undefined ||
      [ownZoneOf(one), machines.zoneOf(one)].some((zone) => machines.zones.drainOf(zone) !== undefined);
    return [services.withWrongDrain(), scan(store, (one) => (one.machineDrained ?? false) !== isDrained(one))];
  },
  "instances with a wrong zone": (store, { services, machines }) => [
    services.withWrongZone(),
    scan(store, (one) => one.machineZone !== machines.zoneOf(one)),
  ],
  "instances and machines by deadline": forEach([0, 5_000, 70_000, 1e9], (laterMs, store, { services, machines }) => {
    const nowMs = store.logTimeMs() + laterMs;
    const isDue = (one: ServiceInstance, service: Service): boolean =>
      isLastResortOver(one, nowMs) || (one.expired ? isExpiredForGood(one, nowMs) : isForgotten(one, service, nowMs));
    return [
      [namesOf(services.due(nowMs)), machines.forgotten(nowMs)],
      [scan(store, isDue), store.machines().filter((machine) => isMachineForgotten(machine, nowMs))],
    ];
  }),
  "instances, services, machines, and leases by owner": forEach(OWNERS, (owner, store, state) => {
    const isOwn = (record: { readonly owner?: string | undefined }): boolean => record.owner === owner;
    const services = state.services.recordsOfOwner(owner).map(({ whole }) => whole);
    return [
      [namesOf(store.instancesOfOwner(owner)), services, state.machines.ofOwner(owner), state.leases.ofOwner(owner)],
      [
        scan(store, isOwn),
        store.services().filter(isOwn),
        store.machines().filter(isOwn),
        [...store.leases()].filter(isOwn),
      ],
    ];
  }),
  "keys by owner": forEach(OWNERS, (owner, store) => [
    keysOf(store, owner),
    store.kvPage({ prefix: "", limit: 1_000 }).filter((record) => record.owner === owner),
  ]),
  "locks by owner": forEach(OWNERS, (owner, store) => [
    store.locksOfOwner(owner),
    store
      .locks()
      .filter(
        ({ claims, delayOwner }) =>
          delayOwner === owner || claims.some(({ lease }) => store.lease(lease)?.owner === owner),
      )
      .map(({ name }) => name),
  ]),
  "locks from a name": (store) => [[...store.locksFrom("l")], store.locks().filter(({ name }) => name >= "l")],
  "leases from an id": (store) => {
    const id = Math.floor(store.appliedLogId() * 0.8);
    return [[...store.leasesFrom(id)], [...store.leases()].filter((lease) => lease.id >= id)];
  },
  "tokens from an id": (store) => {
    const { tokens } = store.access();
    return [Array.from(tokens.from("t2"), ({ id }) => id), idsOf(tokens.values()).filter((id) => id >= "t2")];
  },
  "tokens by role, and administrators": forEach(["", "one", "two"], (deleted, store, { tokens }) => {
    const roles = new Map([...store.access().roles].filter(([name]) => name !== deleted));
    const all = [...tokens.values()];
    const admins = all.filter((token) => token.expiresMs === 0 && rulesOf(token, { roles }).includes("admin"));
    return [
      [tokens.withRoleOutside(roles), tokens.lastingAdmins(roles)].map(idsOf),
      [all.filter((token) => token.roles.includes(deleted)), admins].map(idsOf),
    ];
  }),
  quotas: forEach([...OWNERS, "anonymous"], (owner, store, { tokens }) => [
    tokens.quotaOf(owner, store.access().roles) ?? {},
    quotaOf(owner, store.access()),
  ]),
  "owners by fullness": (store) => {
    const all = [null, ...OWNERS].map((owner) => store.usage(owner));
    const using = all.filter(({ used }) => RESOURCE_NAMES.some((resource) => used[resource] !== 0));
    using.sort((a, b) => fullness(b) - fullness(a) || compareText(a.owner ?? "", b.owner ?? ""));
    return [[...store.owners()], using.map(({ owner }) => owner)];
  },
  "the largest user of a resource": forEach(RESOURCE_NAMES, (resource, _store, { ledger }) => {
    const users = [undefined, ...OWNERS].filter((owner) => ledger.used(owner)[resource] > 0);
    const most = Math.max(...users.map((owner) => ledger.used(owner)[resource]));
    return [ledger.largest(resource), users.findLast((owner) => ledger.used(owner)[resource] === most)];
  }),
};

function compare(store: Store, when: string): void {
  for (const [name, lookup] of Object.entries(INDEXES)) {
    const [indexed, scanned] = lookup(store, Reflect.get(store, "state") as State);
    expect(indexed, `${name}, ${when}`).toEqual(scanned);
  }
}

test.each(Array.from({ length: sampleSize(30, 2) }, (_, at) => at + 1))(
  "each index finds what a scan finds, also after a snapshot and a restart (seed %i)",
  async (seed) => {
    const path = temporaryDirectory().file("state.db");
    const store = await open();
    const cluster = new RandomCluster(store, { seed, encodeCommand });
    let copy = await open(path);
    for (let step = 1; step <= STEPS; step++) {
      const entry = cluster.next();
      const outcomes = await store.apply([entry]);
      compare(store, `after entry ${step}`);
      if (step < STEPS / 2) continue;
      if (step === STEPS / 2) await transfer(store, copy);
      else expect(await copy.apply([entry])).toEqual(outcomes);
      if (step === STEPS - 50) {
        await copy.close();
        copy = await open(path);
      }
      if (step % 25 === 0) compare(copy, `in the copy after entry ${step}`);
    }
  },
);

test("after a restart, the keys of an owner are found without reading those of other owners", async () => {
  const path = temporaryDirectory().file("state.db");
  const store = await open(path);
  const write = (command: Command, token?: string) => {
    const authorization = token === undefined ? undefined : { token, rulesIndex: store.access().rulesIndex };
    return store.apply([{ index: store.applied().index + 1, payload: encodeCommand({ command, authorization }) }]);
  };
  for (const name of ["ann", "bob"]) {
    const token: Token = { id: name, hash: "h", name, rules: ["admin"], roles: [], expiresMs: 0 };
    await write({ type: "tokenAdd", token, isFirst: false });
  }
  await write({ type: "kvSet", pairs: Array.from({ length: 5_000 }, (_, at) => [`k${at}`, ""]) }, "bob");
  for (const key of ["a", "k2500.5", "z"]) await write({ type: "kvSet", pairs: [[key, ""]] }, "ann");
  await store.close();
  const { records, next } = (await open(path)).kvOfOwner({ owner: "ann", after: "", readMax: 500 });
  expect([records.map(({ key }) => key), next]).toEqual([["a", "k2500.5", "z"], undefined]);
});
