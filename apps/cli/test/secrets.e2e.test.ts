// Sealed values, with real `dister run` processes. Each directory of private keys stands for one machine.

import { mkdirSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { startTestNode } from "@dister/daemon/testing";
import { isSealed } from "@dister/model/environment";
import { Child, until, WITHOUT_ROOT } from "@dister/testing/internal";
import { expect, test } from "vitest";
import { ask, MAIN, SOAK, supervisedServices } from "./supervised.ts";

const { node, currentOf, directory, program, dister, startRun, settled, instancesOf, processesOf, savedText } =
  await supervisedServices();
const { kv } = node.client;
const FIRST = "first-password";
const SECOND = "second-password";
const LOAD_PAUSE_MS = 25;

function machine(name: string) {
  const keys = join(directory, `keys-${name}`);
  const env = { DISTER_KEYPAIR_DIR: keys };
  const attempt = async (argv: string[], input?: string) => {
    const io = dister(argv, input, env);
    return { code: await io.ended, out: io.out, text: io.out + io.err };
  };
  const succeed = async (argv: string[], input?: string) => {
    const result = await attempt(argv, input);
    expect(result.code, result.text).toBe(0);
    return result;
  };
  return { keys, env, attempt, succeed };
}

/** Returns a machine that has created the key pair of a service, and has sealed its first password. */
async function withPassword(service: string) {
  const one = machine(service);
  await one.succeed(["keypair", "create", service]);
  await one.succeed(["env", "set", service, "--secret", "DB"], `${FIRST}\n`);
  return one;
}

const stored = async (service: string) => (await currentOf(service))!.variables;

/** Sends POSTs without retries. The returned function stops that, and returns each distinct password or error. */
function startLoad(ports: readonly number[]): () => Promise<string[]> {
  const seen = new Set<string>();
  let isRunning = true;
  const loops = ports.map(async (port) => {
    while (isRunning) {
      seen.add(await ask(port, "/", { method: "POST" }).then(({ env }) => env["DB"]!, String));
      await setTimeout(LOAD_PAUSE_MS);
    }
  });
  return async () => {
    isRunning = false;
    await Promise.all(loops);
    return [...seen];
  };
}

test("a password and its key are rotated without a failed request, and a machine with the wrong key fails the rollout", async () => {
  const vm1 = await withPassword("shop");
  const vm2 = machine("vm2");
  const pipeline = machine("pipeline");
  const copyKeys = async () =>
    vm2.succeed(["keypair", "import"], (await vm1.succeed(["keypair", "export", "shop"])).out);
  await copyKeys();
  const runs = [startRun("shop", ["--name", "vm1"], vm1.env), startRun("shop", ["--name", "vm2"], vm2.env)];
  const processes = await settled("shop", 2, "#1");
  const ports = (await instancesOf("shop")).map(({ port }) => port!);
  const passwords = () => Promise.all(ports.map(async (port) => (await ask(port)).env["DB"]));
  const endLoad = startLoad(ports);

  await vm1.succeed(["keypair", "rotate", "shop"]);
  const failed = await pipeline.attempt(["env", "set", "shop", "--secret", "DB", ...SOAK], SECOND);
  expect(failed.code).not.toBe(0);
  expect(failed.text).toMatch(/vm2.*cannot open DB: the private key \w{8} is not in .*"dister keypair import"/s);
  expect((await settled("shop", 2, "#1")).map(({ pid }) => pid)).toEqual(processes.map(({ pid }) => pid));

  await copyKeys();
  expect((await vm2.succeed(["keypair", "purge", "shop"])).out).toMatch(/^kept the key \w+, because DB needs it/);
  await pipeline.succeed(["env", "set", "shop", "--secret", "DB", ...SOAK], SECOND);
  expect(await passwords()).toEqual([SECOND, SECOND]);
  await pipeline.succeed(["rollback", "shop"]);
  expect(await passwords()).toEqual([FIRST, FIRST]);

  await vm1.succeed(["env", "reseal", "shop", "--soak", "0"]);
  expect((await vm2.succeed(["keypair", "purge", "shop"])).out).toMatch(/^removed the key/);
  expect(readdirSync(vm2.keys)).toHaveLength(1);
  expect((await pipeline.attempt(["rollback", "shop", "--to", "1"])).text).toContain("cannot open DB");
  expect(await passwords()).toEqual([FIRST, FIRST]);
  expect(await endLoad()).toEqual([FIRST, SECOND]);
  await Promise.all(runs.map(({ stop }) => stop()));
}, 180_000);

test("env reseal tells a mistyped name from a service that has no version yet", async () => {
  const { attempt, succeed } = machine("early");
  await succeed(["keypair", "create", "early"]);
  expect((await attempt(["env", "reseal", "eraly"])).text).toContain("Check the name");
  expect((await attempt(["env", "reseal", "early"])).text).toContain("nothing to seal again");
});

test("the saved version stays sealed, and starts without the cluster's records", async () => {
  const { env } = await withPassword("saved");
  const first = startRun("saved", [], env);
  await settled("saved", 1, "#1");
  await first.stop();
  expect(savedText("saved")).toContain("sealed:");
  expect(savedText("saved")).not.toContain(FIRST);
  await node.client.txn({ then: [{ op: "deletePrefix", prefix: "@deploy/saved/" }] });
  const second = startRun("saved", [], env);
  await settled("saved", 1, "#1");
  expect((await ask((await instancesOf("saved"))[0]!.port!)).env["DB"]).toBe(FIRST);
  await second.stop();
});

test("without its key, an exclusive program is not stopped for a change, and still restarts after a crash", async () => {
  const { env, keys, attempt } = await withPassword("lost");
  const run = startRun("lost", ["--strategy=recreate"], env);
  const [{ pid } = { pid: 0 }] = await settled("lost", 1, "#1");
  const port = (await instancesOf("lost"))[0]!.port!;
  rmSync(keys, { recursive: true });
  expect((await attempt(["env", "set", "lost", "COLOR=red", ...SOAK])).text).toContain("cannot open DB");
  expect((await ask(port)).pid).toBe(pid);
  process.kill(pid!, "SIGKILL");
  await until(async () => (await processesOf("lost")).some((one) => one.pid !== pid && one.state === "serving"));
  expect((await ask(port)).env["DB"]).toBe(FIRST);
  await run.stop();
});

test("a fetch gets no sealed values, and neither it nor the program inherits a credential", async () => {
  const { env, succeed } = await withPassword("built");
  await succeed(["deploy", "built", "r1", "COLOR=red"]);
  mkdirSync(join(directory, "built"));
  const options = ["--cwd", "built/$RELEASE", "--fetch", "env > ../seen", "--", ...program];
  const run = startRun("built", options, { ...env, DISTER_SECRET: "of-the-node", DISTER_CLIENTSECRET: "of-the-node" });
  await settled("built", 1, "#2");
  const seen = readFileSync(join(directory, "built/seen"), "utf8");
  expect(seen).toContain("COLOR=red");
  expect(seen).not.toMatch(/^DB=|first-password|of-the-node/m);
  expect(JSON.stringify(await ask((await instancesOf("built"))[0]!.port!))).not.toContain("of-the-node");
  await run.stop();
});

test("exec opens sealed values, and env get and env ls do not", async () => {
  const { attempt, succeed, keys } = await withPassword("cron");
  const exec = ["exec", "cron", "--", "sh", "-c", `test "$DB" = ${FIRST}`];
  const execOn = ({ env }: ReturnType<typeof machine>) =>
    new Child([...WITHOUT_ROOT, process.execPath, MAIN, ...exec], { env: { ...env, DISTER_URL: node.url } }).ended;
  expect(await execOn(machine("cron"))).toMatchObject({ code: 0 });
  expect(await execOn(machine("other"))).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("cannot open DB"),
  });
  expect((await attempt(["env", "get", "cron", "DB"])).text).toContain("DB is sealed");
  expect((await succeed(["env", "ls", "cron", "--show-values"])).out).toMatch(/DB +\(sealed for the key \w{8}\)/);
  expect(statSync(join(keys, readdirSync(keys)[0]!)).mode & 0o777).toBe(0o600);
});

