import { once } from "node:events";
import { Agent, request as httpRequest } from "node:http";
import { connect } from "node:net";
import { text as textOf } from "node:stream/consumers";
import { until } from "@dister/testing/internal";
import { LIMITS } from "@dister/types";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { ALL_CALLS } from "./all-calls.ts";
import { MemoryCluster, type Reply, ready, request, type TestNode } from "./memory-cluster.ts";
import { exchange } from "./raw-http.ts";

let cluster: MemoryCluster;
let node: TestNode;
beforeAll(async () => {
  cluster = new MemoryCluster();
  [node] = (await cluster.bootstrap(1)) as [TestNode];
});
afterAll(() => cluster.close());

interface Page {
  readonly items: readonly { readonly key: string; readonly value: string }[];
  readonly next: string | null;
}

describe("large values", () => {
  const value = "\u0001".repeat(600_000);
  const keys = ["large/a", "large/b", "large/c", "large/d", "large/e"];
  beforeAll(async () => {
    for (const key of keys)
      expect((await request(node, "POST", "/api/v1/batch/set-keys", { [key]: value })).status).toBe(200);
  });

  it("are returned in pages limited by size, with a cursor", { tags: "slow" }, async () => {
    const pages: string[][] = [];
    for (let after: string | null = ""; after !== null;) {
      const { status, body }: Reply<Page> = await request(node, "GET", `/api/v1/keys?prefix=large/&after=${after}`);
      expect(status).toBe(200);
      for (const item of body.items) expect(item.value === value).toBe(true);
      pages.push(body.items.map(({ key }) => key));
      after = body.next;
    }
    expect(pages).toEqual([keys.slice(0, 2), keys.slice(2, 4), keys.slice(4)]);
  });

  it("are rejected in the listing of 2018, which has no pages", async () => {
    const { status, body } = await request(node, "GET", "/kv");
    expect([status, body.code]).toEqual([400, "DISTER_ERR_TOO_MANY_KEYS"]);
  });

  it("are aborted if the client does not read them", async () => {
    const impatient = await cluster.startClient(9, { peers: [1], idleMs: 2_000 });
    await ready(impatient);
    const socket = connect(Number(new URL(impatient.url).port), "127.0.0.1");
    // The first replies fill the buffers of the system.
    socket.write("GET /api/v1/keys?prefix=large/ HTTP/1.1\r\nHost: localhost\r\n\r\n".repeat(20));
    socket.on("error", () => undefined);
    // Without reading, a socket detects only on a write that the server has closed it.
    await until(() => {
      socket.write(" ");
      return socket.destroyed;
    });
    await impatient.stop();
  });
});

describe("many services", () => {
  const service = (name: string, instances: number): object => ({
    name,
    instances: Array.from({ length: instances }, (_, at) => ({
      id: `${name}-${at}`,
      host: "127.0.0.1",
      port: 1,
      checks: [{ type: "tcp", intervalMs: 60_000 }],
    })),
  });
  const sizes = { a: 1, b: 1, c: 600, d: 600, e: 1 };
  beforeAll(async () => {
    const services = Object.entries(sizes).map(([name, size]) => service(name, size));
    expect((await request(node, "POST", "/api/v1/batch/set-services?replace=true", services)).status).toBe(200);
  });
  interface Shown {
    readonly name: string;
    readonly instances: readonly { readonly id: string }[];
  }

  it("are returned in pages limited by services and instances, with a cursor", async () => {
    const page = async (query: string): Promise<[string[], string | null]> => {
      const { items, next } = (
        await request<{ items: Shown[]; next: string | null }>(node, "GET", `/api/v1/services?${query}`)
      ).body;
      return [items.map(({ name }) => name), next];
    };
    expect(await page("limit=2")).toEqual([["a", "b"], "b"]);
    expect(await page("after=b")).toEqual([["c", "d"], "d"]);
    expect(await page("after=d&limit=1")).toEqual([["e"], null]);
    expect(await page("after=e")).toEqual([[], null]);
    for (const path of ["/api/v1/services/a?limit=1", "/api/v1/prometheus/targets?after=a"]) {
      const { status, body } = await request(node, "GET", path);
      expect([status, body.detail]).toEqual([
        400,
        expect.stringMatching(/^invalid (?:limit|after): got .* expected a known field/),
      ]);
    }
  });

  it("are returned in one reply with limit=0", async () => {
    const { items } = (await request<{ items: Shown[] }>(node, "GET", "/api/v1/services?limit=0")).body;
    expect(Object.fromEntries(items.map(({ name, instances }) => [name, instances.length]))).toEqual(sizes);
    expect(items[3]!.instances[599]!.id).toBe("d-599");
  });
});

