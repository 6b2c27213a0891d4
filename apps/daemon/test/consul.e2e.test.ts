import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { reservePorts, until } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { api, DaemonCluster, startDaemon } from "./daemons.ts";

const REGISTER = "PUT agent/service/register";

async function start(count: number) {
  const ports = await reservePorts(2 * count);
  const cluster = await DaemonCluster.start(count, (name) => {
    const at = Number(name.slice("node".length)) - 1;
    return [`--ConsulPort=${ports[at]}`, `--DnsPort=${ports[count + at]}`, "--ChecksDampingMs=0"];
  });
  onTestFinished(() => cluster.close());
  const consul =
    (node: number, headers: Record<string, string> = {}) =>
    async (line: string, body?: unknown) => {
      const [method, path] = line.split(" ") as [string, string];
      const response = await fetch(`http://127.0.0.1:${ports[node]}/v1/${path}`, {
        method,
        headers,
        body: JSON.stringify(body),
      });
      const text = await response.text();
      const json = response.headers.get("content-type") === "application/json" ? JSON.parse(text) : undefined;
      return { status: response.status, text, json, index: response.headers.get("x-consul-index") };
    };
  const resolve = (node: number, name: string) => {
    const resolver = new Resolver();
    resolver.setServers([`127.0.0.1:${ports[count + node]}`]);
    return resolver.resolve4(name).catch(({ code }: NodeJS.ErrnoException) => code);
  };
  return { cluster, consul, resolve, ports };
}

test("locks, lock delays, and waiting queries outlast the leader; without a majority, only stale reads and DNS work", async () => {
  const { cluster, consul, resolve } = await start(3);
  const leader = await cluster.leader();
  const survivor = (leader + 1) % 3;
  const third = (leader + 2) % 3;
  const call = consul(survivor);
  const session = async () => (await consul(leader)("PUT session/create", { LockDelay: "60s" })).json.ID;
  const holder = await session();
  const ended = await session();
  const rival = await session();
  await call(`PUT kv/held?acquire=${holder}`);
  await call(`PUT kv/delayed?acquire=${ended}`);
  await call(`PUT session/destroy/${ended}`);
  await call(REGISTER, { Name: "web", Address: "127.0.0.9" });
  expect(await resolve(survivor, "web.service.consul")).toEqual(["127.0.0.9"]);
  const waiting = call(`GET kv/held?index=${(await call("GET kv/held")).index}`);

  await cluster.kill(leader);
  await cluster.leader();
  for (const key of ["held", "delayed"]) expect((await call(`PUT kv/${key}?acquire=${rival}`)).json).toBe(false);
  // The sessions end with the member that created them.
  await until(
    async () => (await api(cluster.url(survivor), "DELETE", `/api/v1/members/node${leader + 1}`)).status === 204,
  );
  expect((await waiting).json).toEqual([expect.not.objectContaining({ Session: holder })]);

  await cluster.kill(third);
  for (const reply of await Promise.all([
    call("GET kv/held"),
    call("PUT kv/new"),
    call(`PUT session/renew/${holder}`),
  ])) {
    expect(reply).toMatchObject({ status: 500, text: expect.stringMatching(/^No cluster leader/) });
  }
  expect((await call("GET kv/held?stale")).status).toBe(200);
  expect(await resolve(survivor, "web.service.dister")).toEqual(["127.0.0.9"]);
});

test("each check has its own result, and a failure ends the session that depends on it", async () => {
  const { consul, resolve } = await start(1);
  const call = consul(0);
  const web = createServer((_request, response) => response.writeHead(204).end());
  await once(web.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void web.close());
  const HTTP = `http://127.0.0.1:${(web.address() as AddressInfo).port}/`;
  await call(REGISTER, {
    Name: "web",
    Checks: [
      { HTTP, Interval: "1s" },
      { CheckID: "beat", TTL: "1h", Status: "passing" },
    ],
  });
  await until(async () => (await call("GET health/service/web?passing")).json.length === 1);
  const { ID } = (await call("PUT session/create", { ServiceChecks: [{ ID: "beat" }] })).json;
  expect((await call(`PUT session/renew/${ID}`)).status).toBe(200);

  await call("PUT agent/check/fail/beat?note=disk%20full");
  await until(async () => (await call(`GET session/info/${ID}`)).json.length === 0);
  expect((await call("GET health/checks/web")).json).toMatchObject([
    { Status: "passing" },
    { Status: "critical", Output: "disk full" },
  ]);
  expect(await resolve(0, "web.service.consul")).toBe("ENOTFOUND");
});

