import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, createServer as createTcpServer } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { type Client, type ClientOptions, connect, type Instance } from "@dister/client";
import { until } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { startTestCluster, startTestNode, type TestCluster } from "../src/testing/index.ts";

const AT_ONCE = { waitMs: 0 };
const ADDRESS = { host: "127.29.2.1", port: 1 };

let cluster: TestCluster;
let operator: Client;
beforeAll(async () => {
  cluster = await startTestCluster(1);
  operator = cluster.client;
});
afterAll(() => cluster.stop());

/** The client of another process. */
function application(options: ClientOptions = {}, platform: ClientOptions["platform"] = {}) {
  const errors: Error[] = [];
  const client = connect({
    urls: cluster.urls,
    onError: (error) => errors.push(error),
    ...options,
    platform,
  });
  onTestFinished(() => client.close());
  return { client, errors };
}

function webServer() {
  const server = createServer((request, response) => response.writeHead(request.url === "/up" ? 204 : 500).end());
  onTestFinished(() => void server.close());
  return server;
}

const instanceOf = async (name: string): Promise<Instance | undefined> =>
  (await operator.services.get(name))?.instances[0];
const becomes = (name: string, state: string | undefined) =>
  until(async () => (await instanceOf(name))?.state === state);

async function endLease(name: string): Promise<void> {
  const { lease } = (await instanceOf(name))!;
  expect((await fetch(`${cluster.urls[0]}/api/v1/leases/${lease}`, { method: "DELETE" })).status).toBe(200);
}

test("a registration is ready when its own check has passed, not that of its predecessor", async () => {
  await application().client.register("ready", ADDRESS, { id: "one" });
  const server = webServer().listen(0, "127.0.0.1");
  await (await application().client.register("ready", server, { id: "one", check: "/up" })).ready();
  expect(await instanceOf("ready")).toMatchObject({ state: "passing", port: (server.address() as AddressInfo).port });
});

describe("the address of a registration", () => {
  test("is that of a server that is about to listen, whose path is checked, until it closes", async () => {
    const server = webServer();
    const registering = application().client.register("bound", server, { check: "/up", tags: ["v2"], weight: 7 });
    server.listen(0, "127.29.2.2");
    const { instance, isRegistered } = await registering;
    const { port } = server.address() as AddressInfo;
    expect([instance, isRegistered]).toEqual([{ id: `127.29.2.2:${port}`, host: "127.29.2.2", port }, true]);
    await becomes("bound", "passing");
    expect(await operator.balance("bound")).toMatchObject({ ...instance, tags: ["v2"], weight: 7 });
    server.close();
    await becomes("bound", undefined);
  });

  test.each([undefined, "0.0.0.0", "::"])(
    "is loopback for a server at %s if the cluster uses loopback",
    async (host) => {
      await application().client.register("any", { host, port: 1 });
      expect(await operator.balance("any")).toMatchObject({ id: "127.0.0.1:1", host: "127.0.0.1", state: "passing" });
    },
  );

  test("does not depend on the key Ip of the nodes", async () => {
    await using node = await startTestNode({ Ip: "" });
    expect(await node.client.tokens.self()).toMatchObject({ memberHost: "127.0.0.1" });
  });

  test("is the one on the route to a node with a name", async () => {
    const localAddress = async (host: string) => (host === "node.invalid" ? "route.invalid" : undefined);
    const urls = [...cluster.urls, "http://other.invalid", "http://node.invalid"];
    const { instance } = await application({ urls }, { localAddress }).client.register("routed", { port: 1 });
    expect(instance?.host).toBe("route.invalid");
  });

  test("is the one on the route to the address of a member, behind a node at loopback", async () => {
    const withOtherHost: typeof fetch = async (input, init) => {
      const response = await fetch(input, init);
      return new Response(
        (await response.text()).replace(/"memberHost":"127[^"]*"/, '"memberHost":"member.invalid"'),
        response,
      );
    };
    const localAddress = async (host: string) => `towards.${host}`;
    const { client } = application({ transport: "http", fetch: withOtherHost }, { localAddress });
    expect((await client.register("behind", { port: 1 })).instance?.host).toBe("towards.member.invalid");
  });
});

