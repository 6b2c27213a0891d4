import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, realpathSync, writeFileSync } from "node:fs";
import { getPriority, tmpdir } from "node:os";
import { join } from "node:path";
import { Writable } from "node:stream";
import { eventually, hasProc, removeTree, until } from "@dister/testing/internal";
import { describe, expect, onTestFinished, test } from "vitest";
import { lossySink, type ProcessSpec, type Program, type ReleaseRules } from "../src/index.ts";
import { launcherOf, NEVER, specOf } from "./launching.ts";

describe("a process", () => {
  const SERVER = `require("node:http").createServer(({ url, headers }, response) => {
    if (url === "/hang") return;
    response.writeHead(url === "/up" && headers.host === "shop.invalid" ? 200 : 503).end();
  }).listen(process.env.PORT, process.env.HOST, () => console.log(...process.argv.slice(1), process.env.DISTER_PROCESS));`;

  async function start(program: Partial<Program>, variables: ProcessSpec["variables"] = {}) {
    const running = await launcherOf().start({ number: 3, spec: specOf(program, variables), directory: "/" });
    onTestFinished(() => running.stop());
    return running;
  }

  test.for([
    { path: "/up", outcome: "passed", checkTimeoutMs: 600_000 },
    { path: "/down", outcome: "failed", checkTimeoutMs: 600_000 },
    { path: "/hang", outcome: "timeout", checkTimeoutMs: 50 },
  ])("gets its ports and its number, and its check of $path is $outcome", async ({ path, outcome, checkTimeoutMs }) => {
    const check = { type: "http", path, headers: ["Host: shop.invalid"] } as const;
    const command = [process.execPath, "-e", SERVER, "$HOST:$PORT", "$ADMIN", "$OTHER"];
    const running = await start({ command, port: "free", extraPorts: ["ADMIN"], check, checkTimeoutMs }, { PORT: "1" });
    await until(() => running.lastLines!().length > 0);
    expect(running.lastLines!()[0]).toMatch(new RegExp(`^127.0.0.1:${running.port} \\d+ \\$OTHER 3$`));
    expect((await running.check(NEVER)).outcome).toBe(outcome);
  });

  test("that does not listen is unreachable, and a check command sees its variables", async () => {
    expect((await (await start({ port: "free", check: { type: "tcp" } })).check(NEVER)).outcome).toBe("unreachable");
    const check = { type: "command", command: 'test "$MOOD" = well' } as const;
    expect((await (await start({ check }, { MOOD: "well" })).check(NEVER)).outcome).toBe("passed");
    expect((await (await start({ check }, { MOOD: "ill" })).check(NEVER)).outcome).toBe("failed");
  });

  test.for([
    { trap: "exit 7", stopTimeoutMs: 600_000, end: "exited with code 7" },
    { trap: "", stopTimeoutMs: 50, end: "was ended by SIGKILL" },
  ])("gets its stop signal, and then $end", async ({ trap, stopTimeoutMs, end }) => {
    const script = `process.on("SIGINT", () => { ${trap && "process.exit(7)"} }); console.log("up"); setInterval(() => {}, 1000)`;
    const running = await start({ command: [process.execPath, "-e", script], stopSignal: "SIGINT", stopTimeoutMs });
    await until(() => running.lastLines!().length > 0);
    await running.stop();
    expect((await running.exited).reason).toBe(end);
  });

  test("does not start at a fixed port on which another program listens", async () => {
    const first = await start({ command: [process.execPath, "-e", SERVER], port: "free" });
    await until(() => first.lastLines!().length > 0);
    await expect(start({ port: first.port! })).rejects.toThrow("another program listens");
  });

  test("gets the opened values, and a fetch fails without them", async () => {
    const spec = specOf({ command: ["sh", "-c", 'test "$DB" = opened'] }, { DB: "sealed:0123abcd:AAAA" });
    expect((await launcherOf().fetch(spec, NEVER))?.reason).toContain("DB is sealed");
    const launcher = launcherOf({ open: async () => ({ DB: "opened" }) });
    const running = await launcher.start({ number: 1, spec, directory: "/" });
    onTestFinished(() => running.stop());
    expect(await running.exited).toEqual({ isClean: true, reason: "exited with code 0" });
  });

  test.for(["..", "/etc", "/usr-other", "bin/../../etc", "$UP"])(
    "cannot leave the base directory through the cwd %s",
    (cwd) => {
      const launcher = launcherOf({ directory: "/usr", isConfined: true });
      expect(launcher.resolveDirectory(specOf({ cwd: "bin" }))).toBe("/usr/bin");
      expect(() => launcher.resolveDirectory(specOf({ cwd }, { UP: ".." }))).toThrow("does not lie below /usr");
    },
  );
});

