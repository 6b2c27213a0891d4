// Where a program can write in its release, and what outlives the release.

import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { Child, hasProc } from "@dister/testing/internal";
import { describe, expect, onTestFinished, test } from "vitest";
import { OUTPUT_LIMITS } from "../src/core/process-report.ts";
import type { ProcessSpec, Program, ReleaseRules } from "../src/core/program.ts";
import { ReleaseDirectory } from "../src/processes/release-directory.ts";
import { launcherOf, NEVER, specOf, temporaryDirectory } from "./launching.ts";

/** Without its capabilities, root is bound by the modes of its files like any other user. */
const AS_OWNER = process.geteuid?.() === 0 ? ["setpriv", "--bounding-set=-all"] : [];
const SHARED = { shared: ["var/data"] };

/** A machine whose releases lie in one directory. @param fetch - undefined if the test provides the releases. */
function machine(fetch: string | undefined, rules: Partial<ReleaseRules> = {}) {
  const path = temporaryDirectory();
  const launcher = launcherOf();
  const releases = { fetch, fetchTimeoutMs: 600_000, keepCount: 2, ...rules };
  const version = (RELEASE: string, program: Partial<Program> = {}) =>
    specOf({ cwd: path("$RELEASE"), releases, ...program }, { RELEASE });
  return {
    path,
    launcher,
    version,
    refusal: async (release: string) => (await launcher.fetch(version(release), NEVER))?.reason,
    write: (file: string): void => {
      mkdirSync(dirname(path(file)), { recursive: true });
      writeFileSync(path(file), "order");
    },
    succeeds: async (script: string) =>
      (await new Child([...AS_OWNER, "sh", "-c", script], { cwd: path() }).ended).code === 0,
    start: async (spec: ProcessSpec) => {
      const running = await launcher.start({ number: 1, spec, directory: launcher.resolveDirectory(spec) });
      onTestFinished(async () => {
        await running.stop();
        await launcher.keepRelease(spec);
      });
      return running;
    },
  };
}

/** Fetches and saves versions without the privileges of root. Returns the reasons of the failures. */
async function deployAsOwner(specs: readonly ProcessSpec[]): Promise<string> {
  const script = `import { SystemLauncher } from ${JSON.stringify(import.meta.resolve("../src/processes/system-launcher.ts"))};
    const launcher = new SystemLauncher({ env: process.env, directory: "/", owner: "web" }, () => {});
    for (const spec of ${JSON.stringify(specs)}) {
      const failure = await launcher.fetch(spec, new AbortController().signal);
      if (failure) console.log(failure.reason);
      else await launcher.keepRelease(spec);
    }`;
  const node = [process.execPath, "--conditions=@dister/source", "--input-type=module"];
  const { stdout, stderr } = await new Child([...AS_OWNER, ...node, "-e", script]).ended;
  return stdout + stderr;
}

describe.runIf(hasProc())("a fetched release", () => {
  test("can be changed only in its shared and writable directories", async () => {
    const rules = { shared: ["var/data", "tmp/kept"], writable: ["tmp", "new/cache", "[id]"] };
    const { refusal, succeeds } = machine("mkdir -p lib tmp/deep i; touch lib/code tmp/deep/old", rules);
    expect(await refusal("v1")).toBeUndefined();
    const allowed = ["var/data/a", "tmp/kept/a", "tmp/a", "tmp/deep/old", "new/cache/a", "[id]/a"];
    for (const file of [...allowed, "db.sqlite3", "lib/a", "lib/code", "var/a", "new/a", "i/a"])
      expect(await succeeds(`echo > 'v1/${file}'`), file).toBe(allowed.includes(file));
    expect(await succeeds("rm -f v1/var/data")).toBe(false);
  });

  test("is made read-only and later removed, without a change of linked, hard-linked, or shared files", async () => {
    // pnpm fills node_modules with hard links to its store.
    const fetch = "mkdir lib; ln ../store/module lib; ln -s ../../outside ../../outside/file ../../missing lib";
    const { version, write, path, succeeds } = machine(fetch, SHARED);
    const files = ["store/module", "outside/file", "shared/var/data/photo"];
    for (const file of files) write(file);
    const modes = () => [...files, ...files.map(dirname)].map((name) => statSync(path(name)).mode);
    const before = modes();
    expect(await deployAsOwner(["v1", "v2", "v3"].map((name) => version(name)))).toBe("");
    expect([existsSync(path("v1")), readdirSync(path("v3/var/data")), modes()]).toEqual([false, ["photo"], before]);
    expect(await succeeds("rm -f v3/lib/module")).toBe(false);
  });

  test("can have dot-files at a shared path, which are not copied", async () => {
    const { refusal, path } = machine("mkdir -p var/data/a; touch var/data/.keep var/data/a/.gitignore", SHARED);
    expect([await refusal("v1"), readdirSync(path("v1/var/data"))]).toEqual([undefined, []]);
  });

  test.for([
    ["shared", "mkdir -p var/data/migrations; touch var/data/migrations/1", /contains migrations\/1.* only data/],
    ["shared", "mkdir -p var/data/.hidden; touch var/data/.hidden/db", /contains .hidden\/db/],
    ...["shared", "writable"].flatMap((setting) => [
      [setting, "mkdir var; touch var/data", /var\/data is a file.* Keep the file in a directory/] as const,
      [setting, "ln -s ../outside var", /var is a link/] as const,
      [setting, "mkdir var; ln -s ../../outside var/data", /var\/data is a link/] as const,
    ]),
  ] as const)("with var/data in %s is refused and removed after: %s", async ([setting, fetch, reason]) => {
    const { refusal, path, write } = machine(fetch, { [setting]: ["var/data"] });
    write("outside/file");
    expect(await refusal("v1")).toMatch(reason);
    expect([readdirSync(path()), readdirSync(path("outside"))]).toEqual([[".dister", "outside"], ["file"]]);
  });

  test("is refused if the user has put a file in the place of a shared directory", async () => {
    const { refusal, write } = machine("true", { shared: ["db.sqlite3"] });
    write("shared/db.sqlite3");
    expect(await refusal("v1")).toMatch(/db.sqlite3 is a file.* Keep the file in a directory/);
  });

  test("can have a link of its own to the shared data, which can lie on another disk", async () => {
    const { refusal, write, path } = machine("ln -s ../disk uploads", { shared: ["uploads"] });
    write("disk/photo");
    mkdirSync(path("shared"));
    symlinkSync(path("disk"), path("shared/uploads"));
    expect([await refusal("v1"), readdirSync(path("v1/uploads"))]).toEqual([undefined, ["photo"]]);
  });
});

