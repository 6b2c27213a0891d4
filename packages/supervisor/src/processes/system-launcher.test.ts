import { createSocket } from "node:dgram";
import { once } from "node:events";
import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer as createHttpServer } from "node:http";
import { createServer } from "node:net";
import type { Variables } from "@dister/model/environment";
import { Child, hasProc, reservePort, until } from "@dister/testing/internal";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { launcherOf, NEVER, specOf, temporaryDirectory } from "../../test/launching.ts";
import type { ProcessSpec, Program } from "../core/program.ts";
import type { LauncherOptions } from "./system-launcher.ts";

const SEALED = "sealed:0123abcd:AAAA";
/** A port of a process is claimed by a UDP socket at a port that is this much higher. */
const CLAIM_OFFSET = 3_000;
const PATH = process.env["PATH"];
const shell = (script: string, ...words: string[]) => ({ command: ["sh", "-c", script, ...words] });

/** Returns a launcher whose base directory is new. */
function setUp(options: Partial<LauncherOptions> = {}) {
  const path = temporaryDirectory();
  const logged: string[] = [];
  const launcher = launcherOf({ directory: path(), ...options }, logged);
  const start = async (spec: ProcessSpec, directory = path()) => {
    const running = await launcher.start({ number: 1, spec, directory });
    onTestFinished(() => running.stop());
    return running;
  };
  const outputOf = async (spec: ProcessSpec, directory?: string) => {
    const running = await start(spec, directory);
    await running.exited;
    return running.lastLines!();
  };
  return { path, logged, launcher, start, outputOf };
}

function releaseOf(fetch: string | undefined, variables: Variables = {}, more: Partial<Program> = {}): ProcessSpec {
  const releases = { fetch, fetchTimeoutMs: 600_000, keepCount: 1 };
  return specOf({ cwd: "$RELEASE", releases, ...more }, { RELEASE: "v1", ...variables });
}

describe("the environment of a process", () => {
  test("is the launcher's, then the version's, then dister's own, and an ignored variable is logged once", async () => {
    const { outputOf, logged } = setUp({ env: { PATH, A: "a", B: "a", DISTER_PROCESS: "9" } });
    const script = shell("printenv A B DISTER_PROCESS PORT; printenv HOST");
    const spec = specOf(script, { B: "b", DISTER_PROCESS: "7", PORT: "80" });
    await outputOf(spec);
    expect(await outputOf(spec)).toEqual(["a", "b", "1", "80"]);
    expect(logged).toEqual([expect.stringContaining("DISTER_PROCESS")]);
  });

  test("has a fixed port, further free ones, and the version's own HOST", async () => {
    const { outputOf, logged } = setUp();
    const reserved = await reservePort();
    const { port } = reserved;
    onTestFinished(() => reserved.release());
    const script = shell('echo "$0 $1"; printenv ADMIN', `\${HOST}:\${PORT}`, "$constructor");
    const variables = { HOST: "::1", ADMIN: "1", DISTER_PROCESS: "1" };
    const lines = await outputOf(specOf({ ...script, port, extraPorts: ["ADMIN"] }, variables));
    expect(lines).toEqual([`::1:${port} $constructor`, expect.stringMatching(/^2\d{4}$/)]);
    expect(logged).toEqual([expect.stringContaining("ADMIN")]);
  });

  test("has its sealed values opened only once, and masked even in part", async () => {
    const keys = [{ DB: "correct-horse-staple" }];
    const { outputOf, launcher } = setUp({ open: async () => keys.pop()! });
    const spec = specOf(shell('echo "$DB" | cut -c 1-10'), { DB: SEALED });
    expect(await launcher.fetch(spec, NEVER)).toBeUndefined();
    expect(await outputOf(spec)).toEqual(["[DB]"]);
  });
});

