// The log of release 0.2.0 knows no seal. It must open a sealed log, and must not leave a seal that is no longer true.
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ROOT } from "@dister/build";
import * as present from "@dister/log";
import { type LogEntry, NO_LOGGER } from "@dister/types";
import { expect, onTestFinished, test } from "vitest";
import { hasCommitOf, RELEASES } from "./upgrade/releases.ts";

function importEarlierLog(folder: string): Promise<typeof present> {
  const archive = ["archive", `--output=${join(folder, "sources.tar")}`, RELEASES["0.2.0"]];
  execFileSync("git", [...archive, "packages/log", "packages/types"], { cwd: ROOT });
  execFileSync("tar", ["-xf", "sources.tar"], { cwd: folder });
  mkdirSync(join(folder, "node_modules/@dister"), { recursive: true });
  symlinkSync(join(folder, "packages/types"), join(folder, "node_modules/@dister/types"), "junction");
  symlinkSync(join(ROOT, "packages/types/node_modules/zod"), join(folder, "node_modules/zod"), "junction");
  return import(join(folder, "packages/log/src/index.ts"));
}

function entriesOf(from: number, to: number, term: number): LogEntry[] {
  return Array.from({ length: to - from + 1 }, (_, at) => ({
    index: from + at,
    term,
    r: 0,
    kind: 0,
    payload: Buffer.of(at),
  }));
}

test.skipIf(!hasCommitOf("0.2.0"))("release 0.2.0 and the present take turns in writing one log", async () => {
  const folder = mkdtempSync(join(tmpdir(), "dister-earlier-log-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const earlier = await importEarlierLog(folder);
  const identity = { group: "test", nodeId: "00000000000000AB", clusterId: "" };
  const options = { directory: join(folder, "log"), identity, entriesPerFile: 10, preallocateBytes: 0 };
  const turns: [typeof present, (log: present.DiskLog) => Promise<void>][] = [
    [present, (log) => log.append({ entries: entriesOf(1, 25, 1) })],
    // This removes the file at which the seal points.
    [earlier, (log) => log.append({ entries: entriesOf(5, 6, 2) })],
    [present, (log) => log.append({ entries: entriesOf(7, 25, 2) })],
    [earlier, (log) => log.reset({ index: 3, term: 1 })],
    [present, (log) => log.append({ entries: entriesOf(4, 5, 3) })],
    [earlier, (log) => log.append({ entries: entriesOf(6, 30, 3) })],
    [present, (log) => log.compact(20)],
  ];
  let lastIndex = 0;
  for (const [release, write] of turns) {
    const components = { fileSystem: new release.NodeFileSystem(), logger: NO_LOGGER };
    const log = await release.openLog({ components, options });
    expect([log.lastIndex(), log.recovery.damage, log.repairPoint().index]).toEqual([lastIndex, undefined, 0]);
    await write(log);
    lastIndex = log.lastIndex();
    await log.close();
  }
  expect(lastIndex).toBe(30);
});
