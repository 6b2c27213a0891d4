// An agent of Consul and one of dister read the same directory. Each file lacks one of the optional fields, in JSON or in HCL.

import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { reservePorts } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { DaemonCluster } from "./daemons.ts";
import { Consul, HAS_CONSUL } from "./real-consul.ts";

type Tree = { readonly [name: string]: unknown };

const REQUIRED =
  /^service$|^service\.name$|\.(?:http|interval|ttl)$|^check\.service_id$|^service\.tagged_addresses\.wan\./;
const SERVICE_FIELDS = ["ID", "Service", "Tags", "Address", "Meta", "Port", "Weights", "EnableTagOverride"];
const CHECK_FIELDS = ["CheckID", "Name", "Notes", "Status", "ServiceID"];

function completeFile(name: string, web: string, id: string): Tree {
  const timing = { interval: "1s", timeout: "30s", success_before_passing: 1, failures_before_critical: 2 };
  const request = { http: `${web}/${name}`, method: "POST", header: { "X-Probe": ["a"] }, body: "one\ntwo" };
  const service = {
    name,
    id,
    tags: ["a", "b"],
    address: "127.0.0.1",
    port: 80,
    meta: { v: "1" },
    tagged_addresses: { wan: { address: "127.0.0.2", port: 81 } },
    weights: { passing: 10, warning: 2 },
    enable_tag_override: true,
    check: { ...request, ...timing, deregister_critical_service_after: "1h" },
    checks: [{ id: `${name}-ttl`, name: "alive", notes: "n", status: "warning", ttl: "1h" }],
  };
  return { service, check: { id: `${name}-apart`, name: `${name} apart`, service_id: id, ttl: "1h" } };
}

const isTree = (value: unknown): value is Tree => typeof value === "object" && value !== null;

function pathsOf(tree: Tree): string[] {
  return Object.entries(tree).flatMap(([name, value]) => [
    ...(Array.isArray(tree) ? [] : [name]),
    ...(isTree(value) ? pathsOf(value).map((path) => `${name}.${path}`) : []),
  ]);
}

function remove(tree: Tree, path: string): void {
  const names = path.split(".");
  const last = names.pop()!;
  Reflect.deleteProperty(
    names.reduce((parent, name) => parent[name] as Tree, tree),
    last,
  );
}

function hclOf(tree: Tree): string {
  const lines = Object.entries(tree).flatMap(([name, value]) => {
    const blocks = [value].flat();
    if (!blocks.every(isTree)) return `${name} = ${JSON.stringify(value)}`;
    return blocks.map((block) => `${name} {\n${hclOf(block)}\n}`);
  });
  return lines.join("\n");
}

/** Writes the files, and returns the name of the service of each. */
function writeFiles(directory: string, web: string): string[] {
  mkdirSync(directory);
  const optional = ["", ...pathsOf(completeFile("", "", "")).filter((path) => !REQUIRED.test(path))];
  return Object.entries({ json: JSON.stringify, hcl: hclOf }).flatMap(([format, textOf]) =>
    optional.map((path) => {
      const name = `${format}-without-${path.toLowerCase().replaceAll(/\W|_/g, "-")}x`;
      const file = completeFile(name, web, path === "service.id" ? name : `${name}-id`);
      remove(file, path);
      writeFileSync(join(directory, `${name}.${format}`), textOf(file));
      return name;
    }),
  );
}

/** Starts the target of the HTTP checks, which keeps the last request of each agent for each path. */
async function startWeb() {
  const requests = { consul: {}, dister: {} };
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { method, url, headers } = request;
    const sent = { method, probe: headers["x-probe"], body: await text(request) };
    Reflect.set(requests[headers["user-agent"]!.startsWith("Consul") ? "consul" : "dister"], url!, sent);
    response.end();
  };
  const server = createServer((request, response) => void answer(request, response));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests };
}

async function registered(url: string) {
  const read = async (path: string) => Object.entries((await (await fetch(`${url}/v1/agent/${path}`)).json()) as Tree);
  const picked = (one: unknown, fields: string[]) => fields.map((field) => [field, (one as Tree)[field]]);
  const services = (await read("services")).map(([id, one]) => {
    const { wan } = ((one as Tree)["TaggedAddresses"] ?? {}) as Tree;
    return [id, { ...Object.fromEntries(picked(one, SERVICE_FIELDS)), wan }];
  });
  const checks = (await read("checks")).map(([id, one]) => [id, Object.fromEntries(picked(one, CHECK_FIELDS))]);
  return { services: Object.fromEntries(services), checks: Object.fromEntries(checks) };
}

test.skipIf(!HAS_CONSUL)(
  "a service file means the same to dister as to Consul, without any of its optional fields",
  async () => {
    const web = await startWeb();
    const cluster = await DaemonCluster.start(1);
    onTestFinished(() => cluster.close());
    const directory = join(cluster.directory, "services");
    const names = writeFiles(directory, web.url);
    const consul = await Consul.start([`-config-dir=${directory}`]);
    onTestFinished(() => consul.stop());
    const [port] = (await reservePorts(1)) as [number];
    await cluster.add({ Role: "client", Agent: { directory }, Consul: { port } });
    await cluster.ready();

    const probes = async () =>
      Object.values<Tree>((await registered(consul.url)).checks).filter(
        ({ CheckID, Name }) => /^service:/.test(String(CheckID)) && Name !== "alive",
      );
    await expect.poll(async () => new Set((await probes()).map(({ Status }) => Status))).toEqual(new Set(["passing"]));
    const expected = await registered(consul.url);
    expect(Object.keys(expected.services)).toHaveLength(names.length);
    await expect.poll(() => registered(`http://127.0.0.1:${port}`)).toEqual(expected);
    expect(web.requests.dister).toEqual(web.requests.consul);
  },
);