describe("the directory of a process", () => {
  test("has the variables of the version or else of the launcher replaced, and its links resolved", () => {
    const { path, launcher } = setUp({ env: { A: "no", B: "link" } });
    mkdirSync(path("..a", "real"), { recursive: true });
    symlinkSync("real", path("..a", "link"));
    expect(launcher.resolveDirectory(specOf({ cwd: `$A/\${B}` }, { A: "..a" }))).toBe(path("..a", "real"));
    const confined = launcherOf({ directory: path(), isConfined: true });
    expect(confined.resolveDirectory(specOf({ cwd: "..a" }))).toBe(path("..a"));
  });

  test.for([
    { variables: {}, message: "needs the variable A" },
    { variables: { A: "" }, message: "needs the variable A" },
    { variables: { A: SEALED }, message: "cannot use the sealed variable A" },
    { variables: { A: "private-name" }, message: "/[A] does not exist" },
    { variables: { A: "file" }, message: "/file does not exist" },
  ])("cannot be found with $variables", ({ variables, message }) => {
    const { launcher, path } = setUp();
    writeFileSync(path("file"), "");
    expect(() => launcher.resolveDirectory(specOf({ cwd: "$A" }, variables as Variables))).toThrow(message);
  });

  test("is resolved again only if it is gone, and is also in PWD", async () => {
    const { outputOf, path, logged } = setUp({ env: { PATH, PWD: "/" } });
    for (const name of ["old", "new"]) mkdirSync(path(name));
    chmodSync(path("old"), 0o775);
    const spec = specOf({ command: ["printenv", "PWD"], cwd: "new" });
    expect([await outputOf(spec, path("old")), logged]).toEqual([[path("old")], []]);
    expect(await outputOf(spec, path("gone"))).toEqual([path("new")]);
    expect(logged).toEqual([expect.stringContaining("no longer exists")]);
  });

  test("causes a warning if every user can write to it", async () => {
    const { outputOf, path, logged } = setUp();
    chmodSync(path(), 0o777);
    expect(await outputOf(specOf(shell("pwd -P")))).toEqual([path()]);
    expect(logged).toEqual([expect.stringContaining("other users can replace the code")]);
  });
});

describe("a fetch", () => {
  test("gets the plain variables, but neither sealed values nor access to the cluster", async () => {
    const env = { PATH, A: "a", B: "a", DISTER_TOKEN_FILE: "f", DISTER_RUN: "r" };
    const { launcher } = setUp({ env, open: async (variables) => ({ ...variables, DB: "x" }) });
    const command = "printenv A B DB DISTER_TOKEN DISTER_TOKEN_FILE DISTER_RUN";
    const failure = await launcher.fetch(releaseOf(command, { B: "b", DB: SEALED, DISTER_TOKEN: "t" }), NEVER);
    expect(failure?.output).toEqual(["a", "b"]);
  });

  test("masks its output, and leaves no process behind", async () => {
    const { launcher, path } = setUp();
    const command = 'sleep 600 & echo $! > ../pid; echo "$A"; exit 1';
    expect((await launcher.fetch(releaseOf(command, { A: "private" }), NEVER))?.output).toEqual(["[A]"]);
    expect(existsSync(`/proc/${readFileSync(path("pid"), "utf8").trim()}/cwd`)).toBe(false);
  });

  test("masks the values in an error about its directory", async () => {
    const { launcher, path } = setUp();
    mkdirSync(path("private", "v1"), { recursive: true });
    const failure = await launcher.fetch(releaseOf("true", { A: "private" }, { cwd: "$A/$RELEASE" }), NEVER);
    expect(failure?.reason).toContain("/[A]/v1 exists");
  });

  test("does not begin without a program, or after an abort while the values are opened", async () => {
    const { launcher, path } = setUp({ open: async (variables) => variables });
    expect(launcher.fetch(releaseOf("false", {}, { command: [] }), NEVER)).toBeUndefined();
    expect(await launcher.fetch(releaseOf("false", { DB: SEALED }), AbortSignal.abort())).toBeUndefined();
    expect(existsSync(path(".dister"))).toBe(false);
  });

  test("without a command fails until somebody has copied the release", async () => {
    const { launcher, path } = setUp();
    expect((await launcher.fetch(releaseOf(undefined), NEVER))?.reason).toContain("does not exist");
    mkdirSync(path("v1"));
    chmodSync(path(), 0o775);
    expect(launcher.fetch(releaseOf(undefined), NEVER)).toBeUndefined();
  });

  test.for([".", ".dister"])("is refused if every user can write to %s, and nothing is kept there", async (name) => {
    const { launcher, path } = setUp();
    mkdirSync(path(name), { recursive: true });
    chmodSync(path(name), 0o1777);
    expect((await launcher.fetch(releaseOf("true"), NEVER))?.reason).toContain("cannot trust");
    await launcher.keepRelease(releaseOf("true"));
    await launcher.pinRelease(releaseOf("true"));
    expect(existsSync(path(".dister", "web.uses"))).toBe(false);
  });
});

