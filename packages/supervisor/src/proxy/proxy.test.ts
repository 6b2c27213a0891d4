import { once } from "node:events";
import type { RequestListener, ServerResponse } from "node:http";
import { type AddressInfo, createServer as createTcpServer } from "node:net";
import { reservePort, until } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { echo, get, post, setUp, setUpCanary } from "../../test/proxy-stage.ts";
import { HEALTH_PATH, startProxy } from "./proxy.ts";
import { CUT_SPREAD_MS } from "./router.ts";

test("the path and the headers arrive as they were sent, without the hop-by-hop headers", async () => {
  const { call, requests } = await setUp();
  const headers =
    "x-A: 1\r\nX-a: \xe9\r\nConnection: X-Hop, Host\r\nX-Hop: 1\r\nTE: trailers\r\nX-Forwarded-For: a\r\n";
  await call(get("//a/../%2f?b", headers)).gets("200 OK");
  expect(requests[0]!.url).toBe("//a/../%2f?b");
  expect(requests[0]!.rawHeaders.join(" ")).toBe("Host shop x-A 1 X-a \xe9 X-Forwarded-For a Connection close");
});

test.each([
  ["a length and chunks", post("Content-Length: 5\r\nTransfer-Encoding: chunked\r\n", "0\r\n\r\n"), 400],
  ["an unknown coding", post("Transfer-Encoding: gzip, chunked\r\n", "0\r\n\r\n"), 501],
  ["two hosts", get("/", "Host: other\r\n"), 400],
  ["the method CONNECT", "CONNECT shop:443 HTTP/1.1\r\nHost: shop\r\n\r\n", 405],
  ["the path of the health check", get(HEALTH_PATH), 200],
])("the proxy itself answers a request with %s", async (_, bytes, status) => {
  const { call, requests } = await setUp();
  expect(await call(bytes).gets("\r\n")).toContain(`HTTP/1.1 ${status}`);
  expect(requests).toEqual([]);
});

test("a request that a process has read is never repeated, because it may be what has ended the process", async () => {
  const { call, requests } = await setUp((request) => request.socket.destroy());
  for (const bytes of [get(), post()]) await call(bytes).gets("502");
  expect(requests.map(({ method }) => method)).toEqual(["GET", "POST"]);
});

test("a GET whose connection is reset is repeated once, and a POST never", async () => {
  const { call, requests } = await setUp((request) => request.socket.resetAndDestroy());
  for (const bytes of [get(), post()]) await call(bytes).gets("502");
  expect(requests.map(({ method }) => method)).toEqual(["GET", "GET", "POST"]);
});

test.each(["http", "tcp"] as const)(
  "with %s, a refused POST goes to another process with its body",
  async (protocol) => {
    const { call, proxy, programPort } = await setUp(echo, protocol);
    const dead = await reservePort();
    onTestFinished(() => dead.release());
    proxy.route({ kind: "forward", ports: [dead.port, programPort] });
    await call(post()).gets("body");
  },
);

test("interim replies, trailers, and pipelined requests pass in their order", async () => {
  const { call } = await setUp((request, response) => {
    response.writeEarlyHints({ link: "</a.css>; rel=preload" });
    request.resume().on("end", () => {
      response.addTrailers({ "X-Sum": request.trailers["x-sum"] ?? "none" });
      response.write(request.method);
      response.end();
    });
  });
  const upload = post("Expect: 100-continue\r\nTransfer-Encoding: chunked\r\n", "1\r\na\r\n0\r\nX-Sum: 7\r\n\r\n");
  expect(await call(upload + get()).gets("none")).toMatch(/100 Continue.*103 Early.*POST.*X-Sum: 7.*103 Early.*GET/s);
});

test("an early reply to an upload reaches the caller, without a reset", async () => {
  const { call } = await setUp((request, response) => {
    response.writeHead(413).end("too large", () => request.socket.destroy());
  });
  const caller = call(post("Connection: close\r\nContent-Length: 8000000\r\n", "x".repeat(8_000_000)));
  await caller.closed;
  expect([caller.text.slice(0, 12), caller.errorCode]).toEqual(["HTTP/1.1 413", ""]);
});

test("the headers of a stream leave at once, and each side sees when the other breaks off", async () => {
  const { call, requests } = await setUp((_, response) => response.flushHeaders());
  const leaving = call(get());
  await leaving.gets("200 OK");
  leaving.socket.destroy();
  await until(() => requests[0]!.socket.destroyed);
  const staying = call("GET / HTTP/1.0\r\n\r\n");
  await staying.gets("200 OK");
  requests[1]!.socket.resetAndDestroy();
  await staying.closed;
  expect(staying.errorCode).toBe("ECONNRESET");
});

test.each(["http", "tcp"] as const)(
  "with %s, a caller that does not read slows the program down",
  { tags: "slow" },
  async (protocol) => {
    const [chunk, chunkCount] = [Buffer.alloc(1_000_000), 100];
    let writtenCount = 0;
    const writeAll = async (response: ServerResponse): Promise<void> => {
      for (; writtenCount < chunkCount; writtenCount++) if (!response.write(chunk)) await once(response, "drain");
      response.end();
    };
    const { call } = await setUp(
      ({ url }, response) => void (url === "/large" ? writeAll(response) : response.end()),
      protocol,
    );
    const { socket } = call(get("/large", "Connection: close\r\n"));
    socket.removeAllListeners("data").pause();
    // Without backpressure, the program would write more during each of these requests.
    for (let before = -1; writtenCount > before || before === 0;) {
      before = writtenCount;
      for (let count = 0; count < 5; count++) await call(get()).gets("200 OK");
    }
    expect(writtenCount).toBeLessThan(chunkCount / 2);
    await once(socket.resume(), "close");
    expect(socket.bytesRead).toBeGreaterThan(chunk.length * chunkCount);
  },
);

