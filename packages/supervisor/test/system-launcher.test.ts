import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { getPriority, tmpdir } from "node:os";
import { join } from "node:path";
import { Writable } from "node:stream";
import { eventually, until } from "@dister/testing/system";
import { describe, expect, onTestFinished, test } from "vitest";
import { lossySink, type Program, type ReleaseOptions, SystemLauncher } from "../src/index.ts";

const NEVER = new AbortController().signal;

function launcherOf(program: Partial<Program>): SystemLauncher {
  const defaults: Program = {
    ...{ command: ["sleep", "600"], cwd: "/", env: { PATH: process.env["PATH"], DISTER_TOKEN: "own-token" } },
    ...{ port: "none", extraPorts: [], check: { type: "none" } },
    ...{ checkTimeoutMs: 600_000, stopSignal: "SIGTERM", stopTimeoutMs: 600_000 },
  };
  return new SystemLauncher({ ...defaults, ...program }, () => {});
}

describe("output", () => {
  async function runScript(script: string) {
    const printed = { out: "", err: "" };
    const sinkOf = (name: "out" | "err") => (lines: Uint8Array) => {
      printed[name] += Buffer.from(lines).toString("latin1");
    };
    const launcher = launcherOf({ command: ["sh", "-c", script], sinks: [sinkOf("out"), sinkOf("err")] });
    const running = await launcher.start({ number: 2, variables: { SECRET: "hunter2" }, folder: "/" });
    onTestFinished(() => running.stop());
    await running.exited;
    return { ...printed, mark: `[2:${running.pid}]`, last: running.lastLines!() };
  }

  test("is marked with its process, but JSON, priorities, and bytes stay intact", async () => {
    const { out, mark } = await runScript(String.raw`printf 'a\377\n{"b":1}\n<3>c\n'`);
    expect(out).toBe(`${mark} a\xff\n{"b":1}\n<3>${mark} c\n`);
  });

  test("can be written through /dev/stdout and /dev/stderr", async () => {
    const { out, err, mark } = await runScript("echo a > /dev/stdout; echo b > /dev/stderr");
    expect([out, err]).toEqual([`${mark} a\n`, `${mark} b\n`]);
  });

  test("has its masked last words at the exit, although another process holds the pipe", async () => {
    const { last } = await runScript('sleep 600 & seq 100000; printf "é $SECRET $DISTER_TOKEN"');
    expect([last.length, ...last.slice(-2)]).toEqual([20, "100000", "é [SECRET] [DISTER_TOKEN]"]);
  });

  test("without line breaks is passed on in parts, of which only the first is remembered", async () => {
    const { out, last } = await runScript("head -c 2500000 /dev/zero | tr '\\0' x");
    expect([out.trim().split("\n").length, last]).toEqual([3, ["x".repeat(300)]]);
  });

  test("is dropped while its reader is too slow, and the log says so", async () => {
    const written: string[] = [];
    const stream = new Writable({ write: (bytes, _encoding, done) => done(void written.push(String(bytes))) });
    const sink = lossySink(stream);
    stream.cork();
    for (let count = 0; count < 6; count++) sink(Buffer.alloc(1 << 20));
    stream.uncork();
    await until(() => stream.writableLength === 0);
    sink(Buffer.from("next\n"));
    expect(written.slice(4)).toEqual([expect.stringContaining("dropped 2097152 bytes"), "next\n"]);
  });
});

