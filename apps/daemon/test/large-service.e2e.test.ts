import { createSocket } from "node:dgram";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MemberNode } from "@dister/server";
import { reservePorts, until } from "@dister/testing/internal";
import type { StateReader } from "@dister/types";
import { requestTarget } from "@dister/types/internal";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createNode, type RunningNode } from "../src/node/node.ts";
import { api } from "./daemons.ts";

// A change of one instance, and the choices after it, read only a few of the other instances of its service.

const COUNT = 1_000;
/** Binary searches, and the instances that are chosen. */
const READ_MAX = 100;
const POLICIES = ["weighted", "round-robin", "first", "first&prefer=even", "hash&key=k"];

const directory = mkdtempSync(join(tmpdir(), "dister-large-"));
let dns = 0;
let consul = 0;
let member: RunningNode;
let client: RunningNode;
let state: StateReader;

beforeAll(async () => {
  const Ports = { raft: 0, repl: 0, api: 0 };
  [dns, consul] = (await reservePorts(2)) as [number, number];
  member = await createNode({
    SavePath: join(directory, "member"),
    Ports,
    Consul: { port: consul },
    Dns: { port: dns },
  });
  const Peers = [`127.0.0.1:${member.ports.raft}`];
  client = await createNode({ SavePath: join(directory, "client"), Ports, Role: "client", Name: "client", Peers });
  if (!(member.node instanceof MemberNode)) throw new Error("not a member");
  state = member.node.components.state;
  await until(async () => (await api(client.url, "POST", "/api/v1/batch/set-keys", { a: "1" })).status === 200);
  // The first use of each agent makes the member read all instances once.
  await register("first", instance(0), client.url);
  await callConsul("agent/service/register", { Name: "second", Check: { TTL: "1h" } });
  await callConsul("agent/check/pass/service:second");
  await callConsul("agent/service/deregister/second");
});

afterAll(async () => {
  await client.stop();
  await member.stop();
  rmSync(directory, { recursive: true });
});

async function call(method: string, path: string, body?: unknown, url = member.url): Promise<unknown> {
  const reply = await api(url, method, path, body);
  expect(reply, `${method} ${path}`).toMatchObject({ status: path.includes("/report") ? 204 : 200 });
  return reply.data;
}

async function callConsul(path: string, body?: unknown): Promise<void> {
  const response = await fetch(`http://127.0.0.1:${consul}/v1/${path}`, { method: "PUT", body: JSON.stringify(body) });
  expect([response.status, await response.text()]).toEqual([200, ""]);
}

async function resolve(name: string, type: number): Promise<void> {
  const labels = `${name}.service.dister.`.split(".").map((label) => String.fromCharCode(label.length) + label);
  const socket = createSocket("udp4");
  const header = Buffer.from("000100000001000000000000", "hex");
  socket.send([header, Buffer.from(labels.join("")), Buffer.of(0, type, 0, 1)], dns, "127.0.0.1");
  const [reply] = (await once(socket, "message")) as [Buffer];
  socket.close();
  expect(reply.readUInt16BE(6)).toBeGreaterThan(0);
}

function instance(at: number, more: object = {}): object {
  const address = { host: `127.1.${at >> 8}.${at & 255}`, port: 80 };
  const checks = [{ type: "ttl", ttlMs: 86_400_000 }];
  return { ...address, checks, start: "passing", tags: [at % 2 === 0 ? "even" : "odd"], ...more };
}

const idOf = (at: number): string => `127.1.${at >> 8}.${at & 255}:80`;
const register = (name: string, one: object, url?: string) =>
  call("POST", "/api/v1/batch/set-services", [{ name, instances: [one] }], url);
const report = (name: string, numbers: number[], status: "passing" | "critical") =>
  call("POST", requestTarget("check.report", { name, id: numbers.map(idOf) }).path, { status });

async function withLease(name: string, at: number, ttlMs: number): Promise<number> {
  const { id } = (await call("POST", "/api/v1/leases", { ttlMs })) as { id: number };
  await register(name, instance(at, { lease: id }));
  return id;
}

const CHANGES: Record<string, (name: string) => Promise<unknown>> = {
  "a new instance": (name) => register(name, instance(COUNT)),
  "a second instance at an address": (name) => register(name, instance(990, { id: "second" })),
  "a new definition": (name) => register(name, instance(991, { weight: 7 })),
  "a registration through a client node": (name) => register(name, instance(992, { weight: 7 }), client.url),
  "a removal": (name) => call("POST", "/api/v1/batch/delete-instances", [{ name, id: idOf(993) }]),
  "a new mode": (name) => call("PUT", `/api/v1/services/${name}/instances/${idOf(994)}/mode`, { mode: "draining" }),
  "a failure": (name) => report(name, [995], "critical"),
  "a recovery": (name) => report(name, [0], "passing"),
  "a registration at the path of the instance": (name) =>
    call("PUT", `/api/v1/services/${name}/instances/${idOf(996)}`, instance(996, { weight: 7 })),
  "the end of a lease": async (name) => call("DELETE", `/api/v1/leases/${await withLease(name, 997, 60_000)}`),
  "the expiry of a lease": async (name) => {
    const lease = await withLease(name, 998, 1_000);
    await until(async () => state.lease(lease) === undefined);
  },
  "the life of an instance in the API of Consul": async (name) => {
    await callConsul("agent/service/register", { Name: name, Check: { TTL: "1h" } });
    await callConsul(`agent/check/pass/service:${name}`);
    await callConsul(`agent/service/deregister/${name}`);
  },
};

/** Every kind of choice.  */
async function choose(name: string): Promise<void> {
  // A reply of a server, which every later read includes.
  await call("GET", "/api/v1/values/a", undefined, client.url);
  for (const url of [member.url, client.url]) {
    for (const policy of POLICIES)
      await call("GET", `/api/v1/services/${name}/balance?policy=${policy}`, undefined, url);
  }
  for (const type of [1, 33]) for (const tag of ["", "even."]) await resolve(`${tag}${name}`, type);
}

/** Records which of the current instances are read, by any part of the member. */
function recordReads(name: string): Set<string> {
  const read = new Set<string>();
  for (const one of state.service(name)!.instances) {
    const { id } = one;
    for (const [field, value] of Object.entries(one)) {
      const get = (): unknown => read.add(id) && value;
      Object.defineProperty(one, field, { get });
    }
  }
  return read;
}

describe.each([
  ["with slow start", "web", { slowStartMs: 3_600_000, lastResort: false }, 400],
  ["without failures", "db", {}, 1],
])("in a large service %s", (_kind, name, settings, failures) => {
  beforeAll(async () => {
    const instances = Array.from({ length: COUNT }, (_, at) => instance(at));
    await call("POST", "/api/v1/batch/set-services?replace=true", [{ name, instances, ...settings }]);
    await report(name, [...instances.keys()].slice(0, failures), "critical");
    await choose(name);
  });

  it.each(Object.entries(CHANGES))("%s and the next choices read few instances", async (_change, change) => {
    const read = recordReads(name);
    await change(name);
    await choose(name);
    expect(read.size).toBeLessThan(READ_MAX);
    expect(await call("GET", `/api/v1/services/${name}?consistency=local`, undefined, client.url)).toEqual(
      await call("GET", `/api/v1/services/${name}`),
    );
    expect(read.size).toBeGreaterThan(COUNT - 10);
  });
});