describe.runIf(hasProc())("a release that the user provides", () => {
  test("stays writable, and is refused until the user has moved its data to the shared directory", async () => {
    const { refusal, write, path, succeeds } = machine(undefined, SHARED);
    write("v1/var/data/order");
    expect(await refusal("v1")).toContain(path("shared/var/data"));
    expect(await succeeds("mkdir -p shared/var && mv v1/var/data shared/var")).toBe(true);
    expect([await refusal("v1"), readdirSync(path("v1/var/data"))]).toEqual([undefined, ["order"]]);
    expect(await succeeds("touch v1/file")).toBe(true);
  });

  test("loses no dot-file when several processes link it at their start", async () => {
    const { start, version, write, path, succeeds } = machine(undefined, SHARED);
    for (const file of ["v1/var/data/.own", "shared/var/data/.db"]) write(file);
    await Promise.all([start(version("v1")), start(version("v1"))]);
    expect([readdirSync(path("v1/var/data")), await succeeds("find v1 | grep .own")]).toEqual([[".db"], true]);
  });
});

describe.runIf(hasProc())("a shared directory that would move", () => {
  const releases = { fetch: "true", fetchTimeoutMs: 600_000, keepCount: 5, ...SHARED };
  const version = (cwd: string, variables = {}) => specOf({ cwd, releases }, { RELEASE: "v1", AT: "a", ...variables });
  const FIRST = version("$AT/$RELEASE");

  /** A machine on which the first version has worked. Each deploy has a new launcher, as after a restart. */
  async function shop(files: readonly string[] = ["order"]) {
    const path = temporaryDirectory();
    const launcherAt = (base = "") => launcherOf({ directory: path(base), sharedRecord: path("record") });
    const deploy = async (spec: ProcessSpec, base = "") => {
      const launcher = launcherAt(base);
      const failure = await launcher.fetch(spec, NEVER);
      // An instance does this for its saved version, whether or not that version can run now.
      await launcher.keepRelease(spec);
      return failure?.reason;
    };
    await deploy(FIRST);
    for (const file of files) writeFileSync(path(`a/v1/var/data/${file}`), "");
    return { path, deploy, launcherAt };
  }

  test.for([
    ["cwd", version("a/new releases/$RELEASE"), "", "a/new releases/v1"],
    ["the name around the release", version("a/shop-$RELEASE"), "", "a/shop-v1"],
    ["a variable in cwd", version("$AT/$RELEASE", { AT: "b" }), "", "b/v1"],
    ["the base directory", FIRST, "base", "base/a/v1"],
  ] as const)("with %s is refused until the printed command has run", async ([, spec, base, release]) => {
    const { path, deploy, launcherAt } = await shop();
    await deploy(spec, base);
    const reason = await deploy(spec, base);
    expect(reason).toContain(`the shared data is in ${path("a/shared")}`);
    await expect(launcherAt(base).start({ number: 1, spec, directory: "/" })).rejects.toThrow(reason);
    expect(spawnSync("sh", ["-c", reason!.split("run: ")[1]!]).status).toBe(0);
    expect([await deploy(spec, base), readdirSync(path(`${release}/var/data`))]).toEqual([undefined, ["order"]]);
    expect([await deploy(FIRST), readdirSync(path("a/v1/var/data"))]).toEqual([undefined, ["order"]]);
  });

  test("is accepted while it has no data, and a rollback does not leave the later data behind", async () => {
    const { path, deploy } = await shop([]);
    expect(await deploy(version("b/$RELEASE"))).toBeUndefined();
    writeFileSync(path("b/v1/var/data/.db"), "");
    expect(await deploy(FIRST)).toContain(`move ${path("a/shared")} out of the way`);
  });
});

