// Programs that know nothing of dister, under `dister run`, with callers that repeat no request.
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { reservePorts } from "@dister/daemon/testing";
import { readApplication } from "@dister/deploy/internal/browser";
import { type Child, eventually } from "@dister/testing/internal";
import type { Rule } from "@dister/types/internal";
import { beforeAll, describe, expect, it, type TestContext } from "vitest";
import { isInstalled } from "../programs.ts";
import { type DnsCluster, guide, type Program, Stage, startDnsCluster } from "./stage.ts";

const EXPRESS: Program = { name: "Express", command: [process.execPath, "shop.mjs"] };
const PROGRAMS: Program[] = [EXPRESS, { name: "Python", command: ["python3", "shop.py"] }];
const CHANGES = 20;
const MACHINES = 3;
const MIN_WAIT = /`--min-wait (\w+)`/.exec(guide("consul-tools.md"))![1]!;
/** A soak must be at least as long as the interval and the time limit of a check together. */
const RUN = ["--check-interval", "500ms", "--check-timeout", "2500ms", "--min-wait", MIN_WAIT];
const SHORT_SOAK = ["--soak", "3s"];
/** A failure ends it. */
const LONG_SOAK = ["--soak", "1m"];
/** Milliseconds from the first failed request to the last: two checks and HAProxy's interval, and reserve for a slow machine. */
const HARM_MS = 15_000;
const FAULTS = [
  { fault: "FAULT=exit", reason: "exited with code 3", isLate: false },
  { fault: "FAULT=500", reason: "status 500", isLate: false },
  { fault: "FAULT=exit FAULT_AFTER=2", reason: /exited with code 3|its check fails|requests failed/, isLate: true },
  { fault: "FAULT=500 FAULT_AFTER=2", reason: /check.*500|requests failed/, isLate: true },
];
const canRun = isInstalled("haproxy") && isInstalled("python3") && existsSync("/proc/self/environ");

let shared: DnsCluster;
let stageCount = 0;

/** Returns a service whose version has the greeting `v0`, without instances. */
async function newStage(context: TestContext, program: Program, cluster = shared): Promise<Stage> {
  const stage = new Stage(cluster, `shop${++stageCount}`, program);
  context.onTestFailed(() => console.log(stage.log));
  context.onTestFinished(() => stage.end());
  await expectExit(stage.rollout("GREETING=v0", []), 0);
  return stage;
}

async function startUnderLoad(stage: Stage, optionsOf = (_machine: number): string[] => []): Promise<void> {
  for (let machine = 0; machine < MACHINES; machine++) stage.run([...RUN, ...optionsOf(machine)]);
  await stage.serving(MACHINES);
  await stage.startCallers();
  await stage.reaches("first v0", MACHINES);
}

async function expectExit(command: Child, code: number): Promise<string> {
  const ended = await command.ended;
  expect(ended.code, command.output).toBe(code);
  return command.output;
}

/** @param isLate - true if the process passes its first check, and so reaches the comparison. */
async function expectCanaryFails(command: Child, reason: string | RegExp, isLate = false): Promise<void> {
  const output = await expectExit(command, 10);
  expect(output).toMatch(reason);
  expect(output).toMatch(isLate ? /^(start|compare) \(\S+\): failed$/m : /^start \(1\): failed$/m);
  expect(output).not.toMatch(/^switch/m);
}

