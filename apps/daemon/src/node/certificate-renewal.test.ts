import { X509Certificate } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { authorityPath, createKey, withFirstSecret } from "@dister/certificates";
import { firstAuthority, nextAuthority } from "@dister/certificates/signing";
import { until } from "@dister/testing/internal";
import { type Clock, NO_LOGGER } from "@dister/types";
import type { Authority } from "@dister/types/internal";
import { ConfigSchema } from "@dister/types/internal/schemas";
import { expect, onTestFinished, test } from "vitest";
import { CertificateRenewal } from "./certificate-renewal.ts";

const DAY_MS = 86_400_000;
const signer = { group: "g", secrets: ["old"], wallMs: Date.now() };
const first = await firstAuthority(signer);
const second = await nextAuthority(first, signer);

/** The only server of a cluster, on a clock whose timers all end at once. */
async function leader(own: Authority, stored: Authority | undefined, Secret = ["old"], former = "") {
  const directory = mkdtempSync(join(tmpdir(), "dister-renewal-"));
  const files = { cert: join(directory, "node.pem"), key: join(directory, "key.pem"), ca: join(directory, "ca.pem") };
  writeFileSync(files.key, createKey());
  writeFileSync(files.ca, own.cert);
  writeFileSync(authorityPath(files), JSON.stringify(own));
  const node = { stored, day: 0, addresses: ["127.0.0.1"], isRemoved: false, errors: 0, files };
  let nowMs = 0;
  const clock: Clock = {
    nowMs: () => nowMs,
    wallMs: () => signer.wallMs + node.day * DAY_MS,
    setTimer(ms, run) {
      nowMs += ms;
      const timer = setImmediate(run);
      return { cancel: () => clearImmediate(timer) };
    },
  };
  const network = { interfaces: () => node.addresses.map((address) => ({ address, prefixLength: 8, internal: true })) };
  const logger = { ...NO_LOGGER, error: () => void node.errors++ };
  const FormerSecretFile = join(directory, "former");
  writeFileSync(FormerSecretFile, former);
  const config = ConfigSchema.parse({
    Group: "g",
    Secret,
    FormerSecretFile,
    Tls: { ...files, issuers: ["127.0.0.1:1"] },
  });
  const renewal = new CertificateRenewal(config, { name: "one", network, clock, rng: { next: () => 1 }, logger });
  await renewal.prepare();
  const read = (): X509Certificate => new X509Certificate(readFileSync(files.cert));
  let inUse = read();
  renewal.start({
    isReady: () => true,
    servers: () => [],
    async reload() {
      inUse = read();
    },
    member: {
      isRemoved: () => node.isRemoved,
      isLeader: () => !node.isRemoved,
      authority: () => node.stored,
      setAuthority: async (authority) => (node.stored = authority),
    },
  });
  onTestFinished(async () => {
    await renewal.stop();
    rmSync(directory, { recursive: true });
  });
  const endDay = (): number => Math.round((Date.parse(inUse.validTo) - signer.wallMs) / DAY_MS);
  return Object.assign(node, { inUse: () => inUse, endDay });
}

test("the leader stores its CA in a new cluster, and in one from an older backup", async () => {
  for (const stored of [undefined, first]) {
    const node = await leader(second, stored);
    await until(() => node.stored?.cert === second.cert);
  }
});

test("a member follows a later CA of the state", async () => {
  const node = await leader(first, second);
  await until(() => node.inUse().verify(new X509Certificate(second.cert).publicKey));
  expect(readFileSync(node.files.ca, "utf8")).toBe(second.cert);
});

test.for([
  [["new", "old"], ""],
  [["new"], "# a comment\nold\n"],
] as const)(
  "with the secrets %j and the former ones %j, the first encrypts the key in the state and in the copy",
  async ([secrets, former]) => {
    const node = await leader(first, first, [...secrets], former);
    const copy = (): Authority => JSON.parse(readFileSync(authorityPath(node.files), "utf8"));
    await until(() => copy().key !== first.key);
    expect(withFirstSecret(copy(), ["new"])).toEqual(node.stored);
  },
);

test("a certificate follows a new address, and a clock that is corrected", async () => {
  const node = await leader(first, first);
  node.addresses.push("127.0.0.2");
  await until(() => node.inUse().checkIP("127.0.0.2"));
  for (const day of [3_000, 1]) {
    node.day = day;
    await until(() => node.endDay() === day + 90);
  }
});

test("a renewal that cannot write is reported, and repeated", async () => {
  const node = await leader(first, first);
  const obstacle = `${node.files.cert}.tmp`;
  mkdirSync(obstacle);
  node.day = 61;
  await until(() => node.errors > 1);
  expect(node.endDay()).toBe(90);
  rmSync(obstacle, { recursive: true });
  await until(() => node.endDay() === 151);
});

test("a removed member does not sign", async () => {
  const node = await leader(first, first);
  Object.assign(node, { isRemoved: true, day: 61 });
  await until(() => node.errors > 0);
  expect(node.endDay()).toBe(90);
});