test("an import seals the chosen names, and a sealed variable stays sealed without --secret", async () => {
  const { succeed } = await withPassword("file");
  for (const options of [["--secret", "API"], ["--prune"]]) {
    await succeed(
      ["env", "import", "file", ...options],
      JSON.stringify({ DB: SECOND, API: "two\nlines", COLOR: "red" }),
    );
    expect(Object.values(await stored("file")).map(isSealed)).toEqual([true, false, true]);
  }
  await succeed(["env", "set", "file", "DB=third"]);
  expect(isSealed((await stored("file"))["DB"]!)).toBe(true);
});

test("creating a key pair again changes nothing, on the same machine or another", async () => {
  const { succeed } = await withPassword("twice");
  expect((await succeed(["keypair", "create", "twice"])).out).toContain("already has the key");
  expect((await machine("other").attempt(["keypair", "create", "twice"])).code).toBe(1);
  expect((await kv.record("twice/@public-key"))?.version).toBe(1);
});

test("the key of a service with the same name in another cluster is neither purged nor handed to a machine", async () => {
  const { succeed, keys, env } = await withPassword("both");
  const [production] = readdirSync(keys);
  const productionKey = readFileSync(join(keys, production!), "utf8").trim();
  await using staging = await startTestNode();
  for (const verb of ["create", "rotate", "purge"]) await succeed(["keypair", verb, "both", "--api", staging.url]);
  expect(readdirSync(keys)).toContain(production);
  expect(readdirSync(keys)).toHaveLength(2);
  const admin = { ...env, DISTER_URL: staging.url, DISTER_TOKEN: (await staging.client.tokens.bootstrap()).secret };
  const io = dister(["token", "create", "vm2", "--run", "both", "--with-keys"], "", admin);
  await io.ended;
  expect(io.out).toMatch(/^dister_\S+ both:AGE-SECRET-KEY-1\w+\n$/);
  expect(io.out).not.toContain(productionKey);
});

