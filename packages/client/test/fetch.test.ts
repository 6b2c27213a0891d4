import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { Readable } from "node:stream";
import { describe, expect, onTestFinished, test } from "vitest";
import { type Answer, deadUrl, fakeNode } from "./fake-node.ts";
import { FakeService } from "./fake-service.ts";

const OK = { raw: "ok", status: 200 };
const UNAVAILABLE = { raw: "unavailable", status: 503 };
const URL_OF_ITEM = "http://orders/items/7?full=1";

/** Instances that react like this, or refuse connections; the policy `first` tries them in order. */
async function scenario(...answers: (Answer | "refuse")[]) {
  const service = new FakeService();
  const instances = [];
  for (const [at, answer] of answers.entries()) {
    const instance = await fakeNode(answer === "refuse" ? OK : answer);
    const { port } = new URL(answer === "refuse" ? await deadUrl() : instance.url);
    await service.set(`i${at}`, { host: "127.0.0.1", port: Number(port) });
    instances.push(instance);
  }
  const client = service.connect();
  const received = instances.map(({ requests }) => requests);
  const counts = () => received.map(({ length }) => length);
  return { service, client, instances, received, counts, fetch: client.createFetch({ policy: "first" }) };
}

const post = { method: "POST", body: "text", headers: { "x-own": "1" } };
const stream = () => new Blob(["text"]).stream();

describe.each([
  ["a string", () => [URL_OF_ITEM, post]],
  ["a URL", () => [new URL(URL_OF_ITEM), post]],
  ["a Request", () => [new Request(URL_OF_ITEM, post)]],
  ["a Request with other options", () => [new Request(URL_OF_ITEM, { method: "PUT", body: "old" }), post]],
] satisfies [string, () => Parameters<typeof fetch>][])(
  "fetch with %s",
  (_, argumentsOf: () => Parameters<typeof fetch>) => {
    const expected = {
      method: "POST",
      url: "/items/7?full=1",
      body: "text",
      headers: { "x-own": "1", "content-length": "4" },
    };

    test("sends the request to an instance, without the token and without its client as this", async () => {
      const { client, received } = await scenario(OK);
      const { fetch } = client;
      expect(await (await fetch(...argumentsOf())).text()).toBe("ok");
      expect(received[0]).toMatchObject([expected]);
      expect(JSON.stringify(received)).not.toMatch(/secret|authorization/);
    });

    test("repeats a POST elsewhere if the connection was refused", async () => {
      const { fetch, received } = await scenario("refuse", OK);
      expect((await fetch(...argumentsOf())).status).toBe(200);
      expect(received[1]).toMatchObject([expected]);
    });
  },
);

describe.each(["disconnect", UNAVAILABLE] as const)("after an instance has answered %j, fetch", (answer) => {
  test.each(["GET", "HEAD", "OPTIONS", "put", "DELETE"])("repeats %s at another instance", async (method) => {
    const { fetch, counts } = await scenario(answer, OK);
    expect([(await fetch(URL_OF_ITEM, { method })).status, counts()]).toEqual([200, [1, 1]]);
  });

  test.each(["POST", "PATCH"])("does not repeat %s", async (method) => {
    const { fetch, counts } = await scenario(answer, OK);
    const result = await fetch(URL_OF_ITEM, { method }).then(({ status }) => status, String);
    expect([result, counts()]).toEqual([answer === "disconnect" ? "TypeError: fetch failed" : 503, [1, 0]]);
  });
});

test("fetch returns the errors of the application as they are", async () => {
  const { fetch, counts } = await scenario({ raw: "bug", status: 500 }, OK);
  for (let at = 0; at < 9; at++) expect((await fetch(URL_OF_ITEM)).status).toBe(500);
  expect(counts()).toEqual([9, 0]);
});

test.each([
  ["a web stream", () => [URL_OF_ITEM, { method: "PUT", body: stream(), duplex: "half" }]],
  ["a stream of Node.js", () => [URL_OF_ITEM, { method: "PUT", body: Readable.from(["text"]), duplex: "half" }]],
  ["a stream in a Request", () => [new Request(URL_OF_ITEM, { method: "PUT", body: stream(), duplex: "half" })]],
] satisfies [string, () => Parameters<typeof fetch>][])(
  "fetch sends %s once",
  async (_, argumentsOf: () => Parameters<typeof fetch>) => {
    const { fetch, received } = await scenario(UNAVAILABLE, OK);
    expect((await fetch(...argumentsOf())).status).toBe(503);
    expect(received).toMatchObject([[{ body: "text", headers: { "transfer-encoding": "chunked" } }], []]);
  },
);

test("fetch tries each instance once, at most `retries` further ones, and returns the last result", async () => {
  const { client, counts } = await scenario(UNAVAILABLE, UNAVAILABLE, UNAVAILABLE, UNAVAILABLE);
  for (const [retries, expected] of [
    [0, [1, 0, 0, 0]],
    [undefined, [2, 1, 1, 0]],
    [9, [3, 2, 2, 1]],
  ] as const) {
    const response = await client.createFetch({ policy: "first", retries })(URL_OF_ITEM);
    expect([await response.text(), counts()]).toEqual(["unavailable", expected]);
  }
});

