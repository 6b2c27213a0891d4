import { inspect } from "node:util";
import { isDisterError } from "@dister/types";
import { describe, expect, test } from "vitest";
import { authority, certificate, nodePem } from "../../test/certificates.ts";
import { TlsCredentials, type TlsPem } from "./tls-credentials.ts";

const USE = { group: "g", wallMs: Date.now() };
const DAY_MS = 86_400_000;
const ca = authority();
const good = nodePem(ca);

function refusal(pem: TlsPem, use = USE): string {
  try {
    TlsCredentials.of(pem, use);
  } catch (error) {
    if (isDisterError(error, "DISTER_ERR_CONFIG")) return error.message;
    throw error;
  }
  return "none";
}

describe("X6: TLS credentials", () => {
  test("valid credentials are accepted and have an expiry time", () => {
    const to = new Date(Math.floor(Date.now() / 1_000) * 1_000 + DAY_MS);
    expect(TlsCredentials.of(nodePem(certificate({ name: "ca", ca: true, to }), { to }), USE).validToMs).toBe(
      to.getTime(),
    );
  });

  test("credentials with a certificate chain are accepted if every issuer is a CA", () => {
    const between = certificate({ name: "between", ca: true, issuer: ca });
    const leaf = nodePem(between);
    expect(refusal({ ...leaf, cert: leaf.cert + between.cert, ca: ca.cert })).toBe("none");
    const stranger = certificate({ name: "between", issuer: ca });
    const bad = nodePem(stranger);
    expect(refusal({ ...bad, cert: bad.cert + stranger.cert, ca: ca.cert })).toContain("of another CA");
  });

  test.each([
    ["root", "Tls.cert", "CN=root in Tls.ca"],
    ["root", "Tls.ca", "CN=root in Tls.ca"],
    ["between", "Tls.cert", "CN=between in Tls.cert"],
    ["between", "Tls.ca", "CN=between in Tls.ca"],
    ["node", "Tls.cert", undefined],
  ])(
    "credentials end with the certificate %s if it ends first, with an intermediate CA in %s",
    (first, file, issuer) => {
      const endMs = Math.floor(USE.wallMs / 1_000) * 1_000 + DAY_MS;
      const named = (name: string) => ({ name, to: new Date(name === first ? endMs : endMs + DAY_MS) });
      const root = certificate({ ...named("root"), ca: true });
      const between = certificate({ ...named("between"), ca: true, issuer: root });
      const leaf = nodePem(between, named("node"));
      // The unrelated CA ends sooner, and must not count.
      const cas = ca.cert + root.cert;
      const pem =
        file === "Tls.ca" ? { ...leaf, ca: cas + between.cert } : { ...leaf, cert: leaf.cert + between.cert, ca: cas };
      expect(TlsCredentials.of(pem, USE)).toMatchObject({ validToMs: endMs, expiringIssuer: issuer });
      const cause =
        issuer === undefined ? "a certificate that expired" : `the CA certificate CN=${first}, which expired`;
      expect(refusal(pem, { ...USE, wallMs: endMs })).toContain(cause);
    },
  );

  test("credentials accept several CAs, for the replacement of one", () => {
    expect(refusal({ ...good, ca: authority("next").cert + ca.cert })).toBe("none");
  });

  test("credentials do not reveal the key, neither in print nor in an error", () => {
    const shown = inspect(TlsCredentials.of(good, USE), { depth: 9, showHidden: true });
    const secretLine = good.key.split("\n")[1]!;
    expect(shown).not.toContain(secretLine);
    expect(refusal({ ...good, cert: nodePem(ca).cert })).not.toContain(secretLine);
  });

  const bad: [string, TlsPem, string][] = [
    ["a file without a certificate", { ...good, cert: "hello" }, "invalid Tls.cert: got a file without a certificate"],
    [
      "a damaged certificate",
      { ...good, cert: good.cert.replace(/\n.{20}/, "\n") },
      "invalid Tls.cert: got a certificate that cannot be read",
    ],
    ["a CA file without a certificate", { ...good, ca: good.key }, "invalid Tls.ca: got a file without a certificate"],
    ["a key file without a key", { ...good, key: good.cert }, "invalid Tls.key: got a key that cannot be read"],
    [
      "the key of another certificate",
      { ...good, key: nodePem(ca).key },
      "invalid Tls.key: got the key of another certificate",
    ],
    [
      "a certificate of another CA",
      { ...good, ca: authority().cert },
      "invalid Tls.cert: got a certificate of another CA",
    ],
    ["a self-signed certificate", { ...good, ...certificate({ names: [[6, "dister://g/node"]] }) }, "of another CA"],
    [
      "another group",
      nodePem(ca, { group: "h" }),
      "invalid Tls.cert: got a certificate that is for another group, expected one with the URI dister://g/node",
    ],
    ["no group", nodePem(ca, { names: [[2, "a.example"]] }), "expected one with the URI dister://g/node"],
    [
      "a certificate for clients only",
      nodePem(ca, { purposes: [2] }),
      "invalid Tls.cert: got a certificate for one side only",
    ],
    ["an expired certificate", nodePem(ca, { to: new Date(Date.now() - 1_000) }), "got a certificate that expired on"],
    [
      "a certificate that is not valid yet",
      nodePem(ca, { from: new Date(Date.now() + DAY_MS), to: new Date(Date.now() + 2 * DAY_MS) }),
      "valid from",
    ],
  ];
  test.each(bad)("credentials with %s are refused in one line with the name of the option", (_name, pem, reason) => {
    const message = refusal(pem);
    expect(message).toContain(reason);
    expect(message).not.toContain("\n");
  });

  test("credentials that are not valid yet are refused with a temporary cause, because the clock may be wrong", () => {
    const pem = nodePem(ca, { from: new Date(Date.now() + DAY_MS), to: new Date(Date.now() + 2 * DAY_MS) });
    const cause = expect.objectContaining({ code: "CERT_NOT_YET_VALID" });
    expect(() => TlsCredentials.of(pem, USE)).toThrow(expect.objectContaining({ cause }));
  });
});
