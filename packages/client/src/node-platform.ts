import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { hostname } from "node:os";
import { basename } from "node:path";
import { performance } from "node:perf_hooks";
// Not the global timers, which the tests of an application can replace.
import { clearInterval, clearTimeout, setImmediate, setInterval, setTimeout } from "node:timers";
import WebSocket from "ws";
import type { Platform, Socket, SocketListener } from "./platform.ts";

const DAY_MS = 86_400_000;

export const platform: Platform = {
  clock: {
    nowMs: () => performance.now(),
    wallMs: () => Date.now(),
    setTimer(delayMs, fire) {
      const timer = setTimeout(fire, delayMs).unref();
      return { cancel: () => clearTimeout(timer) };
    },
  },
  rng: { next: () => Math.random() },
  env: process.env,
  // Resolved at each call, because a program can replace it.
  fetch: (input, init) => globalThis.fetch(input, init),
  showsRedirects: true,
  programName: () => `${basename(process.argv[1] ?? "node")}@${hostname()}`,
  uniqueId: () => randomUUID(),
  afterTurn: (run) => void setImmediate(run),
  keepAlive() {
    const timer = setInterval(() => undefined, DAY_MS);
    return () => clearInterval(timer);
  },
  openSocket,
  readFile: (path) => readFileSync(path, "utf8"),
  warn: (message) => process.emitWarning(message, "DisterWarning"),
};

function openSocket(url: string, protocol: string, listener: SocketListener): Socket {
  const socket = new WebSocket(url, protocol, {
    perMessageDeflate: false,
    finishRequest: (request) => void request.on("socket", (connection) => connection.unref()).end(),
  });
  socket.on("upgrade", (response) => {
    // Not before `ws` reads the connection, because a listener starts the flow of data.
    socket.once("open", () => {
      response.socket.on("data", () => listener.progressed());
      listener.opened();
    });
  });
  socket.on("unexpected-response", (_request, { statusCode = 0 }) => {
    // With these, a proxy reports that its node is down.
    listener.closed(`status ${statusCode}`, statusCode < 502 || statusCode > 504);
  });
  socket.on("message", (data: Buffer) => listener.received(data.toString()));
  socket.on("error", (error: NodeJS.ErrnoException) => listener.closed(error.code ?? error.message, false));
  socket.on("close", () => listener.closed("connection closed", false));
  return { send: (frame) => socket.send(frame), close: () => socket.terminate() };
}
