import { connect } from "@dister/client";
import { startTestNode } from "@dister/daemon/testing";
import { expect, onTestFinished, test } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";

test("run does not start with a token that cannot read its service, because it could never replace a process", async () => {
  const node = await startTestNode();
  onTestFinished(node.stop);
  await using admin = connect({ urls: node.url, token: (await node.client.tokens.bootstrap()).secret });
  const { secret } = await admin.tokens.create({ name: "shop", rules: ["kv:read shop/", "service:write shop"] });
  const io = new Capture({ DISTER_URL: node.url, DISTER_TOKEN: secret });
  const program = [process.execPath, "--eval", "setTimeout(() => {}, 30_000)"];
  expect(await run(["run", "shop", "--check", "none", "--", ...program], io)).toBe(9);
  expect(io.err).toContain("service:read");
});
