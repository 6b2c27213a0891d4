// The commands of daily work, beside a dister.yaml with hosts. A script stands in for `ssh`, and runs its command on this machine.
// tools/release/test/year.deep.test.ts has a real sshd, sudo, and the journal.

import { execFileSync } from "node:child_process";
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isSealed } from "@dister/model/environment";
import { Child, eventually, until, WITHOUT_ROOT } from "@dister/testing/internal";
import { describe, expect, onTestFinished, test } from "vitest";
import { askRemote } from "../src/ssh/ssh.ts";
import { Capture } from "./capture.ts";
import { CAN_SWITCH_USER, OTHER_UID } from "./other-user.ts";
import { ask, MAIN, supervisedServices } from "./supervised.ts";

const { node, directory, program, startRun, startService, instancesOf, currentOf, settled, store } =
  await supervisedServices();
const bin = join(directory, "bin");
const CALLS = join(directory, "ssh-calls");
const SCRIPTS = {
  dister: `exec ${process.execPath} ${MAIN} "$@"`,
  ssh: `while [ "$1" != -- ]; do shift; done
echo "$$ $2 $3" >> ${CALLS}
[ "$2" = dead ] && echo "ssh: connect to host dead port 22: Connection refused" >&2 && exit 255
[ "$2" = hanging ] && exec sleep 600
case "$2 $3" in saved-slow*--dry-run*) until [ -e answer ]; do head -c 1 /dev/zero >&2; sleep 1; done ;; esac
case "$2 $3" in
  first-version*) echo '{"code":"DISTER_ERR_NO_ROLLBACK_TARGET","message":"none"}'; exit 1 ;;
  saved*--dry-run*) echo "{\\"data\\":{\\"version\\":{\\"number\\":\${2##*-}}}}"; exit ;;
  saved-advising*) cat advice; exit 15 ;;
  saved-hanging*) exec sleep 600 ;;
  saved*) exit 0 ;;
esac
echo "Welcome to $2"
cd /; DISTER_URL=${node.url} exec sh -c "exec $3"`,
};
mkdirSync(bin);
for (const [name, text] of Object.entries(SCRIPTS))
  writeFileSync(join(bin, name), `#!/bin/sh\n${text}`, { mode: 0o755 });
chmodSync(directory, 0o755);

/** Creates a Git repository with a dister.yaml, and returns a function that starts a shell script in it. */
function checkout(service: string, ...lines: string[]) {
  const cwd = join(directory, `checkout-of-${service}`);
  mkdirSync(cwd);
  const web = { command: program, check: "/up" };
  const text = [`service: ${service}`, "strategy: canary", `processes: ${JSON.stringify({ web })}`, ...lines].join(
    "\n",
  );
  writeFileSync(join(cwd, "dister.yaml"), text);
  execFileSync("git", ["init", "-q"], { cwd });
  const env = { PATH: `${bin}:${process.env["PATH"]}`, HOME: cwd };
  return (script: string): Child => {
    const child = new Child(["sh", "-ec", script], { cwd, env });
    onTestFinished(async () => void (await child.signal("SIGKILL")));
    return child;
  };
}

const COMMIT = "git add -A; git -c user.name=A -c user.email=a@example.invalid commit -q --allow-empty -m work";

