import { LIMITS } from "@dister/types";
import { expect } from "vitest";
import {
  type AttacksByLimit,
  expectRefusal,
  flood,
  instances,
  largest,
  newLease,
  pairs,
  register,
  sendAll,
  times,
} from "./attack.ts";
import { type Answer, API_TRANSPORTS, get, isDelayed, post, put, remove } from "./attacker.ts";

const HOUR_MS = 3_600_000;

export const LEASE_ATTACKS = {
  leaseTtlMsMin: {
    "the shortest lease": largest(LIMITS.leaseTtlMsMin, (ttlMs) => post("/api/v1/leases", { ttlMs }), {
      beyond: LIMITS.leaseTtlMsMin - 1,
    }),
  },
  leaseTtlMsMax: {
    "the longest lease": largest(LIMITS.leaseTtlMsMax, (ttlMs) => post("/api/v1/leases", { ttlMs })),
    "the longest life of a key": largest(LIMITS.leaseTtlMsMax, (ttl) =>
      post(`/api/v1/batch/set-keys?ttlMs=${ttl}`, { shop: "" }),
    ),
    "the longest session at Consul": largest(
      LIMITS.leaseTtlMsMax,
      (ttl) => put("/v1/session/create", { TTL: `${ttl}ms` }),
      { transports: ["Consul"], status: 500, naming: "Invalid Session TTL" },
    ),
  },
  leasesPerWriteMax: {
    "the end of the most leases, each with instances of one large service": async (target) => {
      const { writer } = target;
      const leases: number[] = [];
      while (leases.length < LIMITS.leasesPerWriteMax) {
        leases.push(...(await Promise.all(times(LIMITS.leasesPerWriteMax / 20, () => newLease(writer)))));
      }
      await writer.must(register(instances(LIMITS.serviceInstancesMax, (at) => ({ lease: leases[at] }))));
      // So many ids may not fit into a URL.
      const socket = await writer.socket("WebSocket");
      const end = async (id: readonly number[]): Promise<Answer> => {
        const answer = await socket.send({ op: "lease.end", query: { id } });
        return isDelayed(answer) ? end(id) : answer;
      };
      expect(await end(leases)).toMatchObject({ data: { changed: leases.length } });
      expectRefusal(await end([...leases, 1]), {
        code: "DISTER_ERR_INVALID",
        naming: LIMITS.leasesPerWriteMax,
      });
    },
  },
  leaseKeysMax: {
    "the most keys of a lease, written twice": async ({ writer }) => {
      const lease = await newLease(writer);
      for (let round = 0; round < 2; round++)
        await writer.must(post(`/api/v1/batch/set-keys?lease=${lease}`, pairs(LIMITS.leaseKeysMax)));
      for (const transport of API_TRANSPORTS) {
        expectRefusal(
          await writer.send(post(`/api/v1/batch/set-keys?lease=${lease}`, { "shop/more": "" }), transport),
          {
            naming: LIMITS.leaseKeysMax,
          },
        );
      }
      await writer.must(remove(`/api/v1/leases/${lease}`));
    },
  },
  lockValueBytesMax: {
    "the longest value of a lock": (target) => {
      let locks = 0;
      const lock = (size: number) => post(`/api/v1/locks/shop/${locks++}`, { ttlMs: HOUR_MS, value: "x".repeat(size) });
      return API_TRANSPORTS.reduce(
        (earlier, transport) =>
          earlier.then(() => largest(LIMITS.lockValueBytesMax, lock, { transports: [transport] })(target)),
        Promise.resolve(),
      );
    },
  },
  claimsPerLockMax: {
    "the longest queue for a lock, with a watch": async ({ writer, reader }) => {
      await reader.must(get("/api/v1/watch?lock=shop"), "WebSocket");
      const value = "x".repeat(LIMITS.lockValueBytesMax);
      const claim = async () => {
        const lock = { lease: await newLease(writer), value };
        const answer = await writer.send(post("/api/v1/locks/shop?waitMs=1&keep=true", lock), "WebSocket");
        return answer.code === "DISTER_ERR_LOCK_HELD" ? { ...answer, status: 200 } : answer;
      };
      await sendAll(claim, { count: LIMITS.claimsPerLockMax });
      expectRefusal(await flood(claim, { count: 1 }), { naming: LIMITS.claimsPerLockMax });
    },
  },
} satisfies Partial<AttacksByLimit>;