test("a variable is sealed again after a rollback to a plain value, until it is unset", async () => {
  const { succeed } = await withPassword("back");
  await succeed(["env", "set", "back", "API=plain"]);
  await succeed(["env", "set", "back", "--secret", "API"], SECOND);
  expect((await succeed(["rollback", "back"])).text).toContain("no longer sealed, but stored as plain text: API");
  await succeed(["env", "set", "back", "API=third"]);
  expect(isSealed((await stored("back"))["API"]!)).toBe(true);
  await succeed(["env", "unset", "back", "API"]);
  for (const value of ["one", "two"]) await succeed(["env", "set", "back", `API=${value}`]);
  expect((await stored("back"))["API"]).toBe("two");
});

test("no public key is published if its private key cannot be stored", async () => {
  const io = dister(["keypair", "create", "nodisk"], "", { DISTER_KEYPAIR_DIR: join(program[1]!, "keys") });
  expect(await io.ended).not.toBe(0);
  expect(await kv.get("nodisk/@public-key")).toBeUndefined();
});

const careful = await withPassword("care");

test.each([
  [`env set care --secret DB=${SECOND}`, "", "without its value"],
  [`env set care --secret DB ${SECOND}`, "", "does not have the form NAME=VALUE"],
  ["env set care --secret DB", "\n", "standard input is empty"],
  ["env set care --secret DB --secret API", SECOND, "dister env import"],
  ["env set care --secret RELEASE", SECOND, "only a deploy changes it"],
  ["env set nokey --secret DB", SECOND, "dister keypair create nokey"],
  ["env import care --secret APY", `API=${SECOND}`, "APY should be sealed"],
  ["env import care --secret=", `API=${SECOND}`, "takes the name of a variable"],
  ["env import care", `DB=${SECOND}\nFLAGS=-p${SECOND}`, "also occurs in FLAGS"],
  ["keypair import", SECOND, "is not the line"],
  ["keypair import", "care:AGE-SECRET-KEY-1QQQQ", "damaged or incomplete"],
  ["keypair rotate nokey", "", "has no key pair"],
  ["keypair export nokey", "", "no private key of nokey"],
])("`dister %s` with the input %j is refused without quoting it", async (line, input, message) => {
  const { code, text } = await careful.attempt(line.split(" "), input);
  expect(code).not.toBe(0);
  expect(text).toContain(message);
  expect(text).not.toMatch(/second-password|QQQQ/);
  expect((await currentOf("care"))?.number).toBe(1);
});

test("an import in a script seals what looks like a password, if the service has a key pair", async () => {
  const { succeed } = await withPassword("script");
  const { text } = await succeed(["env", "import", "script"], `API_TOKEN=${SECOND}\nCOLOR=blue`);
  const { API_TOKEN = "", COLOR } = await stored("script");
  expect([isSealed(API_TOKEN), COLOR, text]).toEqual([true, "blue", expect.stringContaining("Sealing that")]);
});
