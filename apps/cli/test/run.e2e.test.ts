import { once } from "node:events";
import { rmSync, statSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { reservePorts } from "@dister/daemon/testing";
import { openState, SupervisedInstance } from "@dister/deploy/internal/instance";
import { type CheckResult, HEALTH_PATH } from "@dister/supervisor";
import { ScriptedLauncher } from "@dister/supervisor/internal/testing";
import { eventually, isOpen, isRunning, until } from "@dister/testing/internal";
import { systemClock } from "@dister/types/system";
import { describe, test } from "vitest";
import { ask, supervisedServices } from "./supervised.ts";

const {
  node,
  store,
  directory,
  program,
  startRun,
  startService,
  instancesOf,
  processesOf,
  settled,
  dister,
  savedText,
} = await supervisedServices();
const { services } = node.client;
const post = (port: number, path: string) => fetch(`http://127.0.0.1:${port}${path}`, { method: "POST" });
const untilClosed = (port: number) => until(async () => !(await isOpen(port)));

/** Returns a port that leads to the node. Each connection waits for `mayPass`, and is closed if that gives false. */
async function startRelay(mayPass: () => Promise<boolean>): Promise<number> {
  const relay = createServer((socket) => {
    socket.on("error", () => {});
    void mayPass().then((isPassing) => {
      if (!isPassing) return socket.destroy();
      const upstream = connect(Number(new URL(node.url).port), "127.0.0.1").on("error", () => {});
      return socket.pipe(upstream).pipe(socket);
    });
  }).unref();
  const [port] = await reservePorts(1);
  await once(relay.listen(port, "127.0.0.1"), "listening");
  return port!;
}

describe.concurrent("a change", () => {
  test("starts a new process before it ends the old one, and only for a new version", async ({ expect }) => {
    const { stop, lines, id, port } = await startService("replaced", 1);
    await store("replaced", '{"NAME":"b"}');
    await settled("replaced", 1, "#2");
    await store("replaced", "# the same\nNAME=b");
    await node.client.kv.set("replaced/env", "NAME=plain");
    await settled("replaced", 1, "#2");
    expect(lines()).toEqual(["start a", "start b", "SIGTERM a"]);
    expect(await instancesOf("replaced")).toMatchObject([{ id, port }]);
    expect([await stop(), await instancesOf("replaced")]).toEqual([0, []]);
  });

  test("waits for the open requests of the old process, and so does the end of dister run", async ({ expect }) => {
    const { stop, lines, port, pids } = await startService("patient", 1, "--drain-timeout", "1h");
    const first = ask(port, "/open");
    await until(() => lines().includes("open a"));
    await store("patient", "NAME=b");
    await until(async () => (await processesOf("patient"))[0]?.state === "draining");
    const { pid } = await ask(port);
    process.kill(pids[0]!, "SIGHUP");
    expect((await first).env["NAME"]).toBe("a");

    const second = ask(port, "/open");
    await until(() => lines().includes("open b"));
    const stopped = stop();
    await untilClosed(port);
    process.kill(pid, "SIGHUP");
    expect([(await second).env["NAME"], await stopped]).toEqual(["b", 0]);
  });

  test("to a bad value leaves the processes alone, and is a problem in dister ps", async ({ expect }) => {
    const { pids, lines } = await startService("refused", 2);
    await store("refused", "NAME=b\nFAILS=start");
    await eventually(async () => {
      const ps = dister(["ps", "refused"]);
      await ps.ended;
      expect(ps.out).toMatch(/^refused on \S+ cannot run #2: a process exited with code 3\. It keeps trying/m);
    });
    expect([pids.every(isRunning), lines().includes("SIGTERM a")]).toEqual([true, false]);
    if (process.platform !== "win32")
      expect(statSync(join(directory, "state", "refused.json")).mode & 0o777).toBe(0o600);
  });

  test("that passes its check and then keeps crashing is given up", async ({ expect }) => {
    const { port } = await startService("unproven", 1);
    await store("unproven", "NAME=b");
    await settled("unproven", 1, "#2");
    await until(async () => {
      const isBack = (await ask(port)).env["NAME"] === "a";
      if (!isBack) await post(port, "/exit");
      return isBack;
    });
    expect(JSON.parse(savedText("unproven")).localState.worked).toMatchObject([{ version: { number: 1 } }]);
  });

  test("that deletes the records leaves the program its variables, also after a restart", async ({ expect }) => {
    const { stop, output, port } = await startService("deleted", 1);
    await node.client.txn({ then: [{ op: "deletePrefix", prefix: "@deploy/deleted/" }] });
    await until(() =>
      output.err.includes("keeps #1, but the cluster has no version. Decide with: dister reconcile deleted"),
    );
    await stop();
    startRun("deleted");
    await eventually(async () => expect((await ask(port)).env["NAME"]).toBe("a"));
  });

  test("keeps the maintenance that an operator has set", async ({ expect }) => {
    const { id, lines } = await startService("held", 1);
    await services.setMode({ name: "held", id, mode: "maintenance" });
    await store("held", "NAME=b");
    await until(() => lines().includes("SIGTERM a"));
    expect(await instancesOf("held")).toMatchObject([{ id, state: "maintenance" }]);
  });
});

describe.concurrent("a process", () => {
  test("that is killed is replaced alone, and dister ps says why", async ({ expect }) => {
    const { pids } = await startService("killed", 3);
    process.kill(pids[1]!, "SIGKILL");
    await until(async () => (await processesOf("killed"))[1]?.restarts === 1);
    expect(await settled("killed", 3, "#1")).toMatchObject([{ pid: pids[0] }, { restarts: 1 }, { pid: pids[2] }]);
    const ps = dister(["ps", "killed"]);
    expect([await ps.ended, ps.out]).toEqual([
      0,
      expect.stringMatching(/ 2 +\d+ +\S+ +#1 +serving .* 1 +was ended by SIGKILL/),
    ]);
  });

  test("has ended when its main process has, and what it left behind is stopped", async ({ expect }) => {
    const { port, pids } = await startService("parent", 1);
    const orphan = Number(await (await post(port, "/child")).text());
    expect((await post(port, "/exit")).status).toBe(502);
    expect((await ask(port)).pid).not.toBe(pids[0]);
    await until(() => !isRunning(orphan));
  });

  test("that hangs is replaced", async ({ expect }) => {
    const options = ["--check", "/up", "--hang-timeout", "1s", "--stop-timeout", "0"];
    const { port, pids } = await startService("hanging", 1, ...options);
    await expect(post(port, "/hang")).rejects.toThrow();
    await until(() => !isRunning(pids[0]!));
    expect((await settled("hanging", 1, "#1"))[0]!.lastEnd?.reason).toMatch(/^did not answer for 1 s/);
  });

  test("that hangs is also replaced with the default check", async ({ expect }) => {
    const options = ["--hang-timeout", "1s", "--drain-timeout", "0", "--stop-timeout", "0"];
    const { port, pids } = await startService("blocked", 1, ...options);
    await expect(post(port, "/hang")).rejects.toThrow();
    await until(() => !isRunning(pids[0]!));
    expect((await settled("blocked", 1, "#1"))[0]!.lastEnd?.reason).toMatch(/^did not answer for 1 s/);
  });

  test("that answers its check with an error is critical, but keeps running and answering", async ({ expect }) => {
    const { port, pids, output } = await startService("ill", 1, "--check", "/up");
    await ask(port, "/ill");
    await until(() => /the cluster lists \S+ as critical: no process passes its check: status 503/.test(output.err));
    expect((await ask(port)).pid).toBe(pids[0]);
  });

  test("that keeps crashing is a problem in dister status, and the port closes", async ({ expect }) => {
    const [port] = await reservePorts(1);
    await store("looping", "FAILS=start");
    startRun("looping", ["--listen", String(port)]);
    await eventually(async () => {
      const status = dister(["status"]);
      await status.ended;
      expect(status.out).toMatch(/looping on \S+ keeps crashing/);
    });
    await eventually(() => expect(ask(port)).rejects.toMatchObject({ cause: { code: "ECONNREFUSED" } }));
    await store("looping", "NAME=repaired");
    await settled("looping", 1, "#2");
    expect((await ask(port)).env["NAME"]).toBe("repaired");
  });

  test("does not outlive a dister run that is killed", async () => {
    const { child, pids } = await startService("orphaned", 2);
    child.kill("SIGKILL");
    await until(() => !pids.some(isRunning));
  });
});

describe.concurrent("a program", () => {
  test("gets its stop signal and other signals below a shell", async ({ expect }) => {
    const command = ["sh", "-c", '"$0" "$1"; true', ...program];
    const { child, stop, lines } = await startService("signals", 1, "--stop-signal", "int", "--", ...command);
    child.kill("SIGUSR2");
    await until(() => lines().includes("SIGUSR2 a"));
    expect([await stop(), lines()]).toEqual([0, ["start a", "SIGUSR2 a", "SIGINT a"]]);
  });

  test("gets its variables, its ports as arguments, and its own Host in the check, but no token", async ({
    expect,
  }) => {
    await store("fit", 'A="{\\"a\\":1}"\nB=p@ss#word\nALLOWED_HOST=shop.invalid');
    const options = ["--check", "/up", "--check-header", "Host: shop.invalid", "--extra-port", "ADMIN"];
    startRun("fit", [...options, "--", ...program, "$HOST:$PORT", "--admin=$ADMIN", "$B"], {
      DISTER_TOKEN: "",
    });
    await settled("fit", 1, "#1");
    const { env, args } = await ask((await instancesOf("fit"))[0]!.port);
    expect(env).toMatchObject({ A: '{"a":1}', B: "p@ss#word", DISTER_PROCESS: "1" });
    expect(args).toEqual([`127.0.0.1:${env["PORT"]}`, `--admin=${Number(env["ADMIN"])}`, "$B"]);
    expect(Object.keys(env).filter((name) => /TOKEN|STATE_DIRECTORY/.test(name) && !process.env[name])).toEqual([]);
  });

  test("without a port is checked by a command, and needs no stored version", async ({ expect }) => {
    const mark = join(directory, "worker-is-well");
    writeFileSync(mark, "");
    startRun("worker", ["--protocol", "none", "--check-command", "test -e worker-is-well"]);
    await settled("worker", 1, "#0");
    expect((await instancesOf("worker"))[0]!.port).toBeUndefined();
    rmSync(mark);
    await until(async () => (await instancesOf("worker"))[0]!.state === "critical");
  });

  test("with the protocol tcp keeps its open connections through a change", async ({ expect }) => {
    const { port, pids, lines } = await startService("bytes", 1, "--protocol", "tcp", "--drain-timeout", "1h");
    const open = ask(port, "/open");
    await until(() => lines().includes("open a"));
    await store("bytes", "NAME=b");
    await until(async () => (await processesOf("bytes"))[0]?.state === "draining");
    expect((await ask(port)).env["NAME"]).toBe("b");
    process.kill(pids[0]!, "SIGHUP");
    expect((await open).env["NAME"]).toBe("a");
  });
});

describe.concurrent("a start", () => {
  test("uses the saved version if the stored one fails", async ({ expect }) => {
    await (await startService("rebooted", 1)).stop();
    await store("rebooted", "NAME=b\nFAILS=start");
    const { lines } = startRun("rebooted");
    const report = { processes: [{ state: "serving", version: "#1" }], problems: [{ type: "outdated" }] };
    await eventually(async () => expect(await instancesOf("rebooted")).toMatchObject([{ state: "warning", report }]));
    expect(lines()).toContain("start a");
  });

  test("without the cluster has the same address and version as before, and registers later", async ({ expect }) => {
    let isCut = false;
    const relayPort = await startRelay(async () => !isCut);
    const api = ["--api", `127.0.0.1:${relayPort}`];
    const { stop, id, port } = await startService("alone", 1, ...api);
    await stop();

    // Another directory and another address of the cluster do not hide the saved version.
    isCut = true;
    startRun("alone", ["--api", `localhost:${relayPort}`, "--cwd", "state"]);
    await eventually(async () => expect((await ask(port)).env["NAME"]).toBe("a"));
    const { pid } = await ask(port);
    isCut = false;
    expect([await settled("alone", 1, "#1"), await instancesOf("alone")]).toMatchObject([[{ pid }], [{ id, port }]]);
  });

  test("that is stopped before it knows its version still answers the requests that it has accepted", async ({
    expect,
  }) => {
    await store("interrupted", "NAME=a");
    const passage = Promise.withResolvers<boolean>();
    const api = `127.0.0.1:${await startRelay(() => passage.promise)}`;
    const [port] = await reservePorts(1);
    const { stop, output } = startRun("interrupted", ["--api", api, "--host", "127.0.0.1", "--listen", String(port)]);
    await until(() => output.err.includes("listening on"));
    const caller = connect(port!, "127.0.0.1");
    await new Promise((sent) => caller.write("POST / HTTP/1.0\r\ncontent-length: 0\r\n\r\n", sent));
    // The proxy accepts connections in the order of their arrival.
    await post(port!, HEALTH_PATH);
    const stopped = stop();
    await untilClosed(port!);
    passage.resolve(true);
    expect([await text(caller), await stopped]).toEqual([expect.stringMatching(/^HTTP\/1\.1 200/), 0]);
  });

  test("works with a damaged state file, and with a state directory that cannot be written", async ({ expect }) => {
    await (await startService("damaged", 1)).stop();
    writeFileSync(join(directory, "state", "damaged.json"), savedText("damaged").slice(0, -9));
    const runs = [startRun("damaged"), startRun("damaged", ["--name", "b", "--state-dir", program[1]!])];
    await settled("damaged", 2, "#1");
    expect(runs.map(({ output }) => output.err)).toEqual([
      expect.stringMatching(/ignoring the state file .*damaged\.json: it is damaged/),
      expect.stringContaining("cannot save the state, and keeps trying"),
    ]);
  });

  test("with a mistyped command ends, even if the service has run before", async ({ expect }) => {
    await (await startService("mistyped", 1)).stop();
    const { ended, output } = startRun("mistyped", ["--", "node program.cjs"]);
    expect([await ended, output.err]).toEqual([127, expect.stringContaining("put sh -c before it")]);
  });

  test("is refused for an instance that already runs, which is not disturbed", async ({ expect }) => {
    const { pids } = await startService("twice", 1);
    const second = startRun("twice");
    expect([await second.ended, second.output.err]).toEqual([8, expect.stringContaining("use --name")]);
    expect(await settled("twice", 1, "#1")).toMatchObject([{ pid: pids[0] }]);
  });

  const taken = new URL(node.url).port;
  test.for([
    { options: ["--listen", taken], code: 1, message: "another program listens there" },
    { options: ["--port", taken], code: 1, message: `another program listens at port ${taken}` },
    { options: ["--port", "3000", "--listen", "3000"], code: 2, message: "Give --listen another port" },
    { options: ["--port", "8000", "--count", "2"], code: 2, message: "only one process" },
    { options: ["--protocol", "none", "--check", "/up"], code: 2, message: "use check-command" },
    { options: ["--name", "a/b"], code: 2, message: "letters, digits" },
    { options: ["--process", "web,mailer"], code: 2, message: "one dister run runs one process type" },
    { options: ["--cwd", "missing"], code: 1, message: "missing does not exist" },
    { options: ["--", "no-such-program"], code: 127, message: "there is no such program" },
  ])("with $options ends with $code, and leaves nothing", async ({ options, code, message }, { expect, task }) => {
    const service = `mistake${task.id}`;
    const { ended, output } = startRun(service, options);
    expect([await ended, output.out, output.err]).toEqual([code, "", expect.stringContaining(message)]);
    expect(await instancesOf(service)).toEqual([]);
  });
});

test("the log says so when the cluster cannot reach the proxy, although the processes pass", async ({ expect }) => {
  const [closedPort = 0] = await reservePorts(1);
  const lines: string[] = [];
  const check = Promise.withResolvers<CheckResult>();
  const started = {
    pid: 1,
    port: 1,
    exited: new Promise<never>(() => {}),
    check: () => check.promise,
    async stop() {},
  };
  const launcher = Object.assign(new ScriptedLauncher(systemClock), { start: async () => started });
  const log = (line: string) => lines.push(line);
  const keeper = openState(join(directory, "state", "walled.json"), log);
  const instance = new SupervisedInstance(
    { client: node.client, clock: systemClock, rng: { next: Math.random }, launcher, keeper, log },
    {
      type: "web",
      overrides: { command: ["server"], startTimeout: 600_000 },
      protocol: "http",
      weight: 100,
      ttlMs: 600_000,
      minWaitMs: 0,
      service: "walled",
      startId: "1",
      id: "vm1",
      host: "127.0.0.1",
      port: closedPort,
      reachability: { id: "proxy", type: "tcp" },
    },
  );
  // The instance is already critical while it starts, so its state never changes.
  await until(async () => (await instancesOf("walled"))[0]?.state === "critical");
  check.resolve({ outcome: "passed", output: "" });
  await eventually(() => expect(lines.at(-1)).toMatch(/^the cluster lists vm1 as critical: it cannot reach the proxy/));
  await instance.stop();
  await keeper.close();
});
