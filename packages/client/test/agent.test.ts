import { once } from "node:events";
import {
  Agent,
  type AgentOptions,
  createServer,
  type IncomingMessage,
  type RequestOptions,
  request,
  type ServerResponse,
} from "node:http";
import { type AddressInfo, Socket } from "node:net";
import { text } from "node:stream/consumers";
import { describe, expect, onTestFinished, test } from "vitest";
import type { Client } from "../src/index.ts";
import { type Answer, deadUrl, fakeNode } from "./fake-node.ts";
import { FakeService } from "./fake-service.ts";

const OK = { raw: "ok", status: 200 };

function newAgent(options: AgentOptions = {}): Agent {
  const agent = new Agent({ keepAlive: true, ...options });
  onTestFinished(() => agent.destroy());
  return agent;
}

function send(options: RequestOptions, url = "http://orders/items?full=1"): Promise<IncomingMessage> {
  return new Promise((resolve, reject) =>
    request(url, { method: "POST", ...options }, resolve)
      .on("error", reject)
      .end("text"),
  );
}

/** Instances that react like this, or refuse connections; the policy `first` tries them in order. */
async function scenario(answers: (Answer | "refuse")[], plain = newAgent()) {
  const service = new FakeService();
  const instances = await Promise.all(answers.map((answer) => fakeNode(answer === "refuse" ? OK : answer)));
  for (const [at, { url }] of instances.entries()) {
    const { port } = new URL(answers[at] === "refuse" ? await deadUrl() : url);
    await service.set(`i${at}`, { host: "127.0.0.1", port: Number(port) });
  }
  const client = service.connect();
  const agent = client.httpAgent(plain, { policy: "first" });
  const post = (options: RequestOptions = {}) =>
    send({ agent, ...options })
      .then(text)
      .catch((error) => error.code as string)
      .then((result) => service.wake().then(() => result));
  return { service, client, agent, instances, post, counts: () => instances.map(({ requests }) => requests.length) };
}

test("an agent reuses its connection, and leaves it when the instance drains", async () => {
  const { service, agent, instances, post, counts } = await scenario([OK, OK]);
  expect([await post(), await post()]).toEqual(["ok", "ok"]);
  expect(instances[0]!.requests[0]).toMatchObject({ url: "/items?full=1", body: "text", headers: { host: "orders" } });
  expect(Object.values(agent.freeSockets).flat()).toHaveLength(1);
  await service.set("i0", { mode: "draining" });
  expect([await post(), counts()]).toEqual(["ok", [2, 1]]);
});

test.each([Number.POSITIVE_INFINITY, 1])(
  "an agent with maxSockets %d moves requests whose connection is refused",
  async (maxSockets) => {
    const { post, counts } = await scenario(["refuse", "refuse", OK], newAgent({ maxSockets }));
    expect([await Promise.all([post(), post(), post()]), counts()]).toEqual([
      ["ok", "ok", "ok"],
      [0, 0, 3],
    ]);
  },
);

test("an agent returns the last error after its retries", async () => {
  const { post } = await scenario(["refuse", "refuse", "refuse", OK]);
  expect(await post()).toBe("ECONNREFUSED");
});

test("an agent moves a request whose connection gets no answer", async () => {
  const plain = newAgent();
  const silent = Object.assign(new Socket(), { connecting: true });
  const asked = Promise.withResolvers<void>();
  plain.createConnection = () => {
    Reflect.deleteProperty(plain, "createConnection");
    asked.resolve();
    return silent;
  };
  const { service, post, counts } = await scenario([OK, OK], plain);
  const pending = post();
  await asked.promise;
  await service.pass(2_500);
  expect([await pending, counts(), silent.destroyed]).toEqual(["ok", [0, 1], true]);
});

test.each(["disconnect", { raw: "", status: 503 }] as const)(
  "an agent never repeats a request after %j, but ejects the instance",
  async (answer) => {
    const { post, counts } = await scenario([answer, OK]);
    for (let at = 0; at < 8; at++) await post();
    expect(counts()).toEqual([5, 3]);
  },
);

test("the signal of a request ends its wait for the instances", async () => {
  const { service, post } = await scenario([OK]);
  service.failure = "silent";
  const controller = new AbortController();
  const pending = post({ signal: controller.signal });
  await service.wake();
  controller.abort();
  expect([await pending, await post({ signal: controller.signal })]).toEqual(["ABORT_ERR", "ABORT_ERR"]);
});

