import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { reservePorts, until, withFlags } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { writeCertificate } from "./certificates.ts";
import { api, type Daemon, DaemonCluster, startDaemon } from "./daemons.ts";

const SECRET = "a long and random secret of a test";

let directory: string;
let cluster: DaemonCluster;
const strangers: Daemon[] = [];

const path = (name: string): string => join(directory, name);

const tlsArgs = (name: string): string[] => [
  `--TlsCert=${path(`${name}.pem`)}`,
  `--TlsKey=${path(`${name}-key.pem`)}`,
  `--TlsCa=${path("ca.pem")}`,
];

interface Status {
  readonly raft: { readonly term: number; readonly membership: { readonly members: readonly unknown[] } };
}

async function status(i: number): Promise<Status> {
  return (await api(cluster.url(i), "GET", "/api/v1/cluster/status")).data as Status;
}

/** Starts a node outside of the cluster, with the addresses of its members. */
async function stranger(...argv: string[]): Promise<Daemon> {
  const [raft, repl, http] = (await reservePorts(3)) as [number, number, number];
  const peers = cluster.slots.map(({ ports }) => `127.0.0.1:${ports.raft}`).join(",");
  const own = ["--Name=stranger", `--SavePath=${mkdtempSync(path("stranger-"))}`, "--MinNode=2", `--Peers=${peers}`];
  const ports = [`--RaftPort=${raft}`, `--ReplPort=${repl}`, `--ApiPort=${http}`];
  const daemon = startDaemon([...own, ...ports, "--Ip=127.0.0.1", "--Listen=127.0.0.1", ...argv], directory);
  strangers.push(daemon);
  return daemon;
}

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "dister-tls-"));
  for (const name of ["node1", "node2", "node3"]) await writeCertificate(directory, name);
  // Long timeouts, so that a slow machine does not cause elections.
  const timeouts = ["--HeartbeatMs=200", "--TimeoutMs=5000"];
  cluster = await DaemonCluster.start(3, (name) => [...tlsArgs(name), `--Secret=${SECRET}`, ...timeouts]);
});

afterAll(async () => {
  await Promise.all(strangers.map((daemon) => daemon.signal("SIGKILL")));
  await cluster?.close();
  rmSync(directory, { recursive: true });
});

describe("a cluster with certificates and a secret", () => {
  it("forms and replicates writes", async () => {
    expect(await api(cluster.url(0), "POST", "/api/v1/batch/set-keys", { over: "TLS" })).toMatchObject({ status: 200 });
    expect(await api(cluster.url(2), "GET", "/api/v1/values/over")).toMatchObject({ status: 200, data: "TLS" });
    expect((await status(1)).raft.membership.members).toHaveLength(3);
  });

  it("X5, X6: rejects nodes without the certificate, the group, or the secret, and keeps its leader", async () => {
    const before = await status(0);
    const output = (): string => cluster.running.map((i) => cluster.slots[i]!.daemon!.output).join("");
    await writeCertificate(directory, "alien", { group: "other" });
    const intruders: [argv: string[], intruderLog: string, clusterLog: string][] = [
      [[`--Secret=${SECRET}`], "it closed the connection", "it does not use TLS, but Tls is set on this node"],
      [
        [...tlsArgs("alien"), "--Group=other", `--Secret=${SECRET}`],
        "its certificate is for another group",
        "it closed the connection during the TLS handshake",
      ],
      [
        [...tlsArgs("node1"), "--Secret=another long and random secret"],
        "it closed the connection",
        "its proof of the secret is wrong",
      ],
    ];
    for (const [argv, intruderLog, clusterLog] of intruders) {
      const daemon = await stranger(...argv);
      const isRejected = async (): Promise<boolean> =>
        daemon.output.includes(intruderLog) && output().includes(clusterLog);
      await until(isRejected, () => `${daemon.output}\n${output()}`);
      expect(daemon.output + output()).not.toContain(SECRET);
      await daemon.signal("SIGKILL");
    }
    expect(await api(cluster.url(1), "POST", "/api/v1/batch/set-keys", { still: "here" })).toMatchObject({
      status: 200,
    });
    const after = await status(0);
    expect(after.raft.term).toBe(before.raft.term);
    expect(after.raft.membership.members).toHaveLength(3);
  });

  it("X6: reloads renewed certificates without a restart, and keeps the old ones if the new ones are invalid", async () => {
    const daemon = (i: number): Daemon => cluster.slots[i]!.daemon!;
    writeFileSync(path("node1.pem"), "not a certificate");
    daemon(0).process.kill("SIGHUP");
    await until(
      async () => daemon(0).output.includes("certificate reload failed"),
      () => daemon(0).output,
    );
    await cluster.kill(1);
    cluster.run(1);
    await cluster.ready([1]);
    for (const i of [0, 1, 2]) {
      const name = `node${i + 1}`;
      await writeCertificate(directory, name);
      daemon(i).process.kill("SIGHUP");
      await until(
        async () => daemon(i).output.includes("certificates reloaded"),
        () => daemon(i).output,
      );
    }
    await cluster.kill(2);
    cluster.run(2);
    await cluster.ready([2]);
    expect(await api(cluster.url(2), "POST", "/api/v1/batch/set-keys", { renewed: "yes" })).toMatchObject({
      status: 200,
    });
    expect(await api(cluster.url(0), "GET", "/api/v1/values/renewed")).toMatchObject({ data: "yes" });
  });
});

