// dister 0.5.0 has written these files. The tests of the daemon cover its own commands.

import { spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startTestNode } from "@dister/daemon/testing";
import { afterEach, beforeEach, expect, test } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";
import { freeBase } from "./free-base.ts";

const MAIN = join(import.meta.dirname, "../dist/dister.cjs");
const OLD = join(import.meta.dirname, "../../daemon/test/upgrade/refused");
const BACKUP = join(OLD, "backup");
const REFUSAL = /is that of an older release of dister: .*dister kv export.*dister kv import/g;
const basePort = await freeBase();

let root: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "dister-older-"));
  const directory = join(root, "dister-data/node1/dister.db");
  cpSync(join(OLD, "data"), directory, { recursive: true });
  // Every node leaves this file behind.
  writeFileSync(join(directory, "lock"), "");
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
])("dister %s refuses older data with one error, and changes nothing", (command, args) => {
  const before = content();
  const argv = [MAIN, ...command.split(" "), ...args];
  const { status, stdout, stderr } = spawnSync(process.execPath, argv, { cwd: root, encoding: "utf8" });
  expect((stdout + stderr).match(REFUSAL), stdout + stderr).toHaveLength(1);
  expect(status).toBeGreaterThan(0);
  expect(content()).toEqual(before);
});

test("an older export is imported with its text, bytes, and flags", async () => {
  await using node = await startTestNode();
  const file = join(OLD, "keys.jsonl");
  expect(await run(["kv", "import", file], new Capture({ DISTER_URL: node.url }))).toBe(0);
  const io = new Capture({ DISTER_URL: node.url });
  expect(await run(["kv", "export"], io)).toBe(0);
  expect(io.out).toBe(readFileSync(file, "utf8"));
});