describe("a check", () => {
  const byCommand = (command: string) => ({ check: { type: "command", command } }) as const;

  test("whose command takes too long is a timeout, even if the command ignores SIGTERM", async () => {
    const program = { ...byCommand("trap '' TERM; sleep 600"), checkTimeoutMs: 50, stopTimeoutMs: 600_000 };
    const running = await setUp().start(specOf(program));
    expect([running.port, (await running.check(NEVER)).outcome]).toEqual([undefined, "timeout"]);
  });

  test("ends at once if it was aborted before", async () => {
    const running = await setUp().start(specOf({ ...byCommand("sleep 600"), checkTimeoutMs: 600_000 }));
    expect((await running.check(AbortSignal.abort())).outcome).toBe("timeout");
  });

  test("whose command cannot be run fails", async () => {
    const running = await setUp().start(specOf(byCommand("\0")));
    expect(await running.check(NEVER)).toEqual({ outcome: "failed", output: expect.stringContaining("cannot run") });
  });

  test("of a program without one waits only until it has passed once", async () => {
    const running = await setUp().start(specOf({}));
    const isImmediate = (check: Promise<unknown>) =>
      Promise.race([check.then(() => true), new Promise((resolve) => setImmediate(resolve, false))]);
    const abort = new AbortController();
    const first = running.check(abort.signal);
    expect(await isImmediate(first)).toBe(false);
    abort.abort();
    expect([await isImmediate(first), await isImmediate(running.check(NEVER))]).toEqual([true, true]);
  });

  test.for([
    ["status 404", "HTTP/1.1 404 Not Found\r\nContent-Length: 9\r\n\r\n"],
    ["status 501", "HTTP/1.0 501 Unsupported method\r\n\r\n"],
    ["a body that a reply to HEAD must not have", "HTTP/1.1 200 OK\r\n\r\nhello"],
    ["another protocol", "-ERR unknown command\r\n"],
    ["a closed connection", ""],
  ] as const)("by default takes %s as a sign of life", async ([, reply]) => {
    const check = { type: "reply", headers: ["Host: shop.invalid"] } as const;
    const running = await setUp().start(specOf({ port: "free", check, checkTimeoutMs: 600_000 }));
    let request = "";
    const server = createServer((socket) => {
      socket.on("error", () => {});
      socket.once("data", (bytes) => {
        request = String(bytes);
        socket.end(reply);
      });
    });
    onTestFinished(() => void server.close());
    await once(server.listen(running.port, "127.0.0.1"), "listening");
    expect((await running.check(NEVER)).outcome).toBe("passed");
    expect(request).toMatch(/^HEAD \/\.dister\/alive .*host: shop\.invalid/is);
  });

  test("by default needs a reply, and after a recent one only an open port", async () => {
    const check = { type: "reply", headers: [] } as const;
    const running = await setUp().start(specOf({ port: "free", check, checkTimeoutMs: 100 }));
    await expect.poll(() => running.check(NEVER, true)).toMatchObject({ outcome: "unreachable" });
    const server = createServer((socket) => socket.resume());
    onTestFinished(() => void server.close());
    await once(server.listen(running.port, "127.0.0.1"), "listening");
    await expect.poll(() => running.check(NEVER, true)).toMatchObject({ outcome: "passed" });
    expect((await running.check(NEVER)).outcome).toBe("timeout");
  });

  test("with http sends each header, and accepts only 2xx", async () => {
    const check = { type: "http", path: "/", headers: ["A: 1", "B: 2"] } as const;
    const running = await setUp().start(specOf({ port: "free", check, checkTimeoutMs: 600_000 }));
    expect(await running.check(NEVER)).toEqual({ outcome: "unreachable", output: expect.stringContaining("$PORT") });
    const seen: unknown[] = [];
    const server = createHttpServer(({ headers }, response) => {
      seen.push(headers["a"], headers["b"]);
      response.writeHead(304).end();
    });
    onTestFinished(() => void server.close());
    await once(server.listen(running.port, "127.0.0.1"), "listening");
    expect([(await running.check(NEVER)).outcome, seen]).toEqual(["failed", ["1", "2"]]);
  });

  test.runIf(hasProc()).for([
    { host: "127.0.0.1", warningCount: 0 },
    { host: "0.0.0.0", warningCount: 1 },
  ])("first passes only when the port is open, with $warningCount warnings for $host", async (row) => {
    const { start, logged, path } = setUp();
    const other = await reservePort();
    const unrelated = createServer().listen(other.port, "127.0.0.1");
    onTestFinished(() => void unrelated.close(() => other.release()));
    const running = await start(specOf({ port: "free", ...byCommand("test ! -e ill") }));
    const outcomeIf = async (isIll: boolean) => {
      if (isIll) writeFileSync(path("ill"), "");
      else rmSync(path("ill"), { force: true });
      return (await running.check(NEVER)).outcome;
    };
    expect([await outcomeIf(true), await outcomeIf(false)]).toEqual(["failed", "unreachable"]);
    const server = createServer();
    await once(server.listen(running.port, row.host), "listening");
    await expect.poll(() => outcomeIf(false)).toBe("passed");
    server.close();
    expect([await outcomeIf(true), await outcomeIf(false)]).toEqual(["failed", "passed"]);
    expect(logged).toHaveLength(row.warningCount);
  });

  test.runIf(hasProc() && process.geteuid?.() === 0).for([
    { user: 0, outcome: "unreachable" },
    { user: 54_321, outcome: "passed" },
  ])("is $outcome if the user 54321 listens at the port of a program of the user $user", async ({ user, outcome }) => {
    const asUser = shell(`exec setpriv --reuid ${user} sh -c 'echo up; exec sleep 600'`);
    const running = await setUp().start(specOf({ ...asUser, port: "free", check: { type: "tcp" } }), "/");
    const script = `process.seteuid(54321);
      require("node:net").createServer().listen(${running.port}, "127.0.0.1", () => console.log("up"))`;
    const stranger = new Child([process.execPath, "-e", script]);
    onTestFinished(() => void stranger.process.kill());
    await until(() => stranger.output.includes("up") && running.lastLines!().includes("up"));
    await expect.poll(async () => (await running.check(NEVER)).outcome).toBe(outcome);
  });
});

