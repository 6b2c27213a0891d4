import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect as connectTls } from "node:tls";
import { fileURLToPath } from "node:url";
import { until } from "@dister/testing/internal";
import { afterAll, beforeAll, expect, it } from "vitest";
import { writeCertificate } from "../../../../apps/daemon/test/certificates.ts";
import { api, DaemonCluster } from "../../../../apps/daemon/test/daemons.ts";

const DISTER = fileURLToPath(new URL("../../../../apps/cli/dist/dister.cjs", import.meta.url));
const directory = mkdtempSync(join(tmpdir(), "dister-access-"));
const [cert, key, ca] = ["node.pem", "node-key.pem", "ca.pem"].map((name) => join(directory, name)) as [
  string,
  string,
  string,
];
let cluster: DaemonCluster;
let url = "";
let root = "";

/** Runs the command line with a token, by https. */
function dister(token: string, ...args: string[]): { status: number | null; out: string } {
  const env = { ...process.env, DISTER_TOKEN: token, DISTER_URL: url, DISTER_CA_FILE: ca };
  const { status, stdout } = spawnSync(process.execPath, [DISTER, ...args], { encoding: "utf8", env });
  return { status, out: stdout.trim() };
}
const statusWith = async (token: string) =>
  (await api(cluster.url(0), "GET", "/api/v1/tokens", undefined, { authorization: `Bearer ${token}` })).status;

beforeAll(async () => {
  await writeCertificate(directory, "node");
  cluster = await DaemonCluster.start(1, [
    `--TlsCert=${cert}`,
    `--TlsKey=${key}`,
    `--TlsCa=${ca}`,
    `--LogPath=${directory}`,
  ]);
  url = cluster.url(0).replace("http", "https");
  root = dister("", "token", "bootstrap").out;
});
afterAll(async () => {
  await cluster.close();
  rmSync(directory, { recursive: true });
});

it("a team writes only its own keys, and the audit files have both attempts", async () => {
  dister(root, "role", "set", "shop", "kv:write shop/");
  const shop = dister(root, "token", "create", "shop", "--roles", "shop", "--ttl", "1d").out;
  expect(["shop/a", "bank/a"].map((name) => dister(shop, "kv", "put", name, "value").status)).toEqual([0, 9]);
  const text = (name: string): string => readFileSync(join(directory, `${name}.1.log`), "utf8");
  await until(async () => text("refused").includes('"names":["bank/a"],"outcome":"DISTER_ERR_DENIED"'));
  expect(text("audit")).toContain(
    '"address":"127.0.0.1","call":"POST /api/v1/batch/set-keys","names":["shop/a"],"outcome":"ok"',
  );
  expect(["audit", "refused", "disterd"].map(text).join()).not.toContain("dister_");
});

it("the API survives broken handshakes, and uses a renewed certificate without a restart", async () => {
  const { ports, daemon } = cluster.slots[0]!;
  for (const bytes of ["", "\x16", "\x16\x03\x01\x00\x02xx", "\x16 not TLS at all"]) {
    await once(connect(ports.api, "127.0.0.1").end(bytes).resume(), "close");
    const reset = connect(ports.api, "127.0.0.1", () => reset.write(bytes, () => reset.resetAndDestroy()));
    await once(reset, "close");
  }
  const serial = async (): Promise<string> => {
    const socket = connectTls({ port: ports.api, host: "127.0.0.1", ca: readFileSync(ca) });
    await once(socket, "secureConnect");
    const { serialNumber } = socket.getPeerCertificate();
    socket.destroy();
    return serialNumber;
  };
  const before = await serial();
  await writeCertificate(directory, "node");
  daemon!.process.kill("SIGHUP");
  await until(async () => (await serial()) !== before);
});

it("tokens survive kill -9, and a reset of the stopped node adds one with all rights", async () => {
  expect((await cluster.offline(0, "token-reset")).stderr).toContain("stop the node first");
  await cluster.kill(0);
  const fresh = (await cluster.offline(0, "token-reset")).stdout.trim();
  cluster.run(0);
  await until(async () => (await statusWith(fresh)) === 200);
  expect([await statusWith(root), (await api(cluster.url(0), "GET", "/api/v1/keys")).status]).toEqual([200, 401]);
  expect(dister(fresh, "token", "rm", root.split("_")[1]!).status).toBe(0);
  expect(await statusWith(root)).toBe(401);
});
