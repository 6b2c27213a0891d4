import { once } from "node:events";
import type { Socket } from "node:net";
import { LIMITS } from "@dister/types";
import { expect } from "vitest";
import {
  type AttacksByLimit,
  expectRefusal,
  keepUp,
  largest,
  MIB,
  pairs,
  readUntil,
  sendAll,
  TestedElsewhere,
  times,
} from "./attack.ts";
import { get, post, put } from "./attacker.ts";

const TOO_LARGE = { transports: ["Consul"], status: 413 } as const;

const filtered = (filter: string) => get(`/v1/health/service/shop?filter=${encodeURIComponent(filter)}`);

export const CONSUL_ATTACKS = {
  consulValueBytesMax: {
    "the largest value": largest(LIMITS.consulValueBytesMax, (size) => put("/v1/kv/shop", "x".repeat(size)), TOO_LARGE),
    "the deepest transaction": async ({ stranger }) => {
      const depth = LIMITS.consulValueBytesMax / 2;
      const answer = await stranger.send(put("/v1/txn", "[".repeat(depth) + "]".repeat(depth)), "Consul");
      expectRefusal(answer, { status: 400 });
    },
  },
  // It takes an outage.
  hclBytesMax: new TestedElsewhere(
    "packages/consul/src/base/hcl.test.ts",
    "a text of the largest size is read, and a larger one is refused",
  ),
  agentKeptBytesMax: new TestedElsewhere(
    "packages/consul/test/outage.test.ts",
    "a token that has filled its half is refused, and displaces nothing",
  ),
  consulBodyBytesMax: {
    "the largest registration": largest(
      LIMITS.consulBodyBytesMax,
      (size) => put("/v1/agent/service/register", '{"Name":"shop"}'.padEnd(size)),
      TOO_LARGE,
    ),
    "a long queue of registrations": (target) => {
      const register = (at: number) => put("/v1/agent/service/register", { Name: "shop", Port: 1 + (at % 60_000) });
      return keepUp(target, (at) => target.writer.send(register(at), "Consul"), { count: 500, atOnce: 300 });
    },
  },
  consulOperationsMax: {
    "the most reads of a large value": async (target) => {
      await target.writer.must(put("/api/v1/keys/shop", "x".repeat(MIB / 4)));
      const reads = (count: number) => times(count, () => ({ KV: { Verb: "get", Key: "shop" } }));
      await largest(LIMITS.consulOperationsMax, (count) => put("/v1/txn", reads(count)), TOO_LARGE)(target);
    },
  },
  consulTreeKeysMax: {
    "the largest tree": async ({ writer, reader }) => {
      const tree = put("/v1/txn", [{ KV: { Verb: "get-tree", Key: "shop/" } }]);
      await writer.must(post("/api/v1/batch/set-keys", pairs(LIMITS.consulTreeKeysMax)));
      await reader.must(tree, "Consul");
      await writer.must(post("/api/v1/batch/set-keys", { "shop/more": "" }));
      expectRefusal(await reader.send(tree, "Consul"), { status: 413, naming: LIMITS.consulTreeKeysMax });
    },
  },
  listingReplacedBytesMax: {
    "listings that are not read, while their keys are replaced": async ({ writer, reader }) => {
      // Node.js would keep values of 1 MiB outside of the heap.
      const count = 80;
      const value = "x".repeat(MIB / 2);
      const listings: Socket[] = [];
      for (let round = 0; (round - 2) * count * value.length < 2 * LIMITS.listingReplacedBytesMax; round++) {
        await sendAll((at) => writer.send(put(`/api/v1/keys/shop/${at}`, value)), { count, atOnce: 4 });
        const request = reader.httpText(get("/v1/kv/shop/?recurse"), { connection: "close" });
        listings.push(await reader.connect("Consul", request));
        await once(listings.at(-1)!, "readable");
      }
      expect(await readUntil(listings[0]!, /\}\]/).catch(() => undefined)).toBeUndefined();
    },
  },
  consulParametersMax: {
    "the most tags in a query": largest(
      LIMITS.consulParametersMax,
      (count) => get(`/v1/health/service/shop?${times(count, (at) => `tag=t${at}`).join("&")}`),
      { transports: ["Consul"], status: 400 },
    ),
  },
  consulFilterCharsMax: {
    "the deepest filter": largest(
      LIMITS.consulFilterCharsMax,
      (size) => filtered(`${"(".repeat(1_000)}Service.Port == 1${")".repeat(1_000)}`.padEnd(size)),
      { transports: ["Consul"], status: 400 },
    ),
    "the most comparisons for a large service": async ({ writer, reader }) => {
      const tags = times(20, (at) => `t${at}`);
      const instances = times(2_000, (at) => ({ id: `i${at}`, host: "shop.invalid", tags, checks: [] }));
      await writer.must(post("/api/v1/batch/set-services?replace=true", [{ name: "shop", instances }]));
      await reader.must(filtered(times(90, () => "x in Service.Tags").join(" or ")), "Consul");
    },
  },
} satisfies Partial<AttacksByLimit>;
