import { spawnSync } from "node:child_process";
import { existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { hasProc } from "@dister/testing/internal";
import { describe, expect, onTestFinished, test } from "vitest";
import type { ProcessSpec, Program } from "../src/core/program.ts";
import { ReleaseDirectory } from "../src/processes/release-directory.ts";
import { launcherOf, NEVER, specOf, temporaryDirectory } from "./launching.ts";

const DATA = ["var/data"];

/** A machine whose releases lie in one directory. @param fetch - null if the test provides the releases. */
function machine(fetch: string | null = "true") {
  const path = temporaryDirectory();
  const version = (RELEASE: string, shared: string[] = [], program: Partial<Program> = {}) => {
    const releases = { fetch: fetch ?? undefined, fetchTimeoutMs: 600_000, keepCount: 2, shared };
    return specOf({ cwd: path("$RELEASE"), strategy: "recreate", releases, ...program }, { RELEASE });
  };
  const instance = (owner: string) => {
    const launcher = launcherOf({ owner });
    const run = async (spec: ProcessSpec) => {
      expect(await launcher.fetch(spec, NEVER)).toBeUndefined();
      const running = await launcher.start({ number: 1, spec, directory: launcher.resolveDirectory(spec) });
      const stop = async (): Promise<void> => {
        await running.stop();
        await launcher.keepRelease(spec);
      };
      onTestFinished(stop);
      await launcher.keepRelease(spec);
      return { stop };
    };
    return { run, refusal: async (spec: ProcessSpec) => (await launcher.fetch(spec, NEVER))?.reason };
  };
  const write = (file: string, text = "order"): void => {
    mkdirSync(dirname(path(file)), { recursive: true });
    writeFileSync(path(file), text);
  };
  const filesIn = (release: string) => readdirSync(path(release, "var/data"));
  return { path, version, instance, web: instance("web"), write, filesIn };
}

/** A machine on which v1 runs, and has written the file `1` into its own directory. */
async function withData(fetch?: string | null) {
  const site = machine(fetch);
  if (fetch === null) for (const name of ["v1", "v2"]) mkdirSync(site.path(name));
  const old = await site.web.run(site.version("v1"));
  site.write("v1/var/data/1");
  return { ...site, old };
}

describe.runIf(hasProc())("a shared directory", () => {
  test("outlives the release that has written it, and is also linked for a version that does not name it", async () => {
    const { web, version, write, filesIn, path } = machine();
    for (const name of ["v1", "v2", "v3"]) {
      await (await web.run(version(name, DATA))).stop();
      write(`${name}/var/data/${name}`);
    }
    await web.run(version("v0"));
    expect([existsSync(path("v1")), filesIn("v0")]).toEqual([false, ["v1", "v2", "v3"]]);
  });

  test.for([[], ["v1"]])(
    "that comes a deploy too late keeps the release with the first data (rollback: %s)",
    async (rollbacks) => {
      const { web, version, old, path } = await withData("mkdir -p var/data && touch var/data/.keep");
      await old.stop();
      await (await web.run(version("v2"))).stop();
      for (const name of ["v3", ...rollbacks, "v4", "v5", "v6"]) await (await web.run(version(name, DATA))).stop();
      expect(["v1", "v2", "v3", "v4"].filter((name) => existsSync(path(name)))).toEqual(["v1"]);
    },
  );

  test("starts with the files of the first release, and those of later releases are set aside", async () => {
    const { web, version, filesIn, path } = machine('mkdir -p var/data && touch "var/data/$RELEASE"');
    for (const name of ["v1", "v2"]) await web.run(version(name, DATA, { strategy: "canary" }));
    const [, aside] = readdirSync(path("v2/var"));
    expect([filesIn("v2"), readdirSync(path("v2/var", aside!))]).toEqual([["v1"], ["v2"]]);
  });

  test("gets what an old process writes later, if that process had no data yet", async () => {
    const { web, version, filesIn, write } = machine();
    await web.run(version("v1"));
    await web.run(version("v2", DATA, { strategy: "canary" }));
    write("v1/var/data/late");
    expect(filesIn("v2")).toEqual(["late"]);
  });

  test.for([
    { release: "v2", fetch: "true" },
    { release: "v1", fetch: "true" },
    { release: "v2", fetch: null },
  ])("is adopted at the start of $release, whose release command already sees it (fetch: $fetch)", async (row) => {
    const { web, version, filesIn, path, old, write } = await withData(row.fetch);
    const next = version(row.release, DATA);
    expect(await web.refusal(next)).toBeUndefined();
    expect([filesIn(row.release), lstatSync(path("v1/var/data")).isDirectory()]).toEqual([["1"], true]);
    await old.stop();
    await web.run(next);
    write(`${row.release}/var/data/2`);
    for (const name of ["v1", row.release, "shared"]) expect(filesIn(name)).toEqual(["1", "2"]);
  });

  test("is adopted only when all process types have stopped", async () => {
    const { web, instance, version, filesIn, old } = await withData();
    const worker = instance("worker");
    const oldWorker = await worker.run(version("v1"));
    await old.stop();
    const impatient = version("v2", DATA, { drainTimeoutMs: 0, stopTimeoutMs: 0 });
    await expect(web.run(impatient)).rejects.toThrow(/while pid \d+ runs .* scale its process type to 0/);
    await Promise.all([web.run(version("v2", DATA)), oldWorker.stop().then(() => worker.run(version("v2", DATA)))]);
    expect(filesIn("shared")).toEqual(["1"]);
  });

  test("is refused at the fetch if the old processes would not stop, or if both places contain data", async () => {
    const { web, version, filesIn, write } = await withData();
    expect(await web.refusal(version("v2", DATA, { strategy: "rolling" }))).toContain('"strategy: recreate"');
    write("shared/var/data/other");
    expect(await web.refusal(version("v2", DATA))).toMatch(/both .* contain data/);
    await web.run(version("v1"));
    expect([filesIn("v1"), filesIn("shared")]).toEqual([["1"], ["other"]]);
  });

  test("is refused if two releases that run contain data", async () => {
    const { web, instance, version, write } = await withData();
    await instance("worker").run(version("v0"));
    write("v0/var/data/other");
    expect(await web.refusal(version("v2", DATA))).toMatch(/both .* contain data/);
  });

  test.for([
    ["mkdir var && touch var/data", "is a file"],
    ["ln -s .. var", "leads out of the release"],
  ] as const)("is refused after the fetch %s", async ([fetch, reason]) => {
    const { web, version } = machine(fetch);
    expect(await web.refusal(version("v1", DATA))).toContain(reason);
  });

  test("replaces a link of the user's own only if it leads to the same data", async () => {
    const { web, version, write, path } = machine("ln -s ../elsewhere uploads");
    write("elsewhere/1");
    await web.run(version("v1"));
    expect(await web.refusal(version("v2", ["uploads"]))).toContain("a link to it too");
    mkdirSync(path("shared"));
    symlinkSync(path("elsewhere"), path("shared/uploads"));
    await web.run(version("v2", ["uploads"]));
    expect(readFileSync(path("v2/uploads/1"), "utf8")).toBe("order");
  });

  test.for(["old", "new"])(
    "is found by the %s version after kill -9 at each step of its adoption",
    { tags: "slow" },
    async (first) => {
      for (let step = 1; ; step++) {
        const { instance, version, filesIn, write, old } = await withData();
        await old.stop();
        const next = version("v2", DATA);
        await instance("web").refusal(version("v2"));
        const { signal, status, stderr } = startAndDie(next, step);
        const web = instance("web");
        await (await web.run(first === "old" ? version("v1") : next)).stop();
        write(`${first === "old" ? "v1" : "v2"}/var/data/2`);
        await web.run(next);
        for (const name of ["v1", "v2", "shared"]) expect(filesIn(name), `step ${step}`).toEqual(["1", "2"]);
        if (signal === "SIGKILL") continue;
        expect([status, step > 5], stderr).toEqual([0, true]);
        return;
      }
    },
  );
});

/** Prepares and starts a version in another process, which is killed after a number of changes to the disk. */
function startAndDie(spec: ProcessSpec, changeCount: number) {
  const from = (name: string) => JSON.stringify(new URL(`../src/processes/${name}.ts`, import.meta.url));
  const script = `
    import fs from "node:fs/promises";
    import { syncBuiltinESMExports } from "node:module";
    import { releaseLayout } from ${from("release-layout")};
    import { Releases } from ${from("releases")};
    import { SharedDirectories } from ${from("shared-directories")};
    let left = ${changeCount};
    for (const name of ["rename", "symlink", "rm", "writeFile"]) {
      const change = fs[name];
      fs[name] = (...args) => change(...args).then(() => --left || process.kill(process.pid, "SIGKILL"));
    }
    syncBuiltinESMExports();
    const spec = ${JSON.stringify(spec)};
    const parts = { releases: new Releases("web", console.log), log: console.log };
    const shared = new SharedDirectories(parts, releaseLayout(spec, { env: {}, directory: "/" }), spec);
    await shared.prepare();
    await shared.whileLinked(async () => {});`;
  return spawnSync(process.execPath, ["--conditions=@dister/source", "--input-type=module", "-e", script], {
    encoding: "utf8",
  });
}

test.runIf(hasProc()).for(["COMMIT", "RELEASE"])(
  "a removed release of a branch that has moved never gets the newer code, by %s",
  async (variable) => {
    const remote = temporaryDirectory()("remote");
    const git = (...args: string[]) =>
      spawnSync("git", ["-c", "user.name=a", "-c", "user.email=a@b.invalid", ...args], { encoding: "utf8" }).stdout;
    const { web, version, path } = machine(`git clone -q ${remote} . && git checkout -q "$${variable}"`);
    git("init", "-b", "main", remote);
    git("-C", remote, "commit", "--allow-empty", "-m", "first");
    expect(await web.refusal(version("main"))).toBeUndefined();
    await new ReleaseDirectory(path("main")).remove();
    git("-C", remote, "commit", "--allow-empty", "-m", "second");
    const outcome = (await web.refusal(version("main"))) ?? git("-C", path("main"), "log", "-1", "--format=%s");
    expect(outcome).toContain(variable === "COMMIT" ? "first" : "its name now means other code");
  },
);
