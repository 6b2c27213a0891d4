// `dister run` with releases from a real Git repository, with a program that uses the library, and with troubled output.

import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { deploy, RolloutError } from "@dister/deploy";
import { parseEnvironment } from "@dister/model/environment";
import { isRunning, until } from "@dister/testing/internal";
import { describe, test } from "vitest";
import { ask, supervisedServices } from "./supervised.ts";

const { node, store, directory, program, startRun, startService, instancesOf, settled, dister } =
  await supervisedServices();
const { kv } = node.client;

/** Rolls out the variables of some dotenv text. Returns the record of the rollout, also if it has failed. */
async function rollOut(service: string, text: string) {
  const { RELEASE: release, ...variables } = parseEnvironment(text).variables!;
  const outcome = await deploy(node.client, { service, release, variables, prune: true }, { soak: 0 }).catch(
    (error: unknown) => {
      if (error instanceof RolloutError) return error;
      throw error;
    },
  );
  return outcome.rollout;
}

describe.concurrent("a release", () => {
  const REPO = join(directory, "repository");
  const git = (...args: string[]) =>
    execFileSync("git", ["-C", REPO, "-c", "user.name=test", "-c", "user.email=test@dister.invalid", ...args], {
      stdio: "pipe",
    });
  mkdirSync(REPO);
  git("init");
  const good = `require(${JSON.stringify(program[1])})`;
  const crashing = 'throw new Error("cannot log in with " + process.env.PASSWORD)';
  for (const [tag, code] of Object.entries({ r1: good, r2: good, r3: good, crashing })) {
    writeFileSync(join(REPO, "main.cjs"), `${code} // ${tag}`);
    git("add", ".");
    git("commit", "-m", tag);
    git("tag", tag);
  }

  /** The variable `BUILD` is the second half of the fetch. */
  function startFetching(service: string, ...more: string[]) {
    const fetch = 'git clone --quiet --branch "$RELEASE" "$REPO" . && eval "$BUILD"';
    const options = ["--cwd", `${service}/$RELEASE`, "--fetch", fetch, "--keep-releases", "2", ...more];
    return startRun(service, [...options, "--", process.execPath, "main.cjs"], { REPO });
  }
  const withoutIds = (names: string) => names.replace(/-[0-9A-F]{8}\b/g, "-ID");
  const served = async (service: string) => (await ask((await instancesOf(service))[0]!.port!)).cwd;

  test("is awaited, fetched by a rollout, shown for each process, and removed when it is old", async ({ expect }) => {
    const { output } = startFetching("shop");
    await until(async () => (await instancesOf("shop"))[0]?.report?.running !== undefined);
    expect(output.err).toContain("waiting for the first release");
    for (const release of ["r1", "r2", "r3"]) {
      expect(await rollOut("shop", `RELEASE=${release}`)).toMatchObject({ status: "done" });
      expect(withoutIds(await served("shop"))).toBe(join(directory, "shop", `${release}-ID`));
    }
    expect(await settled("shop", 1, "#3")).toMatchObject([{ release: "r3" }]);
    await until(() => withoutIds(readdirSync(join(directory, "shop")).join()) === ".dister,current,r2-ID,r3-ID");
  });

  test.for([
    ["tried", "--soak=0"],
    ["forced", "--force"],
  ] as const)(
    "that is %s shows the masked output of its fetch while that runs, and no earlier error",
    async ([service, option], { expect }) => {
      await store(service, "RELEASE=r1\nBUILD=echo earlier error; exit 9");
      startFetching(service);
      await until(async () => (await instancesOf(service))[0]?.report?.hint !== undefined);
      const gate = join(directory, `gate-of-${service}`);
      const build = `BUILD=echo building with $PASSWORD; until [ -e ${gate} ]; do sleep 0.1; done`;
      const command = dister(["deploy", service, "r2", build, "PASSWORD=swordfish", option]);
      await expect.poll(() => command.out + command.err).toMatch(/^fetch on \S+ \| building with \[PASSWORD\]$/m);
      writeFileSync(gate, "");
      expect(await command.ended).toBe(0);
      expect(command.out + command.err).not.toMatch(/earlier error|swordfish/);
    },
  );

  test("that fails halfway through its fetch, or crashes, is rolled back with its last lines", async ({ expect }) => {
    await store("half", "RELEASE=r1");
    startFetching("half");
    const [before] = await settled("half", 1, "#1");
    expect(await rollOut("half", "RELEASE=r2\nBUILD=echo disk full; exit 9")).toMatchObject({
      failure: { reason: "the fetch of r2 exited with code 9", output: expect.arrayContaining(["disk full"]) },
    });
    expect(await rollOut("half", "RELEASE=crashing\nPASSWORD=hunter2")).toMatchObject({
      failure: { output: expect.arrayContaining(["Error: cannot log in with [PASSWORD]"]) },
    });
    expect(await settled("half", 1, "#1")).toMatchObject([{ pid: before!.pid }]);
    expect(await rollOut("half", "RELEASE=r2")).toMatchObject({ status: "done" });
  });

  test("that was rolled back is fetched again after it was mended under the same name (V12)", async ({ expect }) => {
    await store("mended", "RELEASE=r1");
    startFetching("mended");
    await settled("mended", 1, "#1");
    git("tag", "release/1.2+7", "crashing");
    expect(await rollOut("mended", "RELEASE=release/1.2+7")).toMatchObject({ status: "failed" });
    git("tag", "--force", "release/1.2+7", "r2");
    expect(await rollOut("mended", "RELEASE=release/1.2+7")).toMatchObject({ status: "done" });
    expect(withoutIds(await served("mended"))).toBe(join(directory, "mended", "release~1.2+7-ID"));
  });

  test("that has never passed its check is fetched again, although its processes run in its directory", async ({
    expect,
  }) => {
    await store("first", "RELEASE=r1\nALLOWED_HOST=other.invalid");
    startFetching("first", "--check", "/up", "--start-timeout", "20s", "--fetch-timeout", "60s");
    await until(async () => (await instancesOf("first"))[0]?.report?.problems.some(({ type }) => type === "outdated"));
    expect(await rollOut("first", "RELEASE=r1")).toMatchObject({ status: "done" });
    await settled("first", 1, "#2");
  });

  test("is fetched again in an empty directory after kill -9 during its fetch", async ({ expect }) => {
    const slow = join(directory, "slow");
    writeFileSync(slow, "");
    await store("killed", `RELEASE=r1\nBUILD=if [ -e ${slow} ]; then touch half; echo pid $$; sleep 600; fi`);
    const { child, output, ended } = startFetching("killed");
    const [, pid] = await output.seen(/^\[fetch r1\] pid (\d+)/m);
    child.kill("SIGKILL");
    await ended;
    await until(() => !isRunning(Number(pid)));
    rmSync(slow);
    startFetching("killed");
    await settled("killed", 1, "#1");
    expect(readdirSync(await served("killed"))).toEqual([".git", "main.cjs"]);
  });
});

