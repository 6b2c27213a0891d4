import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { type Client, connect } from "@dister/client";
import { reservePorts, startTestNode } from "@dister/daemon/testing";
import { Child, eventually, until } from "@dister/testing/internal";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";

const MAIN = fileURLToPath(new URL("../dist/dister.cjs", import.meta.url));
const directory = mkdtempSync(join(tmpdir(), "dister-output-"));
let url: string;
let client: Client;

beforeAll(async () => {
  const node = await startTestNode();
  ({ url } = node);
  client = connect({ urls: url });
  await client.kv.set("large", "x".repeat(10_000));
  writeFileSync(join(directory, "keys"), '{"key":"imported","value":"1"}\n');
  writeFileSync(join(directory, "false"), '{"compare":[{"key":"large","exists":false}]}');
  return async () => {
    rmSync(directory, { recursive: true });
    await client.close();
    await node.stop();
  };
});

/** Runs a line of a shell whose standard output is a closed pipe. */
async function shell(line: string): Promise<{ code: number; err: string }> {
  const env = { ...process.env, DISTER_URL: url, NODE_OPTIONS: "--conditions=@dister/source" };
  const script = `dister() { exec "${process.execPath}" "${MAIN}" "$@"; }; ${line}`;
  const child = spawn("sh", ["-c", script], { env, cwd: directory });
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
    ["watch --prefix ''", 0],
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

describe.runIf(process.platform === "linux")("a log in a file that was full", () => {
  /** The limit of a file's size. It also applies to the data of a node, so the log starts as a large sparse file. */
  const BYTES_MAX = 2 ** 30;
  const DAEMON = join(MAIN, "../disterd.cjs");
  const worker = (name: string): string =>
    `"${MAIN}" run ${name} --protocol none --state-dir ${name} -- sh -c 'while sleep 0.05; do echo tick; echo tick >&2; done'`;

  /** Starts a command whose log has room for one byte, and empties the log once a write has failed. Returns a reader of the log. */
  async function overflow(command: string, redirection: string, hasFailed: (errors: string) => boolean) {
    const cwd = mkdtempSync(join(directory, "full-"));
    const path = join(cwd, "log");
    writeFileSync(path, "");
    truncateSync(path, BYTES_MAX - 1);
    const script = `ulimit -f ${BYTES_MAX / 512}; exec "${process.execPath}" ${command} ${redirection} log`;
    const child = new Child(["sh", "-c", script], { env: { PATH: process.env["PATH"]!, DISTER_URL: url }, cwd });
    onTestFinished(async () => void (await child.signal("SIGTERM")));
    await until(() => statSync(path).size === BYTES_MAX && hasFailed(child.output));
    truncateSync(path);
    return { child, log: () => readFileSync(path, "utf8") };
  }
  const saysLost = (output: string): boolean => output.includes("lines are lost");

  test("resumes as the standard output of dister run", async () => {
    const { log } = await overflow(worker("out"), ">>", saysLost);
    await expect.poll(log).toMatch(/^\ndister: \d+ lines were lost.*tick/s);
  });

  test("resumes as the standard error of dister run", async () => {
    const { log } = await overflow(worker("err"), "2>>", (output) => output.includes("tick"));
    await expect.poll(log).toMatch(/^\ndister: \d+ lines were lost.*tick/s);
  });

  test("resumes as the standard output of disterd", async () => {
    const [port] = await reservePorts(1);
    const { child, log } = await overflow(
      `"${DAEMON}" --MinNode=1 --SavePath=data --Listen=127.0.0.1 --RaftPort=0 --ReplPort=0 --ApiPort=${port}`,
      ">>",
      saysLost,
    );
    // A write causes an audit line.
    const own = connect({ urls: `http://127.0.0.1:${port}` });
    onTestFinished(() => own.close());
    await eventually(() => own.kv.set("a", "1"));
    await expect.poll(() => child.output).toMatch(/standard output again, \d+ lines were lost/);
    expect(log()).toMatch(/^\n\{"level"/);
  });
});