describe("a body that is too large", () => {
  const body = `{"k":"${"v".repeat(3 * LIMITS.httpBodyBytesMax)}"}`;
  const headers = { "content-type": "application/json" };
  const refusal = {
    code: "DISTER_ERR_TOO_LARGE",
    detail: `body too large: ${body.length} bytes, expected at most 4194304`,
  };

  it("gets a 413 while the client is still sending: fetch", async () => {
    const response = await fetch(`${node.url}/api/v1/batch/set-keys`, { method: "POST", headers, body });
    expect([response.status, await response.json()]).toMatchObject([413, refusal]);
  });

  it.each([true, false])("gets a 413 while the client is still sending: http with keepAlive %s", async (keepAlive) => {
    const agent = new Agent({ keepAlive });
    const [status, text] = await new Promise<[number | undefined, string]>((resolve, reject) => {
      const call = httpRequest(`${node.url}/api/v1/batch/set-keys`, { method: "POST", headers, agent }, (response) => {
        textOf(response).then((got) => resolve([response.statusCode, got]), reject);
      });
      call.on("error", reject).setHeader("content-length", body.length);
      call.end(body);
    });
    agent.destroy();
    expect([status, JSON.parse(text)]).toMatchObject([413, refusal]);
  });

  it("can be sent completely before the client reads the 413", async () => {
    const socket = connect({ port: Number(new URL(node.url).port), host: "127.0.0.1", allowHalfOpen: true });
    const errors: Error[] = [];
    socket.on("error", (error) => void errors.push(error));
    const head = `POST /api/v1/batch/set-keys HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: ${body.length}\r\n\r\n`;
    socket.write(head + body.slice(0, 1_000));
    const [reply] = await once(socket, "data");
    expect(String(reply)).toMatch(/^HTTP\/1\.1 413 /);
    for (let at = 1_000; at < body.length; at += 1_000_000) {
      await new Promise((resolve) => socket.write(body.slice(at, at + 1_000_000), resolve));
    }
    socket.end();
    await once(socket, "close");
    expect(errors).toEqual([]);
  });

  it("has a lower limit for lists of names", async () => {
    const names = JSON.stringify(["n".repeat(LIMITS.httpSmallBodyBytesMax)]);
    expect((await request(node, "POST", "/api/v1/batch/add-members", `{"addresses":${names}}`)).status).toBe(413);
    expect((await request(node, "POST", "/api/v1/batch/delete-keys", names)).body.code).toBe("DISTER_ERR_INVALID");
  });
});

describe("every call of the API", () => {
  it.each([
    [LIMITS.httpHeadersMax, "Connection: close", 200],
    [LIMITS.httpHeadersMax + 1, "Connection: close", 431],
    [10 * LIMITS.httpHeadersMax, "Connection: close", 431],
    [LIMITS.httpHeadersMax + 1, "Connection: upgrade\r\nUpgrade: websocket", 431],
  ])("with %i headers and %j gets %i, and never loses a header", async (count, connection, status) => {
    const fillers = Array.from({ length: count - 2 }, (_, at) => `h${at}: 1`);
    const head = ["GET /api/v1/services HTTP/1.1", "Host: 127.0.0.1", connection, ...fillers, "", ""];
    expect((await exchange(node.url, head)).status).toBe(status);
  });

  it("rejects unknown parameters without any effect", async () => {
    for (const { method, path } of ALL_CALLS.filter(({ isOriginal }) => !isOriginal)) {
      const reply = await request(
        node,
        method,
        `${path}?cas=1`,
        method === "GET" || method === "DELETE" ? undefined : { refused: "1" },
      );
      expect([method, path, reply.status, reply.body.code]).toEqual([method, path, 400, "DISTER_ERR_INVALID"]);
      expect(reply.body.detail).toMatch(
        /^invalid cas: got "1", expected a known field|^invalid (service|key|from|lease): /,
      );
    }
    expect(node.state.kv("refused")).toBeUndefined();
  });

  it("has headers that protect its replies from other sites and from caches", async () => {
    for (const line of [
      "GET /api/v1/values/large/a HTTP/1.1",
      "GET /api/v1/values/none HTTP/1.1",
      "GET /kv?k=large/a HTTP/1.1",
      "GET /kv?k=none HTTP/1.1",
      "GET /% HTTP/1.1",
      "nonsense",
    ]) {
      const { headers } = await exchange(node.url, [line, "Host: localhost", "Connection: close", "", ""]);
      expect([line, headers["x-content-type-options"], headers["cross-origin-resource-policy"]]).toEqual([
        line,
        "nosniff",
        "same-origin",
      ]);
      expect(headers["cache-control"], line).toBe("no-store");
    }
  });
});
