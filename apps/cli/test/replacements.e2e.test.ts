// A command that replaces a record from its options drops no setting in silence.
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, request as httpRequest, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { type Client, connect } from "@dister/client";
import { startTestNode } from "@dister/daemon/testing";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";

let url: string;
let token: string;
let client: Client;

beforeAll(async () => {
  const node = await startTestNode();
  ({ url } = node);
  await using anonymous = connect({ urls: url });
  token = (await anonymous.tokens.bootstrap()).secret;
  client = connect({ urls: url, token });
  return async () => {
    await client.close();
    await node.stop();
  };
});

/** Runs a command line, which a shell splits into words. */
async function dister(line: string, secret = token): Promise<{ code: number; out: string; err: string }> {
  const argv = execFileSync("sh", ["-c", `printf '%s\\n' ${line}`], { encoding: "utf8" });
  const io = new Capture({ DISTER_URL: url, DISTER_TOKEN: secret });
  const code = await run(argv.slice(0, -1).split("\n"), io);
  return { code, out: io.out, err: io.err };
}

/** Runs a line that must be refused, and returns the line that the refusal offers. */
async function offered(line: string): Promise<string> {
  const { code, out, err } = await dister(line);
  expect({ code, out }).toEqual({ code: 1, out: "" });
  return /^ {2}dister (.*)$/m.exec(err)![1]!;
}

async function definitionOf(name: string) {
  const {
    state: _state,
    since: _since,
    inUse: _inUse,
    ...definition
  } = (await client.services.get(name))!.instances[0]!;
  return definition;
}

const OK = { code: 0, out: "ok\n", err: "" };

test("service add says that a drained instance stays out of use", async () => {
  await dister("service add idle 127.0.0.1:1");
  await dister("service drain idle 127.0.0.1:1 --wait 0");
  const err = expect.stringContaining('draining until "dister service drain idle 127.0.0.1:1 --off"');
  expect(await dister("service add idle 127.0.0.1:1")).toEqual({ ...OK, err });
  expect((await client.services.get("idle"))!.instances[0]!.state).toBe("draining");
});

describe("service add", () => {
  test.each([
    "--check /health --tag v2,with%2Ccomma",
    "--check none --meta 'zone=a b,rack=1'",
    "--check redis --interval 1m30s",
    "--check '/up?key=secret' --method POST --body ping --redirects 2 --tls-skip-verify",
  ])("refuses to drop %s, and prints the command that keeps it", async (options) => {
    await client.services.remove("web");
    expect(await dister(`service add web 127.0.0.1:1 ${options}`)).toEqual(OK);
    expect(await dister(`service add web 127.0.0.1:1 ${options}`)).toEqual(OK);
    const before = await definitionOf("web");
    const line = await offered("service add web 127.0.0.1:1 --weight 10");
    expect(await definitionOf("web")).toEqual(before);
    expect(await dister(line)).toEqual(OK);
    expect(await definitionOf("web")).toEqual({ ...before, weight: 10 });
  });

  test("refuses to reset a weight, also at a new address", async () => {
    await dister("service add moved 127.0.0.1:1 --id a --weight 0");
    expect(await offered("service add moved 127.0.0.1:2 --id a")).toBe(
      "service add moved 127.0.0.1:2 --id a --weight 0",
    );
  });

  test("refuses to drop settings that have no option, and points to a file", async () => {
    const checks = [{ type: "tcp", fall: 5 }, { type: "redis" }] as const;
    await client.services.register({
      name: "db",
      instances: [{ host: "127.0.0.1", port: 1, start: "passing", checks }],
    });
    expect(await dister("service add db 127.0.0.1:1")).toMatchObject({
      code: 1,
      err: expect.stringMatching(/: start, fall of the check, further redis check\..*"dister service get db"/s),
    });
  });

  test("removes tags and checks on request, and names what is gone", async () => {
    const add = (options: string) => dister(`service add api 127.0.0.1:1 ${options}`);
    await add("--check /health --tag a,b --meta x=1");
    expect(await add("--check /up --tag b --meta y=1")).toEqual({ ...OK, err: "removed: tag a, meta x\n" });
    expect(await add("--force")).toEqual({ ...OK, err: "removed: tags, meta, http check\n" });
    expect(await add("--check none")).toEqual(OK);
    expect(await definitionOf("api")).toEqual(expect.not.objectContaining({ tags: expect.anything() }));
  });

  test("drops no setting that its token cannot read", async () => {
    const { secret } = await client.tokens.create({ name: "writer", rules: ["service:write"] });
    const add = (options: string) => dister(`service add blind 127.0.0.1:1 --check none ${options}`, secret);
    expect([await add("--tag v1"), await add("--tag v1")]).toEqual([OK, OK]);
    expect(await add("")).toMatchObject({ code: 1, err: expect.stringContaining("add --force") });
    expect(await definitionOf("blind")).toMatchObject({ tags: ["v1"] });
    expect(await add("--force")).toEqual(OK);
  });
});

test("role set refuses to drop a quota, and names the rules that are gone", async () => {
  await dister("role set shop kv:read --quota leases=5,bytes=2MiB");
  const line = await offered("role set shop kv:write");
  expect(await dister(line)).toEqual({ ...OK, err: "removed: rule kv:read\n" });
  expect(await client.roles.list()).toMatchObject([{ rules: ["kv:write"], quota: { leases: 5, bytes: 2 ** 21 } }]);
  expect(await dister("role set shop kv:write --quota leases=6")).toEqual({ ...OK, err: "removed: quota of bytes\n" });
  expect(await dister("role set shop kv:write --force")).toEqual({ ...OK, err: "removed: quota of leases\n" });
});

