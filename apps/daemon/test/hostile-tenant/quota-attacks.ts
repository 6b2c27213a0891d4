import { Resolver } from "node:dns/promises";
import { LIMITS } from "@dister/types";
import type { OwnerUsage, Resource } from "@dister/types/internal";
import { expect } from "vitest";
import {
  type Attack,
  type AttacksByLimit,
  expectRefusal,
  flood,
  instances,
  KIB,
  keepUp,
  MIB,
  nameOf,
  newLease,
  pairs,
  readUntil,
  register,
  STATE_BYTES,
  sendAll,
  type Target,
  times,
} from "./attack.ts";
import { type Answer, API_TRANSPORTS, get, post, put, type Request, remove } from "./attacker.ts";
import { despiteDelays } from "./delays.ts";

const HOUR_MS = 3_600_000;
const QUOTA_BYTES = STATE_BYTES / 2;

async function usedBy({ admin }: Target, name: string, resource: Resource): Promise<number> {
  return (
    (await admin.must<{ items: OwnerUsage[] }>(get("/api/v1/owners"))).items.find(({ owner }) => owner === name)?.used[
      resource
    ] ?? 0
  );
}

interface Filling {
  /** More requests than fit. */
  readonly count: number;
  readonly atOnce?: number;
  /** A request of the Consul API that needs the same resource. */
  readonly consul?: Request;
}

/** Sends requests until the quota of the writer refuses one, and then one more at each transport. */
function fill(quota: number, requestOf: (at: number) => Request, { consul, ...filling }: Filling): Attack {
  const refusal = { code: "DISTER_ERR_QUOTA", naming: quota } as const;
  return async ({ writer }) => {
    const isSmall = (JSON.stringify(requestOf(0).body)?.length ?? 0) < KIB;
    const send = (at: number) => writer.send(requestOf(at), isSmall ? "WebSocket" : "HTTP");
    expectRefusal(await flood(send, filling), refusal);
    for (const [at, transport] of API_TRANSPORTS.entries()) {
      if (!isSmall && transport.startsWith("WebSocket")) continue;
      expectRefusal(await writer.send(requestOf(filling.count + at), transport), refusal, transport);
    }
    if (consul !== undefined) expectRefusal(await writer.send(consul, "Consul"), { naming: quota });
  };
}

const largeValue = "x".repeat(MIB / 2);
const largeInstances = instances(35, () => ({ meta: Object.fromEntries(times(100, (at) => [`m${at}`, nameOf(KIB)])) }));

