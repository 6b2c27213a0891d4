import { type Client, connect } from "@dister/client";
import { startTestNode } from "@dister/daemon/testing";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { chooseToken, type TokenSources } from "../src/deploy/units/run-token.ts";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";

const node = await startTestNode();
const root = (await node.client.tokens.bootstrap()).secret;
const connectWith = (token: string): Client => connect({ urls: node.url, token, platform: { env: {} } });
const admin = connectWith(root);
afterAll(async () => {
  await admin.close();
  await node.stop();
});

async function dister(...argv: readonly string[]) {
  const io = new Capture({ DISTER_URL: node.url, DISTER_TOKEN: root });
  return { code: await run(argv, io), out: io.out.trim(), err: io.err };
}

async function rulesOf(secret: string): Promise<readonly string[]> {
  await using client = connectWith(secret);
  return (await client.tokens.self()).rules;
}

test("run does not start with a token that cannot read its service, because it could never replace a process", async () => {
  const { secret } = await admin.tokens.create({ name: "shop", rules: ["kv:read shop/", "service:write shop"] });
  const io = new Capture({ DISTER_URL: node.url, DISTER_TOKEN: secret });
  const program = [process.execPath, "--eval", "setTimeout(() => {}, 30_000)"];
  expect(await run(["run", "shop", "--check", "none", "--", ...program], io)).toBe(9);
  expect(io.err).toContain("service:read");
});

test.each(["run", "deploy"])(
  "token create --%s gives one rule for each service, and the given rules",
  async (right) => {
    const { out } = await dister("token", "create", "vm1", "observe", `--${right}`, "a", `--${right}`, "b");
    expect(await rulesOf(out)).toEqual([`${right} a`, `${right} b`, "observe"]);
  },
);

describe("the token that --install stores", () => {
  const choose = (sources: Partial<TokenSources>) =>
    chooseToken({ connect: connectWith, ...sources }, { service: "shop", instance: "vm1" }, () => {});

  test.each(["root", "given"])(
    "is a new one with the least rights if the %s token has the right admin",
    async (source) => {
      const token = await choose({ [source]: root });
      expect(token?.isCreated).toBe(true);
      const least = await dister("token", "create", "vm1", "--run", "shop");
      expect(await rulesOf(token!.secret)).toEqual(await rulesOf(least.out));
    },
  );

  test("is the given one if that has the rules, also on a machine with the root token", async () => {
    const { id, secret } = await admin.tokens.create({
      name: "wide",
      rules: ["kv:read", "kv:write @deploy/", "service:read", "service:write"],
    });
    const token = await choose({ given: secret, root });
    expect(token).toEqual({ id, secret, isCreated: false });
    expect(await choose({ stored: token, root })).toBe(token);
  });

  test("stays the same until it is revoked", async () => {
    const stored = await choose({ root });
    expect(await choose({ stored, root })).toBe(stored);
    await admin.tokens.revoke([stored!.id]);
    expect((await choose({ stored, root }))?.id).not.toBe(stored!.id);
  });

  test("must have the rule for exactly this service, and the error says how to create one that does", async () => {
    await expect(choose({})).rejects.toThrow("dister token create NAME --run shop\n");
    const given = (await dister("token", "create", "vm1", "--run", "sho")).out;
    await expect(choose({ given })).rejects.toThrow("the token vm1 lacks the rule run shop;");
  });

  test("is none in a cluster without tokens", async () => {
    const open = await startTestNode();
    onTestFinished(open.stop);
    expect(
      await choose({ connect: (token) => connect({ urls: open.url, token, platform: { env: {} } }) }),
    ).toBeUndefined();
    expect(await open.client.tokens.list()).toEqual([]);
  });
});
