// The certificates of `dister init`, as programs in Go read them. Go is stricter about RFC 5280 than OpenSSL.

import { execFileSync, spawnSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { Site } from "./machines.ts";

const VERIFIER = `package main

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
)

func read(text string) *x509.Certificate {
	block, _ := pem.Decode([]byte(text))
	certificate, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		panic(err)
	}
	return certificate
}

func main() {
	roots := x509.NewCertPool()
	roots.AddCert(read(os.Args[1]))
	if _, err := read(os.Args[2]).Verify(x509.VerifyOptions{Roots: roots, DNSName: "localhost"}); err != nil {
		panic(err)
	}
	fmt.Print("valid")
}
`;
const hasGo = spawnSync("go", ["version"]).status === 0;
const site = new Site();
afterAll(() => site.close());

test.each(["Acme Prod", "Köln", "a/b", "a..b", "a.", "-a", "a".repeat(64)])(
  "init refuses the group %j, which cannot be the host of a URI",
  async (group) => {
    const machine = site.add(`refused${site.machines.length}`);
    const { code, err } = await machine.setUp("init", `--group=${group}`);
    expect([code, err]).toEqual([2, expect.stringContaining("letters, digits, dashes, underscores, and dots")]);
    expect(machine.has("secret")).toBe(false);
  },
);

test.skipIf(!hasGo).each([
  ["Acme-Prod_eu.2", "a_b.c-d"],
  [`${"g".repeat(63)}.${"h".repeat(62)}.i`, "n".repeat(64)],
])("the certificates of the group %s and the node %s are valid", async (group, name) => {
  const machine = site.add(name);
  expect(await machine.setUp("init", "--group", group)).toMatchObject({ code: 0 });
  const certificates = ["ca.pem", "node.pem"].map((file) => machine.read(`data/certificates/${file}`));
  const source = join(site.directory, "verify.go");
  writeFileSync(source, VERIFIER);
  expect(execFileSync("go", ["run", source, ...certificates], { encoding: "utf8" })).toBe("valid");
  // Go does not check the upper bounds of RFC 5280, appendix A.1.
  for (const pem of certificates) expect(new X509Certificate(pem).subject).toMatch(/^CN=.{1,64}$/m);
  await machine.stop();
});

test("a cluster with any group can be rebuilt from its saved secret, started again, and joined", async () => {
  const rebuilt = new Site();
  onTestFinished(() => rebuilt.close());
  const [old, other] = [rebuilt.add("old"), rebuilt.add("other")];
  mkdirSync(old.dir, { mode: 0o700 });
  writeFileSync(join(old.dir, "secret"), "the saved secret of the old cluster", { mode: 0o600 });
  expect(await old.setUp("init", "--group", "Acme Prod")).toMatchObject({ code: 0 });
  expect(await old.setUp("init", "--group", "Acme Prod")).toMatchObject({ code: 0 });
  // Nodes of 0.6.0 accept only this URI.
  expect(old.certificate.subjectAltName).toContain("URI:dister://Acme%20Prod/node");
  expect(await other.setUp("join", await rebuilt.invite(old, "--role", "client"))).toMatchObject({ code: 0 });
});
