// Every limit that grows with the number of machines: it lies above the real use of the largest fleet, and a problem warns at 80 %.

import { encodeCommand, openStore, type Store } from "@dister/store";
import { REUSABLE_BYTES_MAX } from "@dister/store/internal";
import { ManualClock } from "@dister/testing";
import { type Command, type CommandOutcome, ENTRY_KIND, LIMITS, type LogEntry, NO_LOGGER, ROLE } from "@dister/types";
import {
  byResource,
  encodeMembership,
  type Finding,
  type MemberStatus,
  membershipOf,
  type NodeResource,
  nodeTokenName,
  type OwnerUsage,
  type Resource,
  type StateSizes,
  type Token,
} from "@dister/types/internal";
import { ServiceSpecSchema } from "@dister/types/internal/schemas";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { Accounts, Holding } from "../src/dispatch/accounts.ts";
import { CALL_BYTES } from "../src/dispatch/call-account.ts";
import { clientLimitProblems } from "../src/features/client-nodes/client-limit.ts";
import { type ClusterFacts, clusterProblems } from "../src/features/problems/cluster-problems.ts";
import { accountProblems } from "../src/features/problems/limit-problems.ts";
import { MemoryCluster, request } from "./memory-cluster.ts";

const KIB = 1_024;
const MACHINES = LIMITS.clientNodesMax;
/** What docs/guides/sizes.md promises for each machine: this much heap, of which at least a quarter is for the state. */
const HEAP_BYTES = 256 * KIB;
const STATE_BYTES_MAX = (MACHINES * HEAP_BYTES) / 4;
/** The one token of all agents and programs. */
const SHARED = "fleet";
/** A call with its headers. */
const REQUEST_BYTES = CALL_BYTES + KIB;
const SUBSCRIPTION_BYTES = 3 * KIB + 100 * 150;
/** Two leases or checks and a tenth of a session, each renewed every five seconds, in half a second on a bad day. */
const RENEWALS_AT_ONCE = (2.1 / 5) * 0.5;

/** A state in which machines do a real fleet's work. */
class RealFleet {
  readonly store: Store;

  constructor(store: Store) {
    this.store = store;
  }

  static async open(stateVersion: number): Promise<RealFleet> {
    const fleet = new RealFleet(await openStore({ path: ":memory:", logger: NO_LOGGER }));
    await fleet.#apply(ENTRY_KIND.membership, encodeMembership(membershipOf([], stateVersion)));
    const token: Token = { id: SHARED, hash: "h", name: SHARED, rules: ["admin"], roles: [], expiresMs: 0 };
    await fleet.write({ type: "tokenAdd", token, isFirst: true }, false);
    return fleet;
  }

  /** @returns the log id. @throws Error if the command is rejected. */
  async write(command: Command, hasToken = true): Promise<number> {
    const number = this.store.applied().index + 1;
    const authorization = hasToken ? { token: SHARED, rulesIndex: this.store.access().rulesIndex } : undefined;
    const head = { requestId: `s~${number}~${number}`, timeMs: number, wallMs: number, authorization };
    const { error, logId } = await this.#apply(ENTRY_KIND.command, encodeCommand({ ...head, command }));
    if (error !== undefined) throw new Error(error.message);
    return logId;
  }

  join(number: number): Promise<number> {
    const { name, address, agent } = machineOf(number);
    const flags = { isMember: false, isCopy: false, keepsAddress: false };
    const place = { directory: name, boot: name };
    return this.write({
      type: "machineJoin",
      name,
      address,
      aliases: [address],
      agent,
      place,
      ...flags,
      leaseMs: 15_000,
    });
  }

  /** Two of the four instances have a lease, and all have a check, which costs the most of each quota. */
  async boot(number: number): Promise<void> {
    const { name, address, agent } = machineOf(number);
    await this.join(number);
    await this.write({
      type: "machineSet",
      name,
      address,
      meta: { zone: "eu-central-1a", type: "m7i.large", team: "shop" },
    });
    const services = [];
    for (const slot of [0, 1, 2, 3]) {
      const lease = slot < 2 ? await this.write({ type: "leaseAdd", lease: { ttlMs: 15_000 } }) : undefined;
      const checks = [{ type: "http", url: `http://${address}:800${slot}/health` }];
      const instance = { id: `app@${name}`, host: address, port: 8_000 + slot, tags: ["stable"], agent, lease, checks };
      services.push(ServiceSpecSchema.parse({ name: `app-${(4 * number + slot) % 400}`, instances: [instance] }));
    }
    await this.write({ type: "instanceSet", services });
    if (number % 10 > 0) return;
    const session = await this.write({ type: "leaseAdd", lease: { ttlMs: 15_000, agent } });
    const lock = { type: "lock", name: `lock/${name}`, lease: session, value: "", delayMs: 0, waits: false } as const;
    await this.write({ type: "txn", compare: [], then: [lock], else: [] });
  }

