// Programs whose local node is down use the servers. The scenario of tools/chaos shows the same with `dister run` on several machines.

import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import { join } from "node:path";
import { type ClientOptions, connect } from "@dister/client";
import { eventually, sampleOf, until } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { Site, type TestMachine } from "./machines.ts";

const secure = ({ url }: TestMachine): string => url.replace("http:", "https:");

function published(machine: TestMachine): { urls: string[]; ca?: string } {
  return machine.has("data/fallback") ? JSON.parse(machine.read("data/fallback").split("\n")[0]!) : { urls: [] };
}

/** Sets up a server and an agent. */
async function bootstrap(site: Site) {
  const server = site.add("one");
  const agent = site.add("agent");
  const { out } = await server.setUp("init");
  expect(await agent.setUp("join", out.match(/dister_join_\S+/g)!.at(-1)!)).toMatchObject({ code: 0 });
  await until(() => published(agent).urls.length === 1);
  return { site, server, agent, serverInvitation: out.match(/dister_join_\S+/)![0] };
}

const sharedSite = new Site();
let shared: Awaited<ReturnType<typeof bootstrap>>;
beforeAll(async () => {
  shared = await bootstrap(sharedSite);
});
afterAll(() => sharedSite.close());

/** Returns the shared server and agent, with the key `color`. Both work, even if an earlier test has stopped or paused them. */
async function workingCluster() {
  const { site, server, agent } = shared;
  for (const machine of [server, agent]) await machine.resume();
  await until(async () => (await site.admin(server, "kv", "put", "color", "blue")).code === 0);
  await using local = connect({ urls: agent.url, caFile: agent.env.DISTER_CA_FILE, token: server.read("root.token") });
  await eventually(async () => expect(await local.kv.get("color")).toBe("blue"));
  const errors: string[] = [];
  const program = (options: ClientOptions = {}) => {
    const onError = ({ message }: Error) => errors.push(message);
    return connect({ token: server.read("root.token"), onError, ...options, platform: { env: agent.env } });
  };
  return { site, server, agent, program, errors };
}

describe.each(["websocket", "http"] as const)("a program with the transport %s", (transport) => {
  test.each(sampleOf(["is down", "hangs"], 1, transport.length))(
    "uses a server while its node %s, also from its start, and returns",
    async (fault) => {
      const { site, server, agent, program, errors } = await workingCluster();
      await using watcher = program({ transport });
      let seen = "";
      void (async () => {
        for await (const event of watcher.watch({ key: "color" })) seen += JSON.stringify(event);
      })().catch(() => undefined);
      await until(() => seen.includes("blue"));

      if (fault === "hangs") agent.signal("SIGSTOP");
      else await agent.stop();
      await using started = program({ transport });
      await started.kv.set("color", "green");
      await until(() => seen.includes("green"));
      expect([watcher.state.url, started.state.url]).toEqual([secure(server), secure(server)]);
      expect(errors.join()).toContain(`Using the server ${secure(server)} until the local node is back`);

      if (fault === "hangs") agent.signal("SIGCONT");
      else await agent.start();
      await until(() => [watcher, started].every(({ state }) => state.url === secure(agent)));
      await site.admin(server, "kv", "put", "color", "pink");
      await until(() => seen.includes("pink"));
    },
  );
});

test("commands say that they use a server, and those about the node itself fail", async () => {
  const { site, server, agent, program } = await workingCluster();
  await agent.stop();
  const note = expect.stringContaining(`Using the server ${secure(server)}`);
  expect(await site.admin(agent, "kv", "get", "color")).toEqual({ code: 0, out: "blue\n", err: note });
  expect(await site.admin(agent, "token", "create", "reader", "kv:read")).toMatchObject({ code: 0 });
  expect(await site.admin(agent, "status")).toMatchObject({ out: "", err: expect.stringContaining("ECONNREFUSED") });
  await using client = program({ retries: 0 });
  expect(await client.kv.get("color")).toBe("blue");
  for (const ask of [
    () => client.health(),
    () => client.status(),
    () => client.audit(),
    () => client.snapshot({ consistency: "local" }),
  ]) {
    await expect(ask()).rejects.toThrow("ECONNREFUSED");
  }
});

