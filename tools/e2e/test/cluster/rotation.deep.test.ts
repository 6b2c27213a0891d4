import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { until } from "@dister/testing/internal";
import { afterEach, expect, it } from "vitest";
import { writeCertificate } from "../../../../apps/daemon/test/certificates.ts";
import { api, DaemonCluster, startDaemon } from "../../../../apps/daemon/test/daemons.ts";
import { WriteLoad } from "../../../../apps/daemon/test/write-load.ts";

const DISTER = fileURLToPath(new URL("../../../../apps/cli/dist/dister.cjs", import.meta.url));
const CLIENT = "node4";

interface Step {
  readonly secrets: readonly string[];
  readonly tls?: boolean;
}

let cluster: DaemonCluster;
let load: WriteLoad;
afterEach(async () => {
  await load?.stop();
  await cluster.close();
});

function dister(...argv: string[]): void {
  execFileSync(process.execPath, [DISTER, ...argv], { cwd: cluster.directory, stdio: "pipe" });
}

/** Sets the flags for the next start of every node. */
function configure({ secrets, tls = false }: Step): void {
  const fileFlag = (key: string): string => {
    writeFileSync(join(cluster.directory, key), secrets.map((secret) => `${secret} ${key} of this test\n`).join(""), {
      mode: 0o600,
    });
    return `--${key}File=${key}`;
  };
  cluster.extraArgs = (name) => [
    ...(secrets.length === 0 ? [] : name === CLIENT ? ["ClientSecret"] : ["Secret", "ClientSecret"]).map(fileFlag),
    ...(tls ? [`--TlsCert=${name}.pem`, `--TlsKey=${name}-key.pem`, "--TlsCa=ca.pem"] : []),
  ];
}

/** Stops all nodes, and then starts them with other credentials. */
async function restartAll(step: Step): Promise<void> {
  configure(step);
  const nodes = [...cluster.running];
  for (const node of nodes) await cluster.kill(node, "SIGTERM");
  for (const node of nodes) cluster.run(node);
  await cluster.ready();
}

async function roll(step: Step): Promise<void> {
  configure(step);
  for (const node of cluster.running) {
    expect(await cluster.kill(node, "SIGTERM")).toMatchObject({ code: 0 });
    cluster.run(node);
    await load.easeDuring(() => cluster.ready());
    await load.acknowledge(10);
    // The load retries on other nodes, which would hide one that is disconnected.
    for (const other of cluster.running) {
      await until(
        async () => (await api(cluster.url(other), "POST", "/api/v1/batch/set-keys", { probe: "1" })).status === 200,
        () => cluster.slots[other]!.daemon!.output,
      );
    }
  }
}

async function expectBackupKey(secret: string): Promise<void> {
  const database = {
    name: "db",
    instances: [{ host: "127.0.0.1", port: 1, checks: [{ type: "mysql", user: "u", pass: "hunter2" }] }],
  };
  expect(await api(cluster.url(0), "POST", "/api/v1/batch/set-services?replace=true", [database])).toMatchObject({
    status: 200,
  });
  dister("snapshot", "save", "backup", "--api", cluster.url(0));
  const argv = ["restore", "--from=backup", "--SavePath=restored", "--force", `--Secret=${secret}`, "--json"];
  expect(await startDaemon(argv, cluster.directory).ended).toMatchObject({ code: 0 });
}

async function expectRefused(node: number, step: Step, reason: string): Promise<void> {
  configure(step);
  const daemon = cluster.run(node);
  const log = (): string => cluster.slots[0]!.daemon!.output;
  await until(
    async () => daemon.output.includes("it closed the connection") && log().includes(reason),
    () => log() + daemon.output,
  );
  expect((await api(cluster.url(node), "GET", "/health/ready")).status).not.toBe(200);
  await cluster.kill(node);
}

it("full restarts enable a secret and TLS, and rolling restarts under load change the secret", async () => {
  cluster = await DaemonCluster.start(3);
  await cluster.add({ Role: "client" });
  for (const { name } of cluster.slots) await writeCertificate(cluster.directory, name, { client: name === CLIENT });
  await restartAll({ secrets: ["old"] });
  load = new WriteLoad(cluster);
  load.start({ perSecond: 25 });

  await roll({ secrets: ["old", "new"] });
  await roll({ secrets: ["new", "old"] });
  await load.easeDuring(() => expectBackupKey("new Secret of this test"));
  await roll({ secrets: ["new"] });

  const { acknowledged, refused } = await load.stop();
  expect(refused).toEqual([]);
  await restartAll({ secrets: ["new"], tls: true });
  for (const node of cluster.running) {
    const found = await load.found(node);
    expect(acknowledged.filter((key) => found.get(key) !== 1)).toEqual([]);
  }

  for (const node of [3, 2]) {
    await cluster.kill(node, "SIGTERM");
    await expectRefused(node, { secrets: ["new"] }, "it does not use TLS");
    await expectRefused(node, { secrets: ["old"], tls: true }, "its proof of the secret is wrong");
    await expectRefused(node, { secrets: [], tls: true }, "it has no secret");
  }
});
