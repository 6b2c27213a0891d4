import { expect, it, onTestFinished, vi } from "vitest";
import { isUnconnected, networkError } from "../src/connection/http-transport.ts";
import { connect } from "../src/index.ts";
import { NODE_HEADERS } from "./fake-node.ts";

const REFUSED = { code: "ECONNREFUSED", syscall: "connect" };
const RESET = { code: "ECONNRESET", syscall: "read" };
const NOT_FOUND = { code: "ENOTFOUND", syscall: "getaddrinfo" };
const DENO_REFUSED =
  "error sending request for url (http://127.0.0.1:2/): client error (Connect): tcp connect error: Connection refused (os error 111)";

// The errors of Node.js, node-fetch 3.3, Bun 1.5, and Deno 2.9. Those of undici 8 are the same as those of Node.js.
it.each([
  ["Node.js for a closed port", false, { cause: REFUSED }],
  ["Node.js for an unknown name", false, { cause: NOT_FOUND }],
  ["Node.js for a name with two addresses", false, { cause: { errors: [REFUSED, REFUSED] } }],
  ["Node.js for a silent address", false, { cause: { code: "UND_ERR_CONNECT_TIMEOUT" } }],
  ["Node.js for a reset", true, { cause: RESET }],
  ["Node.js for a closed connection", true, { cause: { code: "UND_ERR_SOCKET" } }],
  ["node-fetch for a closed port", false, { code: "ECONNREFUSED", erroredSysCall: "connect" }],
  ["node-fetch for an unknown name", false, { code: "ENOTFOUND", erroredSysCall: "getaddrinfo" }],
  ["node-fetch for a reset", true, { code: "ECONNRESET", erroredSysCall: "read" }],
  ["Bun for a closed port", false, REFUSED],
  ["Bun for an unknown name", false, NOT_FOUND],
  ["Bun for a reset", true, { code: "ECONNRESET" }],
  ["Bun 1.2 for a closed port or a crash after the request", true, { code: "ConnectionRefused" }],
  ["Deno for a closed port or a crash after the request", true, { cause: { message: DENO_REFUSED } }],
  ["Deno for a reset", true, { cause: { message: "Connection reset by peer (os error 104)" } }],
  ["a browser", true, {}],
  ["a wrapper that has made two attempts", true, { errors: [REFUSED, RESET] }],
  ["a wrapper that lists no attempt", true, { errors: [] }],
])("after the error of %s, the request may have been sent: %s", (_, sent, fields) => {
  const error = Object.assign(new TypeError("fetch failed"), fields);
  expect([!isUnconnected(error), networkError("http://127.0.0.1:2", error).details["sent"]]).toEqual([sent, sent]);
});

it("tells fetch neither to cache a call, nor to reuse a connection for a write that Bun would repeat", async () => {
  const fetch = vi.fn<typeof globalThis.fetch>(async () => Response.json({}, { headers: NODE_HEADERS }));
  await using client = connect({ urls: "http://127.0.0.1:2", transport: "http", fetch });
  await client.services.remove("web");
  expect(fetch.mock.lastCall?.[1]).toMatchObject({ method: "DELETE", cache: "no-store", keepalive: false });
});

it.each([
  ["bun", "1.2.23", "1.10.0"],
  ["deno", "2.4.4", "2.9.0"],
])("refuses a secured node in %s %s, but not in %s", async (runtime, older, newer) => {
  onTestFinished(() => void delete process.versions[runtime]);
  const options = { urls: "https://127.0.0.1:2", caFile: "ca.pem" };
  process.versions[runtime] = older;
  expect(() => connect(options)).toThrow(/cannot verify a secured node\. Use version [\d.]+ or newer/);
  process.versions[runtime] = newer;
  await connect(options).close();
});
