import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";

/** The tag is a hash of the flags of V8. */
const HOST = `
import { cachedDataVersionTag } from "node:v8";
const printSettings = () => console.log(cachedDataVersionTag(), Buffer.poolSize);
printSettings();
const { createNode } = await import("@dister/daemon");
const node = await createNode({ SavePath: process.argv[1], Ports: { raft: 0, repl: 0, api: 0 } });
printSettings();
await node.stop();
(await import("@dister/daemon/internal")).keepHeapSmall(50);
printSettings();
`;

test("an embedded node leaves the memory settings of its host alone, and V8 knows those of disterd", async () => {
  const directory = mkdtempSync(join(tmpdir(), "dister-host-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const args = ["--input-type=module", "--eval", HOST, directory];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, args, { cwd: import.meta.dirname });
  const [before, embedded, ofDaemon] = stdout.split("\n");
  expect(embedded).toBe(before);
  expect(ofDaemon).not.toBe(before);
  expect(stderr).toBe("");
});
