import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { createServer } from "node:net";
import { reservePorts, until } from "@dister/testing/internal";
import { afterAll, expect, it } from "vitest";
import { Site } from "./machines.ts";

const site = new Site();
afterAll(() => site.close());

type Ports = [consul: number, dns: number];

const flagsOf = ([consul, dns]: Ports) => ["--consul", "--consul-port", String(consul), "--dns-port", String(dns)];

function put([port]: Ports, path: string, { token, body }: { token: string; body: object }): Promise<Response> {
  const request = { method: "PUT", headers: { "x-consul-token": token }, body: JSON.stringify(body) };
  return fetch(`http://127.0.0.1:${port}/v1/${path}`, request);
}

function resolve([, port]: Ports): Promise<string> {
  const resolver = new Resolver();
  resolver.setServers([`127.0.0.1:${port}`]);
  return resolver.resolve4("web.service.consul").then(String, ({ code }: NodeJS.ErrnoException) => code!);
}

it("init and join turn on the Consul API and DNS, and a default token serves the programs of each machine", async () => {
  const [one, agent, late] = [site.add("one"), site.add("agent"), site.add("late")];
  const reserve = async () => (await reservePorts(2)) as Ports;
  const [ofOne, ofAgent, ofLate] = [await reserve(), await reserve(), await reserve()];
  const first = await one.setUp("init", ...flagsOf(ofOne));
  const line = first.out.match(/dister join --consul <<< \S+/g)?.at(-1);
  expect(line, first.err).toBeDefined();

  // A port in use neither changes the machine nor uses up the invitation.
  const other = createServer().listen(ofAgent[0], "127.0.0.1");
  await once(other, "listening");
  const refused = await agent.setUp("join", line!, ...flagsOf(ofAgent));
  expect(refused.err).toContain(`127.0.0.1:${ofAgent[0]} for the Consul API (EADDRINUSE); nothing was changed`);
  expect(existsSync(agent.dir)).toBe(false);
  await once(other.close(), "close");
  expect(await agent.setUp("join", line!, ...flagsOf(ofAgent))).toMatchObject({ code: 0 });

  // A node that has joined without the flag gets its ports from a repeated command, which is then no change anymore.
  await late.setUp("join", await site.invite(one, "--role", "client"));
  expect((await late.setUp("join", "", ...flagsOf(ofOne))).err).toContain("nothing was changed");
  await site.expectWorking(late);
  expect((await late.setUp("join", "", ...flagsOf(ofLate))).err).toContain("changed Consul.port, Dns.port");
  expect((await late.setUp("join", "", "--consul")).err).toMatch(/kept \S+dister\.json/);

  const token = one.read("root.token");
  await put(ofAgent, "agent/service/register", { token, body: { Name: "web", Address: "127.0.0.9", Port: 80 } });
  await site.admin(one, "kv", "set", "app/color", "blue");
  const local = await site.admin(one, "token", "create", "local", "kv:read app/", "service:read web");
  expect(await resolve(ofOne)).toBe("ENOTFOUND");
  for (const ports of [ofOne, ofAgent, ofLate]) {
    const read = () => fetch(`http://127.0.0.1:${ports[0]}/v1/kv/app/color?raw`);
    expect((await read()).status).toBe(403);
    expect((await put(ports, "agent/token/default", { token, body: { Token: local.out.trim() } })).status).toBe(200);
    expect(await (await read()).text()).toBe("blue");
    await until(async () => (await resolve(ports)) === "127.0.0.9");
  }
});