test("with tcp, a caller that has finished sending still gets its reply", async () => {
  const { call, proxy } = await setUp(echo, "tcp");
  const program = createTcpServer({ allowHalfOpen: true }, (socket) =>
    socket.resume().on("end", () => socket.end("all")),
  );
  await once(program.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void program.close());
  proxy.route({ kind: "forward", ports: [(program.address() as AddressInfo).port] });
  const caller = call("question");
  caller.socket.end();
  await caller.gets("all");
});

test("a held POST reaches the next process with its body, or gets 503 at the time limit", async () => {
  const { call, proxy, forward, clock, options } = await setUp();
  const hold = async () => {
    proxy.route({ kind: "hold" });
    const caller = call(post("Expect: 100-continue\r\nContent-Length: 4\r\n"));
    await caller.gets("100 Continue");
    return caller;
  };
  const served = await hold();
  forward();
  await served.gets("body");
  const late = await hold();
  clock.advance(options.holdMs);
  await late.gets("503 Service Unavailable");
});

test("a WebSocket gets a tunnel that outlasts a drain and the closing of the proxy, but h2c and an upgrade with a body are ordinary requests", async () => {
  const { call, program, proxy, programPort, clock } = await setUp();
  program.on("upgrade", (_, socket) => {
    socket.write("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\nhello ");
    socket.on("error", () => {}).pipe(socket);
  });
  const upgrade = (protocol: string) => `Connection: Upgrade\r\nUpgrade: ${protocol}\r\n`;
  const last = "Connection: close\r\n";
  await call(get("/", last + upgrade("h2c"))).gets("200 OK");
  await call(post(`${last}${upgrade("websocket")}Content-Length: 4\r\n`)).gets("body");
  const caller = call(`${get("/", upgrade("websocket"))}early`);
  await caller.gets("hello early");
  proxy.route({ kind: "hold" });
  await Promise.all([proxy.drain(programPort, 1_000), proxy.close(1_000)]);
  caller.socket.write("goodbye");
  await caller.gets("goodbye");
  proxy.disconnect(programPort);
  clock.advance(CUT_SPREAD_MS);
  await caller.closed;
});

test("the route refuse closes the port, and a later route opens it again", async () => {
  const { call, proxy, forward, options } = await setUp();
  await expect(startProxy(options)).rejects.toMatchObject({ code: "EADDRINUSE" });
  const errorOfCall = async () => {
    const caller = call(get("/", "Connection: close\r\n"));
    await caller.closed;
    return caller.errorCode;
  };
  proxy.route({ kind: "refuse" });
  await expect.poll(errorOfCall).toBe("ECONNREFUSED");
  forward();
  await expect.poll(errorOfCall).toBe("");
});

test("closing serves the connections in the backlog, also those that send their request later", async () => {
  const { call, proxy } = await setUp();
  const callers = Array.from({ length: 30 }, () => call(""));
  const closed = proxy.close(60_000);
  await until(async () => {
    const probe = call(get(HEALTH_PATH, "Connection: close\r\n"));
    await probe.closed;
    return probe.errorCode === "ECONNREFUSED";
  });
  for (const { socket } of callers) socket.write(post());
  await Promise.all([closed, ...callers.map((caller) => caller.closed)]);
  for (const { text } of callers) expect(text).toMatch(/200 OK.*Connection: close.*body/s);
});

test.each<[string, RequestListener]>([
  ["answers with 500", (_request, response) => response.writeHead(500).end("broken")],
  ["streams an error without an end", (_request, response) => response.writeHead(503).write("broken")],
  ["closes the connection", (request) => request.socket.destroy()],
  ["does not speak HTTP", (request) => request.socket.end("broken\r\n\r\n")],
  ["lacks the asset", (_request, response) => response.writeHead(404).end("broken")],
])("an old process answers a GET whose canary %s", async (_name, handle) => {
  const { call, canary } = await setUpCanary(handle);
  const caller = call(get("/app.3f9a.js?v=1"));
  await until(() => canary.requests.length > 0);
  expect(await caller.gets("from the old version")).not.toContain("broken");
  await until(() => canary.requests.every(({ socket }) => socket.destroyed));
});

test("the preview port reaches only the canary, counts nothing, and closes with the trial", async () => {
  const { proxy, forward } = await setUpCanary((_request, response) => response.writeHead(500).end());
  const url = `http://127.0.0.1:${await until(() => proxy.observed().previewPort)}`;
  expect((await fetch(url, { headers: { connection: "close" } })).status).toBe(500);
  expect(proxy.report().judged!.new.requests).toBe(0);
  forward();
  await expect.poll(() => fetch(url, { headers: { connection: "close" } }).catch(() => "refused")).toBe("refused");
});

test("a poll of socket.io from an old page stays with the old version, which knows its session", async () => {
  const { call } = await setUpCanary((_request, response) => response.writeHead(400).end());
  const poll = get("/socket.io/?EIO=4&transport=polling&sid=a", "Sec-Fetch-Site: same-origin\r\n");
  expect(await call(poll).gets("HTTP/1.1")).toContain("200 OK");
});

test("a proxy does not start with a trusted peer that is no address", async () => {
  const { options } = await setUp();
  await expect(startProxy({ ...options, trustedPeers: ["shop"] })).rejects.toMatchObject({
    code: "ERR_INVALID_ADDRESS",
  });
});

test("a crash of the new version is counted", async () => {
  const { proxy, judged } = await setUpCanary(() => {});
  proxy.checked(true, true, true);
  expect(judged().processes).toEqual({ checks: 1, crashes: 1 });
});
