import { startTestNode } from "@dister/daemon/testing";
import { afterAll, expect, test } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";

const VALUE = "a\u001b]0;title\u0007\rb\u009b2J\n\tc";
const node = await startTestNode();
afterAll(() => node.stop());
await node.client.kv.set("key", "old");
await node.client.kv.set("key", VALUE);
await node.client.lock("leader", { value: VALUE });

async function printed(line: string, isTTY: boolean): Promise<string> {
  const io = new Capture({ DISTER_URL: node.url, NO_COLOR: "1" });
  Object.assign(io.stdout, { isTTY });
  expect(await run(line.split(" "), io), io.err).toBe(0);
  return io.out;
}

test.for([
  "kv get key",
  "kv get --meta key",
  "getkv key",
  "kvs",
  "kv ls",
  "kv history key",
  "kv diff key",
  "elect leader",
  "lock ls",
])("at a terminal, dister %s shows the control characters of a value as escapes", async (line) => {
  const text = await printed(line, true);
  expect(text).toContain("u001b]0;title");
  expect(text).not.toMatch(/[^\P{Cc}\n\t]/u);
});

test("a pipe gets a value as it is", async () => {
  expect(await printed("kv get key", false)).toBe(`${VALUE}\n`);
});
