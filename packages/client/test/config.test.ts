import { setImmediate } from "node:timers/promises";
import { ManualClock } from "@dister/testing";
import { expect, test } from "vitest";
import { type Config, connect, type StandardSchema } from "../src/index.ts";
import { fakeNode } from "./fake-node.ts";

const ANY: StandardSchema<unknown> = { "~standard": { version: 1, vendor: "test", validate: (value) => ({ value }) } };

test("a configuration returns to its initial value if a restore removes its key", async () => {
  const record = { key: "limit", value: "2", createIndex: 5, modifyIndex: 5, version: 1 };
  const node = await fakeNode(
    { data: { events: [{ type: "put", ...record, logId: 50_000 }], logId: 50_000, next: null, cluster: "A" } },
    // For the subscription, and then for the watch itself.
    { data: { compacted: true, logId: 90_000, cluster: "B" } },
    { data: { compacted: true, logId: 90_000, cluster: "B" } },
    { data: { events: [], logId: 90_000, next: null, cluster: "B" } },
    "never",
  );
  // The local read for a fallback gets no reply.
  const onlyWatches: typeof fetch = (url, init) =>
    new Request(url).url.includes("/api/v1/watch") ? fetch(url, init) : new Promise(() => {});
  await using client = connect({ fetch: onlyWatches, urls: [node.url] });
  const config = await client.config("limit", ANY, { initial: 1 });
  expect(config.value).toBe(2);
  await new Promise((resolve) => config.onChange(resolve));
  await node.got(5);
  expect(config.value).toBe(1);
  expect(node.requests.map(({ query }) => query["cluster"])).toEqual([undefined, "A", "A", undefined, "B"]);
});

test.each([
  ["refuses connections", () => Promise.reject(new Error("refused")), 100],
  ["is silent", () => new Promise<Response>(() => {}), 2_010],
])("a start with a guess does not wait long for a cluster that %s", async (_how, fetch, limitMs) => {
  const clock = new ManualClock();
  const urls = ["a", "b", "c"].map((name) => `http://${name}.invalid`);
  const client = connect({ urls, token: "", fetch, onError: () => undefined, platform: { clock } });
  const startMs = clock.nowMs();
  let config: Config<unknown> | undefined;
  void client.config("limit", ANY, { initial: 2, guess: 1 }).then((opened) => (config = opened));
  for (await setImmediate(); config === undefined && clock.nowMs() - startMs < limitMs; await setImmediate())
    clock.advance(10);
  expect([config?.value, config?.stale]).toEqual([1, true]);
  config?.close();
});
