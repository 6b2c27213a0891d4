import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "@dister/client";
import { until } from "@dister/testing/internal";
import { afterAll, expect, it, onTestFinished, vi } from "vitest";
import { securedCluster } from "../../../../packages/server/test/secured-cluster.ts";

const { cluster, nodes, asRoot, tokenWith } = await securedCluster();
afterAll(() => cluster.close());

const follower = () => nodes.find((one) => one !== cluster.leader)!;

it("a connected client continues with the new token in its file", async () => {
  const directory = mkdtempSync(join(tmpdir(), "dister-token-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, "token");
  const connected = connect({ urls: follower().url, platform: { env: { DISTER_TOKEN_FILE: file } } });
  await expect(connected.tokens.self()).rejects.toThrow("invalid DISTER_TOKEN_FILE");
  for (const { id, secret } of [await tokenWith(["observe"]), await tokenWith(["observe"])]) {
    writeFileSync(file, `${secret}\n`);
    await until(async () => (await connected.tokens.self()).id === id);
  }
  await connected.close();
});

it("a watch survives the replacement of its token, and a configuration also a time without a valid one", async () => {
  let token = await tokenWith(["kv:read"]);
  const onError = vi.fn();
  const sdk = connect({ urls: follower().url, token: () => token.secret, onError });
  const events = sdk.watch({ key: "rotated" });
  await events.next();
  const waiting = events.next();
  const old = token;
  token = await tokenWith(["kv:read"]);
  await asRoot("DELETE", `/api/v1/tokens/${old.id}`);
  await asRoot("POST", "/api/v1/batch/set-keys", { rotated: "1" });
  expect((await waiting).value).toMatchObject({ value: "1" });

  const schema = { "~standard": { version: 1, vendor: "test", validate: (value: unknown) => ({ value }) } } as const;
  using config = await sdk.config("rotated", schema);
  await asRoot("DELETE", `/api/v1/tokens/${token.id}`);
  await asRoot("POST", "/api/v1/batch/set-keys", { rotated: "2" });
  await until(() => onError.mock.calls.length > 0);
  expect(config.value).toBe(1);
  token = await tokenWith(["kv:read"]);
  await until(() => config.value === 2);
});
