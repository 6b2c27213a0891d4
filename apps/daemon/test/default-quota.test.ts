import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "@dister/client";
import { until } from "@dister/testing/internal";
import { expect, it, onTestFinished } from "vitest";
import { createNode } from "../src/node/node.ts";

const MIB = 1024 * 1024;

it("the default quota follows State.bytesMax, leaves room for others, and its warning names what raises it", async () => {
  const SavePath = mkdtempSync(join(tmpdir(), "dister-default-quota-"));
  const start = (bytesMax: number) =>
    createNode({ SavePath, Ports: { raft: 0, repl: 0, api: 0 }, State: { bytesMax } });
  let node = await start(4 * MIB);
  onTestFinished(async () => {
    await node.stop();
    rmSync(SavePath, { recursive: true });
  });
  const clientWith = (token: string) => connect({ urls: node.url, token, platform: { env: {} } });
  await using first = clientWith("");
  const { secret } = await first.tokens.bootstrap();
  await using root = clientWith(secret);
  await using vault = clientWith((await root.tokens.create({ name: "vault", rules: ["kv:write"] })).secret);
  await until(async () => (await vault.tokens.self()).usage.quota.bytes === 3 * MIB);

  const value = "x".repeat(0.45 * MIB);
  for (const key of "abcdef") await vault.kv.set(key, value);
  await expect(vault.kv.set("g", value)).rejects.toMatchObject({ code: "DISTER_ERR_QUOTA" });
  await root.kv.set("other", value);
  const { advice } = (await root.status()).nodeProblems.find(({ type }) => type === "quota")!;
  expect(advice).toContain(
    "`dister token create vault --quota 'bytes=5MiB'`. To leave room for others, first raise State",
  );
  await root.tokens.create({ name: "vault", quota: { bytes: 5 * MIB } });
  await vault.kv.set("g", value);

  await node.stop();
  node = await start(1_000 * MIB);
  await using later = clientWith(secret);
  await until(async () => (await later.tokens.self()).usage.quota.bytes === 500 * MIB);
});