/** The attacks on each resource of a quota. */
const BY_RESOURCE = {
  bytes: {
    "small keys": fill(QUOTA_BYTES, (at) => post("/api/v1/batch/set-keys", pairs(5_000, "", `shop/${at}/`)), {
      count: 100,
      atOnce: 1,
    }),
    "large keys": fill(QUOTA_BYTES, (at) => put(`/api/v1/keys/shop/${at}`, largeValue), {
      count: 200,
      atOnce: 2,
      consul: put("/v1/kv/shop/more", largeValue),
    }),
    "small instances": fill(QUOTA_BYTES, (at) => register(instances(2_000), `shop${at}`), {
      count: 100,
      atOnce: 1,
    }),
    "services without instances": fill(
      QUOTA_BYTES,
      (round) =>
        post(
          "/api/v1/batch/set-services?replace=true",
          times(1_000, (at) => ({ name: `shop${round}-${at}`, slowStartMs: 1_000, instances: [] })),
        ),
      { count: 200, atOnce: 1 },
    ),
  },
  leases: {
    "the most leases": fill(LIMITS.ownerLeasesMax, () => post("/api/v1/leases", { ttlMs: HOUR_MS }), {
      count: 2 * LIMITS.ownerLeasesMax,
      consul: put("/v1/session/create"),
    }),
    "a heartbeat key, which leaves no leases behind": async (target) => {
      const beat = () =>
        target.writer.send(post(`/api/v1/batch/set-keys?ttlMs=${HOUR_MS}`, { shop: "1" }), "WebSocket");
      await sendAll(beat, { count: LIMITS.ownerLeasesMax + 1 });
      expect(await usedBy(target, "shop", "leases")).toBe(1);
    },
  },
  claims: {
    "the most locks, and lists of them": async (target) => {
      const lease = await newLease(target.writer);
      const value = "x".repeat(LIMITS.lockValueBytesMax - 100);
      const lock = (at: number) => post(`/api/v1/locks/shop/${at}`, { lease, value });
      await fill(LIMITS.ownerClaimsMax, lock, { count: 2 * LIMITS.ownerClaimsMax })(target);
      await keepUp(target, () => target.reader.send(get("/api/v1/locks?prefix=shop&limit=0")), {
        count: 20,
        atOnce: 10,
      });
    },
    "delays of locks that outlast their sessions": async (target) => {
      const { writer } = target;
      const session = (await writer.must<{ ID: string }>(put("/v1/session/create", { LockDelay: "60s" }), "Consul")).ID;
      const locking = (round: number) =>
        times(100, (at) => ({ KV: { Verb: "lock", Key: `shop/${round}/${at}`, Session: session } }));
      await sendAll((round) => writer.send(put("/v1/txn", locking(round)), "Consul"), { count: 100, atOnce: 1 });
      await writer.must(put(`/v1/session/destroy/${session}`), "Consul");
      expectRefusal(await writer.send(post("/api/v1/locks/shop", { ttlMs: HOUR_MS })), {
        code: "DISTER_ERR_QUOTA",
        naming: LIMITS.ownerClaimsMax,
      });
    },
  },
  requestBytes: {
    "request ids with large results": async (target) => {
      await target.writer.must(put("/api/v1/keys/shop", "x".repeat(LIMITS.txnReadBytesMax - KIB)));
      const read = { op: "get", key: "shop" };
      const sent = (then: object[]) => (at: number) => ({
        ...post("/api/v1/transactions", { then }),
        requestId: `id${at}`,
      });
      await sendAll((at) => target.reader.send(sent([read])(at)), { count: 1_100, atOnce: 8 });
      expect(await usedBy(target, "ro", "requestBytes")).toBe(0);
      const write = sent([read, { op: "delete", key: "shop/none" }]);
      await fill(LIMITS.ownerRequestBytesMax, write, { count: 1_100, atOnce: 8 })(target);
    },
    "sessions that confirm nothing": async (target) => {
      await target.writer.must(put("/api/v1/keys/shop", "x".repeat(8 * KIB)));
      const body = {
        then: [
          { op: "get", key: "shop" },
          { op: "delete", key: "shop/none" },
        ],
      };
      let sessions = 0;
      const write = () =>
        target.writer.send({ ...post("/api/v1/transactions", body), numberedId: `s${sessions++}~1~1` }, "WebSocket");
      const shares = async () => (await usedBy(target, "shop", "requestBytes")) / LIMITS.ownerRequestBytesMax;
      const load = { count: LIMITS.ownerRequestBytesMax / (8 * KIB), atOnce: 32 };
      await sendAll(write, load);
      expect(await shares()).toBeGreaterThan(1);
      // From here on, the speed of the machine decides whether old sessions are forgotten, or new ones refused.
      const writeMore = async (): Promise<void> => {
        const answer = await write();
        if (answer.status !== 200)
          expectRefusal(answer, { code: "DISTER_ERR_QUOTA", naming: LIMITS.ownerRequestBytesMax });
      };
      await keepUp(target, writeMore, load);
      expect(await shares()).toBeLessThan(1.5);
    },
  },
  probes: {
    "checks at the shortest interval": fill(
      LIMITS.ownerProbesMax,
      (at) =>
        register(
          instances(100, () => ({ checks: [{ type: "tcp", intervalMs: LIMITS.checkIntervalMsMin }] })),
          `shop${at}`,
        ),
      {
        count: 10,
        atOnce: 1,
        consul: put("/v1/agent/service/register", {
          Name: "shop",
          Address: "127.0.0.1",
          Port: 1,
          Check: { TCP: "127.0.0.1:1", Interval: "1s" },
        }),
      },
    ),
  },
  versions: {
    "all keys written twice": async (target) => {
      for (let round = 0; round < 3; round++)
        await target.writer.must(post("/api/v1/batch/set-keys", pairs(LIMITS.keysPerWriteMax)));
      expect(await usedBy(target, "shop", "versions")).toBeLessThanOrEqual(LIMITS.ownerVersionsMax);
    },
  },
  versionBytes: {
    "large keys, written and deleted": async (target) => {
      const count = (2 * LIMITS.versionsBytesMax) / largeValue.length;
      const write = async (at: number): Promise<Answer> => {
        await target.writer.must(put(`/api/v1/keys/shop/${at}`, largeValue));
        return target.writer.send(remove(`/api/v1/keys/shop/${at}`));
      };
      await sendAll(write, { count, atOnce: 2 });
      const bytes = await usedBy(target, "shop", "versionBytes");
      // At the limit, the store removes half of the versions of deleted keys at once.
      expect(bytes).toBeGreaterThan(LIMITS.ownerVersionsBytesMax / 2 - 2 * largeValue.length);
      expect(bytes).toBeLessThanOrEqual(LIMITS.ownerVersionsBytesMax);
    },
  },
} satisfies Record<Resource, Record<string, Attack>>;

/** Whether the changes after a log id are no longer retained. */
async function isCompacted({ reader }: Target, from: number): Promise<boolean> {
  return (await reader.must<{ compacted: boolean }>(get(`/api/v1/watch/changes?service=shop&from=${from}&waitMs=0`)))
    .compacted;
}

/** Makes the first choice of a round-robin. @returns a function that finds whether the node has forgotten it. */
async function roundRobin({ writer }: Target): Promise<() => Promise<boolean>> {
  await writer.must(register(instances(2, (at) => ({ port: at + 1 }))));
  const choose = async () =>
    (await writer.must<{ id: string }>(get("/api/v1/services/shop/balance?policy=round-robin"))).id;
  const first = await choose();
  return async () => (await choose()) === first;
}

