import { spawnSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { checkServerIdentity } from "node:tls";
import type { Authority } from "@dister/types/internal";
import { describe, expect, onTestFinished, test } from "vitest";
import {
  createKey,
  fetchAuthority,
  fingerprintOf,
  formatJoinToken,
  isRenewalDue,
  parseJoinToken,
  publicKeyOf,
  requestCertificate,
  withFirstSecret,
} from "../src/index.ts";
import { firstAuthority, issueCredentials, nextAuthority } from "../src/signing.ts";

const DAY_MS = 86_400_000;
const signer = { group: "a, b", secrets: ["secret"], wallMs: Date.now() };
const key = createKey();
const node = { name: "one", client: false, hosts: [], publicKey: publicKeyOf(key) };
const first = await firstAuthority(signer);
const second = await nextAuthority(first, signer);

/** Starts a server with a certificate of a CA, and records the tokens that it gets. */
async function serverOf(authority: Authority, { client = false, status = 200, reply = "ok" as unknown } = {}) {
  const tokens: unknown[] = [];
  const { cert } = await issueCredentials(authority, signer, { ...node, client });
  const server = createServer({ cert, key }, ({ headers }, response) => {
    tokens.push(headers.authorization);
    response.writeHead(status).end(JSON.stringify(reply));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, tokens };
}

const ask = ({ cert: ca }: Pick<Authority, "cert">, ...servers: { address: string }[]) =>
  requestCertificate({ ca, servers: servers.map(({ address }) => address) }, { token: "t", key });

describe("a request", () => {
  test("skips servers of another CA and client nodes, which get no token", async () => {
    const others = [await serverOf(await firstAuthority(signer)), await serverOf(first, { client: true })];
    expect(await ask(first, ...others, await serverOf(first))).toBe("ok");
    expect(others.flatMap(({ tokens }) => tokens)).toEqual([]);
  });

  test("reaches a server of the next CA, but none of the one before", async () => {
    for (const trusted of [first, second]) expect(await ask(trusted, await serverOf(second))).toBe("ok");
    await expect(ask(second, await serverOf(first))).rejects.toMatchObject({ code: "DISTER_ERR_PEER_UNREACHABLE" });
  });

  test("reaches a server after five replacements of the CA, and not after six", async () => {
    let last = second;
    while (last.generation < 7) last = await nextAuthority(last, signer);
    const server = await serverOf(last);
    expect(await ask(second, server)).toBe("ok");
    await expect(ask(first, server)).rejects.toThrow("no server");
  });

  test.each([-40, 2])("reaches a server whose CA was made by a clock that was %i years ahead", async (years) => {
    const next = await nextAuthority(first, { ...signer, wallMs: signer.wallMs + years * 365 * DAY_MS });
    for (const trusted of [first, next]) expect(await ask(trusted, await serverOf(next))).toBe("ok");
  });

  test("of a new node needs only the fingerprint, also after a rotation", async () => {
    const old = await serverOf(first);
    const current = await serverOf(second);
    const cert = await fetchAuthority({ servers: [old.address, current.address] }, fingerprintOf(second.cert));
    expect(await ask({ cert }, current)).toBe("ok");
    await expect(ask({ cert }, old)).rejects.toThrow("no server");
  });

  test("goes on after a server without a leader, and ends at a refusal", async () => {
    const failing = (code: string) => serverOf(first, { status: 500, reply: { code, detail: code } });
    const working = await serverOf(first);
    expect(await ask(first, await failing("DISTER_ERR_NO_LEADER"), working)).toBe("ok");
    await expect(ask(first, await failing("DISTER_ERR_TOKEN"), working)).rejects.toThrow("DISTER_ERR_TOKEN");
  });
});

test("a certificate is renewed between its days 55 and 60, and before its start", async () => {
  const certificate = new X509Certificate((await issueCredentials(first, signer, node)).cert);
  const isDue = (day: number) => isRenewalDue(certificate, signer.wallMs + day * DAY_MS);
  expect([-1, 0, 55, 60, 100].map(isDue)).toEqual([true, false, false, true, true]);
});

test("a certificate names the group, the role, and the hosts of its node, for both sides of a connection", async () => {
  const issue = async (more: object) =>
    new X509Certificate((await issueCredentials(first, signer, { ...node, ...more })).cert);
  const server = await issue({ hosts: ["10.0.0.5", "n.example", "::1"] });
  expect(server.subjectAltName).toBe(
    "URI:dister://a%2C%20b/node, IP Address:10.0.0.5, DNS:n.example, IP Address:0:0:0:0:0:0:0:1",
  );
  expect(server).toMatchObject({ ca: false, keyUsage: ["1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2"] });
  const client = await issue({ client: true });
  expect(client.subjectAltName).toBe("URI:dister://a%2C%20b/client");
  expect(client.serialNumber).not.toBe(server.serialNumber);
});

test.runIf(spawnSync("openssl", ["version"]).status === 0)("OpenSSL verifies a certificate strictly", async () => {
  const directory = mkdtempSync(join(tmpdir(), "dister-certificates-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, "ca.pem"), first.cert);
  const { cert: input } = await issueCredentials(first, signer, node);
  const verify = ["verify", "-x509_strict", "-purpose", "sslserver", "-CAfile", "ca.pem"];
  expect(spawnSync("openssl", verify, { cwd: directory, input, encoding: "utf8" })).toMatchObject({ status: 0 });
});

test("the name of a node does not count as a host name", async () => {
  const { cert } = await issueCredentials(first, signer, { ...node, name: "server.invalid", client: true });
  expect(checkServerIdentity("server.invalid", new X509Certificate(cert).toLegacyObject())).toBeDefined();
});

test("a certificate ends with its CA at the latest", async () => {
  const { validTo } = new X509Certificate(first.cert);
  const { cert } = await issueCredentials(first, { ...signer, wallMs: Date.parse(validTo) - DAY_MS }, node);
  expect(new X509Certificate(cert).validTo).toBe(validTo);
});

test("the key of a CA needs the secret, and follows a change of it", async () => {
  const withNew = { ...signer, secrets: ["new"] };
  await expect(issueCredentials(first, withNew, node)).rejects.toThrow("the configured Secret cannot decrypt");
  expect(withFirstSecret(first, ["secret", "new"])).toBe(first);
  const changed = withFirstSecret(first, ["new", "secret"]);
  expect(await issueCredentials(changed, withNew, node)).toMatchObject({ ca: first.cert });
  await expect(issueCredentials(changed, signer, node)).rejects.toThrow("the configured Secret cannot decrypt");
});

test("a join token is refused at every shorter length, without being repeated", () => {
  const servers = ["127.0.0.1:4168", "[::1]:4168", "one.invalid:1"];
  const parts = { role: "client", authority: fingerprintOf(first.cert), secret: "dister_0_a-b", servers } as const;
  const text = formatJoinToken(parts);
  expect(parseJoinToken(text)).toEqual(parts);
  for (let length = 0; length < text.length; length++) {
    expect(() => parseJoinToken(text.slice(0, length))).toThrow(/^the join token is incomplete or was changed\. Copy/);
  }
});
