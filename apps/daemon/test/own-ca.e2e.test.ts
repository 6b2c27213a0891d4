import { execSync, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { get } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { api, DaemonCluster } from "./daemons.ts";

const HAS_OPENSSL = spawnSync("openssl", ["version"]).status === 0;
const REFERENCE = readFileSync(new URL("../../../docs/reference/configuration.md", import.meta.url), "utf8");

test.runIf(HAS_OPENSSL)("nodes form a cluster and serve https with the OpenSSL commands of the reference", async () => {
  const directory = mkdtempSync(join(tmpdir(), "dister-own-ca-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const [createCa, createCertificate] = REFERENCE.match(/^openssl req [^`]+/gm)!;
  for (const command of [createCa, createCertificate!.replace("10.0.0.1", "127.0.0.1")]) {
    execSync(command, { cwd: directory, stdio: "pipe" });
  }
  const [cert, key, ca] = ["node1.pem", "node1-key.pem", "ca.pem"].map((name) => join(directory, name));
  const cluster = await DaemonCluster.start(2, [
    "--Group=prod",
    `--TlsCert=${cert}`,
    `--TlsKey=${key}`,
    `--TlsCa=${ca}`,
  ]);
  onTestFinished(() => cluster.close());
  expect(await api(cluster.url(0), "POST", "/api/v1/batch/set-keys", { color: "blue" })).toMatchObject({ status: 200 });
  const status = await new Promise((resolve, reject) => {
    const url = `${cluster.url(1).replace("http", "https")}/api/v1/values/color`;
    get(url, { ca: readFileSync(ca!) }, (response) => resolve(response.resume().statusCode)).on("error", reject);
  });
  expect(status).toBe(200);
});