test("the option timeout of a request also covers its wait for the instances", async () => {
  const { service, agent } = await scenario([OK]);
  service.failure = "silent";
  const waiting = request("http://orders/", { agent, timeout: 300 }).end();
  waiting.on("timeout", () => waiting.destroy(new Error("too late")));
  service.clock.advance(300);
  expect(await once(waiting, "error")).toMatchObject([{ message: "too late" }]);
});

test("a request that is aborted in the queue of an agent ends at once, and does not hold up later requests", async () => {
  const { service, instances, post } = await scenario(["never"], newAgent({ maxSockets: 1 }));
  const running = new AbortController();
  const queued = new AbortController();
  const results = [post({ signal: running.signal }), post({ signal: queued.signal }), post()];
  await instances[0]!.got(1);
  await service.wake();
  queued.abort();
  expect(await results[1]).toBe("ABORT_ERR");
  running.abort();
  await instances[0]!.got(2);
});

test("destroying an agent ends a request that has no connection yet", async () => {
  const { agent, post, counts } = await scenario([OK]);
  const pending = post();
  agent.destroy();
  expect([await pending, counts()]).toEqual(["ECONNRESET", [0]]);
});

test("an agent chooses by the key of a request", async () => {
  const { client, counts } = await scenario([OK, OK, OK]);
  const agent = client.httpAgent(newAgent(), {
    policy: "hash",
    key: (url, headers) => url.pathname + headers.get("user"),
  });
  const balancer = await client.balancer("orders", { policy: "hash" });
  const expected = [0, 0, 0];
  for (const user of "0123456789") {
    await text(await send({ agent, headers: { user } }));
    expected[Number(balancer.pick(`/items${user}`).id[1])]!++;
    expect(counts()).toEqual(expected);
  }
});

test("an agent refuses what is not the name of a service, and httpAgent refuses what is not a new agent", async () => {
  const { client, agent } = await scenario([OK]);
  await expect(send({ agent }, "http://other.invalid/")).rejects.toThrow("no service named 'other.invalid'");
  await expect(send({ agent }, "http://orders:8080/")).rejects.toThrow("without a port");
  expect(() => client.httpAgent(agent)).toThrow("Pass a new Agent");
  expect(() => client.httpAgent({ destroy() {} })).toThrow("expected an Agent of node:http");
});

/** Each way to call a service over HTTP. It resolves at the headers, with a function that reads the body. */
const CALLERS = {
  async fetch(client: Client, signal?: AbortSignal) {
    const response = await client.createFetch({ policy: "first" })("http://orders/", { signal: signal ?? null });
    return () => response.text();
  },
  async agent(client: Client, signal?: AbortSignal) {
    const response = await send({ agent: client.httpAgent(newAgent(), { policy: "first" }), signal });
    return () => text(response);
  },
};

/** An instance that sends the start of a body, and leaves the end to the test. */
async function streaming() {
  const started = Promise.withResolvers<ServerResponse>();
  const server = createServer((_request, response) => response.write("start", () => started.resolve(response)));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const service = new FakeService();
  await service.set("a", { host: "127.0.0.1", port: (server.address() as AddressInfo).port });
  return { service, client: service.connect(), response: started.promise };
}

describe.each(Object.entries(CALLERS))("with %s,", (_, call) => {
  test.each([
    [250, "i1"],
    [10, "i0"],
  ])(
    "after five requests that were aborted without a reason after %d ms, the choice is %s",
    async (waitMs, expected) => {
      const { service, client, instances } = await scenario(["never", OK]);
      for (let count = 1; count <= 5; count++) {
        const controller = new AbortController();
        const pending = call(client, controller.signal);
        await instances[0]!.got(count);
        service.clock.advance(waitMs);
        controller.abort();
        await expect(pending).rejects.toThrow("aborted");
        await service.wake();
      }
      expect((await client.balancer("orders", { policy: "first" })).pick().id).toBe(expected);
    },
  );

  test.each(["end", "destroy"] as const)("a drain waits for a body until the instance calls %s()", async (ending) => {
    const { service, client, response } = await streaming();
    const body = (await call(client))().catch(() => "broken");
    await service.set("a", { mode: "draining" });
    await service.pass(2_000);
    expect(service.busy).toBe("a");
    (await response)[ending]();
    expect(await body).toBe(ending === "end" ? "start" : "broken");
    await expect.poll(() => service.busy).toBe("");
  });
});

test("a drain waits only a second for a body of fetch that nobody reads", async () => {
  const { service, client } = await streaming();
  await client.fetch("http://orders/");
  await service.set("a", { mode: "draining" });
  expect(service.busy).toBe("a");
  await service.pass(1_000);
  expect(service.busy).toBe("");
});
