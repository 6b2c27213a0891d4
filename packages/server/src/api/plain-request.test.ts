import { createServer } from "node:http";
import { Duplex } from "node:stream";
import { setImmediate } from "node:timers/promises";
import fc from "fast-check";
import { expect, test } from "vitest";
import { PlainRequests } from "./plain-request.ts";

const RUNS = Number(process.env["FUZZ_RUNS"] ?? 10_000);
/** Follows every request: `node:http` only finds it if it agrees about the end of the first one. */
const NEXT = "GET /next HTTP/1.1\r\n\r\n";

/** Everything that `node:http` reports for these bytes. */
async function parsedByNode(bytes: Buffer): Promise<object[]> {
  const found: object[] = [];
  const server = createServer({ requireHostHeader: false }, (request, { shouldKeepAlive }) => {
    const one = {
      method: request.method,
      url: request.url,
      headers: { ...request.headers },
      body: "",
      shouldKeepAlive,
    };
    request.on("data", (chunk: Buffer) => (one.body += chunk.toString("latin1")));
    found.push(one);
  });
  for (const event of ["clientError", "upgrade", "checkContinue", "checkExpectation"]) {
    server.on(event, () => found.push({ event }));
  }
  const socket = new Duplex({ read: () => {}, write: (_chunk, _encoding, done) => done() });
  server.emit("connection", socket);
  socket.push(bytes);
  await setImmediate();
  socket.destroy();
  return found;
}

const harmless = fc.constantFrom(
  "Host: localhost",
  "Content-Type: application/json",
  "Accept: */*",
  "X-Request-Id: a b",
);
const tricky = fc
  .tuple(
    fc.constantFrom(
      ...["Content-Length", "content-length", "Transfer-Encoding", "Connection", "Proxy-Connection", "Upgrade"],
      ...["Expect", "Host", "Authorization", "Cookie", "Set-Cookie", "constructor", "__proto__", "TE", "Trailer"],
    ),
    fc.constantFrom(
      "0",
      "2",
      "02",
      "+2",
      "2, 2",
      "0x2",
      "chunked",
      "close",
      "Keep-Alive",
      "upgrade",
      "100-continue",
      "",
    ),
  )
  .map((parts) => parts.join(": "));
const edit = fc.record({
  at: fc.nat(),
  removed: fc.nat(2),
  added: fc.oneof(
    fc.constantFrom("", " ", "\t", "\r", "\n", "\r\n", "\r\n ", ":", "\0", "0"),
    fc.nat(255).map((code) => String.fromCharCode(code)),
  ),
});
const request = fc
  .record({
    line: fc.constantFrom("GET /kv?k=a/b&consistency=local", "POST /kv", "PUT /kv"),
    headers: fc.array(fc.oneof(harmless, tricky), { maxLength: 3 }),
    body: fc.constantFrom("", "{}", '{"a":"\xff"}', "0\r\n\r\n", NEXT),
    hasLength: fc.constantFrom(true, true, false),
    edits: fc.array(edit, { maxLength: 2 }),
  })
  .map(({ line, headers, body, hasLength, edits }) => {
    const length = hasLength ? [`Content-Length: ${body.length}`] : [];
    let text = [`${line} HTTP/1.1`, ...headers, ...length, "", body].join("\r\n");
    for (const { at, removed, added } of edits) {
      text = text.slice(0, at % text.length) + added + text.slice((at % text.length) + removed);
    }
    return text;
  });

test("node:http parses every plain request in the same way, up to the same byte", { timeout: 600_000 }, async () => {
  // One for all requests, so that its remembered headers are tested too.
  const requests = new PlainRequests();
  let plain = 0;
  await fc.assert(
    fc.asyncProperty(request, async (text) => {
      const parsed = requests.parse(Buffer.from(text, "latin1"));
      if (parsed === undefined) return;
      plain++;
      expect(await parsedByNode(Buffer.from(text + NEXT, "latin1"))).toEqual([
        { ...parsed, body: parsed.body.toString("latin1"), shouldKeepAlive: true },
        { method: "GET", url: "/next", headers: {}, body: "", shouldKeepAlive: true },
      ]);
    }),
    { numRuns: RUNS },
  );
  expect(plain).toBeGreaterThan(RUNS / 10);
});
