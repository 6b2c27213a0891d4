import { type Client, connect } from "@dister/client";
import { startTestNode } from "@dister/daemon/testing";
import { reportsMeta, servicesFollowing } from "@dister/model";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { run } from "../src/index.ts";
import { chooseToken, type TokenSources } from "../src/setup/run-token.ts";
import { Capture } from "./capture.ts";

const node = await startTestNode();
const root = (await node.client.tokens.bootstrap()).secret;
const connectWith = (token: string): Client => connect({ urls: node.url, token }, { env: {} });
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

describe("token create --run", () => {
  test("allows what dister run does", async () => {
    await using client = connectWith((await dister("token", "create", "vm1", "--run", "shop")).out);
    for (const key of ["shop/env", "shop/env@trial", "shop/@restart", "shop/@restart@trial"]) await client.kv.get(key);
    await client.withLock("shop/@reports/lock", () => client.kv.set("shop/@reports/vm1", "{}"));
    await client.services.registerInstances({ name: "shop", instances: [{ id: "vm1", checks: [] }] });
    await client.services.setMode({ name: "shop", id: "vm1", mode: "draining" });
    expect((await client.services.checks("shop")).instances).toHaveLength(1);
    await client.services.removeInstances({ name: "shop", id: "vm1" });
  });

  test("allows no change of the environment, a trial, or a rollout, and no look at other keys", async () => {
    await using client = connectWith((await dister("token", "create", "vm1", "--run", "shop")).out);
    const written = ["shop/env", "shop/env@trial", "shop/@restart", "shop/@restart@trial", "shop/@rollout"];
    const attempts = [
      ...[...written, "shop-admin/@reports/vm1"].map((key) => () => client.kv.set(key, "x")),
      ...["shop/flags", "shop-admin/env", "bank/env"].map((key) => () => client.kv.get(key)),
      () => client.services.remove("bank"),
      () => client.tokens.list(),
    ];
    for (const attempt of attempts) await expect(attempt()).rejects.toMatchObject({ code: "DISTER_ERR_DENIED" });
  });

  test("reads the keys of --env instead of the default, and adds the given rules", async () => {
    const keys = ["--env", "common/env", "--env", "shop/eu"];
    const rules = await rulesOf((await dister("token", "create", "vm1", "observe", "--run", "shop", ...keys)).out);
    expect(rules).toEqual(expect.arrayContaining(["kv:read common/env", "kv:read shop/eu", "observe"]));
    expect(rules).not.toContain("kv:read shop/env");
    expect(await dister("token", "create", "vm1", "observe", ...keys)).toMatchObject({ code: 2 });
  });

  test("warns about the services and keys that its prefixes also cover", async () => {
    await admin.kv.set({ "mail/env": "A=1", "mail/env@trial": "{}" });
    await admin.services.registerInstances({ name: "mail", instances: [{ id: "vm1", checks: [] }] });
    expect((await dister("token", "create", "vm1", "--run", "mail")).err).not.toContain("warning");
    await admin.kv.set("mail/env2", "A=2");
    await admin.services.registerInstances({ name: "mail-admin", instances: [{ id: "vm1", checks: [] }] });
    expect((await dister("token", "create", "vm1", "--run", "mail")).err).toContain(
      "this token can also change the service mail-admin, and read the key mail/env2\n",
    );
  });
});

describe("the token that --install stores", () => {
  const choose = (sources: Partial<TokenSources>, keys = ["shop/env"]) =>
    chooseToken({ connect: connectWith, ...sources }, { service: "shop", instance: "vm1", keys }, () => {});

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
      rules: ["kv:read", "kv:write shop/", "service:read", "service:write"],
    });
    const token = await choose({ given: secret, root });
    expect(token).toEqual({ id, secret, isCreated: false });
    expect(await choose({ stored: token, root })).toBe(token);
  });

  test("stays the same until the keys change or it is revoked", async () => {
    const stored = await choose({ root }, ["shop/env", "common/env"]);
    expect(await choose({ stored, root }, ["shop/env", "common/env"])).toBe(stored);
    expect(await rulesOf((await choose({ stored, root }))!.secret)).not.toContain("kv:read common/env");
    expect(await rulesOf((await choose({ stored, root }, ["other/env"]))!.secret)).toContain("kv:read other/env");
    await admin.tokens.revoke([stored!.id]);
    expect((await choose({ stored, root }, ["shop/env", "common/env"]))?.id).not.toBe(stored!.id);
  });

  test("must have all rules, and the error says how to create one that does", async () => {
    await expect(choose({})).rejects.toThrow("dister token create NAME --run shop --env shop/env\n");
    const given = (await dister("token", "create", "vm1", "--run", "shop")).out;
    await expect(choose({ given }, ["common/env"])).rejects.toThrow(
      "the token vm1 lacks the rules kv:read common/env;",
    );
  });

  test("is none in a cluster without tokens", async () => {
    const open = await startTestNode();
    onTestFinished(open.stop);
    expect(await choose({ connect: (token) => connect({ urls: open.url, token }, { env: {} }) })).toBeUndefined();
    expect(await open.client.tokens.list()).toEqual([]);
  });
});

test("token create --deploy allows changing the environment, but no instance, report, or other key", async () => {
  const secret = (await dister("token", "create", "pipeline", "--deploy", "blog")).out;
  for (const line of ["env set blog A=1", "deploy blog r1", "rollback blog", "history blog", "env ls blog"]) {
    expect(await run(line.split(" "), new Capture({ DISTER_URL: node.url, DISTER_TOKEN: secret })), line).toBe(0);
  }
  await using client = connectWith(secret);
  const attempts = [
    ...["blog/@reports/vm1", "blog/@public-key", "blog/flags", "blog-admin/env"].map(
      (key) => () => client.kv.set(key, "x"),
    ),
    ...["blog/flags", "bank/env"].map((key) => () => client.kv.get(key)),
    () => client.services.remove("blog"),
  ];
  for (const attempt of attempts) await expect(attempt()).rejects.toMatchObject({ code: "DISTER_ERR_DENIED" });
});

test("a pipeline can seal for a shared environment, but cannot replace its public key", async () => {
  const secret = (await dister("token", "create", "ci", "--deploy", "blog", "--env", "shared/env")).out;
  await using client = connectWith(secret);
  expect(await client.kv.get("shared/@public-key")).toBeUndefined();
  await expect(client.kv.set("shared/@public-key", "x")).rejects.toMatchObject({ code: "DISTER_ERR_DENIED" });
});

test.each(["register", "registerInstances"] as const)(
  "with %s, a team cannot make its instance take part in the rollouts of a key that it cannot read",
  async (method) => {
    const rules = ["service:write rogue", "kv:read common/"];
    await using client = connectWith((await dister("token", "create", "rogue", ...rules)).out);
    const keys = ["bank/env", "bank/@restart", "rogue-two/env", "common/env", "rogue/flags"];
    const meta = reportsMeta(keys.map((key) => ({ key, startId: "one" })));
    await client.services[method]({ name: "rogue", instances: [{ id: "vm1", checks: [], meta }] });
    const services = await admin.services.list();
    expect(keys.filter((key) => servicesFollowing(key, services).includes("rogue"))).toEqual([
      "common/env",
      "rogue/flags",
    ]);
    expect(await dister("env", "set", "bank", `BY=${method}`)).toMatchObject({ code: 0 });
  },
);
