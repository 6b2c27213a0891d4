import { AsyncLocalStorage } from "node:async_hooks";
import cluster from "node:cluster";
import { randomUUID } from "node:crypto";
import { createSocket, type SocketType } from "node:dgram";
import { readFileSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import type { Agent } from "node:http";
import { hostname, networkInterfaces } from "node:os";
import { basename, dirname } from "node:path";
import { performance } from "node:perf_hooks";
import { finished } from "node:stream";
// The timers are imported, because the tests of an application may replace the global ones.
import { clearInterval, clearTimeout, setImmediate, setInterval, setTimeout } from "node:timers";
import { decodeText } from "@dister/model/text";
import { isDisterError } from "@dister/types";
import { isLoopback } from "@dister/types/internal/addresses";
import { assertPrivatePath, readPrivateFile, replaceFile } from "@dister/types/internal/files";
import WebSocket from "ws";
import { apiFetch } from "./api-fetch.ts";
import type { CallParts } from "./caller.ts";
import { directFetch } from "./direct-fetch.ts";
import { FallbackTransport, type Link } from "./fallback-transport.ts";
import type { Platform, Socket, SocketListener } from "./platform.ts";
import { openTransport } from "./socket-transport.ts";
import { onStopSignal } from "./stop-signals.ts";
import { findSupervision } from "./supervision.ts";
import type { Transport } from "./transport.ts";
import { localTrustFile, readFallback, type Trust, VerifyingAgent, verifiedFetch } from "./verified-node.ts";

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
  fetch: directFetch,
  apiFetch,
  showsRedirects: true,
  programName: () => `${basename(process.argv[1] ?? "node")}@${hostname()}`,
  uniqueId: () => randomUUID(),
  afterTurn: (run) => void setImmediate(run),
  keepAlive() {
    const timer = setInterval(() => undefined, DAY_MS);
    return () => clearInterval(timer);
  },
  openSocket(url, protocol, listener, trustFile) {
    const agent = trustFile === undefined ? (this.socketAgent as Agent | undefined) : new VerifyingAgent(trustFile);
    return openSocket(url, protocol, listener, agent);
  },
  localTrustFile,
  verifiedFetch,
  readFile: (path, options) => (options?.isPrivate ? readPrivateFile(path) : decodeText(readFileSync(path), path)),
  writeFile: writePrivately,
  // Of the characters that Windows forbids in a file name, `encodeURIComponent` leaves only the asterisk.
  ...(process.platform === "win32" && {
    fileNameOf: (text: string) => encodeURIComponent(text).replaceAll("*", "%2A"),
  }),
  localAddress: async (host, isIpv4Only) =>
    (await routeTo(host, "udp4")) ?? (isIpv4Only ? undefined : routeTo(host, "udp6")),
  ownAddresses() {
    try {
      return Object.values(networkInterfaces()).flatMap((addresses = []) => addresses.map(({ address }) => address));
    } catch {
      // A sandbox can forbid listing the interfaces.
      return [];
    }
  },
  onStopSignal,
  clusterWorker: () => cluster.worker?.id,
  onBodyEnd(body, listener) {
    try {
      // `finished` also accepts a web stream, and does not read it.
      finished(body as unknown as NodeJS.ReadableStream, listener);
    } catch {
      // This runtime cannot observe a web stream without reading it.
      listener();
    }
  },
  warn: (message) => process.emitWarning(message, "DisterWarning"),
  supervision: findSupervision,
  enclosingLocks: new AsyncLocalStorage(),
};

/** Wraps a transport so that it falls back to the servers, if its only URL is the verified node of this machine. */
export function withFallback(
  transport: Transport,
  { settings, platform, tasks }: Omit<CallParts, "caller">,
): Transport {
  const localUrl = settings.urls[0]!;
  const keyFile = settings.trustFiles.get(localUrl);
  if (settings.urls.length > 1 || !keyFile || !isLoopback(new URL(localUrl).hostname)) return transport;
  const linkTo = (url: string, trust: Trust): Link => {
    const open: Platform["openSocket"] = (to, protocol, listener) =>
      openSocket(to, protocol, listener, new VerifyingAgent(trust));
    const fetches = new Map([[url, verifiedFetch(trust)]]);
    return { url, transport: openTransport({ ...platform, openSocket: open }, { ...settings, fetches }) };
  };
  const servers = (): Link[] => {
    const fallback = readFallback(keyFile);
    const links = fallback?.urls.map((url) => linkTo(url, fallback)) ?? [];
    // Rotate the list randomly, so that programs spread over the servers.
    return [...links.splice(Math.floor(platform.rng.next() * links.length)), ...links];
  };
  const report = (error: Error): void => tasks.report(error);
  return new FallbackTransport({ url: localUrl, transport }, { clock: platform.clock, servers, report });
}

async function writePrivately(path: string, text: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  assertPrivatePath(dirname(path));
  // Several processes may share the directory.
  await replaceFile(path, text, { mode: 0o600, isShared: true });
}

function openSocket(url: string, protocol: string, listener: SocketListener, agent: Agent | undefined): Socket {
  const socket = new WebSocket(url, protocol, {
    perMessageDeflate: false,
    ...(agent && { agent }),
    finishRequest: (request) => void request.on("socket", (connection) => connection.unref()).end(),
  });
  socket.on("upgrade", (response) => {
    // Add the `data` listener only after `ws` has started reading, because adding a listener starts the flow of data.
    socket.once("open", () => {
      response.socket.on("data", () => listener.progressed());
      listener.opened();
    });
  });
  socket.on("unexpected-response", (_request, { statusCode = 0 }) => {
    // 502 to 504 come from a proxy whose node is down. Any other status means that WebSockets are refused.
    listener.closed(`status ${statusCode}`, statusCode < 502 || statusCode > 504);
  });
  socket.on("message", (data: Buffer) => listener.received(data.toString()));
  socket.on("error", (error: NodeJS.ErrnoException) => {
    listener.closed(
      isDisterError(error) ? String(error.details["reason"]) : (error.code ?? error.message),
      false,
      error,
    );
  });
  socket.on("close", () => listener.closed("connection closed", false));
  return { send: (frame) => socket.send(frame), close: () => socket.terminate() };
}

/** Returns the local address on the route to a host. Connecting a UDP socket selects the route without sending anything. */
function routeTo(host: string, type: SocketType): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket(type);
    const end = (error?: Error): void => {
      resolve(error ? undefined : socket.address().address);
      socket.close();
    };
    // Bind exclusively, because the workers of `node:cluster` would otherwise share one socket through the primary.
    socket.once("error", end).bind({ exclusive: true }, () => socket.connect(1, host, end));
  });
}
