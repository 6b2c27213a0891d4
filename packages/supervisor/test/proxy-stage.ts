// A real proxy in front of a real HTTP server, with callers that write raw bytes, on a clock that the test moves.

import { once } from "node:events";
import { createServer, type IncomingMessage, type RequestListener } from "node:http";
import { type AddressInfo, connect, type Socket } from "node:net";
import { ManualClock } from "@dister/testing";
import { reservePort, until } from "@dister/testing/internal";
import { onTestFinished } from "vitest";
import { type ProxyOptions, startProxy } from "../src/index.ts";
import { JUDGING } from "./stage.ts";

export const get = (path = "/", headers = "") => `GET ${path} HTTP/1.1\r\nHost: shop\r\n${headers}\r\n`;
export const post = (headers = "Content-Length: 4\r\n", body = "body") =>
  `POST / HTTP/1.1\r\nHost: shop\r\n${headers}\r\n${body}`;
export const echo: RequestListener = (request, response) => void request.pipe(response);

/** Starts a program, and a proxy that forwards to it. */
export async function setUp(
  handle: RequestListener = echo,
  protocol: ProxyOptions["protocol"] = "http",
  limits?: ProxyOptions["limits"],
) {
  const requests: IncomingMessage[] = [];
  const program = createServer({ keepAliveTimeout: 0, maxHeaderSize: 100_000 }, handle).on("request", (request) =>
    requests.push(request),
  );
  program.maxHeadersCount = 0;
  await once(program.listen(0, "127.0.0.1"), "listening");
  const programPort = (program.address() as AddressInfo).port;
  const reserved = await reservePort();
  const { port } = reserved;
  const clock = new ManualClock();
  const logged: string[] = [];
  const health = { isHealthy: true };
  const options = {
    protocol,
    hosts: ["127.0.0.1"],
    port,
    trustedPeers: [],
    holdMs: 500,
    limits,
    isHealthy: () => health.isHealthy,
    log: (line: string) => void logged.push(line),
  };
  const proxy = await startProxy(options, clock);
  const forward = () => proxy.route({ kind: "forward", ports: [programPort] });
  forward();
  const sockets: Socket[] = [];
  onTestFinished(async () => {
    for (const socket of sockets) socket.destroy();
    program.close().closeAllConnections();
    await proxy.close(0);
    reserved.release();
  });
  const call = (bytes: string) => {
    const socket = connect(port, "127.0.0.1");
    sockets.push(socket);
    const caller = {
      socket,
      text: "",
      errorCode: "",
      gets: (part: string) =>
        until(
          () => caller.text.includes(part) && caller.text,
          () => caller.text,
        ),
      closed: new Promise((resolve) => socket.on("close", resolve)),
    };
    socket.on("data", (chunk) => Object.assign(caller, { text: caller.text + chunk.toString("latin1") }));
    socket.on("error", (error: NodeJS.ErrnoException) => Object.assign(caller, { errorCode: error.code }));
    socket.write(bytes, "latin1");
    return caller;
  };
  return { proxy, options, clock, program, programPort, requests, forward, call, logged, health };
}

/** Adds a process of a new version, to which the proxy has switched. */
export async function setUpCanary(handle: RequestListener) {
  const parts = await setUp((_request, response) => response.end("from the old version"));
  const canary = await setUp(handle);
  const [oldPorts, newPorts] = [[parts.programPort], [canary.programPort]];
  const rules = { ...JUDGING, responseTimeoutMs: 1_000, hasPreview: true };
  const pair = { ...rules, oldPorts, newPorts, judgedPorts: newPorts, share: 1 };
  parts.proxy.route({ kind: "forward", ports: newPorts, pair });
  return { ...parts, canary, judged: () => parts.proxy.report().judged! };
}
