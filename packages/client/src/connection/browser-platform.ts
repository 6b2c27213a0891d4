import type { Platform, Socket, SocketListener } from "./platform.ts";
import type { Transport } from "./transport.ts";

export const platform: Platform = {
  clock: {
    nowMs: () => performance.now(),
    wallMs: () => Date.now(),
    setTimer(delayMs, fire) {
      const timer = setTimeout(fire, delayMs);
      return { cancel: () => clearTimeout(timer) };
    },
  },
  rng: { next: () => Math.random() },
  env: {},
  fetch: (input, init) => globalThis.fetch(input, init),
  showsRedirects: false,
  programName: () => "browser",
  // Browsers support randomUUID only in secure contexts.
  uniqueId: () =>
    Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => byte.toString(16).padStart(2, "0")).join(""),
  // Use a microtask and not a timer, because browsers delay the timers of hidden pages.
  afterTurn: (run) => queueMicrotask(run),
  keepAlive: () => () => undefined,
  openSocket,
  readFile() {
    throw new Error("a browser has no files");
  },
  writeFile: () => Promise.reject(new Error("a browser has no files")),
  localAddress: async () => undefined,
  ownAddresses: () => [],
  onStopSignal: () => () => undefined,
  warn: (message) => console.warn(`dister: ${message}`),
};

function openSocket(url: string, protocol: string, listener: SocketListener): Socket {
  const socket = new WebSocket(url, protocol);
  let wasOpen = false;
  socket.addEventListener("open", () => {
    wasOpen = true;
    listener.opened();
  });
  socket.addEventListener("message", ({ data }) => listener.received(String(data)));
  // Browsers do not report why a connection has failed.
  socket.addEventListener("error", () => listener.closed("connection failed", !wasOpen));
  socket.addEventListener("close", () => listener.closed("connection closed", !wasOpen));
  return socket;
}

/** Returns the transport unchanged, because a browser has no local node to fall back from. */
export const withFallback = (transport: Transport, _parts: unknown): Transport => transport;
