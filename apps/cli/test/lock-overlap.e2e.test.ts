import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { type Client, connect } from "@dister/client";
import { startTestNode } from "@dister/daemon/testing";
import { sampleOf, until } from "@dister/testing/internal";
import { beforeAll, describe, expect, test } from "vitest";

const MAIN = fileURLToPath(new URL("../dist/dister.cjs", import.meta.url));
const directory = mkdtempSync(join(tmpdir(), "dister-overlap-"));
let url: string;
let client: Client;

beforeAll(async () => {
  const node = await startTestNode();
  ({ url } = node);
  client = connect({ urls: url });
  // It holds a lock of the kernel until its last process has ended, and ignores SIGTERM or needs a second for it.
  const job = `exec 9> "$1.lock"; flock 9; trap "$2" TERM; : > "$1.started"; while [ -d ${directory} ]; do sleep 0.1; done`;
  writeFileSync(join(directory, "job"), `#!/bin/sh\n${job}\n`, { mode: 0o755 });
  return async () => {
    rmSync(directory, { recursive: true });
    await client.close();
    await node.stop();
  };
});

function lock(name: string, ...command: string[]): ChildProcess {
  const env = { ...process.env, DISTER_URL: url, NODE_OPTIONS: "--conditions=@dister/source" };
  const args = [MAIN, "lock", name, "--ttl", "8s", "--", ...command];
  return spawn(process.execPath, args, { env, cwd: directory, stdio: "ignore" });
}

const LAUNCHERS = { shell: "JOB; echo done", background: "JOB &", session: "setsid JOB &" };
const ENDINGS: Record<string, (holder: ChildProcess, name: string) => unknown> = {
  SIGTERM: (holder) => holder.kill("SIGTERM"),
  SIGKILL: (holder) => holder.kill("SIGKILL"),
  SIGSTOP: (holder) => holder.kill("SIGSTOP"),
  release: (_holder, name) => client.releaseLock(name),
};
const CASES = Object.keys(ENDINGS).flatMap((ending, at) =>
  sampleOf(Object.entries(LAUNCHERS), 1, at).map(([start, script]) => ({ start, script, ending })),
);

describe.runIf(process.platform === "linux")("lock", () => {
  test.concurrent.for(CASES)("a job ($start) ends before the next one starts, after $ending", async (one, context) => {
    const name = `${one.start}-${one.ending}`;
    const job = `./job ${name} '${one.ending === "SIGTERM" ? "sleep 1; exit" : ""}'`;
    const first = lock(name, "sh", "-c", one.script.replace("JOB", job));
    context.onTestFinished(() => void first.kill("SIGKILL"));
    await until(() => existsSync(join(directory, `${name}.started`)));
    const second = once(lock(name, "flock", "--nonblock", `${name}.lock`, "true"), "exit");
    await until(async () => (await client.locks({ prefix: name }))[0]?.waiting === 1);
    await ENDINGS[one.ending]!(first, name);
    expect(await second).toEqual([0, null]);
    if (one.ending !== "SIGSTOP") return;
    first.kill("SIGCONT");
    expect(await once(first, "exit")).toEqual([125, null]);
  });

  test.for(["HUP", "QUIT", "USR1", "USR2"] as const)("passes on SIG%s", async (name) => {
    const holder = lock(
      name,
      "sh",
      "-c",
      `trap "exit 7" ${name}; ulimit -c 0; : > ${name}; while [ -f ${name} ]; do sleep 0.1; done`,
    );
    await until(() => existsSync(join(directory, name)));
    holder.kill(`SIG${name}`);
    expect(await once(holder, "exit")).toEqual([7, null]);
  });
});
