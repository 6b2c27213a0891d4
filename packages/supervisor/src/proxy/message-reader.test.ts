import { createServer } from "node:http";
import { Duplex } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";
import { SeededRng } from "@dister/testing";
import { sampleSize } from "@dister/testing/internal";
import { expect, test } from "vitest";
import { lastHeader, nextBytes, requestText } from "./headers.ts";
import { BadMessage, parseRequest } from "./message-head.ts";
import { HEAD_LIMITS, MessageReader } from "./message-reader.ts";

const STREAM = [
  "POST /a HTTP/1.1\r\nHost: shop\r\nContent-Length: 5\r\n\r\nhello",
  "POST /b HTTP/1.1\r\nHost: shop\r\nTransfer-Encoding: chunked\r\n\r\n2;a=b\r\nab\r\nA\r\n0123456789\r\n0\r\nX-Sum: 7\r\n\r\n",
  "\r\nGET /c HTTP/1.0\r\n\r\n",
].join("");
const HOSTILE = ["\r", "\n", "\r\n", " ", "\t", "\0", "\x0b", "\xa0", ":", ";", ",", "0", "f", "-", '"'];
const HOSTILE_LINES = ["\r\nContent-Length: 3", "\r\nTransfer-Encoding: chunked", "\r\nConnection: content-length"];

/** Reads a stream in pieces. Returns its complete requests, what a program would get of them, and the status of a refusal. */
function read(text: string, pieceBytes = text.length) {
  const reader = new MessageReader("strict");
  const requests: { seen: string; forwarded: string }[] = [];
  let open: { name: string; head: string; isChunked: boolean; parts: Buffer[] } | undefined;
  const step = (): void => {
    const lines = open === undefined ? reader.readLines() : undefined;
    if (lines !== undefined && lines.length > 0) {
      const head = parseRequest(lines);
      reader.startBody(head.framing);
      const name = `${head.method} ${head.target}`;
      open = {
        name,
        head: requestText(head, undefined) + lastHeader("close"),
        isChunked: head.framing === "chunked",
        parts: [],
      };
    }
    open?.parts.push(reader.readBody());
    if (open === undefined || !reader.isBodyComplete) return;
    const body = Buffer.concat(open.parts);
    const whole = Object.assign(new MessageReader("strict"), {
      readBody: () => body,
      takeTrailers: () => reader.takeTrailers(),
    });
    const forwarded = nextBytes(open.head, whole, open.isChunked).toString("latin1");
    requests.push({ seen: `${open.name} ${body.toString("latin1")}`, forwarded });
    open = undefined;
  };
  try {
    for (let at = 0; at < text.length; at += pieceBytes) {
      reader.push(Buffer.from(text.slice(at, at + pieceBytes), "latin1"));
      while (!reader.needsBytes) step();
    }
    return { requests, heldBytes: reader.heldBytes };
  } catch (error) {
    if (!(error instanceof BadMessage)) throw error;
    return { requests, status: error.status };
  }
}

/** Returns the complete requests that the parser of Node.js finds in a stream. */
async function readByNode(text: string): Promise<string[]> {
  const seen: string[] = [];
  const server = createServer({ requireHostHeader: false }, (request) => {
    let body = "";
    request.on("data", (bytes: Buffer) => (body += bytes.toString("latin1")));
    request.on("end", () => seen.push(`${request.method} ${request.url} ${body}`));
  });
  const socket = new Duplex({ read() {}, write: (_bytes, _encoding, done) => done() });
  server.on("clientError", () => {}).emit("connection", socket);
  socket.push(Buffer.from(text, "latin1"));
  await nextTurn();
  socket.destroy();
  return seen;
}

test("requests are read alike wherever the stream is split, and nothing stays in the reader", () => {
  for (let pieceBytes = 1; pieceBytes <= STREAM.length; pieceBytes++) {
    const { requests, heldBytes } = read(STREAM, pieceBytes);
    expect(requests.map(({ seen }) => seen)).toEqual(["POST /a hello", "POST /b ab0123456789", "GET /c "]);
    expect([requests[1]!.forwarded.endsWith("0\r\nX-Sum: 7\r\n\r\n"), heldBytes]).toEqual([true, 0]);
  }
});

test.for([
  ["a line without CR", "GET / HTTP/1.0\n\n", 400],
  ["an endless line", `GET /${"a".repeat(HEAD_LIMITS.bytes)}`, 431],
  ["too many bytes", `GET / HTTP/1.0\r\n${`A: ${"a".repeat(100)}\r\n`.repeat(700)}\r\n`, 431],
  ["too many headers", `GET / HTTP/1.0\r\n${"A:\r\n".repeat(HEAD_LIMITS.lineCount)}\r\n`, 431],
  ["a chunk that is too long", STREAM.replace("\r\nab\r\n", "\r\nabc\r\n"), 400],
  ["a chunk with an endless extension", STREAM.replace("a=b", "a".repeat(5_000)), 400],
  ["a chunk with a line feed in its extension", STREAM.replace("a=b", "a\nb"), 400],
  ["a chunk whose size overflows", STREAM.replace("2;", "10000000000000002;"), 400],
  ["too many trailers", STREAM.replace("X-Sum: 7\r\n", "A:\r\n".repeat(2_000)), 431],
] as const)("a request with %s is refused", ([, text, status]) => {
  expect([read(text).status, read(text, 7).status]).toEqual([status, status]);
});

test("a flood of tiny chunks is decoded a part at a time", () => {
  const reader = new MessageReader("strict");
  reader.startBody("chunked");
  reader.push(Buffer.from("1\r\na\r\n".repeat(10_000)));
  expect([reader.readBody().length, reader.needsBytes]).toEqual([128, false]);
});

test("in damaged streams, the parser of Node.js never finds other requests than the proxy", async () => {
  const rng = new SeededRng(1);
  const below = (count: number): number => Math.floor(rng.next() * count);
  const insertions = [...HOSTILE, ...HOSTILE_LINES, ""];
  let comparedCount = 0;
  for (let round = 0; round < sampleSize(3_000); round++) {
    let text = STREAM;
    for (let edits = 1 + below(2); edits > 0; edits--) {
      const at = below(text.length);
      text = text.slice(0, at) + insertions[below(insertions.length)] + text.slice(at + below(2));
    }
    const { requests } = read(text, 1 + below(200));
    // Either parser may refuse more than the other. Up to there, they must agree.
    const direct = (await readByNode(text)).slice(0, requests.length);
    expect(direct, JSON.stringify(text)).toEqual(requests.slice(0, direct.length).map(({ seen }) => seen));
    for (const { seen, forwarded } of requests) {
      const received = await readByNode(forwarded);
      expect([[], [seen]], JSON.stringify(text)).toContainEqual(received);
      comparedCount += received.length;
    }
  }
  expect(comparedCount).toBeGreaterThan(sampleSize(2_000));
});