describe("the budget of retries", () => {
  async function attemptsOf(answer: () => Promise<Response>): Promise<number> {
    const service = new FakeService();
    for (const id of "ab") await service.set(id);
    let count = 0;
    const counted = () => {
      count++;
      return answer();
    };
    const fetch = service.connect().createFetch({ fetch: counted });
    for (let at = 0; at < 1_000; at++) await fetch(URL_OF_ITEM).catch(() => undefined);
    return count;
  }

  test("allows 100 and a fifth of the requests", async () => {
    expect(await attemptsOf(async () => new Response(null, { status: 503 }))).toBe(1_299);
  });

  test("does not count requests that were never sent", async () => {
    const refused = new TypeError("fetch failed", { cause: { errors: [{ syscall: "connect" }] } });
    expect(await attemptsOf(() => Promise.reject(refused))).toBe(2_000);
  });
});

test("fetch ejects an instance that fails, also without retries", async () => {
  const { client, counts } = await scenario("disconnect", OK);
  const fetch = client.createFetch({ policy: "first", retries: 0 });
  for (let at = 0; at < 8; at++) await fetch(URL_OF_ITEM).catch(() => undefined);
  expect(counts()).toEqual([5, 3]);
});

test("fetch does not blame an instance for an invalid request", async () => {
  const { fetch, counts } = await scenario(OK, OK);
  for (let at = 0; at < 7; at++) await expect(fetch(URL_OF_ITEM, { body: "in a GET" })).rejects.toThrow(TypeError);
  await fetch(URL_OF_ITEM);
  expect(counts()).toEqual([1, 0]);
});

test("a redirect to the name of the service goes to the same instance, and a loop ends", async () => {
  const { fetch, received } = await scenario({ raw: "", status: 302, location: "http://orders/login" });
  await expect(fetch(URL_OF_ITEM)).rejects.toThrow("too many redirects");
  expect(received[0]!.slice(0, 2)).toMatchObject([{ url: "/items/7?full=1" }, { url: "/login" }]);
});

describe("a redirect of a POST", () => {
  test("to an address that refuses does not repeat the POST", async () => {
    const { fetch, counts } = await scenario({ raw: "", status: 303, location: await deadUrl() }, OK);
    await expect(fetch(URL_OF_ITEM, post)).rejects.toThrow("fetch failed");
    expect(counts()).toEqual([1, 0]);
  });

  test.each([301, 302, 303, 307, 308])("with status %i is followed as by the built-in fetch", async (status) => {
    const target = await fakeNode(OK);
    const { fetch, instances } = await scenario({ raw: "", status, location: `${target.url}/new` });
    const init = { ...post, headers: { ...post.headers, authorization: "own", "content-type": "text/x" } };
    await fetch(URL_OF_ITEM, init);
    await globalThis.fetch(instances[0]!.url, init);
    expect(target.requests[0]).toEqual(target.requests[1]);
    expect((await fetch(URL_OF_ITEM, { ...init, redirect: "manual" })).status).toBe(status);
  });
});

describe("the signal of the caller", () => {
  test.each(["options", "Request"])("in the %s ends a request without a retry", async (place) => {
    const { fetch, instances, counts } = await scenario("never", OK);
    const controller = new AbortController();
    const init = { signal: controller.signal };
    const pending = place === "options" ? fetch(URL_OF_ITEM, init) : fetch(new Request(URL_OF_ITEM, init));
    await instances[0]!.got(1);
    controller.abort(new Error("enough"));
    await expect(pending).rejects.toThrow("enough");
    expect(counts()).toEqual([1, 0]);
  });

  test("ends the wait for the instances", async () => {
    const { service, fetch } = await scenario(OK);
    service.failure = "silent";
    const controller = new AbortController();
    const pending = fetch(URL_OF_ITEM, { signal: controller.signal });
    await service.wake();
    controller.abort(new Error("enough"));
    await expect(pending).rejects.toThrow("enough");
  });

  test.each([
    ["TimeoutError", "b"],
    ["AbortError", "a"],
  ])("with a %s counts as a failure only if it is a time limit", async (name, expected) => {
    const service = new FakeService();
    for (const id of "ab") await service.set(id);
    const client = service.connect();
    for (let at = 0; at < 5; at++) {
      const controller = new AbortController();
      const aborting = async (): Promise<Response> => {
        controller.abort(new DOMException("ended", name));
        throw controller.signal.reason;
      };
      const pending = client.createFetch({ policy: "first", fetch: aborting })(URL_OF_ITEM, {
        signal: controller.signal,
      });
      await expect(pending).rejects.toThrow("ended");
    }
    expect((await client.balancer("orders", { policy: "first" })).pick().id).toBe(expected);
  });
});

