// The name that an https check asks for, and the names that it accepts in the certificate.

import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { createSecureContext, type TLSSocket } from "node:tls";
import { expect, onTestFinished, test } from "vitest";
import { probeFor } from "../src/internal.ts";
import { CERTIFICATE, CERTIFICATE_KEY } from "./certificate.ts";
import { definedCheck } from "./defined-check.ts";

const PAIR = { cert: CERTIFICATE, key: CERTIFICATE_KEY };
const SETTINGS = {
  secureContext: createSecureContext({ ca: CERTIFICATE }),
  lookup: async () => [{ address: "127.0.0.1", family: 4 }],
};

/** Starts a server with a certificate for `localhost` and 127.0.0.1. It ends a handshake that asks for `unknown.invalid`. */
async function start(): Promise<{ port: number; requests: string[] }> {
  const requests: string[] = [];
  const server = createServer(
    { ...PAIR, SNICallback: (name, done) => done(name === "unknown.invalid" ? new Error("unknown name") : null) },
    ({ socket, headers }, response) => {
      requests.push(`${(socket as TLSSocket).servername || "no name"}, ${headers.host}`);
      response.end();
    },
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return { port: (server.address() as AddressInfo).port, requests };
}

test.each([
  ["127.0.0.1", "shop.invalid", undefined, ["shop.invalid, shop.invalid"]],
  ["127.0.0.1", "unknown.invalid", undefined, ["no name, unknown.invalid"]],
  ["localhost", "unknown.invalid", undefined, ["localhost, unknown.invalid"]],
  ["vm1.invalid", "localhost:8443", undefined, ["localhost, localhost:8443"]],
  ["vm1.invalid", "shop.invalid", "localhost", ["localhost, shop.invalid"]],
  ["vm1.invalid", "shop.invalid", undefined, []],
  ["localhost", "localhost", "shop.invalid", []],
])("at %s with the header Host: %s and tls: %s, the server gets %j", async (host, header, tls, expected) => {
  const { port, requests } = await start();
  const check = definedCheck("http", {
    url: `https://${host}:${port}/`,
    headers: `Host: ${header}`,
    tls,
    timeoutMs: 20_000,
  });
  const { ok } = await probeFor("http", check, SETTINGS)();
  expect({ ok, requests }).toEqual({ ok: expected.length > 0, requests: expected });
});
