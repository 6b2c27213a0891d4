import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { fileURLToPath } from "node:url";
import { reservePorts, startTestNode } from "@dister/daemon/testing";
import { configReports } from "@dister/model";
import { until } from "@dister/testing/system";
import { afterAll, describe, test } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";

const MAIN = fileURLToPath(new URL("../dist/bundled.js", import.meta.url));
/** Logs its start and its end. It fails at once, or at a request, as its environment demands. */
const PROGRAM = `
const { NAME, FAILS, PORT } = process.env;
console.log("start", NAME);
if (FAILS === "start") process.exit(3);
for (const signal of ["SIGTERM", "SIGUSR2"]) process.on(signal, () => (console.log(signal, NAME), process.exit()));
require("node:http").createServer(({ url }, response) => (url === "/exit" ? process.exit(4) : response.end(NAME))).listen(PORT);`;
const QUICK = ["--check-interval", "500ms", "--min-wait", "0"];

const node = await startTestNode();
const { kv, services } = node.client;
const folder = mkdtempSync(join(tmpdir(), "dister-run-"));
const children: ChildProcess[] = [];
writeFileSync(join(folder, "program.cjs"), PROGRAM);
afterAll(async () => {
  for (const child of children) child.kill("SIGKILL");
  await node.stop();
  rmSync(folder, { recursive: true });
});

function startRun(service: string, options: readonly string[] = []) {
  const args = ["run", service, "--env", `${service}/env`, "--cache-dir", join(folder, service), ...QUICK, ...options];
  const env = { ...process.env, DISTER_URL: node.url };
  const child = spawn(process.execPath, [MAIN, ...args, "--", process.execPath, "program.cjs"], { cwd: folder, env });
  children.push(child);
  const output = new Capture();
  child.stdout.setEncoding("utf8").on("data", (text: string) => output.stdout.write(text));
  child.stderr.setEncoding("utf8").on("data", (text: string) => output.stderr.write(text));
  const ended = once(child, "close").then(([code]) => code as number);
  return { child, output, ended, lines: () => output.out.trimEnd().split("\n") };
}

async function instancesOf(service: string) {
  const { instances = [] } = (await services.get(service)) ?? {};
  return instances.map((instance) => ({ ...instance, report: configReports(instance.meta)[0] }));
}

/** Waits until the service has only these instances, which pass with a version. */
async function settled(service: string, count: number, version: number) {
  await until(async () => {
    const instances = await instancesOf(service);
    const isDone = instances.every(({ state, report }) => state === "passing" && report?.version === version);
    return isDone && instances.length === count;
  });
  return await instancesOf(service);
}

async function startService(service: string, count: number, ...options: string[]) {
  await kv.set(`${service}/env`, "NAME=a");
  const started = startRun(service, ["--count", String(count), ...options]);
  const instances = await settled(service, count, 1).catch((cause: unknown) => {
    throw new Error(`${service} has not started:\n${started.output.err}`, { cause });
  });
  return { ...started, instances };
}

function dister(argv: readonly string[], input = "") {
  const io = new Capture({ ...process.env, DISTER_URL: node.url });
  io.stdin = Readable.from([Buffer.from(input)]);
  return Object.assign(io, { ended: run(argv, io) });
}

const rollOut = (service: string, value: string, ...options: string[]) =>
  dister(["rollout", `${service}/env`, "--file", "-", "--service", service, "--soak", "2s", ...options], value);

describe.concurrent("run", () => {
  test("starts a new process before it ends the old one, one at a time, and only if a variable changes", async ({
    expect,
  }) => {
    const { child, ended, lines } = await startService("replaced", 2);
    await kv.set("replaced/env", '{"NAME":"b"}');
    await settled("replaced", 2, 2);
    await kv.set("replaced/env", "# the same\nNAME=b");
    await settled("replaced", 2, 3);
    expect(lines()).toEqual(["start a", "start a", "start b", "SIGTERM a", "start b", "SIGTERM a"]);
    child.kill("SIGTERM");
    expect([await ended, await instancesOf("replaced")]).toEqual([0, []]);
  });

  test("keeps its processes after a bad value, tries it only once, and does not save it", async ({ expect }) => {
    const { child, ended, lines } = await startService("refused", 2);
    for (const [value, reason] of [
      ["NAME=b\nFAILS=start", "the new process has ended with code 3"],
      ['{"NAME":', "invalid environment: got malformed JSON"],
    ] as const) {
      await kv.set("refused/env", value);
      await until(async () => (await instancesOf("refused")).every(({ report }) => report?.refused?.reason === reason));
    }
    expect(lines()).toEqual(["start a", "start a", "start b"]);
    child.kill("SIGUSR2");
    await ended;
    expect(lines()).toContain("SIGUSR2 a");
    const [file] = readdirSync(join(folder, "refused")).map((name) => join(folder, "refused", name));
    expect(readFileSync(file!, "utf8")).toBe('{"NAME":"a"}');
    if (process.platform !== "win32") expect(statSync(file!).mode & 0o777).toBe(0o600);
  });

  test("starts with the last environment that has passed if the stored one fails, and a rollout of that fails", async ({
    expect,
  }) => {
    const first = await startService("rebooted", 1);
    first.child.kill("SIGTERM");
    await first.ended;
    await kv.set("rebooted/env", "NAME=b\nFAILS=start");
    const { lines } = startRun("rebooted");
    await until(async () => (await instancesOf("rebooted"))[0]?.state === "passing");
    expect(lines()).toEqual(["start b", "start a"]);
    expect(await instancesOf("rebooted")).toMatchObject([{ report: { refused: { version: 2 } } }]);
    expect([await rollOut("rebooted", "NAME=b\nFAILS=start").ended, await rollOut("rebooted", "").ended]).toEqual([
      10, 2,
    ]);
  });

  test("starts nothing with a port that is in use, or with an invalid name", async ({ expect }) => {
    await kv.set("taken/env", "NAME=a");
    const [taken, invalid] = [startRun("taken", ["--port", new URL(node.url).port]), startRun("a/b")];
    expect([await taken.ended, await invalid.ended, taken.output.out + invalid.output.out]).toEqual([1, 2, ""]);
  });

  test("ends with the code of a process that ends by itself, and with 4 for a missing key", async ({ expect }) => {
    const { ended, lines, instances } = await startService("ending", 2);
    await fetch(`http://127.0.0.1:${instances[0]!.port}/exit`).catch(() => undefined);
    expect([await ended, lines().at(-1), await instancesOf("ending")]).toEqual([4, "SIGTERM a", []]);
    const missing = startRun("missing");
    expect([await missing.ended, missing.output.out]).toEqual([4, ""]);
  });

  test("leaves a process alone while an operator has taken it out of use", async ({ expect }) => {
    const { instances } = await startService("held", 2);
    const held = { name: "held", id: instances[0]!.id };
    await services.setMode({ ...held, mode: "maintenance" });
    await kv.set("held/env", "NAME=b");
    await until(async () => !(await instancesOf("held")).some(({ id }) => id === instances[1]!.id));
    expect(await instancesOf("held")).toMatchObject([{ id: held.id, state: "maintenance" }, { state: "passing" }]);
    await services.setMode({ ...held, mode: "active" });
    await settled("held", 2, 2);
  });

  test("with a fixed port, ends the old process first, and starts it again after a failure", async ({ expect }) => {
    const { lines } = await startService("fixed", 1, "--port", String((await reservePorts(1))[0]));
    expect(await rollOut("fixed", "NAME=b\nFAILS=start").ended).toBe(10);
    await settled("fixed", 1, 1);
    expect(lines()).toEqual(["start a", "SIGTERM a", "start b", "start a"]);
  });
});