export const QUOTA_ATTACKS = {
  ownerBytesMax: BY_RESOURCE.bytes,
  ownerLeasesMax: BY_RESOURCE.leases,
  ownerClaimsMax: BY_RESOURCE.claims,
  ownerRequestBytesMax: BY_RESOURCE.requestBytes,
  ownerProbesMax: BY_RESOURCE.probes,
  ownerVersionsMax: BY_RESOURCE.versions,
  ownerVersionsBytesMax: BY_RESOURCE.versionBytes,
  sessionRecordsBytesMax: {
    "one session with large results": async ({ writer }) => {
      await writer.must(put("/api/v1/keys/shop", "x".repeat(LIMITS.txnReadBytesMax - KIB)));
      const body = {
        then: [
          { op: "get", key: "shop" },
          { op: "delete", key: "shop/none" },
        ],
      };
      const write = (at: number) =>
        writer.send({ ...post("/api/v1/transactions", body), numberedId: `large~${at + 1}~1` });
      expectRefusal(await flood(write, { count: 100, atOnce: 1 }), { naming: LIMITS.sessionRecordsBytesMax });
    },
  },
  replyCacheBytesMax: {
    "lists of a service, each under a long name of its own": async ({ writer, reader }) => {
      await writer.must(register(instances(50), "shop1"));
      const list = async (at: number): Promise<Answer> => {
        const answer = await reader.send(
          get(`/v1/health/service/shop1?wait=1s&x=${"!".repeat(7 * KIB)}${at}`),
          "Consul",
        );
        expect(answer.status).toBe(200);
        return answer;
      };
      await sendAll(list, { count: 5_000, atOnce: 8 });
    },
  },
  serviceCacheBytesMax: {
    "every kind of balancer for a quota full of instances": async (target) => {
      const isRestarted = await roundRobin(target);
      const services = (round: number) =>
        times(10, (at) => ({ name: `shop${round}-${at}`, instances: instances(200) }));
      await fill(QUOTA_BYTES, (round) => post("/api/v1/batch/set-services?replace=true", services(round)), {
        count: 100,
        atOnce: 1,
      })(target);
      const { items } = await target.reader.must<{ items: { name: string }[] }>(
        get("/api/v1/services?prefix=shop&limit=0"),
      );
      const names = items.slice(1).map(({ name }) => name);
      const policies = ["weighted", "round-robin", "hash&key=a", ...times(9, (at) => `first&prefer=t${at}`)];
      const paths = names.flatMap((name) =>
        policies.map((policy) => `/api/v1/services/${name}/balance?policy=${policy}`),
      );
      await sendAll((at) => target.stranger.send(get(paths[at]!)), { count: paths.length, atOnce: 8 });
      expect(await isRestarted()).toBe(true);
    },
    "balancers and DNS endpoints that retain large instances, which small ones have replaced": async (target) => {
      const isRestarted = await roundRobin(target);
      const resolver = new Resolver();
      resolver.setServers([`127.0.0.1:${target.reader.ports.DNS}`]);
      for (let at = 0; at < 20; at++) {
        await target.writer.must(register(largeInstances, `shop${at}`));
        await target.reader.must(get(`/api/v1/services/shop${at}/balance`));
        await despiteDelays(() => resolver.resolve4(`shop${at}.service.consul`));
        await target.writer.must(register(instances(1), `shop${at}`));
      }
      expect(await isRestarted()).toBe(true);
    },
  },
  changesRetainedBytesMax: {
    "a service of large instances, registered again and again": async (target) => {
      const { logId } = await target.writer.must<{ logId: number }>(register(instances(1)));
      const version = (at: number) => register(largeInstances.map((one) => ({ ...one, port: at + 1 })));
      await sendAll((at) => target.writer.send(version(at)), { count: 45, atOnce: 1 });
      expect(await isCompacted(target, logId)).toBe(true);
    },
  },
  changesRetainedMax: {
    "a watch that is not read while other keys overtake the history": async (target) => {
      const { writer, reader } = target;
      const { logId } = await writer.must<{ logId: number }>(register(instances(1)));
      // More than the buffers of the connection hold.
      for (let at = 0; at < 5; at++)
        await writer.must(post("/api/v1/batch/set-keys", pairs(400, nameOf(8 * KIB), `shop/quiet/${at}/`)));
      const watch = await reader.connect("HTTP", reader.httpText(get("/api/v1/watch?prefix=shop/quiet/")));
      await new Promise((resolve) => watch.once("readable", resolve));
      for (let round = 0; round < 2; round++)
        await writer.must(post("/api/v1/batch/set-keys", pairs(LIMITS.changesRetainedMax)));
      expect(await isCompacted(target, logId)).toBe(true);
      expect(await readUntil(watch, /"(progress|compacted)"/)).toBe('"progress"');
    },
  },
} satisfies Partial<AttacksByLimit>;
