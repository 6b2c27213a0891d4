// Runs every command of deploys where it cannot succeed, or has nothing to act on. None may report a success that it has not had,
// or wait without saying for what. `run --install` and `--uninstall` need systemd, so tools/release tests them.

import { join } from "node:path";
import { startTestCluster } from "@dister/daemon/testing";
import { until } from "@dister/testing/internal";
import { Command } from "commander";
import { afterAll, describe, expect, test } from "vitest";
import * as deploys from "../src/deploy/index.ts";
import { commandsOf, noSession } from "./no-session.ts";
import { supervisedServices } from "./supervised.ts";

const [{ node, directory, dister, store, startRun, startService, instancesOf }, halved] = await Promise.all([
  supervisedServices(),
  startTestCluster(2),
]);
afterAll(() => halved.stop());
await halved.kill(1);

/** Each of these brings a new service into a state. */
const STATES = {
  async unknown() {},
  async stopped(service: string) {
    await store(service, "RELEASE=r1\nNAME=a");
    await store(service, "RELEASE=r2\nNAME=b");
  },
  async absent(service: string) {
    await (await startService(service, 1, "--installed")).stop();
    await until(async () => (await instancesOf(service))[0]!.state === "absent");
  },
  async "scaled to 0"(service: string) {
    await store(service, "NAME=a");
    startRun(service);
    await until(async () => (await instancesOf(service))[0]?.state === "passing");
    expect(await dister(["scale", service, "web=0"]).ended).toBe(0);
  },
  async "unable to start"(service: string) {
    await store(service, "FAILS=start\nNAME=a");
    await store(service, "FAILS=start\nNAME=b");
    startRun(service);
    await until(async () => Boolean((await instancesOf(service))[0]?.report?.problems.length));
  },
  async "without a majority"() {},
};

/** `waits`: the command prints the text, and goes on waiting. `fails`: the exit code depends on the user, and is not 0. */
type Ending = number | "waits" | "fails";
/** `S` among the arguments stands for the service. */
type Case = readonly [state: keyof typeof STATES, args: string, ending: Ending, text: RegExp];

const UNKNOWN = /no service named|neither|no stored version/;
const unknown = (args = "S"): Case => ["unknown", args, 4, UNKNOWN];
const noMajority = (args = "S"): Case => ["without a majority", args, "fails", /ERROR/];
const awaitsMajority = (args = "S"): Case => ["without a majority", args, "waits", /waiting for the cluster/];
const cannotStart = (args: string): Case => ["unable to start", `${args} --soak 0`, 10, /exited with code 3/];
const onlyStored = (args: string): Case => ["stopped", args, 0, /no instance is running/];