test("a repeated node drain keeps the reason, unless it gives another one", async () => {
  const { name } = (await client.nodes.list())[0]!;
  const reasonAfter = async (options: string) => {
    expect((await dister(`node drain ${name} --wait 0 ${options}`)).code).toBe(0);
    return (await client.nodes.machines({ name }))[0]!.reason;
  };
  expect(await reasonAfter("--reason kernel")).toBe("kernel");
  expect(await reasonAfter("")).toBe("kernel");
  expect(await reasonAfter("--reason ''")).toBeUndefined();
});

test("a token for one service cannot remove another whose name begins alike, and a command notes an unused name", async () => {
  for (const name of ["orders", "orders-db"])
    await client.services.register({ name, instances: [{ host: "127.0.0.1", port: 1 }] });
  await client.kv.set("colors/sky", "blue");
  const created = await dister("token create orders 'service:write orders' 'kv:read colors' 'kv:read unused'");
  expect(created.err.match(/'.*' is for exactly.*/g)).toEqual([
    "'kv:read colors' is for exactly that name, which does not exist. To cover colors/sky, write 'kv:read colors*'",
  ]);
  expect((await dister("role set orders 'service:read order'")).err).toContain("write 'service:read order*'");
  const refused = await dister("service rm orders-db", created.out.trim());
  expect(refused).toMatchObject({ code: 9, err: expect.stringContaining("write 'service:write orders*'") });
  expect((await dister("service rm orders", created.out.trim())).code).toBe(0);
});

describe("a change between a read and a write", () => {
  /** Runs a line through a relay, which lets another writer go first when the command's write arrives. */
  async function overtaken(line: string, other: () => Promise<unknown>) {
    let first: Promise<unknown> | undefined;
    await using relay = createServer((request, response) => void pass(request, response));
    async function pass(request: IncomingMessage, response: ServerResponse): Promise<void> {
      if (request.method !== "GET") first ??= other();
      await first;
      const { method, headers } = request;
      request.pipe(
        httpRequest(new URL(request.url!, url), { method, headers }, (reply) =>
          reply.pipe(response.writeHead(reply.statusCode!, reply.headers)),
        ),
      );
    }
    await once(relay.listen(0, "127.0.0.1"), "listening");
    return await dister(`${line} --api http://127.0.0.1:${(relay.address() as AddressInfo).port}`);
  }

  const tagged = (name: string) =>
    client.services.register({ name, instances: [{ host: "127.0.0.1", port: 1, tags: ["theirs"] }] });
  const tagsOf = async (name: string) => (await client.services.get(name))!.instances[0]!.tags;
  const rulesOf = async (name: string) => (await client.roles.list()).find((role) => role.name === name)!.rules;

  test.each(["new", "existing"])("is not overwritten by service add for a %s instance", async (name) => {
    if (name === "existing") await dister(`service add ${name} 127.0.0.1:1`);
    const { code, err } = await overtaken(`service add ${name} 127.0.0.1:1 --weight 5`, () => tagged(name));
    expect([code, err, await tagsOf(name)]).toEqual([8, expect.stringContaining("Run the command again"), ["theirs"]]);
  });

  test("is not overwritten by an edited copy of service get", async () => {
    await dister("service add copied 127.0.0.1:1");
    const path = join(mkdtempSync(join(tmpdir(), "dister-copy-")), "copied.json");
    onTestFinished(() => rmSync(dirname(path), { recursive: true }));
    writeFileSync(path, (await dister("service get copied")).out.replace('"weight": 100', '"weight": 5'));
    await tagged("copied");
    const { code, err } = await dister(`service add ${path}`);
    expect([code, err, await tagsOf("copied")]).toEqual([8, expect.stringContaining("changed since"), ["theirs"]]);
  });

  test("is not overwritten by role set, and is kept by role add", async () => {
    const theirs = (name: string) => () => client.roles.set({ name, rules: ["observe"] });
    expect((await overtaken("role set raced checks", theirs("raced"))).code).toBe(8);
    expect((await overtaken("role add shared checks", theirs("shared"))).code).toBe(0);
    expect([await rulesOf("raced"), await rulesOf("shared")]).toEqual([["observe"], ["observe", "checks"]]);
  });
});

test("role set reports no rule as removed that it has stored in another spelling", async () => {
  await dister("role set spelled 'kv:read shop/*'");
  expect(await dister("role set spelled 'kv:read shop/*'")).toMatchObject({ code: 0, err: "" });
});

test("owner rm reports as kept exactly the keys that stay", async () => {
  const secretOf = async (name: string) => (await client.tokens.create({ name, rules: ["kv:write"] })).secret;
  const [alice, bob] = [await secretOf("alice"), await secretOf("bob")];
  for (const line of ["shared a", "own a", "leased a --ttl 1h"]) await dister(`kv put team/${line}`, alice);
  for (const line of ["shared b", "leased b"]) await dister(`kv put team/${line}`, bob);
  const { out } = await dister("owner rm alice --yes");
  expect(out).toMatch(/2 keys: team\/leased, team\/own\n.*kept, because .*: team\/shared\n$/s);
  expect((await client.kv.page("team/")).items).toMatchObject([{ key: "team/shared", owner: "bob" }]);
});