describe("the start of a registration", () => {
  test.each([
    [{ port: 0 }, {}, "invalid server.port"],
    [ADDRESS, { host: "0.0.0.0" }, "invalid host"],
    [ADDRESS, { check: "up" }, "invalid check"],
    [ADDRESS, { ttl: 1_000 }, "unknown option ttl."],
    [ADDRESS, { drainOnSignal: { waitMs: -1 } }, "invalid waitMs"],
    [ADDRESS, { tags: ["\0"], drainOnSignal: true }, "tags"],
  ])("rejects %j with %j, and leaves nothing behind", async (server, options: object, message) => {
    const listenerCount = process.listenerCount("SIGTERM");
    await expect(application().client.register("wrong", server, options)).rejects.toThrow(message);
    expect([await operator.leases(), process.listenerCount("SIGTERM")]).toEqual([[], listenerCount]);
  });

  test("rejects a token without the right", async () => {
    await using secured = await startTestCluster(1);
    const admin = application({ urls: secured.urls, token: (await secured.client.tokens.bootstrap()).secret }).client;
    const { secret } = await admin.tokens.create({ name: "shop", rules: ["service:write shop"] });
    const { client } = application({ urls: secured.urls, token: secret });
    await expect(client.register("bank", { port: 1 })).rejects.toMatchObject({ code: "DISTER_ERR_DENIED" });
    const registration = await client.register("shop", { port: 1 });
    expect(await registration.drain(AT_ONCE)).toEqual({ acknowledged: 0, pending: [] });
    expect((await admin.services.get("shop"))?.instances).toMatchObject([{ state: "draining" }]);
  });

  test("resolves if the node is silent", async () => {
    const silent = createTcpServer((socket) => socket.on("error", () => undefined).resume()).listen(0, "127.29.2.3");
    await once(silent, "listening");
    onTestFinished(() => void silent.close());
    const { client } = application({
      urls: `http://127.29.2.3:${(silent.address() as AddressInfo).port}`,
      timeoutMs: 600_000,
    });
    expect((await client.register("silent", ADDRESS)).isRegistered).toBe(false);
  });

  test("resolves with all nodes down, and the instance is registered when they return", async () => {
    await using three = await startTestCluster(3);
    await Promise.all([0, 1, 2].map((node) => three.kill(node)));
    const { client, errors } = application({ urls: three.urls });
    const serving = await client.register("late", { port: 1 });
    const drained = await client.register("late", ADDRESS);
    expect([serving.isRegistered, errors[0]]).toMatchObject([false, { code: "DISTER_ERR_PEER_UNREACHABLE" }]);
    await drained.drain();
    await three.restart(0, 1, 2);
    await until(() => serving.isRegistered && drained.isRegistered);
    const { instances } = (await client.services.get("late", { consistency: "linearizable" }))!;
    const states = Object.fromEntries(instances.map(({ host, state }) => [host, state]));
    expect(states).toEqual({ "127.0.0.1": "passing", [ADDRESS.host]: "draining" });
  });
});

test("a client announces each change of its connection once", async () => {
  await using own = await startTestCluster(1);
  const { client } = application({ urls: own.urls });
  const statuses: string[] = [];
  client.onStateChange(({ status }) => statuses.push(status));
  await client.balancer("followed");
  await own.kill(0);
  await until(() => statuses.includes("disconnected"));
  await own.restart(0);
  await until(() => statuses.at(-1) === "connected");
  await client.close();
  expect(statuses.join(" ")).toMatch(/^connected( disconnected connected)+ closed$/);
});

