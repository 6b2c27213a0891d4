// Every program of dister that keeps running, with every signal that people and scripts send.
import { startTestNode, type TestNode } from "@dister/daemon/testing";
import { type Child, sampleOf, until } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { DISTER, start } from "../programs.ts";
import { ALONE, directoryWith, startLine } from "./stage.ts";

let node: TestNode;
beforeAll(async () => {
  node = await startTestNode();
  await node.client.kv.set("shop/env", "A=1");
  await start([...DISTER, "env", "set", "shop", "A=1"], { env: { DISTER_URL: node.url } }).ended;
});
afterAll(() => node.stop());

/** The signals that end none of the programs. */
const HARMLESS = ["SIGUSR1", "SIGUSR2", "SIGPIPE", "SIGWINCH"] as const;
/** `dister up` needs consecutive ports, which cannot be reserved, so it gets a loopback address of its own. */
const OWN_HOST = `127.59.${process.pid % 256}.1`;
const DEBUGGER = /Debugger listening|Starting inspector/;

describe("disterd", () => {
  async function started(): Promise<Child> {
    const daemon = startLine(`disterd ${ALONE}`, { cwd: directoryWith() });
    await daemon.prints(/node started/);
    daemon.process.kill("SIGHUP");
    await daemon.prints(/reloading certificates and service files/);
    await daemon.prints(/leader elected/);
    return daemon;
  }

  test("logs SIGHUP, SIGUSR1, and SIGUSR2, keeps running, and opens no debugger", async () => {
    const daemon = await started();
    for (const signal of HARMLESS) daemon.process.kill(signal);
    await daemon.prints(/SIGUSR1.*signal ignored/);
    await daemon.prints(/SIGUSR2.*signal ignored/);
    expect(await daemon.signal("SIGTERM")).toMatchObject({ code: 0 });
    expect(daemon.output).not.toMatch(DEBUGGER);
  });

  test.each(["SIGTERM", "SIGINT", "SIGQUIT"] as const)("stops gracefully at %s, and logs why", async (signal) => {
    const { code, stdout } = await (await started()).signal(signal);
    expect([code, stdout]).toEqual([0, expect.stringMatching(`${signal}.*stopping`)]);
  });

  test("closes a debugger that was opened before its code ran", async () => {
    const files = { "early.cjs": 'require("node:inspector").open(0, "127.0.0.1");' };
    const env = { NODE_OPTIONS: "--require ./early.cjs" };
    const daemon = startLine(`disterd ${ALONE}`, { cwd: directoryWith(files), env });
    const [, port] = await daemon.prints(/ws:\/\/127\.0\.0\.1:(\d+)/);
    const isClosed = () =>
      fetch(`http://127.0.0.1:${port}/json`).then(
        () => false,
        () => true,
      );
    await until(isClosed);
    expect(daemon.hasEnded).toBe(false);
  });
});

/** A program that prints the signals that it gets, and ends at SIGTERM. */
const PROGRAM = `for (const name of ["SIGHUP", "SIGQUIT", "SIGUSR1", "SIGUSR2"]) process.on(name, () => console.log("got", name));
console.log("running"); setInterval(() => {}, 1e6);`;

test.each(["run shop --protocol none --state-dir state", "lock job", "elect job", "exec shop"])(
  "dister %s passes signals on to its program, and opens no debugger",
  async (words) => {
    const options = { cwd: directoryWith({ "p.cjs": PROGRAM }), env: { DISTER_URL: node.url } };
    const child = startLine(`dister ${words} -- ${process.execPath} p.cjs`, options);
    await child.prints(/running$/m);
    for (const signal of ["SIGHUP", "SIGQUIT", "SIGUSR1", "SIGUSR2"] as const) {
      child.process.kill(signal);
      await child.prints(new RegExp(`got ${signal}`));
    }
    await child.signal("SIGTERM");
    expect(child.output).not.toMatch(DEBUGGER);
  },
);

describe.each([
  ["watch --key shop/env", /shop\/env/],
  ["up --nodes 1 --host HOST --base-port 10900", /http:\/\/127/],
])("dister %s", (words, ready) => {
  test.each(sampleOf(["SIGTERM", "SIGINT", "SIGHUP"] as const, 1))(
    "ignores harmless signals, and ends well at %s",
    async (ending) => {
      const line = `dister ${words.replace("HOST", OWN_HOST)}`;
      const child = startLine(line, { cwd: directoryWith(), env: { DISTER_URL: node.url } });
      await child.prints(ready);
      for (const signal of HARMLESS) child.process.kill(signal);
      expect(await child.signal(ending)).toMatchObject({ code: 0 });
      expect(child.output).not.toMatch(DEBUGGER);
    },
  );
});