describe("output", () => {
  async function runScript(script: string) {
    const printed = { out: "", err: "" };
    const sinkOf = (name: "out" | "err") => (lines: Uint8Array) => {
      printed[name] += Buffer.from(lines).toString("latin1");
    };
    const launcher = launcherOf({ sinksFor: () => [sinkOf("out"), sinkOf("err")] });
    const running = await launcher.start({
      number: 2,
      spec: specOf({ command: ["sh", "-c", script] }, { SECRET: "hunter2" }),
      directory: "/",
    });
    onTestFinished(() => running.stop());
    await running.exited;
    return { ...printed, mark: `[2:${running.pid}]`, last: running.lastLines!() };
  }

  test("is marked with its process, but JSON, priorities, and bytes stay intact", async () => {
    const { out, mark } = await runScript(String.raw`printf 'a\377\n{"b":1}\n<3>c\n'`);
    expect(out).toBe(`${mark} a\xff\n{"b":1}\n<3>${mark} c\n`);
  });

  test.runIf(hasProc())("can be written through /dev/stdout and /dev/stderr", async () => {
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
  /** A directory for releases. Each fetch adds a line to a log, and then runs the shell command in its variable `THEN`. */
  function machine() {
    const root = mkdtempSync(join(tmpdir(), "dister-releases-"));
    onTestFinished(() => removeTree(root));
    const path = (...names: string[]): string => join(root, "shop", ...names);
    const instance = (owner: string, rules: Partial<ReleaseRules> = {}) => {
      const command = 'mkdir app && echo "$RELEASE" >> ../../log && eval "$THEN"';
      const releases = { fetch: command, fetchTimeoutMs: 600_000, keepCount: 2, ...rules };
      const launcher = launcherOf({ owner });
      const version = (RELEASE: string, THEN = "") =>
        specOf({ cwd: path("$RELEASE", "app"), releases }, { RELEASE, THEN });
      const fetch = (release: string, then = "", signal = NEVER) => launcher.fetch(version(release, then), signal);
      const start = async (release: string) =>
        await launcher.start({
          number: 1,
          spec: version(release),
          directory: launcher.resolveDirectory(version(release)),
        });
      const deploy = async (...names: string[]): Promise<void> => {
        for (const release of names) {
          expect(await fetch(release)).toBeUndefined();
          await launcher.keepRelease(version(release));
        }
      };
      return { launcher, version, fetch, start, deploy };
    };
    const directories = () => readdirSync(path()).filter((name) => name !== ".dister");
    return { path, instance, directories, fetched: () => readFileSync(join(root, "log"), "utf8") };
  }

  test.runIf(hasProc())("are fetched once for all instances, and are ready at once after a restart", async () => {
    const { instance, fetched } = machine();
    await Promise.all([instance("web").deploy("v1"), instance("worker").deploy("v1")]);
    expect([instance("web").fetch("v1"), fetched()]).toEqual([undefined, "v1\n"]);
  });

  test.runIf(hasProc())(
    "are fetched at a low priority and without a token, and a failure leaves no directory",
    async () => {
      const { instance, directories } = machine();
      expect(await instance("web").fetch("v1", 'nice; echo "token: $DISTER_TOKEN"; exit 3')).toEqual({
        reason: "the fetch of v1 exited with code 3",
        output: [String(Math.min(19, getPriority() + 10)), "token:"],
      });
      expect(directories()).toEqual([]);
    },
  );

  test("have a time limit for their fetch", async () => {
    const failure = await machine().instance("web", { fetchTimeoutMs: 50 }).fetch("v1", "sleep 600");
    expect(failure?.reason).toContain("took more than");
  });

  test.runIf(hasProc())(
    "cannot be started during their fetch, and a waiting instance takes an aborted fetch over",
    async () => {
      const { instance, path, fetched } = machine();
      const abort = new AbortController();
      const first = instance("web").fetch("v1", "touch half; sleep 600", abort.signal);
      await until(() => existsSync(path("v1", "half")));
      await expect(instance("cron", { fetch: undefined }).start("v1")).rejects.toThrow("not completely fetched");
      const second = instance("worker").deploy("v1");
      abort.abort();
      await Promise.all([first, second]);
      expect([readdirSync(path("v1")), fetched()]).toEqual([["app"], "v1\nv1\n"]);
    },
  );

  test.runIf(hasProc())(
    "get a directory for each fetch, while a process runs in one that has only the name",
    async () => {
      const { instance, fetched, directories, path } = machine();
      const { launcher, version, deploy, start } = instance("web");
      await deploy("main");
      const running = await start("main");
      onTestFinished(() => running.stop());
      for (const fetchId of ["A", "A", "B"]) await launcher.fetch({ ...version("main"), fetchId }, NEVER);
      const last = { ...version("main"), fetchId: "B" };
      await instance("worker").launcher.fetch(last, NEVER);
      expect([directories(), fetched()]).toEqual([["main", "main-A", "main-B"], "main\n".repeat(3)]);
      await launcher.linkRelease(last);
      expect(realpathSync(path("current", "app"))).toBe(launcher.resolveDirectory(last));
    },
  );

  test("that somebody else provides have only their name", () => {
    const { instance, path } = machine();
    const { launcher, version } = instance("web", { fetch: undefined });
    mkdirSync(path("v1", "app"), { recursive: true });
    expect(launcher.resolveDirectory({ ...version("v1"), fetchId: "A" })).toBe(realpathSync(path("v1", "app")));
  });

  test.runIf(hasProc())("are fetched without COMMIT, if the commit is unknown", async () => {
    expect(await machine().instance("web").fetch("v1", 'test -z "$COMMIT"')).toBeUndefined();
  });

  test.runIf(hasProc())(
    "can have the names of Git tags, and a pinned one outlasts any number of later ones",
    async () => {
      const { instance, directories, fetched } = machine();
      const web = instance("web");
      await web.deploy("release/1.2");
      await web.launcher.pinRelease(web.version("release/1.2"));
      await web.deploy("v2", "shop@1.2.0", "v1.2.0+7");
      expect(directories()).toEqual(["release~1.2", "shop@1.2.0", "v1.2.0+7"]);
      expect(fetched()).toContain("release/1.2\n");
    },
  );

  test.runIf(hasProc())("that were saved outlast any number of failed trials", async () => {
    const { instance, directories } = machine();
    const web = instance("web");
    await web.deploy("v1", "v2", "v3");
    for (const name of ["x1", "x2", "x3"]) await web.fetch(name);
    expect(directories()).toEqual(["v2", "v3", "x2", "x3"]);
  });

  test.runIf(hasProc())("stay while another instance has saved them, or a process runs in them", async () => {
    const { instance, directories } = machine();
    const web = instance("web");
    await web.deploy("v1", "v2");
    await instance("worker", { fetch: undefined }).deploy("v1");
    const running = await web.start("v2");
    await web.deploy("v3", "v4", "v5");
    expect(directories()).toEqual(["v1", "v2", "v4", "v5"]);
    await running.stop();
    await (await web.start("v5")).stop();
    await web.deploy("v5");
    await eventually(() => expect(directories()).toEqual(["v1", "v4", "v5"]));
  });

  test.runIf(hasProc())(
    "that somebody else has made are never emptied or removed, even in the place of a fetched one",
    async () => {
      const { instance, path } = machine();
      const web = instance("web");
      await web.deploy("v1");
      removeTree(path("v1"));
      for (const name of ["v0", "v1"]) {
        mkdirSync(path(name));
        writeFileSync(path(name, "mine"), "");
      }
      expect((await web.fetch("v0"))?.reason).toContain("exists, but dister did not fetch it");
      await web.deploy("v2", "v3");
      expect([readdirSync(path("v0")), readdirSync(path("v1"))]).toEqual([["mine"], ["mine"]]);
    },
  );

  test.each(["..", "a b", "/a", ".dister", "-rf"])("cannot have the name %s, also without a fetch", async (name) => {
    const failure = await machine().instance("web", { fetch: undefined }).fetch(name);
    expect(failure?.reason).toContain("the name of a release must");
  });
});
