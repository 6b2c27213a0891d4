// `dister run` with programs that flood it, listen in the wrong place, come from PM2, or outlive it.

import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Child, until } from "@dister/testing/internal";
import { describe, expect, onTestFinished, test } from "vitest";
import { activityReporter, waitForUnit } from "../src/deploy/units/install-wait.ts";
import type { Installation } from "../src/deploy/units/run-unit.ts";
import { ask, MAIN, supervisedServices } from "./supervised.ts";

const { node, directory, program, store, startRun, startService, instancesOf, rollOut } = await supervisedServices();
const script = (code: string): string[] => ["--", process.execPath, "-e", code];
const SERVER = 'require("node:http").createServer((_, response) => response.end("{}"))';

describe.runIf(process.platform === "linux")("a program that floods dister run", () => {
  const PEAK_KIB_MAX = 200 << 10;
  const peakKib = (pid: number): number =>
    Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))![1]);

  test.for([
    { name: "empty-lines", flood: "yes ''", bytes: 20e6 },
    { name: "one-line", flood: "cat /dev/zero", bytes: 50e6 },
    { name: "escapes", flood: String.raw`yes "$(printf '\033]%.0s' $(seq 48000))"`, bytes: 50e6 },
    { name: "children", flood: "for n in $(seq 500); do sleep 600 & done; echo started", bytes: 1 },
  ])("with $name leaves time and memory for the proxy", async ({ name, flood, bytes }) => {
    const gate = join(directory, `${name}-gate`);
    // The flood opens the pipe again, because Node.js makes the shared end non-blocking, which would end `yes`.
    const line = `(until [ -e ${gate} ]; do sleep 0.1; done; ${flood}) > /dev/stdout & exec "$@"`;
    const options = ["--check-command", "true", "--", "sh", "-c", line, "flood", ...program];
    const { child, port, stop } = await startService(name, 2, ...options);
    let printed = 0;
    child.stdout.removeAllListeners("data").on("data", (text: string) => (printed += text.length));
    writeFileSync(gate, "");
    for (let count = 0; count < 100 || printed < bytes; count++) await ask(port);
    expect(peakKib(child.pid!)).toBeLessThan(PEAK_KIB_MAX);
    expect(await stop()).toBe(0);
  });

  test("with an endless reply to each check still passes", async () => {
    const endless = `const part = Buffer.alloc(1 << 16);
      require("node:http").createServer(({ url }, response) => {
        if (url !== "/up") return response.end("{}");
        response.on("drain", () => response.write(part)).write(part);
      }).listen(process.env.PORT, process.env.HOST)`;
    const { child, port, stop } = await startService("endless", 2, "--check", "/up", ...script(endless));
    for (let count = 0; count < 300; count++) await ask(port);
    expect(peakKib(child.pid!)).toBeLessThan(PEAK_KIB_MAX);
    await stop();
  });
});

describe.runIf(process.platform === "linux")("a program that cannot be reached", () => {
  /** Starts a program, and waits for it as `--install` does. */
  async function install(service: string, ...options: string[]) {
    await store(service, "SECRET=hunter2");
    const run = startRun(service, options);
    onTestFinished(async () => void (await run.stop()));
    const { id } = await until(async () => (await instancesOf(service))[0]);
    const shown: string[] = [];
    const system = { unitProperty: async () => "0" };
    const report = (line: string) => void shown.push(line);
    const parts = { client: node.client, system, limitMs: 600_000, report, onLook: activityReporter(id, report) };
    const failure = await waitForUnit({ service, process: "web", instance: id } as Installation, parts).catch(String);
    return { shown: shown.join("\n"), failure, log: run.output.err };
  }

  test.for([
    { name: "fixed", address: '0, "127.0.0.1"', hint: /listens on 127\.0\.0\.1:\d+, but not on .*--port/ },
    { name: "elsewhere", address: 'process.env.PORT, "::1"', hint: /listens on \[::1\]:\d+, but not on .*\$HOST/ },
    { name: "unix", address: '"\\0shop" + process.pid', hint: /listens on the Unix socket @shop\d+.*\$PORT/ },
  ])("because it listens on $address is explained before it is given up", async ({ name, address, hint }) => {
    const code = `${SERVER}.listen(${address}); console.log("up with", process.env.SECRET)`;
    const { shown, failure, log } = await install(name, "--start-timeout", "10s", ...script(code));
    for (const text of [shown, failure, log]) expect(text).toMatch(hint);
    for (const text of [shown, failure]) expect(text).toContain("| up with [SECRET]");
  });

  test("because it does not know the path of its check is explained before it is given up", async () => {
    const code =
      'require("node:http").createServer((_, reply) => reply.writeHead(404).end()).listen(process.env.PORT, process.env.HOST)';
    const { shown, failure, log } = await install("lost", "--check=/helth", "--start-timeout=10s", ...script(code));
    for (const text of [shown, failure, log]) expect(text).toContain("the check of /helth gets status 404");
    expect(failure).toContain("correct it, and run: dister deploy lost RELEASE");
  });

  test("because it puts itself in the background is told not to", async () => {
    const { failure } = await install("daemon", "--", "sh", "-c", "echo forked; sleep 600 &");
    expect(failure).toMatch(/puts itself in the background.*\| forked/s);
  });

  test("because it goes into the background after it has passed is told not to", async () => {
    const { failure } = await install("late-daemon", "--protocol", "none", "--", "sh", "-c", "sleep 1.5; sleep 600 &");
    expect(failure).toMatch(/left processes behind.*puts itself in the background/s);
  });

  test("because it calls process.send fails the installation with its output", async () => {
    expect((await install("ready", ...script('process.send("ready")'))).failure).toContain(
      "process.send is not a function",
    );
  });

  test("yet is explained during a deploy, and is not given up if it has only opened another port first", async () => {
    const gate = join(directory, "gate");
    const code = `${SERVER}.listen(0, "127.0.0.1");
      console.log("warming up");
      const timer = setInterval(() => {
        if (process.env.NAME === "b" && !require("node:fs").existsSync(${JSON.stringify(gate)})) return;
        clearInterval(timer);
        ${SERVER}.listen(process.env.PORT, process.env.HOST);
      }, 20)`;
    const { stop } = await startService("slow", 1, "--strategy", "rolling", ...script(code));
    const rollout = rollOut("slow", "NAME=b");
    await until(() => /listens on 127\.0\.0\.1:\d+, but not on .*\| warming up/s.test(rollout.err));
    writeFileSync(gate, "");
    expect(await rollout.ended).toBe(0);
    await stop();
  });
});

