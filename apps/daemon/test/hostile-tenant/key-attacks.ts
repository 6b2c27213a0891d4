import { LIMITS } from "@dister/types";
import { expect } from "vitest";
import { type AttacksByLimit, expectRefusal, KIB, largest, MIB, nameOf, pairs, sendAll, times } from "./attack.ts";
import { API_TRANSPORTS, get, HTTP_TRANSPORTS, post, put, remove } from "./attacker.ts";

interface Page {
  readonly items: readonly unknown[];
  readonly next: string | null;
}
interface History {
  readonly versions: readonly unknown[];
}

const CONSUL = { transports: ["Consul"], status: 400 } as const;

export const KEY_ATTACKS = {
  keyBytesMax: {
    "the longest key": largest(LIMITS.keyBytesMax, (size) => post("/api/v1/batch/set-keys", { [nameOf(size)]: "" })),
    "the longest key in a path": largest(LIMITS.keyBytesMax, (size) => put(`/api/v1/keys/${nameOf(size)}`, "1")),
    "the longest key at /kv": largest(LIMITS.keyBytesMax, (size) => post("/kv", { [nameOf(size)]: "" })),
    "the longest name of a lock": largest(
      LIMITS.keyBytesMax,
      (size) => post(`/api/v1/locks/${nameOf(size)}`, { ttlMs: 60_000 }),
      { transports: ["HTTP"] },
    ),
    "the longest key at Consul": largest(LIMITS.keyBytesMax, (size) => put(`/v1/kv/${nameOf(size)}`, "1"), CONSUL),
  },
  valueBytesMax: {
    "the largest value": largest(LIMITS.valueBytesMax, (size) =>
      post("/api/v1/batch/set-keys", { shop: "x".repeat(size) }),
    ),
    "the largest value at /kv": largest(LIMITS.valueBytesMax, (size) => post("/kv", { shop: "x".repeat(size) })),
    "the largest value as a body": largest(
      LIMITS.valueBytesMax,
      (size) => put("/api/v1/keys/shop", "\u0001".repeat(size)),
      {
        code: "DISTER_ERR_TOO_LARGE",
      },
    ),
  },
  keyMessageBytesMax: {
    "the longest message, for the most keys": largest(LIMITS.keyMessageBytesMax, (size) =>
      post(`/api/v1/batch/set-keys?message=${"x".repeat(size)}`, pairs(LIMITS.txnOperationsMax)),
    ),
  },
  keysPerWriteMax: {
    "the most keys in a write": largest(LIMITS.keysPerWriteMax, (count) =>
      post("/api/v1/batch/set-keys", pairs(count)),
    ),
    "the most keys in a deletion": largest(LIMITS.keysPerWriteMax, (count) =>
      post("/api/v1/batch/delete-keys", Object.keys(pairs(count))),
    ),
    "the most keys in a write at /kv": largest(LIMITS.keysPerWriteMax, (count) => post("/kv", pairs(count))),
    "the most keys in a deletion at /kv": largest(LIMITS.keysPerWriteMax, (count) =>
      remove("/kv", Object.keys(pairs(count))),
    ),
    "the deletion of a prefix with more keys": async ({ writer }) => {
      await writer.must(post("/api/v1/batch/set-keys", pairs(LIMITS.keysPerWriteMax)));
      await writer.must(post("/api/v1/batch/set-keys", { "shop/more": "" }));
      const refusal = { naming: LIMITS.keysPerWriteMax, status: 400 };
      const deletion = post("/api/v1/transactions", { then: [{ op: "deletePrefix", prefix: "shop/" }] });
      for (const transport of API_TRANSPORTS) expectRefusal(await writer.send(deletion, transport), refusal);
      expectRefusal(await writer.send(remove("/v1/kv/shop/?recurse"), "Consul"), refusal);
    },
  },
  keyVersionsMax: {
    "one key, written again and again": async ({ writer, reader }) => {
      await sendAll((at) => writer.send(post("/api/v1/batch/set-keys", { shop: `${at}` }), "WebSocket"), {
        count: 12_000,
      });
      expect((await reader.must<History>(get("/api/v1/history/shop?limit=20"))).versions).toHaveLength(
        LIMITS.keyVersionsMax,
      );
    },
  },
  keyVersionsBytesMax: {
    "one large key, written again and again": async ({ writer, reader }) => {
      const value = "x".repeat(LIMITS.keyVersionsBytesMax / 2 - KIB);
      await sendAll(() => writer.send(put("/api/v1/keys/shop", value)), { count: 300, atOnce: 2 });
      expect((await reader.must<History>(get("/api/v1/history/shop?limit=20"))).versions).toHaveLength(2);
    },
  },
  keysListedMax: {
    "a listing of all keys at /kv": async ({ writer, admin }) => {
      await writer.must(post("/api/v1/batch/set-keys", pairs(LIMITS.keysListedMax + 1)));
      for (const transport of HTTP_TRANSPORTS) {
        expectRefusal(await admin.send(get("/kv"), transport), { code: "DISTER_ERR_TOO_MANY_KEYS" });
      }
    },
  },
  pageKeysMax: {
    "the longest page": async (target) => {
      await target.writer.must(post("/api/v1/batch/set-keys", pairs(2 * LIMITS.pageKeysMax)));
      await largest(LIMITS.pageKeysMax, (limit) => get(`/api/v1/keys?prefix=shop&limit=${limit}`))(target);
      expect((await target.reader.must<Page>(get("/api/v1/keys?prefix=shop"))).items).toHaveLength(LIMITS.pageKeysMax);
    },
  },
  searchedKeysMax: {
    "a search that matches nothing": async ({ writer, reader }) => {
      await writer.must(post("/api/v1/batch/set-keys", pairs(LIMITS.searchedKeysMax)));
      await writer.must(put("/api/v1/keys/shop/~last", ""));
      for (const transport of API_TRANSPORTS) {
        const page = await reader.must<Page>(get("/api/v1/keys?prefix=shop&contains=last"), transport);
        expect(page, transport).toEqual({ items: [], next: expect.any(String) });
      }
    },
  },
  pageBytesMax: {
    "pages of values that are six times larger in JSON": async ({ writer, reader }) => {
      const value = "\u0001".repeat(LIMITS.pageBytesMax / 2);
      for (let at = 0; at < 4; at++) await writer.must(put(`/api/v1/keys/shop/${at}`, value));
      for (const transport of API_TRANSPORTS) {
        expect((await reader.must<Page>(get("/api/v1/keys?prefix=shop"), transport)).items, transport).toHaveLength(2);
      }
    },
  },
  txnOperationsMax: {
    "the most operations": largest(LIMITS.txnOperationsMax, (count) =>
      post("/api/v1/transactions", { then: times(count, (at) => ({ op: "put", key: `shop/${at}`, value: "" })) }),
    ),
    "the most comparisons with the largest value": async (target) => {
      await target.writer.must(put("/api/v1/keys/shop", "x".repeat(LIMITS.valueBytesMax)));
      const comparison = { key: "shop", is: "!=", value: "x".repeat(2 * KIB) };
      await largest(LIMITS.txnOperationsMax, (count) =>
        post("/api/v1/transactions", { compare: times(count, () => comparison) }),
      )(target);
    },
    "lists of invalid operations": async ({ stranger, reader }) => {
      const request = post("/api/v1/transactions", { compare: times(9_900, () => ({})) });
      for (const transport of API_TRANSPORTS) {
        for (const attacker of [stranger, reader]) {
          expectRefusal(await attacker.send(request, transport), { code: "DISTER_ERR_INVALID" }, transport);
        }
      }
    },
  },
  txnReadBytesMax: {
    "a transaction that reads a large value": async ({ writer, reader }) => {
      await writer.must(put("/api/v1/keys/shop", "x".repeat(MIB)));
      const request = post("/api/v1/transactions", {
        then: times(LIMITS.txnOperationsMax, () => ({ op: "get", key: "shop" })),
      });
      for (const transport of HTTP_TRANSPORTS) {
        expectRefusal(await reader.send(request, transport), {
          code: "DISTER_ERR_TOO_LARGE",
          naming: LIMITS.txnReadBytesMax,
        });
      }
    },
  },
  requestIdCharsMax: {
    "the longest request id": largest(LIMITS.requestIdCharsMax, (size) => ({
      ...post("/api/v1/batch/set-keys", { shop: "" }),
      requestId: nameOf(size),
    })),
  },
  requestsOpenMax: {
    "a session that confirms nothing": largest(
      LIMITS.requestsOpenMax,
      (number) => ({ ...post("/api/v1/batch/set-keys", { shop: "" }), numberedId: `open~${number}~1` }),
      { code: "DISTER_ERR_BUSY" },
    ),
  },
} satisfies Partial<AttacksByLimit>;
