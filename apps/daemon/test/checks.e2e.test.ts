import { once } from "node:events";
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer as createHttpsServer } from "node:https";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rootCertificates } from "node:tls";
import { until } from "@dister/testing/internal";
import type { ServiceChecks, ServiceView } from "@dister/types/internal";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { writeCertificate } from "./certificates.ts";
import { api, DaemonCluster } from "./daemons.ts";

const directory = mkdtempSync(join(tmpdir(), "dister-checks-"));
afterAll(() => rmSync(directory, { recursive: true }));

const script = join(directory, "check");
writeFileSync(script, '#!/bin/sh\n[ "$1" = ask ] && echo 1\n');
chmodSync(script, 0o755);

/** Starts a node for services with one instance each, named after their type. */
async function daemon(...args: string[]) {
  return daemonWith({}, args);
}

async function daemonWith(env: Record<string, string>, args: readonly string[]) {
  const cluster = await DaemonCluster.start(1, args, env);
  onTestFinished(() => cluster.close());
  const url = cluster.url(0);
  const register = async (type: string, check: object): Promise<void> => {
    const service = { name: type, instances: [{ checks: [{ type, intervalMs: 100, fall: 1, ...check }] }] };
    expect(await api(url, "POST", "/api/v1/batch/set-services?replace=true", [service])).toMatchObject({ status: 200 });
  };
  const becomes = (type: string, inUse: boolean): Promise<unknown> =>
    until(async () => {
      const { data } = await api(url, "GET", `/api/v1/services/${type}`);
      return (data as ServiceView).instances[0]!.inUse === inUse;
    });
  const checked = async (type: string) => {
    const { data } = await api(url, "GET", `/api/v1/services/${type}/checks`);
    return (data as ServiceChecks).instances[0]!.checks[0]!.observers[0];
  };
  return { register, becomes, checked };
}

test("X10 a script check runs with its arguments if the configuration of the node allows it", async () => {
  const { register, becomes } = await daemon(`--ChecksCustom=${script}`);
  await register("custom", { script: `${script} ask` });
  await becomes("custom", true);
  await register("custom", { script: `${script} else` });
  await becomes("custom", false);
});

test("X10 by default, script checks do not run, but other checks do", async () => {
  // Ignores the connection reset if the daemon stops during a check.
  const server = createServer((socket) =>
    socket.on("error", () => {}).once("data", () => socket.end("+PONG\r\n")),
  ).listen(0, "127.0.0.1");
  onTestFinished(() => {
    server.close();
  });
  const { register, becomes, checked } = await daemon();
  const evidence = join(directory, "evidence");
  await register("custom", { script: `/usr/bin/touch ${evidence}` });
  await register("redis", { host: "127.0.0.1", port: (server.address() as { port: number }).port });
  await becomes("redis", true);
  await until(async () => ((await checked("custom"))?.checks ?? 0) >= 3);
  expect(await checked("custom")).toMatchObject({
    state: "critical",
    output: "custom checks are off on the checking node",
  });
  expect(existsSync(evidence)).toBe(false);
});

/** An https server whose certificate is signed by the CA in `ca.pem` of the directory. */
async function secureServer(): Promise<string> {
  await writeCertificate(directory, "shop");
  const [cert, key] = ["shop.pem", "shop-key.pem"].map((name) => readFileSync(join(directory, name)));
  const server = createHttpsServer({ cert, key }, (_request, response) => response.end("ok"));
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return `https://127.0.0.1:${(server.address() as AddressInfo).port}/`;
}

test("a check trusts the private CA in Checks.ca", async () => {
  const url = await secureServer();
  const { register, becomes } = await daemon(`--ChecksCa=${join(directory, "ca.pem")}`);
  await register("http", { url });
  await becomes("http", true);
});

test.runIf(process.platform === "linux").each([false, true])(
  "a check trusts the CAs of the system (with Checks.ca: %s)",
  async (hasOwnCa) => {
    const url = await secureServer();
    const other = join(directory, "other-ca.pem");
    writeFileSync(other, rootCertificates[0]!);
    // OpenSSL takes the place of the system's store from this variable.
    const env = { SSL_CERT_FILE: join(directory, "ca.pem") };
    const { register, checked } = await daemonWith(env, hasOwnCa ? [`--ChecksCa=${other}`] : []);
    await register("http", { url });
    await until(async () => (await checked("http")) !== undefined);
    expect(await checked("http")).toMatchObject({ output: "status 200" });
  },
);

test("checks connect to no address outside of Checks.targets", async () => {
  let connections = 0;
  const server = createServer((socket) => {
    connections += 1;
    socket.on("error", () => {});
    socket.resume();
  }).listen(0, "127.0.0.1");
  onTestFinished(() => {
    server.close();
  });
  await once(server, "listening");
  const { register, checked } = await daemon("--ChecksTargets=10.0.0.0/8,db.invalid");
  await register("tcp", { host: "localhost", port: (server.address() as AddressInfo).port });
  await until(async () => (await checked("tcp")) !== undefined);
  expect(await checked("tcp")).toMatchObject({ output: "address refused" });
  expect(connections).toBe(0);
});