describe.concurrent("rollout", () => {
  test("prints the difference and each step, and its end restarts nothing", async ({ expect }) => {
    const { lines } = await startService("good", 2);
    const dryRun = rollOut("good", "NAME=b", "--dry-run");
    expect([await dryRun.ended, lines()]).toEqual([0, ["start a", "start a"]]);
    const io = rollOut("good", "NAME=b", "-m", "why");
    expect(await io.ended).toBe(0);
    expect(io.out).toMatch(
      /-NAME=a\n\+NAME=b\n\nstage 1 of 3 \(1\): changing 1 instance\n.*\ndone: good\/env is stored/s,
    );
    await settled("good", 2, 2);
    expect(lines().filter((line) => line === "start b")).toHaveLength(2);
    expect(await kv.record("good/env")).toMatchObject({ value: "NAME=b", message: "why" });
    const again = rollOut("good", "NAME=b");
    expect([await again.ended, again.out]).toEqual([0, "unchanged: good/env already has this value\n"]);
  });

  test("is undone if a changed process ends, and run goes on with the stored value", async ({ expect }) => {
    const { lines } = await startService("crashing", 2);
    const io = rollOut("crashing", "NAME=b", "--soak", "1h", "--json");
    await until(() => io.err.includes("soaking"));
    const changed = (await instancesOf("crashing")).find(({ report }) => report?.trial !== undefined)!;
    await fetch(`http://127.0.0.1:${changed.port}/exit`).catch(() => undefined);
    expect(await io.ended).toBe(10);
    expect(JSON.parse(io.out)).toMatchObject({ result: 0, code: "DISTER_ERR_ROLLOUT", data: { status: "failed" } });
    await settled("crashing", 2, 1);
    expect(lines()).toEqual(["start a", "start a", "start b", "SIGTERM a", "start a"]);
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
    expect(status.out).toMatch(/failed: the verification fails: .* code 7\n.*passing +1 +version 1 of ended\/env/s);
    expect(readFileSync(join(folder, "ended", readdirSync(join(folder, "ended"))[0]!), "utf8")).toBe('{"NAME":"a"}');
  });

  test("with fixed ports, an earlier stage returns only after one that has stopped for the trial", async ({
    expect,
  }) => {
    await kv.set("staged/env", "NAME=a");
    for (const port of await reservePorts(2)) startRun("staged", ["--port", String(port), "--min-wait", "3s"]);
    await settled("staged", 2, 1);
    const io = rollOut("staged", "NAME=b", "--stages", "1");
    await io.seen(/stage 2 of 2 .*changing/);
    await until(async () => (await instancesOf("staged")).some(({ state }) => state === "draining"));
    await node.client.rollouts.abort("staged");
    let servingCountMin = 2;
    await until(async () => {
      const serving = (await instancesOf("staged")).filter(({ state }) => state === "passing");
      servingCountMin = Math.min(servingCountMin, serving.length);
      return serving.filter(({ report }) => report?.version === 1).length === 2;
    });
    expect([await io.ended, servingCountMin]).toEqual([11, 1]);
  });

  test("service restart replaces each process once", async ({ expect }) => {
    const { lines } = await startService("restarted", 2);
    expect(await dister(["service", "restart", "restarted", "--soak", "2s"]).ended).toBe(0);
    expect(lines()).toEqual(["start a", "start a", "start a", "SIGTERM a", "start a", "SIGTERM a"]);
  });
});