  /** Adds the token that `dister join` leaves for a machine with four services. */
  addNodeToken(number: number): Promise<number> {
    const { name } = machineOf(number);
    const writes = ["api", "cache", "web", "worker", "consul.checks"].map((one) => `service:write ${one}` as const);
    const token: Token = {
      id: number.toString(16).padStart(16, "0"),
      hash: "h".repeat(64),
      name: nodeTokenName(name),
      rules: [`agent ${name}`, ...writes, "checks"],
      roles: [],
      expiresMs: 0,
      node: { role: ROLE.client, joinedMs: 1 },
    };
    return this.write({ type: "tokenAdd", token, isFirst: false }, false);
  }

  async #apply(kind: LogEntry["kind"], payload: Uint8Array): Promise<CommandOutcome> {
    const [outcome] = await this.store.apply([{ index: this.store.applied().index + 1, term: 1, r: 0, kind, payload }]);
    return outcome!;
  }
}

function machineOf(number: number) {
  const agent = number.toString(16).toUpperCase().padStart(16, "0");
  return { name: `machine-${number}`, address: `10.0.${number >> 8}.${number & 255}`, agent };
}

/** One limit, as the largest fleet meets it. */
interface FleetLimit {
  /** The part of the limit that the fleet uses. */
  readonly part: (state: Store) => number;
  /** The problems if this part of the limit is used. */
  readonly problemsAt: (part: number) => Finding[];
  /** True for a limit that is the size of the largest fleet itself. */
  readonly isFleetSize?: true;
}

const NO_SIZES: StateSizes = {
  total: byResource(() => 0),
  tokens: { count: 1, bytes: 1 },
  machines: { count: 0, bytes: 0 },
  recentRemovalCount: 0,
  claimCounts: [],
  services: [],
};

function problemsWith(sizes: Partial<StateSizes>, owners: OwnerUsage[] = []): Finding[] {
  const empty = { others: [], members: [], isUp: () => true, raft: null, services: [], machines: [], stateBytes: 0 };
  const facts: ClusterFacts = { ...empty, stateBytesMax: STATE_BYTES_MAX, owners, sizes: { ...NO_SIZES, ...sizes } };
  return clusterProblems(facts);
}

/** @param usedOf - what the fleet uses, if the state does not show it. */
function ofOwner(resource: Resource, usedOf?: number): FleetLimit {
  return {
    part: (state) => (usedOf ?? state.usage(SHARED).used[resource]) / state.usage(SHARED).quota[resource],
    problemsAt: (part) => {
      const used = { ...byResource(() => 0), [resource]: 100 * part };
      return problemsWith({}, [{ owner: SHARED, used, quota: byResource(() => 100) }]);
    },
  };
}

function ofAllOwners(resource: Resource, max: number, usedOf?: number): FleetLimit {
  return {
    part: (state) => (usedOf ?? state.sizes().total[resource]) / max,
    problemsAt: (part) => problemsWith({ total: { ...NO_SIZES.total, [resource]: part * max } }),
  };
}

function serverFor(machineCount: number): Accounts {
  const accounts = new Accounts(new ManualClock(), { heapBytes: machineCount * HEAP_BYTES });
  accounts.setClientNodeCount(machineCount);
  return accounts;
}

/** All machines are at one server, which has the least heap for their number. */
function ofAccount(resource: NodeResource, bytesPerMachine: number): FleetLimit {
  const partAt = (count: number) => (count * bytesPerMachine) / serverFor(count).budgets[resource].allowedTo(SHARED);
  return {
    part: () => Math.max(...[100, 1_000, 5_000, MACHINES].map(partAt)),
    problemsAt: (part) => {
      const accounts = serverFor(MACHINES);
      new Holding(accounts, () => {}).set(resource, SHARED, part * accounts.budgets[resource].allowedTo(SHARED));
      return accountProblems(accounts.nearlyFull());
    },
  };
}

/** Each machine registers its four instances with request ids within one minute, and writes twice more. */
const REQUEST_ID_BYTES = MACHINES * 6 * 0.4 * KIB;