test("a program stays at a node that has lost its servers, and reads its cache", async () => {
  const { server, agent, program } = await workingCluster();
  await using client = program();
  const read = () => client.kv.get("color", { consistency: "local" });
  expect(await read()).toBe("blue");
  server.signal("SIGSTOP");
  await expect(client.kv.set("other", "1")).rejects.toThrow();
  expect(client.state.url).toBe(secure(agent));
  expect(await read()).toBe("blue");
});

test("a registration from the time of a fallback goes to the agent when that is back", async () => {
  const { agent, program } = await workingCluster();
  await agent.stop();
  await using client = program();
  const agentOfWeb = async () => (await client.services.get("web"))!.instances[0]?.agent;
  await (await client.register("web", { port: 80 })).written();
  expect(await agentOfWeb()).toBeUndefined();
  await agent.start();
  await expect.poll(agentOfWeb).toBeDefined();
});

test("no server is used with a list of URLs, with the option caFile, or if the node has not signed the file", async () => {
  const { agent, program } = await workingCluster();
  await agent.stop();
  const expectNoFallback = async (options: ClientOptions): Promise<void> => {
    await using client = program({ retries: 3, ...options });
    await expect(client.kv.get("color")).rejects.toThrow("ECONNREFUSED");
  };
  await expectNoFallback({ urls: [agent.url, agent.url] });
  await expectNoFallback({ caFile: agent.env.DISTER_CA_FILE });
  const file = join(agent.dir, "data/fallback");
  const signed = readFileSync(file);
  onTestFinished(() => writeFileSync(file, signed));
  writeFileSync(file, ` ${agent.read("data/fallback")}`);
  await expectNoFallback({});
});

test("a program on the port of a server gets a request only with the certificate of a server", async () => {
  const { server, agent, program } = await workingCluster();
  await Promise.all([server.stop(), agent.stop()]);
  const { hostname, port } = new URL(server.url);
  for (const owner of [agent, server]) {
    const [cert, key] = ["node.pem", "node-key.pem"].map((file) => owner.read(`data/certificates/${file}`));
    let requestCount = 0;
    await using stranger = createServer({ cert, key }, (request) => {
      requestCount++;
      request.socket.destroy();
    });
    await once(stranger.listen(Number(port), hostname), "listening");
    for (const transport of ["websocket", "http"] as const) {
      await using client = program({ transport, retries: 0 });
      await expect(client.kv.get("color")).rejects.toThrow("ECONNREFUSED");
    }
    expect(requestCount > 0).toBe(owner === server);
  }
});

test("the servers and the CA of a fallback follow the cluster", async () => {
  const site = new Site();
  onTestFinished(() => site.close());
  const { server, agent, serverInvitation } = await bootstrap(site);
  const two = site.add("two");
  expect(await two.setUp("join", serverInvitation)).toMatchObject({ code: 0 });
  await expect.poll(() => published(agent).urls).toEqual([secure(server), secure(two)]);
  const { out: ca } = await site.admin(server, "cert", "rotate");
  await expect.poll(() => published(two).ca?.trim()).toBe(ca.trim());
  expect(await site.admin(server, "node", "rm", "two")).toMatchObject({ code: 0 });
  await expect.poll(() => published(agent).urls).toEqual([secure(server)]);
  // A client node looks for a new CA every five minutes. Until then, the old CA vouches for the new one.
  await agent.stop();
  await site.expectWorking(agent);
  // The removed server still runs and presents the new CA. The agent asks it first, and must then try the next one.
  const known: { host: string }[] = JSON.parse(agent.read("data/certificates/servers.json"));
  const removed = known.filter(({ host }) => host === two.address);
  writeFileSync(join(agent.dir, "data/certificates/servers.json"), JSON.stringify(removed));
  await agent.start();
  await expect.poll(() => published(agent).ca?.trim()).toBe(ca.trim());
});