describe("releases", () => {
  /** A folder for releases. Each fetch adds a line to a log, and then runs the shell command in its variable `THEN`. */
  function machine() {
    const root = mkdtempSync(join(tmpdir(), "dister-releases-"));
    onTestFinished(() => rmSync(root, { recursive: true, maxRetries: 5 }));
    const path = (...names: string[]): string => join(root, "shop", ...names);
    const instance = (owner: string, options: Partial<ReleaseOptions> = {}) => {
      const command = 'mkdir app && echo "$RELEASE" >> ../../log && eval "$THEN"';
      const releases = { owner, fetch: command, fetchTimeoutMs: 600_000, keepCount: 2, ...options };
      const launcher = launcherOf({ cwd: path("$RELEASE", "app"), releases });
      const fetch = (RELEASE: string, THEN = "", signal = NEVER) => launcher.fetch({ RELEASE, THEN }, signal);
      const start = (RELEASE: string) =>
        launcher.start({ number: 1, variables: { RELEASE }, folder: launcher.resolveFolder({ RELEASE }) });
      const deploy = async (...names: string[]): Promise<void> => {
        for (const RELEASE of names) {
          expect(await fetch(RELEASE)).toBeUndefined();
          await launcher.keepRelease({ RELEASE });
        }
      };
      return { fetch, start, deploy };
    };
    const folders = () => readdirSync(path()).filter((name) => name !== ".dister");
    return { path, instance, folders, fetched: () => readFileSync(join(root, "log"), "utf8") };
  }

  test("are fetched once for all instances, and are ready at once after a restart", async () => {
    const { instance, fetched } = machine();
    await Promise.all([instance("web").deploy("v1"), instance("worker").deploy("v1")]);
    expect([instance("web").fetch("v1"), fetched()]).toEqual([undefined, "v1\n"]);
  });

  test("are fetched at a low priority and without a token, and a failure leaves no folder", async () => {
    const { instance, folders } = machine();
    expect(await instance("web").fetch("v1", 'nice; echo "token: $DISTER_TOKEN"; exit 3')).toEqual({
      reason: "the fetch of v1 exited with code 3",
      output: [String(Math.min(19, getPriority() + 10)), "token:"],
    });
    expect(folders()).toEqual([]);
  });

  test("have a time limit for their fetch", async () => {
    const failure = await machine().instance("web", { fetchTimeoutMs: 50 }).fetch("v1", "sleep 600");
    expect(failure?.reason).toContain("took more than");
  });

  test("cannot be started during their fetch, and a waiting instance takes an aborted fetch over", async () => {
    const { instance, path, fetched } = machine();
    const abort = new AbortController();
    const first = instance("web").fetch("v1", "touch half; sleep 600", abort.signal);
    await until(() => existsSync(path("v1", "half")));
    await expect(instance("cron", { fetch: undefined }).start("v1")).rejects.toThrow("not completely fetched");
    const second = instance("worker").deploy("v1");
    abort.abort();
    await Promise.all([first, second]);
    expect([readdirSync(path("v1")), fetched()]).toEqual([["app"], "v1\nv1\n"]);
  });

  test("that were saved outlast any number of failed trials", async () => {
    const { instance, folders } = machine();
    const web = instance("web");
    await web.deploy("v1", "v2", "v3");
    for (const name of ["x1", "x2", "x3"]) await web.fetch(name);
    expect(folders()).toEqual(["v2", "v3", "x2", "x3"]);
  });

  test("stay while another instance has saved them, or a process runs in them", async () => {
    const { instance, folders } = machine();
    const web = instance("web");
    await web.deploy("v1", "v2");
    await instance("worker", { fetch: undefined }).deploy("v1");
    const running = await web.start("v2");
    await web.deploy("v3", "v4", "v5");
    expect(folders()).toEqual(["v1", "v2", "v4", "v5"]);
    await running.stop();
    await web.deploy("v5");
    await eventually(() => expect(folders()).toEqual(["v1", "v4", "v5"]));
  });

  test("that somebody else has made are never emptied or removed, even in the place of a fetched one", async () => {
    const { instance, path } = machine();
    const web = instance("web");
    await web.deploy("v1");
    rmSync(path("v1"), { recursive: true });
    for (const name of ["v0", "v1"]) {
      mkdirSync(path(name));
      writeFileSync(path(name, "mine"), "");
    }
    expect((await web.fetch("v0"))?.reason).toContain("exists, but dister did not fetch it");
    await web.deploy("v2", "v3");
    expect([readdirSync(path("v0")), readdirSync(path("v1"))]).toEqual([["mine"], ["mine"]]);
  });

  test.each(["..", "a/b", ".dister", "-rf"])("cannot have the name %s, also without a fetch", async (name) => {
    const failure = await machine().instance("web", { fetch: undefined }).fetch(name);
    expect(failure?.reason).toContain("the name of a release must");
  });
});
