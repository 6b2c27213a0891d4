// Attacks a port at 127.0.0.1 from a process of its own: `node attacker.ts PORT NAME`. It prints a line when the attack has had
// its full strength for a few seconds, and goes on until it is killed.

import { connect, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

interface Attack {
  readonly connectionCount: number;
  /** What each connection sends first. */
  readonly first: string;
  /** What it then sends again and again: as fast as possible, or with pauses. */
  readonly repeated?: string;
  readonly pauseMs?: number;
  /** Whether it reads what it gets. */
  readonly reads?: boolean;
}

const head = (line: string, headers = ""): string => `${line} HTTP/1.1\r\nHost: shop\r\n${headers}\r\n`;
const padding = (bytes: number): string => `A: ${"a".repeat(bytes)}\r\n`;
const UPGRADE = "Connection: Upgrade\r\nUpgrade: websocket\r\n";
const CHUNKED = "Transfer-Encoding: chunked\r\n";
const ENDLESS = "Content-Length: 999999999999\r\n";
const BLOCK = "x".repeat(65_536);
/** More connections than the proxy takes. */
const FLOOD = 10_000;
const OPENED_AT_ONCE = 50;
/** An attack opens no further connections after this time. It has then saturated its target, as pipelined requests do with nginx. */
const OPENING_MS_MAX = 45_000;
const FULL_STRENGTH_MS = 3_000;

export const ATTACKS: Readonly<Record<string, Attack>> = {
  "65,000 spaces in Connection": {
    connectionCount: 20,
    first: "",
    repeated: head("GET /", `Connection: a${" ".repeat(65_000)}b\r\n`),
    reads: true,
  },
  "requests with 16,000 headers behind a slow one": {
    connectionCount: 1_000,
    first: head("GET /never"),
    repeated: head("GET /", "a:\r\n".repeat(16_000)),
  },
  "unanswered requests with 1,000 headers": {
    connectionCount: FLOOD,
    first: head("GET /never", "a:\r\n".repeat(1_000)),
  },
  "unanswered requests with 15 kB of headers": { connectionCount: FLOOD, first: head("GET /never", padding(15_000)) },
  // nginx refuses the large heads of other attacks, and passes these three on.
  "plain unanswered requests": { connectionCount: FLOOD, first: head("GET /never") },
  "plain unanswered requests with 7 kB of headers": {
    connectionCount: FLOOD,
    first: head("GET /never", padding(7_000)),
  },
  "plain WebSockets": { connectionCount: FLOOD, first: head("GET /", UPGRADE), reads: true },
  "pipelined requests whose replies are not read": {
    connectionCount: 100,
    first: "",
    repeated: head("GET /.dister/health").repeat(1_000),
  },
  "a few pipelined requests on each of many connections": {
    connectionCount: 7_000,
    first: "",
    repeated: head("GET /.dister/health").repeat(75),
    pauseMs: 5_000,
    reads: true,
  },
  "streams of events with stray bytes": {
    connectionCount: 4_000,
    first: head("GET /events") + "x".repeat(16_000),
    reads: true,
  },
  "idle connections": { connectionCount: FLOOD, first: "" },
  "heads that trickle in": { connectionCount: FLOOD, first: "GET / HTTP/1.1\r\nA: ", repeated: "a", pauseMs: 1_000 },
  "large heads without an end": { connectionCount: FLOOD, first: `GET / HTTP/1.1\r\n${padding(60_000)}` },
  "empty lines": { connectionCount: 100, first: "", repeated: "\r\n".repeat(30_000) },
  "bytes that are not HTTP": { connectionCount: FLOOD, first: `\x16\x03\x01${"\0\n".repeat(1_000)}` },
  "bodies that trickle in": {
    connectionCount: FLOOD,
    first: head("POST /sink", ENDLESS),
    repeated: "a",
    pauseMs: 1_000,
  },
  "endless uploads": { connectionCount: 20, first: head("POST /sink", ENDLESS), repeated: BLOCK },
  "uploads that the program does not read": {
    connectionCount: 600,
    first: head("POST /never", ENDLESS),
    repeated: BLOCK,
  },
  "chunks of one byte": {
    connectionCount: 100,
    first: head("POST /sink", CHUNKED),
    repeated: "1\r\na\r\n".repeat(10_000),
  },
  "large trailers": { connectionCount: 4_000, first: `${head("POST /never", CHUNKED)}0\r\n${padding(60_000)}\r\n` },
  "downloads that are not read": { connectionCount: 1_000, first: head("GET /download") },
  "WebSockets with large heads": {
    connectionCount: FLOOD,
    first: head("GET /", UPGRADE + padding(30_000)),
    reads: true,
  },
  "WebSockets that send and do not read": { connectionCount: 300, first: head("GET /", UPGRADE), repeated: BLOCK },
};

function repeat(socket: Socket, bytes: Buffer, pauseMs: number): void {
  socket.write(bytes, (error) => error || setTimeout(() => repeat(socket, bytes, pauseMs), pauseMs));
}

async function attack(port: number, { connectionCount, first, repeated, pauseMs = 0, reads }: Attack): Promise<void> {
  const firstBytes = Buffer.from(first, "latin1");
  const repeatedBytes = repeated && Buffer.from(repeated, "latin1");
  const open = (): Promise<unknown> => {
    const socket = connect(port, "127.0.0.1").on("error", () => {});
    socket.write(firstBytes);
    if (repeatedBytes) repeat(socket, repeatedBytes, pauseMs);
    if (reads) socket.resume();
    return new Promise((resolve) => socket.on("connect", resolve).on("close", resolve));
  };
  for (let count = 0; count < connectionCount && performance.now() < OPENING_MS_MAX; count += OPENED_AT_ONCE) {
    await Promise.all(Array.from({ length: Math.min(OPENED_AT_ONCE, connectionCount - count) }, open));
    // The proxy accepts connections in their order, so this keeps the attack from merely filling the queue of the system.
    await fetch(`http://127.0.0.1:${port}/.dister/health`, { headers: { connection: "close" } }).catch(() => {});
  }
  await sleep(FULL_STRENGTH_MS);
  console.log("full strength");
}

if (import.meta.filename === process.argv[1]) await attack(Number(process.argv[2]), ATTACKS[process.argv[3]!]!);
