import { expect, test } from "vitest";
import { connect, type StandardSchema } from "../src/index.ts";
import { fakeNode } from "./fake-node.ts";

const ANY: StandardSchema<unknown> = { "~standard": { version: 1, vendor: "test", validate: (value) => ({ value }) } };

test("a configuration returns to its initial value if a restore removes its key", async () => {
  const record = { key: "limit", value: "2", createIndex: 5, modifyIndex: 5, version: 1 };
  const node = await fakeNode(
    { data: record },
    { data: { events: [{ type: "put", ...record, logid: 50_000 }], logid: 50_000, next: null, cluster: "A" } },
    // For the subscription, and then for the watch itself.
    { data: { compacted: true, logid: 90_000, cluster: "B" } },
    { data: { compacted: true, logid: 90_000, cluster: "B" } },
    { data: { events: [], logid: 90_000, next: null, cluster: "B" } },
    "never",
  );
  using config = await connect({ transport: "http", urls: [node.url] }).config("limit", ANY, { initial: 1 });
  expect(config.value).toBe(2);
  await node.got(6);
  expect(config.value).toBe(1);
  expect(node.requests.map(({ query }) => query["cluster"])).toEqual([undefined, undefined, "A", "A", undefined, "B"]);
});
