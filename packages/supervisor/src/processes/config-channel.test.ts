import { statSync } from "node:fs";
import { connect } from "node:net";
import { dirname } from "node:path";
import { until } from "@dister/testing/system";
import { expect, test } from "vitest";
import { openConfigChannel } from "./config-channel.ts";

test("only the user of dister run can reach the socket", async () => {
  await using channel = await openConfigChannel(() => {});
  expect(statSync(dirname(channel.path)).mode & 0o777).toBe(0o700);
});

test.each([
  ["null", "null\n"],
  ["a wrong type", '{"key":"a","trial":"1"}\n'],
  ["a refusal without a reason", '{"key":"a","refused":{}}\n'],
  ["a key that is too long", `{"key":"${"a".repeat(600)}"}\n`],
  ["an endless line", "a".repeat(20_000)],
])("unknown fields are dropped, and %s closes the connection", async (_name, text) => {
  const uses: unknown[] = [];
  await using channel = await openConfigChannel((_connection, use) => uses.push(use));
  const socket = connect(channel.path).on("error", () => {});
  socket.write('{"key":"a","version":1,"isSupervised":true}\n');
  await until(() => uses.length === 1);
  socket.write(text);
  await until(() => uses.length === 2);
  expect(uses).toEqual([{ key: "a", version: 1 }, undefined]);
});
