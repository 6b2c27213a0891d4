import { once } from "node:events";
import { connect } from "node:net";
import { until } from "@dister/testing/system";
import { groupUri, ROLE } from "@dister/types";
import type { TcpPeersOptions } from "@dister/wire";
import { describe, expect, onTestFinished, test } from "vitest";
import { authority, nodePem } from "./certificates.ts";
import { A, at, B, infoOf, Lines, open, refusal, tlsOf } from "./lab.ts";

type Options = Partial<TcpPeersOptions>;

const ca = authority();
const tls = tlsOf(nodePem(ca));
const clientTls = tlsOf(nodePem(ca, { names: [[6, groupUri("g", "client")]] }), { client: true });
const asClient = { self: () => infoOf(A, { role: ROLE.client }) };

async function connects(dialer: Options, listener: Options): Promise<boolean> {
  const [a, b] = await Promise.all([open(A, dialer), open(B, listener)]);
  try {
    return (await refusal(a.hello(at(b.ports().raft)))) === "none";
  } finally {
    await Promise.all([a.close(), b.close()]);
  }
}

const secretSteps: Options[] = [
  {},
  { secret: "s", secretMode: "accept" },
  { secret: "s", secretMode: "use" },
  { secret: "s" },
];
const tlsSteps: Options[] = [{}, { tls, tlsMode: "accept" }, { tls, tlsMode: "use" }, { tls }];

test.each<[string, Options[]]>([
  ["changing the secret", [["old"], ["old", "new"], ["new", "old"], ["new"]].map((secret) => ({ secret }))],
  ["enabling a secret", secretSteps],
  ["enabling TLS", tlsSteps],
  ["adding a secret to TLS", secretSteps.map((step) => ({ ...step, tls }))],
  ["adding TLS to a secret", tlsSteps.map((step) => ({ ...step, secret: "s" }))],
  ["enabling both at once", tlsSteps.map((step, position) => ({ ...step, ...secretSteps[position] }))],
])("%s: nodes at adjacent steps connect, and the last step has no fallback", async (_name, steps) => {
  const byDialer = steps.map((dialer) => Promise.all(steps.map((listener) => connects(dialer, listener))));
  expect(await Promise.all(byDialer)).toEqual([
    [true, true, true, false],
    [true, true, true, false],
    [false, true, true, true],
    [false, true, true, true],
  ]);
});

describe.each(["accept", "use"] as const)("a listener in the mode %s", (mode) => {
  const optional = { secret: "s", clientSecret: ["c", "d"], secretMode: mode, tls, tlsMode: mode };

  test("still requires the other credential", async () => {
    for (const dialer of [{}, { tls }]) expect(await connects(dialer, { secret: "s", tls, tlsMode: mode })).toBe(false);
    for (const dialer of [{}, { secret: "s" }]) {
      expect(await connects(dialer, { secret: "s", tls, secretMode: mode })).toBe(false);
    }
  });

  test("refuses a wrong secret and a certificate of another CA", async () => {
    expect(await connects({ secret: "wrong" }, optional)).toBe(false);
    const foreign = nodePem(authority());
    expect(await connects({ tls: tlsOf({ ...foreign, ca: `${nodePem(ca).ca}\n${foreign.ca}` }) }, optional)).toBe(
      false,
    );
  });

  test("accepts client credentials only from a client node", async () => {
    for (const client of [{ clientSecret: "c" }, { clientSecret: "d" }, { tls: clientTls }]) {
      expect(await connects({ ...client, ...asClient }, optional)).toBe(true);
      expect(await connects(client, optional)).toBe(false);
    }
    expect(await connects({ secret: "d" }, optional)).toBe(false);
  });
});

test("a listener with optional TLS closes silent, incomplete, and invalid connections", async () => {
  const logger = new Lines();
  const listener = await open(B, { tls, tlsMode: "accept" }, { logger });
  onTestFinished(() => listener.close());
  const socket = () => connect(listener.ports().raft, "127.0.0.1").resume();
  const sockets = ["", "\x16", "\x16\x03\x01\x00\x04junk", "junk"].flatMap((bytes) => {
    const waiting = socket();
    waiting.write(bytes);
    return [waiting, socket().end(bytes)];
  });
  await Promise.all(sockets.map((one) => once(one, "close")));
  await until(() => logger.lines.length === sockets.length, "every refusal is logged");
});