describe.skipIf(!canRun)("unchanged programs", { concurrent: true }, () => {
  beforeAll(async () => {
    shared = await startDnsCluster(3);
    return () => shared.nodes.stop();
  });

  it.for(PROGRAMS)("$name: 20 changes reach all callers, and fail no request", async (program, context) => {
    const stage = await newStage(context, program);
    await startUnderLoad(stage);
    for (let change = 1; change <= CHANGES; change++) {
      const value = `GREETING=v${change}`;
      // A forced change is the harder case for callers: all instances change at once.
      await expectExit(stage.rollout(value, change % 2 === 0 ? ["--force"] : SHORT_SOAK), 0);
      for (const run of stage.runs)
        await eventually(() => expect(run.output.match(/has stopped$/gm)).toHaveLength(change));
      await stage.reaches(`first v${change}`, MACHINES);
      expect(stage.failures, `change ${change}`).toEqual([]);
    }
    expect(stage.log.match(/starting with/g)).toHaveLength(MACHINES * (CHANGES + 1));
    console.log(
      `${program.name}: ${stage.loads.map(({ name, answers }) => `${answers.length} by ${name}`).join(", ")}`,
    );
  });

  it.for(PROGRAMS)("$name: a bad value ends at the canaries, and is rolled back", async (program, context) => {
    const stage = await newStage(context, program);
    await startUnderLoad(stage, () => ["--start-timeout", "20s"]);
    const head = async () => (await readApplication(stage.client, stage.service)).head;
    const stored = await head();
    for (const [at, { fault, reason, isLate }] of FAULTS.entries()) {
      const value = `GREETING=bad${at} ${fault}`.replaceAll(" ", "\n");
      await expectCanaryFails(stage.rollout(value, LONG_SOAK), reason, isLate);
      await stage.reaches("first v0", MACHINES);
      expect(await head()).toEqual(stored);
      // The other instances start their canaries only after the first canary has passed its check.
      const started = stage.runs.filter(({ output }) => output.includes(`starting with bad${at}`));
      expect(started).toHaveLength(isLate ? MACHINES : 1);
      for (const { name, failures } of stage.loads) {
        const times = failures.splice(0).map(({ atMs }) => atMs);
        const harmMs = Math.round((times.at(-1) ?? 0) - (times[0] ?? 0));
        console.log(`${program.name}, ${fault}, ${name}: ${times.length} failed requests within ${harmMs} ms`);
        if (isLate) expect(harmMs).toBeLessThan(HARM_MS);
        else expect(times).toEqual([]);
      }
    }
    await stage.reaches("first v0", MACHINES);
    expect(stage.failures).toEqual([]);
  });

  it.for(PROGRAMS)("$name: a restart deploys new code, and stops at broken code", async (program, context) => {
    const stage = await newStage(context, program);
    await startUnderLoad(stage);
    const restart = () => stage.dister(["restart", stage.service, ...SHORT_SOAK]);
    stage.deploy((code) => code.replace('"first"', '"second"'));
    await expectExit(restart(), 0);
    await stage.reaches("second v0", MACHINES);
    const pids = () => stage.processes().flatMap(({ pid, instance }) => (instance ? [pid] : []));
    await eventually(() => expect(pids()).toHaveLength(MACHINES));
    const before = pids();
    stage.deploy((code) => `${code})`);
    await expectCanaryFails(restart(), "exited with code 1");
    expect(pids()).toEqual(before);
    await stage.reaches("second v0", MACHINES);
    expect(stage.log.match(/giving up on #3/g)).toHaveLength(1);
    expect(stage.failures).toEqual([]);
  });

  it.for(PROGRAMS)("$name: with --port, neither a good value nor a crash fails a request", async (program, context) => {
    const stage = await newStage(context, program);
    const ports = await reservePorts(MACHINES);
    await startUnderLoad(stage, (machine) => ["--port", String(ports[machine])]);
    const instances = await stage.serving(MACHINES);
    await expectExit(stage.rollout("GREETING=v1", SHORT_SOAK), 0);
    await stage.reaches("first v1", MACHINES);
    // A program with a fixed port gets no canary, so the first instance that switches finds the crash.
    const output = await expectExit(stage.rollout("GREETING=bad\nFAULT=exit", LONG_SOAK), 10);
    expect(output).toMatch(/^switch \(1\): failed$.*exited with code 3/ms);
    await stage.reaches("first v1", MACHINES);
    expect(await stage.serving(MACHINES)).toEqual(instances);
    expect(stage.failures).toEqual([]);
  });

  it.for(PROGRAMS)(
    "$name: without any node, it starts with the last value that has passed",
    async (program, context) => {
      const cluster = await startDnsCluster(3);
      context.onTestFinished(() => cluster.nodes.stop());
      const stage = await newStage(context, program, cluster);
      const options = [...RUN, "--name", "same"];
      const before = stage.run(options);
      const [instance] = await stage.serving(1);
      await expectExit(stage.rollout("GREETING=good", SHORT_SOAK), 0);
      await expectExit(stage.rollout("GREETING=bad\nFAULT=exit", ["--force"]), 14);
      await before.prints(/giving up on #3/);
      const trial = stage.rollout("GREETING=trial", LONG_SOAK);
      await trial.prints(/soaking/);
      await Promise.all([0, 1, 2].map((node) => cluster.nodes.kill(node)));
      for (const command of [before, trial]) command.process.kill("SIGKILL");
      await before.ended;

      const after = stage.run(options);
      const order = () => fetch(`http://127.0.0.1:${instance!.port}/orders`, { method: "POST", body: "one book" });
      expect(await (await eventually(order)).text()).toBe(`first good ${instance!.id}`);

      await cluster.nodes.restart(0, 1, 2);
      await after.prints(/giving up on #3/);
      stage.servingState = "warning";
      await eventually(async () => expect(await stage.serving(1)).toEqual([instance]));
      await stage.startCallers();
      await stage.reaches("first good", 1);
      // The stored version is tried again from time to time.
      expect(after.output.match(/(?<=\] starting with ).*/gm)!.join()).toMatch(/^good(,bad)+$/);
      expect(stage.failures).toEqual([]);
    },
  );

  it.for(PROGRAMS)("$name: npm start leaves no process behind", async (program, context) => {
    const stage = await newStage(context, program);
    // With a further command, no shell can replace itself with the program.
    const scripts = { start: `${program.command.join(" ")} && echo done` };
    writeFileSync(join(stage.directory, "package.json"), JSON.stringify({ scripts }));
    const stopped = stage.run(RUN, ["npm", "start"]);
    const killed = stage.run(RUN, ["npm", "start"]);
    const running = () =>
      stage.processes().flatMap(({ instance, greeting }) => (instance ? [`${instance} ${greeting}`] : []));
    const [stoppedV1, killedV1] = (await stage.serving(2)).map(({ id }) => `${id} v1`);
    await stage.startCallers();
    expect(running().length, "npm, a shell, and the program").toBeGreaterThanOrEqual(2 * 3);

    await expectExit(stage.rollout("GREETING=v1", SHORT_SOAK), 0);
    await stage.reaches("first v1", 2);
    for (const run of stage.runs) await run.prints(/has stopped/);
    expect(new Set(running())).toEqual(new Set([stoppedV1, killedV1]));

    stopped.process.kill("SIGTERM");
    await expectExit(stopped, 0);
    expect(new Set(running())).toEqual(new Set([killedV1]));
    await stage.reaches("first v1", 1);
    expect(stage.failures).toEqual([]);

    killed.process.kill("SIGKILL");
    await eventually(() => expect(running()).toEqual([]));
  });

  it("the tokens of the guide can do everything for their own service, and nothing for another", async (context) => {
    const cluster = await startDnsCluster(1);
    context.onTestFinished(() => cluster.nodes.stop());
    const { secret } = await cluster.nodes.client.tokens.bootstrap();
    const stage = new Stage(cluster, "shop", EXPRESS, secret);
    context.onTestFailed(() => console.log(stage.log));
    context.onTestFinished(() => stage.end());
    await expectExit(stage.rollout("GREETING=v0", [], secret), 0);
    await expectExit(stage.dister(["role", "set", "anonymous", "service:read shop"], secret), 0);
    const tokenWith = async (rules: Rule[]) => (await stage.client.tokens.create({ name: "shop", rules })).secret;
    await expectExit(stage.dister(["token", "create", "run", "--run", "shop"], secret), 0);
    const forRun = [...(await stage.client.tokens.list()).find(({ name }) => name === "run")!.rules];
    await expectExit(stage.dister(["token", "create", "pipeline", "--deploy", "shop"], secret), 0);
    const forPipeline = [...(await stage.client.tokens.list()).find(({ name }) => name === "pipeline")!.rules];

    const run = stage.run([...RUN, "--count", "2"], EXPRESS.command, await tokenWith(forRun));
    const pipeline = await tokenWith(forPipeline);
    await stage.serving(1);
    await stage.startCallers();
    await expectExit(stage.rollout("GREETING=v1", SHORT_SOAK, pipeline), 0);
    await expectCanaryFails(stage.rollout("FAULT=exit", LONG_SOAK, pipeline), "exited with code 3");
    const restart = stage.dister(["restart", "shop", ...LONG_SOAK], pipeline);
    await restart.prints(/soaking/);
    await expectExit(stage.dister(["rollout", "status", "shop"], pipeline), 0);
    await expectExit(stage.dister(["rollout", "abort", "shop"], pipeline), 0);
    await expectExit(restart, 11);
    await stage.reaches("first v1", 1);
    // The count is stored, but the instance keeps that of its command line.
    await expectExit(stage.dister(["scale", "shop", "web=3"], pipeline), 14);
    // The last change is already rolled back, so only a rollback that names a version goes further back.
    await expectExit(stage.dister(["rollback", "shop", "--to", "1"], pipeline), 0);
    await stage.reaches("first v0", 1);
    expect(stage.failures).toEqual([]);
    expect(run.output).not.toContain("cannot");

    await expectExit(stage.dister(["env", "set", "shop", "A=1", ...SHORT_SOAK], await tokenWith(forRun)), 9);
    await expectExit(stage.dister(["env", "set", "shop2", "A=1"], pipeline), 9);
    await stage.run(RUN, EXPRESS.command, pipeline).prints(/lacks /);
  });
});
