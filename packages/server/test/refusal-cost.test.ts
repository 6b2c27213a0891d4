// These tests count what a node does for a request that it refuses. `hostile-refusals.deep.test.ts` measures the time.

import crypto from "node:crypto";
import { syncBuiltinESMExports } from "node:module";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { decodeForwarded, encodeForwarded } from "../src/transport/forwarded.ts";
import { MemoryCluster, ready, request } from "./memory-cluster.ts";

const cluster = new MemoryCluster();
let nodes: Record<string, { readonly url: string }>;
let secret: string;
beforeAll(async () => {
  const [server] = await cluster.bootstrap(1);
  const client = await cluster.startClient(9, { peers: [1] });
  await ready(client);
  nodes = { server: server!, "client node": client };
  const admin = await request<{ secret: string }>(server!, "POST", "/api/v1/tokens/bootstrap");
  const headers = { authorization: `Bearer ${admin.body.secret}` };
  const token = { name: "shop", rules: ["kv:write shop"] };
  ({ secret } = (await request<{ secret: string }>(server!, "POST", "/api/v1/tokens", token, headers)).body);
});
afterAll(() => cluster.close());

/** Returns a function that counts the hashes, in any node, whose input contains a text. */
function watchHashes(): (text: string) => number {
  const spies = [vi.spyOn(crypto, "hash"), vi.spyOn(crypto.Hash.prototype, "update")];
  syncBuiltinESMExports();
  onTestFinished(() => {
    vi.restoreAllMocks();
    syncBuiltinESMExports();
  });
  return (text) =>
    spies
      .flatMap((spy) => spy.mock.calls.flat() as unknown[])
      .filter((one) => typeof one === "string" && one.includes(text)).length;
}

it.each(["server", "client node"])("a write at a %s is hashed only if it is valid and allowed", async (kind) => {
  const hashes = watchHashes();
  const write = async (key: string, more = {}) => {
    const value = crypto.randomUUID();
    const headers = { authorization: `Bearer ${secret}`, "idempotency-key": crypto.randomUUID() };
    const body = { then: [{ op: "put", key, value, ...more }] };
    const { status } = await request(nodes[kind]!, "POST", "/api/v1/transactions", body, headers);
    return { status, hashes: hashes(value) };
  };
  expect(await write("shop", { unknown: 1 })).toEqual({ status: 400, hashes: 0 });
  expect(await write("bank")).toEqual({ status: 403, hashes: 0 });
  expect(await write("shop")).toEqual({ status: 200, hashes: 1 });
});

it("the head of a forwarded request is not parsed if it has more values than a caller can send", () => {
  const decode = (count: number) => () => {
    const query = { name: Array.from({ length: count }, () => "a") };
    return decodeForwarded(encodeForwarded({ id: 1, operation: "service.get", query, minLogId: 0 }, new Uint8Array(0)));
  };
  expect(decode(20_000)).not.toThrow();
  expect(decode(100_000)).toThrow(/not a forwarded request/);
});