describe("a registration", () => {
  test("without a lease yet is not ready because another instance has no lease", async () => {
    await operator.services.replace({ name: "unready", instances: [{ ...ADDRESS, port: 2, checks: [] }] });
    const isWatching = Promise.withResolvers<void>();
    const isReachable = Promise.withResolvers<void>();
    const delayingLeases: typeof fetch = async (input, init) => {
      if (/\/watch.*from=/.test(input as string)) isWatching.resolve();
      if ((input as string).includes("leases")) await isReachable.promise;
      return fetch(input, init);
    };
    const registration = await application({ fetch: delayingLeases }).client.register("unready", ADDRESS, {
      check: "/up",
    });
    const ready = registration.ready().then(() => "ready", String);
    await Promise.race([ready, isWatching.promise]);
    const states = [registration.state];
    isReachable.resolve();
    for (const step of [() => registration.written(), () => registration.drain(AT_ONCE), () => registration.leave()]) {
      await step();
      states.push(registration.state);
    }
    expect(states).toEqual(["registering", "registered", "draining", "left"]);
    expect(await ready).toContain("the instance of unready is draining");
    await expect(registration.written()).rejects.toThrow("has left");
  });

  test("returns as draining after its lease has ended, and never as passing", async () => {
    const registration = await application().client.register("returns", ADDRESS, { ttlMs: 3_000 });
    expect(await registration.drain({ minWaitMs: 0 })).toEqual({ acknowledged: 1, pending: [] });
    const { logId: from } = await operator.kv.set("position", "1");
    await endLease("returns");
    const states: unknown[] = [];
    for await (const event of operator.watch({ service: "returns" }, { from })) {
      if (event.type === "instance" && states.push(event.instance?.state) === 2) break;
    }
    expect(states).toEqual([undefined, "draining"]);
    await registration.leave();
    expect([await instanceOf("returns"), registration.isRegistered]).toEqual([undefined, false]);
  });

  test("returns after the removal of its instance, and ends with its client and without a listener", async () => {
    const listenerCount = process.listenerCount("SIGTERM");
    const { client } = application();
    await client.register("removed", ADDRESS, { ttlMs: 2_000, drainOnSignal: true });
    await operator.services.remove("removed");
    await becomes("removed", "passing");
    await client.close();
    expect([await instanceOf("removed"), process.listenerCount("SIGTERM")]).toEqual([undefined, listenerCount]);
  });

  test("of an earlier process neither drains nor removes that of its successor", async () => {
    const earlier = await application().client.register("deploy", ADDRESS, { id: "a" });
    await application().client.register("deploy", { ...ADDRESS, port: 2 }, { id: "a" });
    await earlier.drain(AT_ONCE);
    expect(await instanceOf("deploy")).toMatchObject({ port: 2, state: "passing" });
    await earlier.leave();
    expect(await instanceOf("deploy")).toMatchObject({ port: 2, state: "passing" });
  });

  test("that arrives after the drain of its process does not take the id", async () => {
    await application().client.register("delayed", ADDRESS, { id: "a" });
    const drained = Promise.withResolvers<void>();
    const arrived = Promise.withResolvers<void>();
    const delayingFirst: typeof fetch = async (input, init) => {
      if (!/\/instances\/[^/?]+$/.test(input as string)) return fetch(input, init);
      await drained.promise;
      return fetch(input, init).finally(arrived.resolve);
    };
    const { client } = application({ transport: "http", fetch: delayingFirst });
    await (await client.register("delayed", { ...ADDRESS, port: 2 }, { id: "a" })).drain(AT_ONCE);
    drained.resolve();
    await arrived.promise;
    expect(await instanceOf("delayed")).toMatchObject({ port: 1, state: "passing" });
  });

  test("whose id was taken reports that, and returns only when the id is free", async () => {
    const { client, errors } = application();
    const earlier = await client.register("same-id", ADDRESS, { id: "a", ttlMs: 2_000 });
    const later = await application().client.register("same-id", { ...ADDRESS, port: 2 }, { id: "a" });
    await until(() => errors.some(({ message }) => message.includes("another registration has taken instance a")));
    expect([(await instanceOf("same-id"))?.port, earlier.isRegistered]).toEqual([2, false]);
    await later.leave();
    await until(async () => (await instanceOf("same-id"))?.port === 1);
  });
});

describe("a process with drainOnSignal", () => {
  async function start(args: readonly string[], url = cluster.urls[0]) {
    const program = join(import.meta.dirname, "registered-program.ts");
    const child = spawn(process.execPath, ["--conditions=@dister/source", program, ...args], {
      env: { ...process.env, DISTER_URL: url },
      stdio: ["pipe", "pipe", "inherit"],
    });
    onTestFinished(() => void child.kill("SIGKILL"));
    const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
    const [, port] = String((await lines.next()).value).split(" ");
    return { child, lines, url: `http://127.29.2.1:${port}`, exit: once(child, "exit") };
  }

  test.each(["SIGTERM", "SIGINT"] as const)(
    "drains at %s, leaves, answers its open request, and ends",
    async (signal) => {
      const { child, lines, url, exit } = await start([signal]);
      await becomes(signal, "passing");
      const { logId: from } = await operator.kv.set("position", "1");
      const slow = fetch(`${url}/slow`);
      await lines.next();
      child.kill(signal);
      const changes: unknown[] = [];
      for await (const event of operator.watch({ services: true }, { from })) {
        if (event.type === "instance" && changes.push(event.instance?.state) === 4) break;
      }
      expect(changes).toEqual(["draining", "draining", undefined, undefined]);
      child.kill(signal);
      child.stdin.write("\n");
      expect(await (await slow).text()).toBe("done");
      expect(await exit).toEqual([0, null]);
    },
  );

  test("leaves the client and the end to the listener of the application", async () => {
    const { child, exit } = await start(["own", "own-listener"]);
    child.kill("SIGTERM");
    expect(await exit).toEqual([0, null]);
    expect([await operator.kv.get("own/stopped"), await instanceOf("own")]).toEqual(["by the application", undefined]);
  });

  test("ends although its cluster has gone", async () => {
    await using gone = await startTestCluster(1);
    const { child, exit } = await start(["gone"], gone.urls[0]);
    await gone.kill(0);
    child.kill("SIGTERM");
    expect(await exit).toEqual([0, null]);
  });

  test("that is killed after a drain is replaced by an active successor within its lease", async () => {
    const { child, exit } = await start(["killed", "drained"]);
    child.kill("SIGKILL");
    await exit;
    expect((await instanceOf("killed-drained"))?.state).toBe("draining");
    await application().client.register("killed-drained", ADDRESS, { id: "a" });
    expect((await instanceOf("killed-drained"))?.state).toBe("passing");
  });
});