test("a session outlives other checks of its instance, and ends with the removal of its own", async () => {
  const call = (await start(1)).consul(0);
  const Checks = ["alive", "ready"].map((CheckID) => ({ CheckID, TTL: "1h", Status: "passing" }));
  await call(REGISTER, { Name: "web", Checks });
  const { ID } = (await call("PUT session/create", { Checks: ["alive"] })).json;
  const shows = (id: string, output: string) =>
    until(async () => (await call("GET agent/checks")).json[id].Output === output);
  for (const note of ["cold", "still cold"]) {
    await call(`PUT agent/check/fail/ready?note=${encodeURIComponent(note)}`);
    await shows("ready", note);
  }
  await call("PUT agent/check/register", { Name: "new", ServiceID: "web", TTL: "1h" });
  expect((await call(`PUT session/renew/${ID}`)).status).toBe(200);
  for (const id of ["ready", "new", "alive"]) await call(`PUT agent/check/deregister/${id}`);
  await until(async () => (await call(`GET session/info/${ID}`)).json.length === 0);
});

test("a failure that was reported just before the end of the leader is known to the next one", async () => {
  const { cluster, consul } = await start(3);
  const leader = await cluster.leader();
  const call = consul((leader + 1) % 3);
  await call(REGISTER, { Name: "web", Check: { TTL: "1h", Status: "passing" } });
  await call("PUT agent/check/fail/service:web?note=once");
  await call("PUT kv/replicated");
  await cluster.kill(leader);
  await until(async () => (await call("GET health/state/critical")).json?.[0]?.Output === "once");
});

test("the Consul port refuses web pages and large values, and does not delay a stop", async () => {
  const { cluster, consul } = await start(1);
  const waiting = consul(0)(`GET kv/a?index=${(await consul(0)("GET kv/a")).index}`);
  expect((await consul(0, { origin: "http://page.invalid" })("PUT kv/a")).status).toBe(403);
  expect((await consul(0)("PUT kv/a", "x".repeat(512 * 1024))).status).toBe(413);
  await consul(0)("PUT kv/large", "x".repeat(500 * 1024));
  expect(atob((await consul(0)("GET kv/large")).json[0].Value)).toHaveLength(500 * 1024 + 2);
  expect((await cluster.kill(0, "SIGTERM")).code).toBe(0);
  expect((await waiting).status).toBe(500);
});

test("hundreds of queries for a large service all get the change that wakes them", async () => {
  const { cluster, consul } = await start(1);
  const instances = Array.from({ length: 150 }, (_, n) => ({ host: `127.0.1.${n}`, checks: [] }));
  await api(cluster.url(0), "POST", "/api/v1/batch/set-services?replace=true", [{ name: "web", instances }]);
  const { index } = await consul(0)("GET health/service/web");
  const waiting = Array.from({ length: 300 }, () => consul(0)(`GET health/service/web?index=${index}`));
  await consul(0)("GET catalog/services");
  await consul(0)(REGISTER, { Name: "web" });
  expect(new Set((await Promise.all(waiting)).map(({ json }) => json?.length))).toEqual(new Set([151]));
});

test("a start with an adapter that cannot work ends with one line", async () => {
  const { cluster, ports } = await start(1);
  const [raft, repl, own] = await reservePorts(3);
  for (const [flags, text, code] of [
    [[`--ConsulPort=${ports[0]}`], "cannot listen on the Consul port", 1],
    [[`--DnsPort=${ports[1]}`], "cannot listen on the Dns port", 1],
    [
      ["--ConsulPort=1", "--ConsulHost=0.0.0.0"],
      "Consul.host is 0.0.0.0, so other machines could use the API without TLS",
      78,
    ],
  ] as const) {
    const { ended } = startDaemon(
      [`--RaftPort=${raft}`, `--ReplPort=${repl}`, `--ApiPort=${own}`, ...flags],
      cluster.directory,
    );
    expect(await ended).toMatchObject({ code, stderr: expect.stringContaining(text) });
  }
});