describe("through SSH", () => {
  test("a command uses the first host that answers, and no value is in the command line of ssh", async () => {
    const sh = checkout("first", "hosts: [dead, one]");
    const { code, stdout, stderr } = await sh("echo DB=hidden-value | dister env import; dister env get DB").ended;
    expect([code, stdout]).toEqual([0, expect.stringMatching(/\nhidden-value\n$/)]);
    expect(stderr).toMatch(/^warning: dead: .*Connection refused\nusing one\n/);
    expect(readFileSync(CALLS, "utf8")).not.toContain("hidden-value");
  });

  test("a command names each host if none answers, and a host cannot be an option of ssh", async () => {
    const sh = checkout("nowhere", "hosts: [dead]");
    expect(await sh("dister ps").ended).toMatchObject({ code: 3, stderr: expect.stringContaining("\ndead: ssh:") });
    for (const host of ["-oProxyCommand=id", "a@-b", "a;id", "$(id)"])
      expect((await sh(`dister ps --ssh='${host}'`).ended).code, host).toBe(2);
  });

  test("a bare deploy runs the release command of the present commit, and outlasts the loss of its host", async () => {
    const gate = join(directory, "gate");
    const migrate = `echo migrating $RELEASE; until [ -e ${gate} ]; do sleep 0.1; done`;
    const sh = checkout("bare", "hosts: [lost, spare]", `release-command: ${JSON.stringify(migrate)}`, "soak: 0");
    const { port } = await startService("bare", 1);
    const commit = (await sh(`${COMMIT}; git rev-parse --short=12 HEAD`).ended).stdout.trim();
    const deploy = sh("exec dister deploy");
    await deploy.prints(new RegExp(`release \\| migrating ${commit}`));
    process.kill(Number(/^(\d+) lost /m.exec(readFileSync(CALLS, "utf8"))![1]), "SIGKILL");
    writeFileSync(gate, "");
    expect((await deploy.ended).code, deploy.output).toBe(0);
    expect((await ask(port)).env["RELEASE"]).toBe(commit);
    expect(readFileSync(CALLS, "utf8"), "a later host lends no token").not.toMatch(/ spare .*--needs-token/);
  });

  test("a host that hangs after the login is passed over", async () => {
    const { code, stderr } = await checkout("patient", "hosts: [hanging, one]")("dister ps").ended;
    expect([code, stderr]).toEqual([0, "warning: hanging: it has not answered within 20 s\nusing one\n"]);
  });

  test("a local rollback takes the latest proposal, unless more hosts propose another one", async () => {
    const late = await checkout("late", "hosts: [saved-a-3, saved-b-4]")("dister rollback --local").ended;
    expect([late.code, late.stdout]).toEqual([0, expect.stringContaining("late is back at (#4)")]);
    const lied = await checkout("lied", "hosts: [saved-a-4, saved-b-4, saved-c-9]")("dister rollback --local").ended;
    expect([lied.code, lied.stderr]).toEqual([
      1,
      expect.stringMatching(/saved-b-4: dister rollback lied --local --to 4/),
    ]);
    expect(readFileSync(CALLS, "utf8")).not.toMatch(/--to.* lied/);
  });

  test("a local rollback without a target has the code of that cause", async () => {
    const { code, stdout } = await checkout("young", "hosts: [first-version]")("dister rollback --local --json").ended;
    expect([code, JSON.parse(stdout).code]).toEqual([1, "DISTER_ERR_NO_ROLLBACK_TARGET"]);
  });

  test("a host can recommend a further rollback, and no other command", async () => {
    const sh = checkout("advised", "hosts: [saved-advising-4]");
    const isShown = async (further: string): Promise<boolean> => {
      const reply = JSON.stringify({ data: { version: { number: 4 }, further } });
      return (await sh(`echo '${reply}' > advice; dister rollback --local`).ended).stdout.includes(further);
    };
    expect(await isShown("dister rollback advised v1 --local")).toBe(true);
    expect(await isShown("dister rollback advised v1;id --local")).toBe(false);
  });

  test("a change gives up a host that falls silent, but waits for a slow one", async () => {
    const { id } = await startService("slow", 1);
    // A drain stands for any command that prints nothing for a while.
    const args = ["service", "drain", "slow", id, "--wait", "40s", "--min-wait", "25s"];
    const overloaded = checkout("overloaded", "hosts: [saved-slow-4]")("exec dister rollback --local");
    const [slow, silent] = await Promise.all([
      askRemote("one", args, new Capture({ PATH: `${bin}:${process.env["PATH"]}` })),
      checkout("silent", "hosts: [saved-a-4, saved-hanging-4]")("dister rollback --local").ended,
    ]);
    expect(slow.exitCode, slow.error).toBe(0);
    expect([silent.code, silent.stdout]).toEqual([
      14,
      expect.stringMatching(/saved-hanging-4.*not answered within 20 s/),
    ]);
    await until(() => overloaded.output.includes("still waiting for saved-slow-4"));
    writeFileSync(join(directory, "checkout-of-overloaded", "answer"), "");
    expect((await overloaded.ended).code, overloaded.output).toBe(0);
  });

  test("hosts conflict with DISTER_URL until an option chooses, and the plan names the cluster", async () => {
    const sh = checkout("torn", "hosts: [one]");
    const plan = (option = "") => sh(`DISTER_URL=${node.url} dister env set A=1 --dry-run ${option}`).ended;
    expect(await plan()).toMatchObject({ code: 2, stderr: expect.stringContaining(`--ssh one or --api ${node.url}`) });
    expect((await plan("--ssh one")).stdout).toContain("cluster: one (from --ssh)\n");
    expect((await plan(`--api ${node.url}`)).stdout).toContain(`cluster: ${node.url} (from --api)\n`);
  });

  test("a release without its service gets the right command", async () => {
    const sh = checkout("worded", "hosts: [one]");
    for (const verb of ["deploy", "rollback"])
      expect((await sh(`dister ${verb} v7`).ended).stderr).toContain(`dister ${verb} worded v7`);
  });

  test("a failed verification ends with its own exit code each time", async () => {
    await startService("unverified", 1);
    const sh = checkout("unverified", "hosts: [one]");
    for (let count = 0; count < 5; count++) {
      const { code, stderr } = await sh(`dister env set X=${count} --soak 0 --verify false`).ended;
      expect(code, stderr).toBe(10);
    }
  });

  test("the console is served until a signal", async () => {
    const command = checkout("viewed", "hosts: [one]")("exec dister console --no-open");
    const [, url = "", key] = await command.prints(/(http:\S+)#token=(\S+)\n/);
    expect(url).toMatch(/\/ui\/$/);
    const headers = { authorization: `Bearer ${key}` };
    expect((await fetch(new URL("/health/live", url), { headers })).status).toBe(200);
    expect((await fetch(new URL("/health/live", url))).status).toBe(403);
    expect((await command.signal("SIGINT")).code).toBe(0);
    await expect(fetch(url)).rejects.toThrow("fetch failed");
  });
});

test.runIf(CAN_SWITCH_USER)("the file of another user in a directory such as /tmp is not used", async () => {
  const sh = checkout("planted", "hosts: [one]", "verify: touch attacked");
  const { code, stderr } = await sh(`chown ${OTHER_UID} dister.yaml; chmod 1777 .; dister deploy planted v1`).ended;
  expect([code, stderr]).toEqual([2, expect.stringContaining("another user owns it")]);
});

test("exec takes no variables from whoever happens to listen at the default port", async () => {
  const command = [...WITHOUT_ROOT, process.execPath, MAIN, "exec", "stray", "--", "true"];
  expect(await new Child(command).ended).toMatchObject({ code: 1, stderr: expect.stringContaining("with --api") });
});

test("a drain fails the health path, and says whether requests still arrive", async () => {
  const { port, id } = await startService("drained", 1);
  const sh = checkout("drained");
  const drain = () => sh(`exec dister service drain drained ${id} --wait 4s --min-wait 0 --api ${node.url}`);
  const ignored = drain();
  await until(async () => (await ask(port)) && ignored.hasEnded);
  expect([(await ignored.ended).code, ignored.output]).toEqual([
    7,
    expect.stringMatching(/drained on \S+ got \d+ req/),
  ]);
  expect((await fetch(`http://127.0.0.1:${port}/.dister/health`)).status).toBe(503);
  expect(await drain().ended).toMatchObject({ code: 0, stdout: expect.stringContaining("No request has arrived") });
});

test("ps shows the memory of a process, and max-memory replaces one that leaks, without a failed request", async () => {
  const leaking = `const kept = [];
    require("node:http").createServer(({ url }, response) => {
      if (url === "/leak") kept.push(Buffer.alloc(300e6, 1));
      response.end(JSON.stringify({ pid: process.pid }));
    }).listen(process.env.PORT);`;
  const options = ["--max-memory", "250M", "--", process.execPath, "-e", leaking];
  await store("leaky", "NAME=a");
  startRun("leaky", options);
  await settled("leaky", 1, "#1");
  const { port } = (await instancesOf("leaky"))[0]!;
  const sh = checkout("leaky");
  await eventually(async () =>
    expect((await sh(`dister ps --api ${node.url}`).ended).stdout).toMatch(/ \d\d\.\d MiB /),
  );
  const { pid } = await ask(port, "/leak");
  await until(async () => (await ask(port)).pid !== pid);
});

test("destroy lists what goes, refuses while the application runs, and leaves its neighbor alone", async () => {
  await Promise.all([store("old", "NAME=a"), store("old-db", "NAME=b")]);
  const run = startRun("old");
  await settled("old", 1, "#1");
  const sh = checkout("old");
  const destroy = (options: string) => sh(`dister destroy ${options} --api ${node.url}`).ended;
  expect(await destroy("")).toMatchObject({ code: 2, stdout: expect.stringMatching(/1 version.*variables NAME/s) });
  expect(await destroy("--yes")).toMatchObject({ code: 1, stderr: expect.stringContaining("still runs on") });
  await run.stop();
  await eventually(async () => expect(await instancesOf("old")).toEqual([]));
  // The token of a machine can write more of these keys than one transaction can delete.
  for (const part of ["a", "b"]) {
    const keys = Array.from({ length: 6_000 }, (_, at) => [`@deploy/old/rollouts/${part}${at}`, "x"]);
    await node.client.kv.set(Object.fromEntries(keys));
  }
  expect((await destroy("--yes")).code).toBe(0);
  expect([await currentOf("old"), (await currentOf("old-db"))?.number]).toEqual([undefined, 1]);
  expect((await destroy("--yes")).code).toBe(4);
});

test("destroy exits with 14, and names the host, if a host has not uninstalled the application", async () => {
  await store("left", "NAME=a");
  const { code, stdout } = await checkout("left", "hosts: [one, dead]")("dister destroy --yes").ended;
  expect([code, await currentOf("left")]).toEqual([14, undefined]);
  expect(stdout).toMatch(/may still be installed on .*dead\n.*dister run --uninstall left/);
});

test("service rm refuses a service until its dister run has stopped, and warns that an instance returns", async () => {
  const { id, stop } = await startService("kept", 1);
  const sh = checkout("kept");
  const remove = (option = "") => sh(`dister service rm kept ${option} --api ${node.url}`).ended;
  expect(await remove()).toMatchObject({ code: 1, stderr: expect.stringContaining('"dister destroy kept"') });
  expect(await remove(`--instance ${id}`)).toMatchObject({ code: 0, stderr: expect.stringContaining("can return") });
  await stop();
  expect(await remove()).toMatchObject({ code: 0, stderr: "" });
});

test("deploy --secret seals a value in the version of its release", async () => {
  const sh = checkout("sealed");
  const variables = `export DISTER_URL=${node.url} DISTER_KEYPAIR_DIR=$HOME/keys`;
  const command = sh(
    `${variables}; dister keypair create sealed; echo swordfish | dister deploy sealed v1 --secret DB`,
  );
  expect((await command.ended).code, command.output).toBe(0);
  const current = (await currentOf("sealed"))!;
  expect([current.release, isSealed(current.variables["DB"]!)]).toEqual(["v1", true]);
});
