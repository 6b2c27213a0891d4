// The tests of the daemon cover its own commands.

import { spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { freeBase } from "../../../../apps/cli/test/free-base.ts";
import { REFUSAL, writeUnknownBackup, writeUnknownData } from "../../../../apps/daemon/test/upgrade/unknown-format.ts";

const MAIN = join(import.meta.dirname, "../../../../apps/cli/dist/dister.cjs");
const BACKUP = "unknown.backup";
const basePort = await freeBase();

let root: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "dister-unknown-"));
  writeUnknownData(join(root, "dister-data/node1/dister.db"));
  writeUnknownBackup(join(root, BACKUP));
});
afterEach(() => rmSync(root, { recursive: true }));

function content(): [string, string][] {
  return readdirSync(root, { recursive: true, encoding: "utf8" }).map((name) => {
    const path = join(root, name);
    return [name, statSync(path).isFile() ? hash("sha256", readFileSync(path)) : ""];
  });
}

test.each([
  ["up", ["--base-port", String(basePort)]],
  ["recover", ["--yes", "--SavePath=dister-data/node1"]],
  ["token reset", ["--SavePath=dister-data/node1"]],
  ["snapshot inspect", [BACKUP]],
  ["snapshot keys", [BACKUP]],
  ["snapshot restore", [BACKUP, "--SavePath=restored"]],
])("dister %s refuses an unknown format with one error, and changes nothing", (command, args) => {
  const before = content();
  const argv = [MAIN, ...command.split(" "), ...args];
  const { status, stdout, stderr } = spawnSync(process.execPath, argv, { cwd: root, encoding: "utf8" });
  expect((stdout + stderr).match(new RegExp(REFUSAL, "g")), stdout + stderr).toHaveLength(1);
  expect(status).toBeGreaterThan(0);
  expect(content()).toEqual(before);
});