describe.runIf(process.platform === "linux")("a worker from PM2", () => {
  const WORKER = `process.on("SIGINT", () => setTimeout(() => (console.log("job done"), process.exit()), 100));
    setInterval(() => {}, 1000);`;

  test("works unchanged below npm start, with the options of the guide", async () => {
    const guide = readFileSync(new URL("../../../docs/deploys/from-pm2.md", import.meta.url), "utf8");
    await store("moved", /NODE_OPTIONS=--import=[^'`\s]+/.exec(guide)![0]);
    const cwd = join(directory, "moved");
    mkdirSync(cwd);
    writeFileSync(join(cwd, "package.json"), JSON.stringify({ scripts: { start: "node worker.js" } }));
    writeFileSync(join(cwd, "worker.js"), `${WORKER} process.send("ready"); console.log("sent");`);
    const options = ["--protocol", "none", "--stop-signal", "INT", "--cwd", cwd, "--", "npm", "start"];
    const { lines, stop } = startRun("moved", options, { npm_config_update_notifier: "false" });
    await until(() => lines().includes("sent"));
    await stop();
    expect(lines()).toContain("job done");
  });

  test("that SIGTERM ends causes advice about the stop signal", async () => {
    const { stop, output } = await startService("abrupt", 1, "--protocol", "none", ...script(WORKER));
    await stop();
    expect(output.err).toContain("set stop-signal");
  });
});

test.runIf(process.platform === "linux")(
  "after kill -9 of dister run, an exclusive program starts only when its old copy has ended",
  async () => {
    const gate = join(directory, "exclusive-gate");
    const code = `const fs = require("node:fs");
      const [lock, gate] = ${JSON.stringify([join(directory, "exclusive-lock"), gate])};
      console.log(fs.existsSync(lock) ? "twice" : "alone");
      fs.writeFileSync(lock, "");
      let isStopping = false;
      process.on("SIGTERM", () => (isStopping = true));
      setInterval(() => isStopping && fs.existsSync(gate) && (fs.rmSync(lock, { force: true }), process.exit()), 20);`;
    // The program has no mark in its environment, like Redis, which overwrites it with a title.
    const command = ["--", "env", "-u", "DISTER_TREE", process.execPath, "-e", code];
    const options = ["--protocol", "none", "--max-surge", "0", "--stop-timeout", "10m", ...command];
    onTestFinished(() => writeFileSync(gate, ""));
    const first = await startService("single", 1, ...options);
    first.child.kill("SIGKILL");
    await until(() => first.child.signalCode !== null);
    const second = startRun("single", options);
    await until(() => second.output.err.includes("must not run twice") || second.output.out !== "");
    writeFileSync(gate, "");
    await until(() => second.output.out !== "");
    expect(second.lines()).toEqual(["alone"]);
    await second.stop();
  },
);

const AS_FIRST_PROCESS = ["--pid", "--fork", "--kill-child", "--mount-proc"];

test.runIf(spawnSync("unshare", [...AS_FIRST_PROCESS, "true"]).status === 0)(
  "dister run as process 1 advises --init",
  async () => {
    const env = { ...process.env, DISTER_URL: node.url, STATE_DIRECTORY: join(directory, "state") };
    const run = [process.execPath, MAIN, "run", "first", "--protocol", "none", "--", "sleep", "600"];
    const child = new Child(["unshare", ...AS_FIRST_PROCESS, ...run], { env });
    onTestFinished(async () => void (await child.signal("SIGKILL")));
    await until(() => child.output.includes("starts with"));
    expect(child.output).toContain("--init");
  },
);
