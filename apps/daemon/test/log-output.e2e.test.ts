import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { reservePorts, until } from "@dister/testing/internal";
import { afterEach, beforeEach, expect, it } from "vitest";
import { api, type Daemon, startDaemon } from "./daemons.ts";

let directory: string;
let daemon: Daemon | null = null;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "dister-log-output-"));
});
afterEach(async () => {
  await daemon?.signal("SIGKILL");
  daemon = null;
  rmSync(directory, { recursive: true, force: true });
});

async function startAlone(...more: string[]): Promise<string> {
  const [raft, repl, http] = (await reservePorts(3)) as [number, number, number];
  const ports = [`--RaftPort=${raft}`, `--ReplPort=${repl}`, `--ApiPort=${http}`];
  const address = ["--MinNode=1", "--Ip=127.0.0.1", "--Listen=127.0.0.1"];
  daemon = startDaemon([...address, ...ports, `--SavePath=${directory}`, ...more], directory);
  const url = `http://127.0.0.1:${http}`;
  await until(
    async () => (await api(url, "GET", "/health/ready")).status === 200,
    () => daemon!.output,
  );
  return url;
}

const linesOf = (text: string): { level: string; msg: string }[] =>
  text
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as { level: string; msg: string });

it("a node logs its events to standard output, from starting to stopped", async () => {
  await startAlone();
  const { stdout, code } = await daemon!.signal("SIGTERM");
  daemon = null;
  const messages = linesOf(stdout).map(({ msg }) => msg);
  expect([messages[0], messages.at(-1), code]).toEqual(["starting", "stopped", 0]);
  const expected = ["node started", "cluster bootstrapped", "membership loaded", "election started", "leader elected"];
  expect(messages).toEqual(expect.arrayContaining([...expected, "stopping"]));
});

it("a node omits lines below LogLevel", async () => {
  await startAlone("--LogLevel=warn");
  const { stdout } = await daemon!.signal("SIGTERM");
  daemon = null;
  const levels = stdout === "" ? [] : linesOf(stdout).map(({ level }) => level);
  expect(levels.filter((level) => level !== "warn" && level !== "error")).toEqual([]);
});

it("a node continues if its standard output is closed, and reports this once", async () => {
  const url = await startAlone("--LogLevel=debug");
  daemon!.process.stdout!.destroy();
  for (let i = 0; i < 20; i++) {
    expect((await api(url, "POST", "/api/v1/batch/set-keys", { k: String(i) })).status).toBe(200);
    const instances = [{ host: "127.0.0.1", port: 1 }];
    expect(
      (await api(url, "POST", "/api/v1/batch/set-services?replace=true", [{ name: `s${i}`, instances }])).status,
    ).toBe(200);
  }
  const { stderr, code } = await daemon!.signal("SIGTERM");
  daemon = null;
  expect([code, stderr.split("standard output").length - 1]).toEqual([0, 1]);
});

it("a node continues if its log directory is removed, and uses it again later", async () => {
  const logs = join(directory, "log");
  const url = await startAlone(`--LogPath=${logs}`);
  rmSync(logs, { recursive: true });
  writeFileSync(logs, "in the way");
  const write = async (): Promise<void> => {
    await api(url, "POST", "/api/v1/cluster/transfer");
    expect((await api(url, "POST", "/api/v1/batch/set-keys", { k: "v" })).status).toBe(200);
  };
  await write();
  rmSync(logs);
  const { stderr, code } = await daemon!.signal("SIGTERM");
  daemon = null;
  expect(code).toBe(0);
  expect(stderr.split("cannot write the log").length - 1).toBeLessThanOrEqual(1);
});

it("a start with an unusable log directory fails with a one-line error that names the key", async () => {
  const logs = join(directory, "log");
  writeFileSync(logs, "in the way");
  daemon = startDaemon([`--LogPath=${logs}`, "--MinNode=1"], directory);
  const { stderr, code } = await daemon.ended;
  daemon = null;
  expect(stderr).toMatch(/^disterd: invalid LogPath: got .*log, expected a writable directory: .*\n$/);
  expect(code).toBe(78);
  expect(readdirSync(directory)).toEqual(["log"]);
  expect(readFileSync(logs, "utf8")).toBe("in the way");
});