const FLEET_LIMITS: Partial<Record<keyof typeof LIMITS | "State.bytesMax" | "records of machines", FleetLimit>> = {
  ownerBytesMax: ofOwner("bytes"),
  ownerLeasesMax: ofOwner("leases"),
  ownerClaimsMax: ofOwner("claims"),
  ownerProbesMax: ofOwner("probes"),
  ownerRequestBytesMax: ofOwner("requestBytes", REQUEST_ID_BYTES),
  "State.bytesMax": ofAllOwners("bytes", STATE_BYTES_MAX),
  leasesMax: ofAllOwners("leases", LIMITS.leasesMax),
  lockClaimsMax: ofAllOwners("claims", LIMITS.lockClaimsMax),
  requestBytesMax: ofAllOwners("requestBytes", LIMITS.requestBytesMax, REQUEST_ID_BYTES),
  waitBytesMax: ofAccount("waitBytes", SUBSCRIPTION_BYTES + 0.5 * REQUEST_BYTES),
  callBytesMax: ofAccount("callBytes", REQUEST_BYTES),
  renewalBytesMax: ofAccount("renewalBytes", RENEWALS_AT_ONCE * REQUEST_BYTES),
  tokensBytesMax: {
    // Half of the machines have been replaced, and nobody has removed their tokens.
    part: (state) => (1.5 * state.sizes().tokens.bytes) / REUSABLE_BYTES_MAX,
    problemsAt: (part) => problemsWith({ tokens: { count: MACHINES, bytes: part * REUSABLE_BYTES_MAX } }),
  },
  serviceBytesMax: {
    // A service that runs on every machine.
    part: (state) =>
      (MACHINES * Math.max(...state.sizes().services.map(({ bytes, count }) => bytes / count))) /
      LIMITS.serviceBytesMax,
    problemsAt: (part) =>
      problemsWith({ services: [{ name: "logs", count: 10, bytes: part * LIMITS.serviceBytesMax }] }),
  },
  serviceInstancesMax: {
    isFleetSize: true,
    part: () => MACHINES / LIMITS.serviceInstancesMax,
    problemsAt: (part) =>
      problemsWith({ services: [{ name: "logs", count: part * LIMITS.serviceInstancesMax, bytes: 1 }] }),
  },
  "records of machines": {
    part: (state) => state.sizes().machines.bytes / LIMITS.serviceBytesMax,
    problemsAt: (part) => problemsWith({ machines: { count: MACHINES, bytes: part * LIMITS.serviceBytesMax } }),
  },
  clientNodesMax: {
    isFleetSize: true,
    part: (state) => state.machineCount() / LIMITS.clientNodesMax,
    problemsAt: (part) => clientLimitProblems({ clientNodes: () => ({ count: 0, max: MACHINES }) }, part * MACHINES),
  },
};

test.each(Object.entries(FLEET_LIMITS))("%s is one problem from 80 %% on", (_name, { problemsAt }) => {
  expect([0.79, 0.801].map((part) => problemsAt(part).length)).toEqual([0, 1]);
});

test.each([
  ["claimsPerLockMax", (count: number) => ({ claimCounts: [2, count] })],
  ["removedNodesMax", (count: number) => ({ recentRemovalCount: count })],
] as const)("%s is one problem from 80 %% on", (name, sizesWith) => {
  const counts = [0.8 * LIMITS[name] - 1, 0.8 * LIMITS[name]];
  expect(counts.map((count) => problemsWith(sizesWith(count)))).toMatchObject([[], [{ type: "limit" }]]);
});

test("the share of one address is a problem from 80 % on", () => {
  const problemsAt = (count: number) =>
    clientLimitProblems({ fullestAddress: () => ({ address: "192.0.2.1", count, max: 2_000 }) }, 0);
  expect([problemsAt(1_599), problemsAt(1_600)]).toMatchObject([[], [{ type: "clientLimit" }]]);
});

test("a server lists its nearly full account and state among the problems of the cluster", async () => {
  const cluster = new MemoryCluster();
  onTestFinished(() => cluster.close());
  const [server] = await cluster.bootstrap(1);
  const { accounts, components } = server!.node;
  new Holding(accounts, () => {}).set("waitBytes", SHARED, accounts.budgets.waitBytes.allowedTo(SHARED) - KIB);
  vi.spyOn(components.state, "sizes").mockReturnValue({ ...NO_SIZES, total: { ...NO_SIZES.total, leases: 90_000 } });
  const { body } = await request<MemberStatus>(server!, "GET", "/api/v1/cluster/status");
  expect(body.nodeProblems.map(({ title }) => title)).toEqual([
    "All owners together have 90,000 leases, and the cluster holds 100,000",
    expect.stringMatching(/: The caller fleet uses at least 80 % of its share of the memory for watches/),
  ]);
});

describe("the largest fleet with one token", { tags: "slow" }, () => {
  let fleet: RealFleet;
  beforeAll(async () => {
    fleet = await RealFleet.open(6);
    for (let number = 0; number < MACHINES; number++) {
      await fleet.addNodeToken(number);
      await fleet.boot(number);
    }
  }, 120_000);
  afterAll(() => fleet.store.close());

  test.each(Object.entries(FLEET_LIMITS))("fits into %s", (_name, { part, isFleetSize }) => {
    expect(part(fleet.store)).toBeGreaterThan(0);
    expect(part(fleet.store)).toBeLessThanOrEqual(isFleetSize ? 1 : 0.8);
  });

  test("can return after all of its machines were away", async () => {
    const leases = fleet.store.machines().map(({ lease }) => lease!);
    while (leases.length > 0)
      await fleet.write({ type: "leaseEnd", leases: leases.splice(0, 1_000), isExpiry: true }, false);
    await fleet.join(0);
    expect(fleet.store.machineCount()).toBe(1);
  });
});

test("the default quotas do not grow below state version 6, so that all members refuse the same", async () => {
  const quotas = [];
  for (const version of [5, 6]) {
    const fleet = await RealFleet.open(version);
    onTestFinished(() => fleet.store.close());
    for (let number = 0; number < 1_501; number++) await fleet.join(number);
    quotas.push(fleet.store.usage(SHARED).quota.probes);
  }
  expect(quotas).toEqual([LIMITS.ownerProbesMax, LIMITS.ownerProbesMax + 200]);
});
