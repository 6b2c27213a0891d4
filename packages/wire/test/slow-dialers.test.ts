// A machine that is short of CPU time completes its handshake, however the port is guarded.

import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { ManualClock } from "@dister/testing";
import { LIMITS, ROLE } from "@dister/types";
import { groupUri } from "@dister/types/internal";
import type { TcpPeersOptions } from "@dister/wire";
import { expect, onTestFinished, test } from "vitest";
import { authority, nodePem } from "./certificates.ts";
import { at, B, C, infoOf, open, refusal, tlsOf } from "./lab.ts";

const ca = authority();
const clientPem = nodePem(ca, { names: [[6, groupUri("g", "client")]] });
const LIMIT_MS = LIMITS.handshakeTimeoutMs + LIMITS.handshakeWaitMsMax;

const GUARDS: Record<string, { server: Partial<TcpPeersOptions>; client: Partial<TcpPeersOptions> }> = {
  "no guard": { server: {}, client: {} },
  "a secret": { server: { secret: "servers", clientSecret: "clients" }, client: { clientSecret: "clients" } },
  certificates: { server: { tls: tlsOf(nodePem(ca)) }, client: { tls: tlsOf(clientPem, { client: true }) } },
};

/** Opens a port that leads to `port`, and calls `pause` before it passes on the first reply of each connection. */
async function relayTo(port: number, pause: () => void): Promise<number> {
  const relay = createServer((dialer) => {
    const listener = connect(port, "127.0.0.1").once("data", pause);
    dialer.pipe(listener).pipe(dialer);
    for (const socket of [dialer, listener]) socket.on("error", () => dialer.destroy());
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void relay.close());
  await once(relay, "listening");
  return (relay.address() as AddressInfo).port;
}

async function refusalAfter(pauseMs: number, guard: (typeof GUARDS)[string]): Promise<string> {
  const clock = new ManualClock();
  const server = await open(B, guard.server, { clock });
  const client = await open(C, { ...guard.client, self: () => infoOf(C, { role: ROLE.client }) });
  onTestFinished(async () => void (await Promise.all([server.close(), client.close()])));
  return refusal(client.hello(at(await relayTo(server.ports().raft, () => clock.advance(pauseMs)))));
}

test.each(Object.entries(GUARDS))("with %s, a dialer can pause until the limit", async (_name, guard) => {
  expect(await refusalAfter(LIMIT_MS - 1, guard)).toBe("none");
  expect(await refusalAfter(LIMIT_MS, guard)).toContain("it closed the connection");
});
