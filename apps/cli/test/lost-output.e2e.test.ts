import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { type Client, connect } from "@dister/client";
import { startTestNode } from "@dister/daemon/testing";
import { beforeAll, describe, expect, test } from "vitest";

const MAIN = fileURLToPath(new URL("../dist/dister.cjs", import.meta.url));
const folder = mkdtempSync(join(tmpdir(), "dister-output-"));
let url: string;
let client: Client;

beforeAll(async () => {
  const node = await startTestNode();
  ({ url } = node);
  client = connect({ urls: url });
  await client.kv.set("large", "x".repeat(10_000));
  writeFileSync(join(folder, "keys"), '{"key":"imported","value":"1"}\n');
  writeFileSync(join(folder, "false"), '{"compare":[{"key":"large","exists":false}]}');
  return async () => {
    rmSync(folder, { recursive: true });
    await client.close();
    await node.stop();
  };
});

/** Runs a line of a shell whose standard output is a closed pipe. */
async function shell(line: string): Promise<{ code: number; err: string }> {
  const env = { ...process.env, DISTER_URL: url, NODE_OPTIONS: "--conditions=@dister/source" };
  const script = `dister() { exec "${process.execPath}" "${MAIN}" "$@"; }; ${line}`;
  const child = spawn("sh", ["-c", script], { env, cwd: folder });
  child.stdout.destroy();
  const [err, [code]] = await Promise.all([text(child.stderr), once(child, "exit")]);
  return { code, err };
}

describe.runIf(process.platform === "linux")("a lost output", () => {
  test("does not hide that a write is applied", async () => {
    expect(await shell("dister kv set a 9 > /dev/full")).toEqual({
      code: 74,
      err: expect.stringMatching(/^ERROR: the command is done, but the output could not be written: ENOSPC/),
    });
    expect(await client.kv.get("a")).toBe("9");
  });

  test.each<[string, number]>([
    ["kv import keys", 0],
    ["service add web 127.0.0.1:1 --check none", 0],
    ["txn false", 8],
    ["kv put large 1 --if-absent --json", 8],
    ["kv get missing --json", 4],
    ["kv export", 0],
    ["kv watch", 0],
  ])("of %s keeps the outcome %i", async (command, code) => {
    expect(await shell(`dister ${command}`)).toEqual({ code, err: "" });
    expect((await shell(`dister ${command} > /dev/full 2>&1`)).code).toBe(code || 74);
  });

  test("is reported if only its end is missing", async () => {
    expect((await shell("trap '' XFSZ; ulimit -f 1; dister kv get large --raw > part")).code).toBe(74);
  });

  test("for errors keeps the outcome", async () => {
    expect((await shell("dister kv get missing 2> /dev/full")).code).toBe(4);
  });
});
