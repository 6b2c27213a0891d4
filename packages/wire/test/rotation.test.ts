import { ROLE } from "@dister/types";
import type { TcpPeersOptions } from "@dister/wire";
import { expect, test } from "vitest";
import { authority, nodePem } from "./certificates.ts";
import { A, at, B, infoOf, open, refusal, tlsOf } from "./lab.ts";

type Options = Partial<TcpPeersOptions>;

const tls = tlsOf(nodePem(authority()));
const asClient = { self: () => infoOf(A, { role: ROLE.client }) };

async function connects(dialer: Options, listener: Options): Promise<boolean> {
  const [a, b] = await Promise.all([open(A, dialer), open(B, listener)]);
  try {
    return (await refusal(a.hello(at(b.ports().raft)))) === "none";
  } finally {
    await Promise.all([a.close(), b.close()]);
  }
}

test("changing the secret: nodes at adjacent steps connect, and the last step has no fallback", async () => {
  const steps = [["old"], ["old", "new"], ["new", "old"], ["new"]].map((secret) => ({ secret }));
  const byDialer = steps.map((dialer) => Promise.all(steps.map((listener) => connects(dialer, listener))));
  expect(await Promise.all(byDialer)).toEqual([
    [true, true, true, false],
    [true, true, true, false],
    [false, true, true, true],
    [false, true, true, true],
  ]);
});

test("a listener with a secret and TLS requires both", async () => {
  const both = { secret: "s", tls };
  for (const dialer of [{}, { tls }, { secret: "s" }]) expect(await connects(dialer, both)).toBe(false);
  expect(await connects(both, both)).toBe(true);
});

test("a listener accepts each of its client secrets, but only from a client node", async () => {
  const listener = { secret: "s", clientSecret: ["c", "d"] };
  for (const clientSecret of ["c", "d"]) {
    expect(await connects({ clientSecret, ...asClient }, listener)).toBe(true);
    expect(await connects({ clientSecret }, listener)).toBe(false);
  }
  expect(await connects({ secret: "d" }, listener)).toBe(false);
});