const CASES: Readonly<Record<string, readonly Case[]>> = {
  deploy: [
    unknown("S r3"),
    onlyStored("S r3"),
    ["stopped", "S r3 --verify true", 1, /--verify cannot run/],
    ["stopped", "S r3 --verify true --force", 1, /--verify would not run/],
    ["stopped", "S r3 --force --soak 1m --expect /a", 0, /--soak has no effect.*--expect has no effect/s],
    ["stopped", "S r2 --rerun-release-command", 1, /has no release command/],
    ["absent", "S r3", 1, /can try the change: \S+ is absent/],
    cannotStart("S r3"),
    awaitsMajority("S r3"),
  ],
  restart: [
    unknown(),
    ["stopped", "S", 8, /no process to restart/],
    ["stopped", "S --force --request-id 1", 2, /cannot use --request-id/],
    ["scaled to 0", "S", 8, /no process to restart/],
    cannotStart("S"),
    awaitsMajority(),
  ],
  rollback: [
    unknown(),
    ["unknown", "S --local", 4, /no dister run has saved a state/],
    onlyStored("S"),
    ["unable to start", "S", 14, /did not follow/],
    noMajority(),
  ],
  scale: [unknown("S web=2"), ["absent", "S web=2", 14, /is absent/], noMajority("S web=2")],
  history: [unknown(), noMajority()],
  ps: [unknown(), ["stopped", "S", 0, /no instances/]],
  reconcile: [
    unknown(),
    ["stopped", "S", 13, /no machine was compared/],
    ["stopped", "S --take-cluster", 8, /nothing to decide/],
    ["absent", "S", 13, /has no report from/],
    noMajority(),
  ],
  destroy: [unknown("S --yes"), ["absent", "S --yes", 14, /may still be installed/], noMajority("S --yes")],
  "rollout status": [["unknown", "S", 4, /has had no rollout/], noMajority()],
  "rollout abort": [["stopped", "S", 8, /no rollout of \S+ is running/], noMajority()],
  "rollout accept": [["stopped", "S", 8, /no version of \S+ is baking/], noMajority()],
  "rollout dismiss": [["stopped", "S", 8, /no rollback and no alert/], noMajority()],
  "rollout route": [unknown("S /a"), noMajority("S /a")],
  "env ls": [unknown(), noMajority()],
  "env get": [unknown("S NAME"), ["stopped", "S TYPO", 4, /no variable TYPO/], noMajority("S NAME")],
  "env set": [
    // Variables can be set before the first deploy.
    ["unknown", "S A=1", 0, /creates the application.*stored #1 .* no instance is running/s],
    ["unknown", "S A=1 --dry-run", 0, /creates the application/],
    ["stopped", "S A=1", 0, /^(?!.*creates the application).*no instance is running/s],
    ["stopped", "S NAME=b -m why --expect /a", 0, /unchanged.*--expect has no effect.*--message has no effect/s],
    ["scaled to 0", "S A=1 --soak 0", 0, /no process has tried the change/],
    cannotStart("S A=1"),
    awaitsMajority("S A=1"),
  ],
  "env unset": [unknown("S NAME"), ["stopped", "S NAME TYPO", 0, /no variable TYPO/], awaitsMajority("S NAME")],
  "env import": [["unknown", "S", 0, /creates the application/], onlyStored("S"), cannotStart("S"), awaitsMajority()],
  "env reseal": [unknown(), ["stopped", "S", 1, /has no key pair/], awaitsMajority()],
  "env purge": [unknown(), noMajority()],
  "keypair create": [noMajority()],
  "keypair rotate": [
    ["unknown", "S", 1, /has no key pair/],
    ["unknown", "S --request-id 1", 2, /cannot use --request-id/],
    noMajority(),
  ],
  "keypair purge": [["unknown", "S", 1, /has no key pair/], noMajority()],
  "keypair export": [["unknown", "S", 4, /no private key/]],
  "keypair import": [["unknown", "", 2, /standard input is empty/]],
  logs: [["unknown", "S", 4, /is not installed/]],
  exec: [["unknown", "S -- true", "fails", /is not installed|no stored version/]],
  run: [
    ["unknown", "S -- ./missing", 127, /there is no such program/],
    ["unknown", "S --cwd $RELEASE", "waits", /waiting for the first release/],
    awaitsMajority(),
  ],
};

test("every command of deploys has a case", () => {
  const program = new Command();
  for (const [name, add] of Object.entries(deploys))
    if (name.startsWith("add")) (add as typeof deploys.addDeploy)(program, noSession);
  const covered = Object.keys(CASES).filter((name) => CASES[name]!.length > 0);
  expect(covered.sort()).toEqual(
    commandsOf(program)
      .map(([name]) => name)
      .sort(),
  );
});

function start(command: string, args: readonly string[], url: string) {
  const env = {
    DISTER_URL: url,
    DISTER_KEYPAIR_DIR: join(directory, "keys"),
    STATE_DIRECTORY: join(directory, "state"),
  };
  if (command === "run") {
    const { output, ended, stop } = startRun(args[0]!, args.slice(1), env);
    return { output, ended, stop };
  }
  const limit = url === node.url ? [] : ["--timeout", "1s"];
  const output = dister([...limit, ...command.split(" "), ...args], command === "env import" ? "A=1" : "", env);
  return { output, ended: output.ended, stop: () => output.signal() };
}

describe.concurrent("a command", () => {
  const rows = Object.entries(CASES).flatMap(([command, cases]) =>
    cases.map(([state, args, ending, text]) => ({ command, state, args, ending, text })),
  );
  for (const [at, { command, state, args, ending, text }] of rows.entries()) {
    const result = typeof ending === "number" ? `exits with ${ending}` : ending;
    test(`"${command} ${args}" ${result}, and says why, if the service is ${state}`, async ({ expect }) => {
      const service = `app${at}`;
      await STATES[state](service);
      const words = args.split(" ").flatMap((word) => (word === "S" ? service : word || []));
      const { output, ended, stop } = start(
        command,
        words,
        state === "without a majority" ? halved.urls[0]! : node.url,
      );
      const printed = (): string => output.out + output.err;
      if (ending === "waits") {
        await expect.poll(printed).toMatch(text);
        return void (await stop());
      }
      const code = await ended;
      expect([ending === "fails" && code !== 0 ? ending : code, printed()]).toEqual([
        ending,
        expect.stringMatching(text),
      ]);
    });
  }
});
