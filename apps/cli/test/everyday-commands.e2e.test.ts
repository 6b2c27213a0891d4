import { spawnSync } from "node:child_process";
import { BALANCE_POLICIES, type Client, connect } from "@dister/client";
import { startTestNode } from "@dister/daemon/testing";
import { beforeAll, describe, expect, test } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";

let url: string;
let client: Client;

beforeAll(async () => {
  const node = await startTestNode();
  ({ url } = node);
  client = connect({ urls: url });
  await client.kv.set({ "app/db/url": "1", "app/port": "2", "odd:$(a b)": "3", "odd:\n": "4" });
  await client.services.replace({ name: "web", lastResort: false, instances: [] });
  await client.lock("nightly", { value: "me" });
  return async () => {
    await client.close();
    await node.stop();
  };
});

async function dister(...argv: string[]): Promise<{ code: number; out: string; err: string }> {
  const io = new Capture({ DISTER_URL: url, PATH: process.env["PATH"] });
  const code = await run(argv, io);
  return { code, out: io.out, err: io.err };
}

test.each<[string, RegExp]>([
  ["version", /^\d+\.\d+\.\d+/],
  ["node ls", /leader/],
  ["kv list app/", /app\/port/],
  ["kv delete missing", /^ok/],
  ["service list", /web/],
  ["lock ls", /^Name +Value +Token +Lease +Waiting +State\nnightly +me +\d+ +\d+ +0 +held\n$/],
  ["lock list other", /^no locks\n$/],
  ["lease ls", /^Id +Owner +TTL +Left +Keys +Instances\n\d+ +\S+ +15s /],
  ["audit", /^Time +Token|^no records/],
])("%s works", async (line, pattern) => {
  expect(await dister(...line.split(" "))).toEqual({ code: 0, out: expect.stringMatching(pattern), err: "" });
});

test.each(["ls", "release", "help"])("a lock can have the name %s", async (name) => {
  expect((await dister("lock", name, "--", "sh", "-c", "exit 42")).code).toBe(42);
});

describe("service add", () => {
  test("registers instances from options, and keeps the others and the settings", async () => {
    const options = "--id a --check /health --interval 5s --weight 7 --tag v2,blue --meta zone=1".split(" ");
    expect(await dister("service", "add", "web", "127.0.0.1:1", ...options)).toMatchObject({ code: 0 });
    expect(await dister("service", "register", "web", "[::1]:2")).toMatchObject({ code: 0 });
    const checks = [{ type: "http", url: "/health", intervalMs: 5_000 }];
    expect(await client.services.get("web")).toMatchObject({
      lastResort: false,
      instances: [
        { id: "a", port: 1, checks, weight: 7, tags: ["v2", "blue"], meta: { zone: "1" } },
        { host: "::1", port: 2, checks: [{ type: "tcp" }] },
      ],
    });
  });

  test("passes the request of an HTTP check on", async () => {
    const options = "--id b --check /health --method post --body ping --redirects 2 --tls-skip-verify".split(" ");
    expect(await dister("service", "add", "web", "127.0.0.1:1", ...options)).toMatchObject({ code: 0 });
    const instance = (await client.services.get("web"))!.instances.find(({ id }) => id === "b");
    expect(instance!.checks).toMatchObject([{ method: "POST", body: "******", redirects: 2, verify: false }]);
  });

  test.each([
    "web 127.0.0.1",
    "web 127.0.0.1:1 --method POST",
    "web --check tcp",
    "web 127.0.0.1:1 --check none --interval 5s",
    "web 127.0.0.1:1 --check ping",
    "web 127.0.0.1:1 --replace",
  ])("%s is wrong usage", async (line) => expect((await dister("service", "add", ...line.split(" "))).code).toBe(2));
});

describe("completion", () => {
  test.each([
    ["k", "kv keypair kvs"],
    ["help kv p", "put purge"],
    ["--json kv rm", "rm"],
    ["kv del --p", "--prefix --purge"],
    ["balance web --policy ", BALANCE_POLICIES.join(" ")],
    ["completion ", "bash zsh fish"],
    ["kv put a --file ", ""],
    ["lock a -- k", ""],
    ["kv get a", "app/"],
    ["kv put --ttl 1s 'app/", "app/db/ app/port"],
    ["kv put app/port a", ""],
    ["kv rm x app/p", "app/port"],
    ["kv get odd:", "\\$\\(a\\ b\\)"],
    ["service drain ", "web"],
    ["env set --soak 10s w", "web"],
    ["token create ci --deploy w", "web"],
    ["watch --service w", "web"],
    ["lock n", "nightly"],
    ["--api 127.0.0.1:1 --timeout 1s balance ", ""],
  ])("of %j is %j", async (line, expected) => {
    const { out } = await dister("completion", "bash", "--line", `dister ${line}`);
    expect(out.trimEnd().replaceAll("\n", " ")).toBe(expected);
  });

  test.runIf(process.platform !== "win32")(
    "in bash passes the line up to the cursor, and evaluates nothing",
    async () => {
      const { out } = await dister("completion", "bash");
      const script = `${out}\ndister() { echo "$4"; }; COMP_LINE='dister $(kv) x' COMP_POINT=12; _dister; echo "\${COMPREPLY[@]}"`;
      expect(spawnSync("bash", ["--norc", "-c", script], { encoding: "utf8" }).stdout).toBe("dister $(kv)\n");
    },
  );
});
