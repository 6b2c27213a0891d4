import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { reservePorts } from "@dister/testing/internal";
import { afterEach, expect, it } from "vitest";
import { api, DaemonCluster, startDaemon } from "./daemons.ts";

let cluster: DaemonCluster;
afterEach(() => cluster.close());

it("M9: a node on a copied data directory stops with an error that names the address of the original", async () => {
  cluster = await DaemonCluster.start(3);
  const original = cluster.slots[2]!;
  await cluster.kill(2, "SIGTERM");
  const copy = join(cluster.directory, "copy");
  cpSync(original.directory, copy, { recursive: true });
  rmSync(join(copy, "dister.db", "lock"), { force: true });
  cluster.run(2);
  await cluster.ready();

  const [raft, repl, apiPort] = (await reservePorts(3)) as [number, number, number];
  const daemon = startDaemon(
    [
      `--SavePath=${copy}`,
      "--Ip=127.0.0.1",
      "--Listen=127.0.0.1",
      `--RaftPort=${raft}`,
      `--ReplPort=${repl}`,
      `--ApiPort=${apiPort}`,
    ],
    cluster.directory,
  );
  const { code, stderr } = await daemon.ended;
  expect(code).not.toBe(0);
  expect(stderr).toMatch(
    new RegExp(
      `node [0-9A-F]{16} already runs at 127\\.0\\.0\\.1, raft port ${original.ports.raft}: one data directory is a copy`,
    ),
  );
  await cluster.ready();
  for (const i of [0, 1, 2]) {
    expect(await api(cluster.url(i), "POST", "/api/v1/batch/set-keys", { [`after${i}`]: "1" })).toMatchObject({
      status: 200,
    });
  }
});