/** Calls on the data of the team `a`, each of which succeeds with all rights. */
function callsOfTeam(session: string): [string, unknown?][] {
  const reads = "kv/a agent/service/a agent/health/service/id/a agent/health/service/name/a";
  return [
    ["PUT kv/a"],
    ...`${reads} operator/raft/configuration session/info/${session}`
      .split(" ")
      .map((path): [string] => [`GET ${path}`]),
    ["PUT txn", [{ KV: { Verb: "get", Key: "a" } }]],
    [`PUT kv/b?acquire=${session}`],
    [`PUT kv/b?release=${session}`],
    ["DELETE kv/?recurse"],
    [`PUT session/renew/${session}`],
    [`PUT session/destroy/${session}`],
    ...["pass", "warn", "fail", "update"].map((verb): [string, unknown] => [
      `PUT agent/check/${verb}/service:a`,
      { Status: "passing" },
    ]),
    ["PUT agent/check/register", { Name: "c", ServiceID: "a", TTL: "1h" }],
    ["PUT agent/check/deregister/c"],
    ["PUT agent/service/maintenance/a?enable=true"],
    ["PUT agent/maintenance?enable=true"],
    [REGISTER, { Name: "b", Check: { TCP: "127.0.0.1:1", Interval: "1h" } }],
    [REGISTER, { Name: "a" }],
    ["PUT agent/service/deregister/a"],
    ["PUT catalog/register", { Node: "far", Address: "127.0.0.9" }],
    ["PUT catalog/deregister", { Node: "far" }],
  ];
}

test("the Consul API and DNS need the same rights as the API of dister", async () => {
  const { cluster, consul, resolve } = await start(1);
  const older = (await consul(0)("PUT session/create")).json.ID;
  await consul(0)(`PUT kv/a/lock?acquire=${older}`);
  const ignored = consul(0, { "x-consul-token": "of Consul" });
  expect((await ignored(REGISTER, { Name: "a", Check: { TTL: "1h", Status: "passing" } })).status).toBe(200);
  const root = ((await api(cluster.url(0), "POST", "/api/v1/tokens/bootstrap", {})).data as { secret: string }).secret;
  const header = { authorization: `Bearer ${root}` };
  const rules = ["kv:read b*", "kv:write b*", "service:read b*", "service:write b*"];
  const token = (await api(cluster.url(0), "POST", "/api/v1/tokens", { name: "b", rules }, header)).data as {
    id: string;
    secret: string;
  };
  const admin = consul(0, header);
  const team = consul(0, { "x-consul-token": token.secret });

  expect(await resolve(0, "a.service.consul")).toBe("ENOTFOUND");
  expect((await consul(0)("GET agent/self")).status).toBe(403);
  for (const call of [consul(0), ignored]) expect((await call("GET status/peers")).json).toHaveLength(1);
  expect((await ignored("GET catalog/services")).status).toBe(403);
  for (const call of [consul(0), team]) expect((await call("GET catalog/services")).json).toEqual({});
  expect((await admin("GET catalog/services")).json).toEqual({ a: [], consul: [] });
  await api(cluster.url(0), "PUT", "/api/v1/roles/anonymous", { rules: ["service:read a*"] }, header);
  expect(await resolve(0, "a.service.consul")).toEqual(["127.0.0.1"]);

  for (const line of [`PUT session/destroy/${older}`, `PUT session/renew/${older}`, `PUT kv/b?acquire=${older}`]) {
    expect([line, (await consul(0)(line)).status, (await team(line)).status]).toEqual([line, 403, 403]);
  }
  expect((await consul(0, { origin: "http://page.invalid" })("PUT kv/b")).status).toBe(403);

  for (const [line, body] of callsOfTeam((await admin("PUT session/create")).json.ID)) {
    expect([line, (await team(line, body)).status, (await admin(line, body)).status]).toEqual([line, 403, 200]);
  }

  // A team cannot take the id of another.
  const same = { ID: "same", Check: { TTL: "1h" } };
  await admin(REGISTER, { Name: "a", ...same });
  for (const line of [REGISTER, "PUT agent/check/pass/service:same", "PUT agent/service/deregister/same"]) {
    expect((await team(line, { Name: "b", ...same })).status).toBe(403);
  }
  expect((await admin("GET health/checks/a")).json).toMatchObject([{ Status: "critical" }]);

  expect((await consul(0)(`PUT kv/b?token=${token.secret}`)).json).toBe(true);
  const waiting = team(`GET kv/b?index=${(await team("GET kv/b")).index}`);
  await team("GET kv/b");
  await api(cluster.url(0), "DELETE", `/api/v1/tokens/${token.id}`, undefined, header);
  expect((await waiting).status).toBe(403);
  const { stdout } = await cluster.kill(0, "SIGTERM");
  expect(stdout).toContain("PUT /v1/kv/");
  expect(stdout).toMatch(/"call":"PUT unknown".*DISTER_ERR_FORBIDDEN/);
  expect(stdout).not.toContain(token.secret);
});
