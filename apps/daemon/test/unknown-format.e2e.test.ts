import { mkdirSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { inspectBackup } from "@dister/store/internal";
import { expect, onTestFinished, test } from "vitest";
import { offlineParts } from "../src/offline/offline-parts.ts";
import { DaemonCluster } from "./daemons.ts";
import { REFUSAL, writeUnknownBackup, writeUnknownData } from "./upgrade/unknown-format.ts";

const ROLES = ["server", "monitor", "client"] as const;

async function stoppedNode(role: (typeof ROLES)[number] = "server"): Promise<DaemonCluster> {
  const cluster = new DaemonCluster();
  onTestFinished(() => cluster.close());
  await cluster.addSlot(role === "server" ? { MinNode: 1 } : { Role: role, Peers: ["127.0.0.1:1"] });
  return cluster;
}

/** Returns each name below a directory, with the bytes of the file. */
function contentOf(directory: string): [string, string][] {
  return readdirSync(directory, { recursive: true, encoding: "utf8" }).map((name) => {
    const path = join(directory, name);
    return [name, statSync(path).isFile() ? readFileSync(path, "base64") : ""];
  });
}

async function expectRefusal(
  cluster: DaemonCluster,
  exitCode: number,
  act: () => ReturnType<DaemonCluster["offline"]>,
) {
  const savePath = cluster.slots[0]!.directory;
  mkdirSync(savePath, { recursive: true });
  const before = contentOf(savePath);
  const { code, stdout, stderr } = await act();
  expect(stderr.trim().split("\n")).toEqual([expect.stringMatching(REFUSAL)]);
  expect(stdout).not.toContain("damaged");
  expect(code).toBe(exitCode);
  expect(contentOf(savePath)).toEqual(before);
}

test.each(ROLES)("a %s refuses a data directory in an unknown format, and changes nothing", async (role) => {
  const cluster = await stoppedNode(role);
  writeUnknownData(cluster.dataDirectory(0));
  await expectRefusal(cluster, 65, () => cluster.run(0).ended);
});

test.each([["recover", "--yes"], ["token-reset"]])(
  "%s refuses a data directory in an unknown format, and changes nothing",
  async (command, ...flags) => {
    const cluster = await stoppedNode();
    writeUnknownData(cluster.dataDirectory(0));
    await expectRefusal(cluster, 1, () => cluster.offline(0, command, ...flags));
  },
);

test("a backup in an unknown format is neither verified nor restored", async () => {
  const cluster = await stoppedNode();
  const backup = join(cluster.directory, "backup");
  writeUnknownBackup(backup);
  await expectRefusal(cluster, 1, () => cluster.offline(0, "restore", "--from", backup));
  await expect(inspectBackup(offlineParts().readFile(backup))).rejects.toThrow(REFUSAL);
});

test("a store refuses a database in an unknown format, and changes nothing", async () => {
  const directory = (await stoppedNode()).dataDirectory(0);
  writeUnknownData(directory);
  const before = contentOf(directory);
  await expect(offlineParts().openStore(join(directory, "state.db"))).rejects.toThrow(REFUSAL);
  expect(contentOf(directory)).toEqual(expect.arrayContaining(before));
});

test("a reset moves a data directory in an unknown format aside, so that the node can start anew", async () => {
  const cluster = await stoppedNode();
  writeUnknownData(cluster.dataDirectory(0));
  expect(await cluster.offline(0, "reset", "--yes")).toMatchObject({ code: 0 });
  cluster.run(0);
  await cluster.ready();
});
