import { mkdirSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { reservePorts } from "@dister/daemon/testing";
import { until } from "@dister/testing/internal";
import { describe, test } from "vitest";
import type { Capture } from "./capture.ts";
import { ask, SOAK, supervisedServices } from "./supervised.ts";

const {
  node,
  store,
  currentOf,
  directory,
  program,
  startRun,
  startService,
  instancesOf,
  settled,
  dister,
  rollOut,
  savedText,
} = await supervisedServices();
const { services } = node.client;

describe.concurrent("rollout", () => {
  test("prints the changed names and each step, and its end restarts nothing", async ({ expect }) => {
    const { lines } = await startService("good", 2);
    const dryRun = rollOut("good", "NAME=b", "--dry-run");
    expect([await dryRun.ended, lines()]).toEqual([0, ["start a", "start a"]]);
    const io = rollOut("good", "NAME=b", "-m", "why");
    expect(await io.ended).toBe(0);
    expect(io.out).toMatch(
      /^cluster: [^\n]+\nchanged: NAME\n\nstrategy: [^\n]+\nbake: rollback .*\n\nfetch: .*\ncompare \(100%\): passed\nswitch \(1\): changing 1 instance\n.*\ndone: good runs #2 on 1 instance/s,
    );
    await settled("good", 2, "#2");
    expect(lines().filter((line) => line === "start b")).toHaveLength(2);
    expect(await currentOf("good")).toMatchObject({ variables: { NAME: "b" }, message: "why" });
    await until(() => savedText("good").includes('{"NAME":"b"}'));
    const again = rollOut("good", "NAME=b");
    expect([await again.ended, again.out]).toEqual([
      0,
      expect.stringMatching(/^cluster: .+\nunchanged: good already has this as #2; 1 of 1 instance followed\n$/),
    ]);
  });

  test("is rolled back if a changed process ends, and run goes on with the stored value", async ({ expect }) => {
    const { lines, port } = await startService("crashing", 1);
    const io = rollOut("crashing", "NAME=b", "--soak", "0", "--verify", "sleep 3600", "--json");
    await until(() => io.err.includes("verifying"));
    await fetch(`http://127.0.0.1:${port}/exit`, { method: "POST" });
    expect(await io.ended).toBe(10);
    expect(JSON.parse(io.out)).toMatchObject({ result: 0, code: "DISTER_ERR_ROLLOUT", data: { status: "failed" } });
    await settled("crashing", 1, "#1");
    // The old process was kept as a standby. The new one may start again before its crash is blamed on the change.
    expect(lines().filter((line) => line.endsWith(" a"))).toEqual(["start a"]);
  });

  test("fails if dister run restarts during the trial", async ({ expect }) => {
    const { child, ended } = await startService("interrupted", 1);
    const io = rollOut("interrupted", "NAME=b", "--soak", "1h");
    await io.seen(/soaking/);
    child.kill("SIGKILL");
    await ended;
    const { lines } = startRun("interrupted");
    expect(await io.ended).toBe(10);
    await settled("interrupted", 1, "#1");
    expect(lines()).toEqual(["start a"]);
  });

  test("exits with 11 after Ctrl-C or an abort, and with 10 if its verification fails", async ({ expect }) => {
    await startService("ended", 1);
    for (const abort of [async (io: Capture) => io.signal(), () => dister(["rollout", "abort", "ended"]).ended]) {
      const io = rollOut("ended", "NAME=b", "--soak", "1h");
      await io.seen(/soaking/);
      await abort(io);
      expect(await io.ended).toBe(11);
    }
    expect(await rollOut("ended", "NAME=b", "--verify", "exit 7").ended).toBe(10);
    const status = dister(["rollout", "status", "ended"]);
    await status.ended;
    expect(status.out).toMatch(/failed: the verification failed: .* code 7\n.*passing +start \(1\) +serving #1/s);
    expect(savedText("ended")).not.toContain('"NAME":"b"');
  });

  test("does not give --verify the loopback address of another machine", async ({ expect }) => {
    const [port] = await reservePorts(1);
    await store("remote", "NAME=a");
    // Nothing connects to this address, which is reserved for documentation.
    startRun("remote", ["--listen", String(port), "--host", "192.0.2.1"]);
    await settled("remote", 1, "#1");
    const io = rollOut("remote", "NAME=b", "--verify", 'test -z "$DISTER_INSTANCES"');
    expect([await io.ended, io.err]).toEqual([0, expect.stringContaining("warning: DISTER_INSTANCES does not list ")]);
  });

  test("works with certificates of 70 kB, and refuses a malformed file even in a dry run", async ({ expect }) => {
    const { port } = await startService("large", 1);
    const pem = `${"A".repeat(63)}\n`.repeat(1_100);
    expect(await rollOut("large", JSON.stringify({ NAME: "b", PEM: pem })).ended).toBe(0);
    expect((await ask(port)).env["PEM"]).toBe(pem);
    const malformed = rollOut("large", 'NAME="b', "--dry-run");
    expect([await malformed.ended, malformed.err]).toEqual([2, expect.stringContaining("line 1")]);
  });
});

describe.concurrent("an exclusive program", () => {
  test("ends its old process first, and starts it again after a failure, while requests wait", async ({ expect }) => {
    const { lines, port } = await startService("fixed", 1, "--port", String((await reservePorts(1))[0]));
    let isOver = false;
    const rollout = rollOut("fixed", "NAME=b\nFAILS=start").ended.finally(() => (isOver = true));
    await until(async () => {
      expect((await ask(port, "/", { method: "POST" })).env["NAME"]).toBe("a");
      return isOver;
    });
    expect(await rollout).toBe(10);
    await settled("fixed", 1, "#1");
    expect(lines()).toEqual(["start a", "SIGTERM a", "start b", "start a"]);
  });

  test("never has all its instances out of use, not even after an abort", async ({ expect }) => {
    const service = "returned";
    await store(service, "NAME=a", { stages: ["1"] });
    for (const name of ["one", "two"]) startRun(service, ["--name", name, "--max-surge", "0", "--min-wait", "3s"]);
    await settled(service, 2, "#1");
    const io = rollOut(service, "NAME=b");
    await io.seen(/switch \(100%\): changing/);
    await until(async () => (await instancesOf(service)).some(({ state }) => state === "draining"));
    await dister(["rollout", "abort", service]).ended;
    let servingCountMin = 2;
    await until(async () => {
      const serving = (await instancesOf(service)).filter(({ state }) => state === "passing");
      servingCountMin = Math.min(servingCountMin, serving.length);
      return serving.filter(({ report }) => report?.processes.every(({ version }) => version === "#1")).length === 2;
    });
    expect([await io.ended, servingCountMin]).toEqual([11, 1]);
  });

  test.for(["maintenance", "draining"] as const)(
    "keeps the mode %s that an operator has set",
    async (mode, { expect }) => {
      const name = `held-${mode}`;
      const { id } = await startService(name, 1, "--name", "a", "--max-surge", "0");
      startRun(name, ["--name", "b", "--max-surge", "0"]);
      await settled(name, 2, "#1");
      await services.setMode({ name, id, mode });
      await store(name, "NAME=b");
      await until(async () =>
        (await instancesOf(name)).every(({ report }) => report?.processes[0]?.version === "#2" && !report.isChanging),
      );
      expect((await instancesOf(name)).find((one) => one.id === id)).toMatchObject({ state: mode });
    },
  );
});

describe.concurrent("restart", () => {
  test("replaces each process once", async ({ expect }) => {
    const { lines } = await startService("restarted", 2);
    expect(await dister(["restart", "restarted", ...SOAK]).ended).toBe(0);
    await settled("restarted", 2, "#2");
    expect(lines().toSorted()).toEqual(["SIGTERM a", "SIGTERM a", "start a", "start a", "start a", "start a"]);
  });

  test("follows a link that has moved, which a crash does not, and goes back if the new code fails", async ({
    expect,
  }) => {
    const current = join(directory, "current");
    const release = (name: string, code: string): string => {
      const path = join(directory, name);
      mkdirSync(path);
      writeFileSync(join(path, "main.cjs"), code);
      symlinkSync(path, `${current}.next`);
      renameSync(`${current}.next`, current);
      return path;
    };
    const good = `require(${JSON.stringify(program[1])})`;
    const first = release("first", good);
    const { port, pids } = await startService("linked", 1, "--cwd", "current", "--", process.execPath, "main.cjs");
    release("broken", "process.exit(1)");
    process.kill(pids[0]!, "SIGKILL");
    expect((await ask(port)).cwd).toBe(first);
    await settled("linked", 1, "#1");
    expect([await dister(["restart", "linked", ...SOAK]).ended, (await ask(port)).cwd]).toEqual([10, first]);
    const second = release("second", good);
    expect([await dister(["restart", "linked", ...SOAK]).ended, (await ask(port)).cwd]).toEqual([0, second]);
    expect([await dister(["rollback", "linked", "--to", "1"]).ended, (await ask(port)).cwd]).toEqual([0, first]);
  });
});
