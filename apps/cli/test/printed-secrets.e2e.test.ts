import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startTestNode } from "@dister/daemon/testing";
import { Child } from "@dister/testing/internal";
import { afterAll, expect, test } from "vitest";

const BIN = join(import.meta.dirname, "../bin");
const cwd = mkdtempSync(join(tmpdir(), "dister-printed-"));
const node = await startTestNode();
afterAll(async () => {
  await node.stop();
  rmSync(cwd, { recursive: true });
});
const env = { DISTER_URL: node.url, DISTER_KEYPAIR_DIR: join(cwd, "keypairs"), DISTER_TOKEN: "" };

/** Runs a line in a shell, with its output in a new file that all users can read. */
async function redirected(line: string): Promise<{ mode: number; text: string }> {
  const file = join(cwd, "output");
  rmSync(file, { force: true });
  const script = `umask 022; "$0" "$1"/${line.replace(" ", ".js ")} > output`;
  await new Child(["sh", "-c", script, process.execPath, BIN], { cwd, env }).ended;
  return { mode: statSync(file).mode & 0o777, text: readFileSync(file, "utf8") };
}

test("a command that prints a secret into a file first restricts the file to its owner", async () => {
  await node.client.kv.set("password", "tiger");
  const root = await redirected("dister token bootstrap");
  expect(root).toEqual({ mode: 0o600, text: expect.stringMatching(/^dister_/) });
  env.DISTER_TOKEN = root.text.trim();
  for (const line of ["keypair create shop", "env set shop COLOR=blue", "snapshot save backup"])
    await redirected(`dister ${line}`);
  for (const [line, secret] of Object.entries({
    "dister token create shop kv:read": "dister_",
    "dister keypair export shop": "AGE-SECRET-KEY",
    "dister env get shop COLOR": "blue",
    "dister kv export": "tiger",
    "dister snapshot save -": "tiger",
    "dister snapshot keys backup": "tiger",
    "disterd keys --from backup": "tiger",
    // These fail here, but the file is restricted before a command starts its work.
    "dister invite ": "",
    "dister init --address=127.0.0.1 --dir=/dev/null/none": "",
    "dister token reset --SavePath=none": "",
    "disterd token-reset --SavePath=none": "",
  })) {
    expect(await redirected(line), line).toEqual({ mode: 0o600, text: expect.stringContaining(secret) });
  }
  expect(await redirected("dister snapshot save another")).toMatchObject({ mode: 0o644 });
  expect(await redirected("dister kv get password")).toEqual({ mode: 0o644, text: "tiger\n" });
});