test("fetch reaches an instance at an IPv6 address", async () => {
  const server = createServer((request, response) => response.end(request.headers.host));
  await once(server.listen(0, "::1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  const service = new FakeService();
  await service.set("a", { host: "::1", port });
  expect(await (await service.connect().fetch(URL_OF_ITEM)).text()).toBe(`[::1]:${port}`);
});

test("fetch applies its filters and its key, and keeps scheme and path", async () => {
  const service = new FakeService();
  for (const id of "abcd") await service.set(id, { port: 8443, tags: id === "a" ? [] : ["v2"] });
  const client = service.connect();
  const options = { policy: "hash", tags: ["v2"] } as const;
  const echo: typeof fetch = async (url) => new Response(new Request(url).url);
  const fetch = client.createFetch({ ...options, key: (_url, headers) => headers.get("user")!, fetch: echo });
  const balancer = await client.balancer("orders", options);
  for (const user of "0123456789") {
    const response = await fetch("https://orders//other.invalid/x", { headers: { user } });
    expect(await response.text()).toBe(`https://${balancer.pick(user).id}.invalid:8443//other.invalid/x`);
  }
});

test.each([
  ["http://other.invalid/", "no service named 'other.invalid'"],
  ["http://127.0.0.1/", "no service named '127.0.0.1'"],
  ["http://orders:8080/", "invalid url: got http://orders:8080"],
  ["http://*/", "invalid service: got *"],
  ["file:///etc/hosts", "invalid url"],
  ["/items", "Invalid URL"],
])("fetch sends nothing for %s", async (url, message) => {
  const service = new FakeService();
  await service.set("a");
  const fetch = service.connect().createFetch({ fetch: () => expect.fail("a request was sent") });
  await expect(fetch(url)).rejects.toThrow(message);
});

test.each([
  [{ retry: 0 }, "unknown option retry."],
  [{ retries: -1 }, "invalid retries"],
  [{ policy: "hash" }, "the option key must be a function"],
])("createFetch refuses the options %j", (options: object, message) => {
  expect(() => new FakeService().connect().createFetch(options)).toThrow(message);
});

/** A request is open at the instance `a`. Its process stalls, and misses the drain of `b`. */
async function stalledDuringRequest() {
  const service = new FakeService();
  const { clock } = service;
  for (const id of ["a", "b", "c"]) await service.set(id);
  let stalledMs = 0;
  const client = service.connect(
    {},
    { clock: { wallMs: () => 0, nowMs: () => clock.nowMs() + stalledMs, setTimer: clock.setTimer.bind(clock) } },
  );
  const first = Promise.withResolvers<Response>();
  const hosts = [] as string[];
  const send: typeof globalThis.fetch = async (url) =>
    hosts.push(new URL(new Request(url).url).hostname) === 1 ? first.promise : new Response("ok");
  const fetch = client.createFetch({ policy: "first", fetch: send });
  const response = fetch(URL_OF_ITEM);
  await service.wake();
  service.failure = "silent";
  await service.set("b", { mode: "draining" });
  stalledMs = 6_000;
  return { service, client, fetch, first, hosts, response };
}

test("after a stall, a retry also waits for the changes that it has missed", async () => {
  const { service, first, hosts, response } = await stalledDuringRequest();
  first.resolve(new Response(null, { status: 503 }));
  await service.wake();
  service.failure = undefined;
  await service.wake();
  expect([(await response).status, hosts]).toEqual([200, ["a.invalid", "c.invalid"]]);
});

test("close ends the wait for missed changes with its timer, and no later retry starts another", async () => {
  const { service, client, fetch, first, response } = await stalledDuringRequest();
  const waiting = expect(fetch(URL_OF_ITEM)).rejects.toMatchObject({ code: "DISTER_ERR_CLOSED" });
  await service.wake();
  await client.close();
  await waiting;
  expect(service.clock.pending).toBe(0);
  await service.pass(5_000);
  first.resolve(new Response(null, { status: 503 }));
  expect([(await response).status, service.clock.pending]).toEqual([503, 0]);
});

test("fetch of a closed client leaves no timer", async () => {
  const service = new FakeService();
  const client = service.connect();
  await client.close();
  await expect(client.fetch(URL_OF_ITEM)).rejects.toMatchObject({ code: "DISTER_ERR_CLOSED" });
  expect(service.clock.pending).toBe(0);
});

test.each([
  ["Orders", "http://Orders/items"],
  ["orders", "http://Orders/items"],
  ["заказы", "http://Заказы"],
])("fetch reaches the service %s at %s", async (name, url) => {
  const { service, fetch } = await scenario(OK);
  service.name = name;
  expect(await (await fetch(url)).text()).toBe("ok");
});

describe("an instance at a port that the Fetch standard blocks", () => {
  const blocked = { host: "127.0.0.1", port: 10_080 };

  test("is named in the error, with its port", async () => {
    const { service, fetch } = await scenario();
    await service.set("old", blocked);
    const error: unknown = await fetch(URL_OF_ITEM).catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(TypeError);
    expect((error as Error).message).toMatch(/port 10080.*instance 'old' of service 'orders'/);
  });

  test("has received nothing, so even a POST goes to another instance", async () => {
    const { service, fetch, counts } = await scenario(OK, OK);
    await service.set("i0", blocked);
    expect((await fetch(URL_OF_ITEM, post)).status).toBe(200);
    expect(counts()).toEqual([0, 1]);
  });
});
