import { once } from "node:events";
import { setImmediate } from "node:timers/promises";
import { LIMITS } from "@dister/types";
import { afterAll, afterEach, beforeAll, expect, it, vi } from "vitest";
import { DirectKv } from "../src/api/direct-kv.ts";
import { MemoryCluster, request, type TestNode } from "./memory-cluster.ts";
import { exchange, jsonOf, RawConnection, type RawReply } from "./raw-http.ts";

let cluster: MemoryCluster;
let node: TestNode;
beforeAll(async () => {
  cluster = new MemoryCluster();
  [node] = (await cluster.found(1)) as [TestNode];
  await request(node, "POST", "/kv", { known: "1", large: "x".repeat(100_000), é: "2" });
});
afterEach(() => vi.restoreAllMocks());
afterAll(() => cluster.close());

/** A request that a browser sent itself is allowed, and always handled by the routes. */
const ROUTED = "Sec-Fetch-Site: none";

function textOf(first: string, body = "", headers: readonly string[] = [HOST]): string {
  const typed = body === "" ? [] : ["Content-Type: application/json", `Content-Length: ${Buffer.byteLength(body)}`];
  return [`${first} HTTP/1.1`, ...typed, ...headers, "", body].join("\r\n");
}

/** A request that closes its connection is always parsed by `node:http`. */
function send(first: string, body: string, headers: readonly string[]): Promise<RawReply> {
  return exchange(node.url, [textOf(first, body, [...headers, "Connection: close"])]);
}

const HOST = "Host: localhost";
const CASES: [first: string, body?: string, header?: string][] = [
  ["GET /kv?k=known"],
  ["GET /kv?k=known&consistency=local"],
  ["GET /kv?k=missing"],
  ["GET /kv?k=large"],
  ["GET /kv?k="],
  ["GET /kv?k=%C3%A9"],
  ["GET /kv?k=known&meta=1"],
  ["GET /kv?k=known&consistency=strong"],
  ["POST /kv", `{"a":"1"}`],
  ["PUT /kv", ` { "a" : "\\u00e9\\n" , "b" : "" } `],
  ["POST /kv", `{"a":"1","a":"2"}`],
  ["POST /kv", `{}`],
  ["POST /kv", `[]`],
  ["POST /kv", `"a"`],
  ["POST /kv", `{"a":1}`],
  ["POST /kv", `{"a":{"b":"c"}}`],
  ["POST /kv", `{"a":"1"`],
  ["POST /kv", `{"a":"\\ud800"}`],
  ["POST /kv", `{"":"1"}`],
  ["POST /kv", `{"${"k".repeat(LIMITS.keyBytesMax + 1)}":"1"}`],
  ["POST /kv", `{"a":"${"x".repeat(20_000)}"}`],
  ["POST /kv", "[".repeat(20)],
  ["POST /kv", `{"a":"1"}`, "X-Request-Id: mine"],
  ["POST /kv", `{"a":"1"}`, `X-Request-Id: ${"x".repeat(129)}`],
  ["POST /kv", `{"a":"1"}`, "X-Request-Id: é"],
  ["POST /kv", `{"a":"1"}`, "Authorization: Bearer wrong"],
  ["POST /kv", `{"a":"1"}`, "Origin: http://evil.invalid"],
  ["POST /kv?x=1", `{"a":"1"}`],
  ["GET /kv?k=known", "", "Host: evil.invalid"],
];

it.each(CASES)("%s %s has the same reply with and without the routes", async (first, body = "", header = HOST) => {
  const all = header.startsWith("Host") ? [header] : [HOST, header];
  const [direct, routed] = [await send(first, body, all), await send(first, body, [...all, ROUTED])];
  expect(comparable(direct)).toEqual(comparable(routed));
  const [plain] = await new RawConnection(node.url).send(textOf(first, body, all));
  expect(comparable(plain!)).toEqual(comparable(routed));
});

it("a connection skips node:http until its first other request, and small keys always skip the routes", async () => {
  const [parsed, answered] = [vi.spyOn(DirectKv.prototype, "handle"), vi.spyOn(DirectKv.prototype, "answer")];
  const connection = new RawConnection(node.url);
  const counts = async (first: string, body?: string): Promise<number[]> => {
    const [reply] = await connection.send(textOf(first, body));
    expect(reply).toMatchObject({ status: 200, headers: { connection: "keep-alive", "keep-alive": "timeout=72" } });
    return [parsed.mock.calls.length, answered.mock.calls.length];
  };
  expect(await counts("GET /kv?k=known")).toEqual([0, 1]);
  expect(await counts("POST /kv", `{"a":"1"}`)).toEqual([0, 2]);
  expect(await counts("GET /service")).toEqual([1, 2]);
  expect(await counts("POST /kv", `{"a":"1"}`)).toEqual([2, 3]);
});

it("each request of a connection is checked with its own token", async () => {
  const connection = new RawConnection(node.url);
  const statuses: number[] = [];
  for (const headers of [[HOST], [HOST, "Authorization: Bearer wrong"], [HOST]]) {
    statuses.push((await connection.send(textOf("GET /kv?k=known", "", headers)))[0]!.status);
  }
  expect(statuses).toEqual([200, 401, 200]);
});

it("two requests are answered once and in order, wherever their bytes are divided", async () => {
  for (let cut = 1; ; cut++) {
    const text = textOf("POST /kv", `{"cut":"${cut}"}`) + textOf("GET /kv?k=cut&meta=1");
    if (cut === text.length) return;
    const connection = new RawConnection(node.url);
    await connection.send(textOf("GET /kv?k=known"));
    connection.socket.write(text.slice(0, cut));
    // The node is in this process: it has read the first part two turns later.
    for (let turn = 0; turn < 2; turn++) await setImmediate();
    const replies = await connection.send(text.slice(cut), 2);
    expect(replies.map((reply) => jsonOf(reply).data)).toMatchObject([
      { changed: 1 },
      { value: `${cut}`, version: cut },
    ]);
    connection.socket.destroy();
  }
});

it("a read that arrives during a write of its connection waits for it", async () => {
  const [connection, other] = [new RawConnection(node.url), new RawConnection(node.url)];
  const resume = await new Promise<() => void>((resolve) => {
    vi.spyOn(DirectKv.prototype, "answer").mockImplementationOnce(async function (this: DirectKv, ...given) {
      resolve(() => void this.answer(...given));
    });
    connection.socket.write(textOf("POST /kv", `{"held":"1"}`));
  });
  const replies = connection.send(textOf("GET /kv?k=held&consistency=local"), 2);
  // After this round trip, the node has received the read.
  await other.send(textOf("GET /kv?k=known"));
  resume();
  expect((await replies).map((reply) => jsonOf(reply).data)).toMatchObject([{ changed: 1 }, "1"]);
});

it("a client that has closed its side of the connection gets its reply", async () => {
  const connection = new RawConnection(node.url);
  const replies = connection.send(textOf("POST /kv", `{"a":"1"}`));
  await once(connection.socket.end(), "close");
  expect(await replies).toMatchObject([{ status: 200 }]);
});

/** Without the values that differ between two equal requests. */
function comparable({ status, headers, body }: RawReply): object {
  const {
    date: _date,
    "x-dister-logid": logId,
    "content-length": _length,
    connection: _connection,
    "keep-alive": _keepAlive,
    ...others
  } = headers;
  return { status, others, hasLogId: logId !== undefined, body: body.replace(/"logid":\d+/, '"logid":0') };
}