describe.runIf(hasProc())("the hint on shared and writable", () => {
  const HINT = /^dister: .*shared.*writable/;

  test.for([
    { fetch: "true", code: 1, hasHint: true },
    { fetch: "true", code: 0, hasHint: false },
    { fetch: undefined, code: 1, hasHint: false },
  ])("follows a task with the exit code $code and the fetch $fetch: $hasHint", async ({ fetch, code, hasHint }) => {
    const { launcher, version, refusal, write } = machine(fetch);
    if (fetch === undefined) write("v1/code");
    await refusal("v1");
    const spec = version("v1");
    const command = `seq 3; exit ${code}`;
    const task = launcher.run({ name: "release", command, spec, timeoutMs: 600_000, keptLineCount: 2 });
    await task.failure;
    await launcher.keepRelease(spec);
    expect(task.output()).toEqual(
      hasHint ? { output: ["3", expect.stringMatching(HINT)], lineCount: 4 } : { output: ["2", "3"], lineCount: 3 },
    );
  });

  test.for([
    { check: { type: "command", command: "false" }, hasHint: true },
    { check: { type: "command", command: "true" }, hasHint: false },
    { check: { type: "none" }, hasHint: true },
  ] as const)("follows the output of a process with the check $check: $hasHint", async ({ check, hasHint }) => {
    const { version, refusal, start } = machine("true");
    await refusal("v1");
    const running = await start(version("v1", { command: ["seq", "30"], check, checkTimeoutMs: 600_000 }));
    await Promise.all([running.check(NEVER), running.exited]);
    const lines = running.lastLines!();
    expect([lines.length, HINT.test(lines.at(-1)!)]).toEqual([OUTPUT_LIMITS.lineCount, hasHint]);
    expect(lines.at(-1)!.length).toBeLessThanOrEqual(OUTPUT_LIMITS.lineChars);
  });
});

function git(...args: string[]): string {
  const author = ["-c", "user.name=a", "-c", "user.email=a@b.invalid"];
  return spawnSync("git", [...author, ...args], { encoding: "utf8" }).stdout.trim();
}

test.runIf(hasProc()).for([
  ["fails without its checkout", "git clone -q $REPO .", true],
  ["fails if it ignores a failed checkout", "git clone -q --depth 1 $REPO .; git checkout $COMMIT; true", true],
  ["fails if its branch has moved", "git clone -q $REPO . && git checkout -q $RELEASE", true],
  ["passes with its checkout", "git clone -q $REPO . && git checkout -q $COMMIT", false],
  ["passes with a repository that lacks the commit", "git clone -q --depth 1 -b $RELEASE $REPO .", false],
  ["passes without Git", "echo $COMMIT > build", false],
] as const)("the fetch of an earlier commit %s", async ([, fetch, isRefused]) => {
  const remote = temporaryDirectory()("remote");
  git("init", "-b", "main", remote);
  for (const subject of ["first", "second"]) git("-C", remote, "commit", "--allow-empty", "-m", subject);
  const [named, newest] = ["HEAD~", "HEAD"].map((name) => git("-C", remote, "rev-parse", name));
  const { launcher, version, path } = machine(fetch);
  const variables = { RELEASE: "main", COMMIT: named!, REPO: `file://${remote}` };
  const failure = await launcher.fetch({ ...version("main"), variables }, NEVER);
  const reason = expect.stringContaining(`checked out ${newest!.slice(0, 7)} instead of ${named!.slice(0, 7)}`);
  expect([failure?.reason, new ReleaseDirectory(path("main")).state]).toEqual(
    isRefused ? [reason, "partial"] : [undefined, "complete"],
  );
});

test.runIf(hasProc())("a removed release of a branch that has moved never gets the newer code", async () => {
  const remote = temporaryDirectory()("remote");
  const { refusal, path } = machine(`git clone -q ${remote} . && git checkout -q "$RELEASE"`);
  git("init", "-b", "main", remote);
  git("-C", remote, "commit", "--allow-empty", "-m", "first");
  expect(await refusal("main")).toBeUndefined();
  await new ReleaseDirectory(path("main")).remove();
  git("-C", remote, "commit", "--allow-empty", "-m", "second");
  const outcome = (await refusal("main")) ?? git("-C", path("main"), "log", "-1", "--format=%s");
  expect(outcome).toContain("its name now means other code");
});