test("a signal reaches each process, and only one that had to be killed is logged", async () => {
  const { launcher, start, logged, path } = setUp();
  symlinkSync("/bin/sh", path("program"));
  const script = "trap '' TERM; trap 'echo reloaded' USR1; echo up; sleep 600 & while :; do wait; done";
  const stubborn = await start(specOf({ command: ["./program", "-c", script], stopTimeoutMs: 20 }));
  const polite = await start(specOf({ stopTimeoutMs: 600_000 }));
  await until(() => stubborn.lastLines!().includes("up"));
  launcher.signal("SIGUSR1");
  await until(() => stubborn.lastLines!().includes("reloaded"));
  expect((await polite.exited).reason).toBe("was ended by SIGUSR1");
  await Promise.all([polite.stop(), stubborn.stop()]);
  expect(logged).toEqual([expect.stringContaining(`pid ${stubborn.pid} did not end`)]);
});

test("the port of a process stays claimed after its end, so that no late request reaches another program", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const running = await setUp().start(specOf({ port: "free" }));
  await running.stop();
  const isClaimed = async (): Promise<boolean> => {
    const claim = createSocket("udp4").bind(running.port! + CLAIM_OFFSET, "127.0.0.1");
    const isBound = await once(claim, "listening").catch(() => false);
    claim.close();
    return isBound === false;
  };
  vi.advanceTimersByTime(4_999);
  expect(await isClaimed()).toBe(true);
  vi.advanceTimersByTime(1);
  await until(async () => !(await isClaimed()));
});