describe("a start with invalid certificates exits with 78 and a one-line error", () => {
  const rows: [string, () => string[], RegExp][] = [
    [
      "a missing file",
      () => withFlags(tlsArgs("node1"), ["--TlsCert=none.pem"]),
      /^disterd: invalid Tls\.cert: got none\.pem \(ENOENT\), expected a readable PEM file\n$/,
    ],
    [
      "a directory instead of a file",
      () => withFlags(tlsArgs("node1"), [`--TlsCa=${directory}`]),
      /invalid Tls\.ca: got .* \(EISDIR\)/,
    ],
    [
      "the key of another certificate",
      () => withFlags(tlsArgs("node1"), [`--TlsKey=${path("node2-key.pem")}`]),
      /invalid Tls\.key: got the key of another certificate/,
    ],
    [
      "another group",
      () => [...tlsArgs("node1"), "--Group=g2"],
      /invalid Tls\.cert: got a certificate that is for another group/,
    ],
    [
      "only one of the three",
      () => [`--TlsCert=${path("node1.pem")}`],
      /invalid Tls\.key: got nothing, expected the path of a PEM file/,
    ],
    [
      "an unknown flag",
      () => withFlags(tlsArgs("node1"), ["--TlsStrictHost=true"]),
      /unknown flag --TlsStrictHost\. Did you mean --tlsstricthosts\?/,
    ],
  ];
  it.each(rows)("X6: for %s", async (_name, argv, message) => {
    const daemon = startDaemon([`--SavePath=${path("never")}`, "--Listen=127.0.0.1", ...argv()], directory);
    const ended = await daemon.ended;
    expect(ended).toMatchObject({ code: 78, stderr: expect.stringMatching(message) });
    expect(ended.stderr.trimEnd().split("\n")).toHaveLength(1);
  });

  it("X6: for rejectUnauthorized, which does not exist", async () => {
    const tls = { cert: path("node1.pem"), key: path("node1-key.pem"), ca: path("ca.pem"), rejectUnauthorized: false };
    writeFileSync(path("off.json"), JSON.stringify({ Tls: tls }));
    const ended = await startDaemon(["--cfg", path("off.json")], directory).ended;
    expect(ended.code).toBe(78);
    expect(ended.stderr).toMatch(/^disterd: unknown configuration key Tls\.rejectUnauthorized\. The keys are: .*\n$/);
  });
});

describe("a start with an insecure configuration logs a warning", () => {
  async function started(...argv: string[]): Promise<string> {
    const [raft, repl, http] = (await reservePorts(3)) as [number, number, number];
    const ports = [`--RaftPort=${raft}`, `--ReplPort=${repl}`, `--ApiPort=${http}`];
    const daemon = startDaemon(
      ["--MinNode=1", `--SavePath=${mkdtempSync(path("open-"))}`, ...ports, ...argv],
      directory,
    );
    await until(
      async () => daemon.output.includes("node started"),
      () => daemon.output,
    );
    await daemon.signal("SIGKILL");
    return daemon.output;
  }

  it("X16: for a key and a configuration file that all users can read", async () => {
    writeFileSync(path("open.json"), JSON.stringify({ secret: SECRET }));
    chmodSync(path("open.json"), 0o644);
    chmodSync(path("node3-key.pem"), 0o604);
    const log = await started("--Listen=127.0.0.1", "--cfg", path("open.json"), ...tlsArgs("node3"));
    chmodSync(path("node3-key.pem"), 0o600);
    for (const key of ["Secret", "Tls.key"]) {
      expect(log).toMatch(new RegExp(`"key":"${key}".*secret file is readable by all users`));
    }
    expect(log).not.toContain(SECRET);
  });

  it("X5: for peer ports without Secret and Tls, and a secret on the command line", async () => {
    // A loopback address that the node does not recognize as one, so that no port is open to the network.
    const bare = await started("--Listen=::ffff:7f00:1", "--Insecure=true");
    expect(bare).toContain("peer ports are open without Secret and Tls");
    const weak = await started("--Listen=::ffff:7f00:1", "--Secret=hunter2-and-more-text");
    expect(weak).not.toContain("peer ports are open");
    expect(weak).not.toContain("hunter2");
    expect(weak).toContain("secret on the command line is visible");
    writeFileSync(path("secret"), `${SECRET}\n`, { mode: 0o600 });
    const quiet = await started("--Listen=::ffff:7f00:1", ...tlsArgs("node1"), `--SecretFile=${path("secret")}`);
    // A checkout that was not built has no console.
    const warnings = quiet.split("\n").filter((line) => line.includes('"level":"warn"') && !line.includes("console"));
    expect(warnings).toEqual([]);
  });
});