describe.concurrent("the library in a program", () => {
  test("follows a key without a restart, and register() adds no instance", async ({ expect }) => {
    await kv.set("flagged/flags", '"old"');
    const script = fileURLToPath(new URL("library-program.ts", import.meta.url));
    const command = ["sh", "-c", '"$@"; exit $?', "sh", process.execPath, "--conditions=@dister/source", script];
    const { port, pids } = await startService("flagged", 2, "--check", "/", "--", ...command, "flagged");
    await kv.set("flagged/flags", '"new"');
    await expect.poll(() => ask(port)).toBe("new");
    expect((await settled("flagged", 2, "#1")).map(({ pid }) => pid)).toEqual(pids);
    expect(await rollOut("flagged", "NAME=b")).toMatchObject({ status: "done" });
    expect(await instancesOf("flagged")).toHaveLength(1);
  });
});

describe.concurrent("the output of a program", () => {
  test.for(["pause", "destroy"] as const)("holds nothing up after its reader calls %s()", async (fault, { expect }) => {
    const script = `seq 2000000 && seq 100000 >&2 && exec ${program.join(" ")}`;
    const { child } = startRun(fault, ["--start-timeout", "1h", "--", "sh", "-c", script]);
    for (const stream of [child.stdout, child.stderr]) stream[fault]();
    const [serving] = await settled(fault, 1, "#0");
    expect([(await ask((await instancesOf(fault))[0]!.port!)).pid, serving!.restarts]).toEqual([serving!.pid, 0]);
    child.kill("SIGTERM");
    await once(child, "exit");
  });

  test("is still passed on while the program stops after kill -9 of dister run", async ({ expect }) => {
    const script = "trap 'echo stopping && seq 50000 && touch stopped; exit' TERM; sleep 600 & wait";
    const { child, ended, lines } = await startService("last", 1, "--protocol", "none", "--", "sh", "-c", script);
    child.kill("SIGKILL");
    await ended;
    expect([lines()[0], existsSync(join(directory, "stopped"))]).toEqual(["stopping", true]);
  });
});
