import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until, WITHOUT_ROOT } from "@dister/testing/internal";
import { describe, test } from "vitest";
import { ask, MAIN, SOAK, supervisedServices } from "./supervised.ts";

const { node, store, directory, program, startRun, instancesOf, processesOf, startService, settled, dister } =
  await supervisedServices();
const LONG_SOAK = ["--soak", "1h"];

async function outputOf(...argv: string[]): Promise<string> {
  const io = dister(argv);
  return `exit ${await io.ended}\n${io.out}${io.err}`;
}

describe.concurrent("deploy", () => {
  test("is rolled back if real requests fail, and shows one count and the last lines", async ({ expect }) => {
    const { port } = await startService("harmed", 1, "--check", "/up");
    let isOver = false;
    const deploy = outputOf("deploy", "harmed", "r2", "FAILS=requests", ...LONG_SOAK).finally(() => (isOver = true));
    await until(async () => {
      expect((await ask(port)).env["RELEASE"]).toBeUndefined();
      return isOver;
    });
    const text = await deploy;
    expect(text).toMatch(/^exit 10\ncluster: [^\n]+\nrelease: r2\nadded: FAILS\n.*compare \(100%\): failed\n/s);
    expect(text.match(/^.*(?:\d of \d+ requests|ERRORS).*\n.*/gm), "one count").toEqual([
      expect.stringMatching(/^failed: .*\nRolled back\. The change was not stored\.$/),
    ]);
    expect(await outputOf("rollout", "status", "harmed")).toMatch(
      /\nnew +(\d+) +\1\nold +[\d,]+ +0\nThe old version answered \1 GET requests? that failed/,
    );
    expect(text).toMatch(
      / {2}\| no database.*\n\nfailed: .*failed for \d+ of \d+ requests with r2.*\n.*\n.*repeat the command with:\n {2}--expect 'GET \/'/,
    );
    expect(text.replaceAll("\n", "")).not.toMatch(/\p{Cc}|may still run/u);
    expect(await outputOf("history", "harmed")).toMatch(/\nr2 +- .* rolled back +deploy \+FAILS .*\n- +#1 .* current /);
  });

  test("runs a good release, which a rollback reverts", async ({ expect }) => {
    const { port } = await startService("good", 2);
    expect(await outputOf("deploy", "good", "r2", "NAME=b", ...SOAK)).toMatch(
      /^exit 0.*\nnew +0 +0\n.*\nwarning: the change got no requests.*\ndone: good runs r2 \(#2\) on 1 instance[^\n]*\nr2 \(#2\) is baking[^\n]*\n(?:warning: [^\n]*\n)*$/s,
    );
    expect((await ask(port)).env).toMatchObject({ RELEASE: "r2", NAME: "b" });
    expect(await outputOf("env", "set", "good", "NAME=b")).toMatch(/^exit 0\ncluster: [^\n]+\nunchanged/);
    expect(await outputOf("rollback", "good")).toMatch(
      /^exit 0\ncluster: [^\n]+\nrolling good back from r2 \(#2\) to #1\nrelease: r2 -> \(none\)\nchanged: NAME\n/,
    );
    expect((await ask(port)).env["NAME"]).toBe("a");
    expect(await outputOf("history", "good")).toMatch(
      /NOTE\n- +#3 .* current +rollback to #1 .*\nr2 +#2 .* rolled back .*\n- +#1 .*\n$/,
    );
  });

  test("shows its canary in ps and in the status", async ({ expect }) => {
    await startService("shown", 1);
    const deploy = dister(["deploy", "shown", "r2", ...LONG_SOAK]);
    await deploy.seen(/soaking/);
    expect(await outputOf("ps", "shown")).toMatch(/r2 +#2 +serving \(canary\)/);
    expect(await outputOf("rollout", "status", "shown")).toMatch(/\nnew +0 .*running: compare \(100%\).*canary r2/s);
    deploy.signal();
    expect(await deploy.ended).toBe(11);
  });

  test("prints the output of --verify only if it fails", async ({ expect }) => {
    await startService("verified", 1);
    const verify = 'echo "said in $DISTER_STAGE"; test $DISTER_STAGE = 2';
    const text = await outputOf("deploy", "verified", "r2", ...LONG_SOAK, "--verify", verify);
    expect(text.match(/exit \d+|said in \d/g)).toEqual(["exit 10", "said in 4"]);
  });

  test("says where the change may still run if an instance is lost after its switch", async ({ expect }) => {
    const { child, id } = await startService("lost", 1, "--strategy", "rolling");
    const deploy = dister(["deploy", "lost", "r2", ...LONG_SOAK]);
    await deploy.seen(/soaking/);
    child.kill("SIGSTOP");
    expect([await deploy.ended, deploy.out]).toEqual([10, expect.stringContaining(`may still run on ${id}`)]);
  });
});

describe.concurrent("rollback during a rollout", () => {
  test.for([
    { service: "aborting", version: [], name: "b" },
    { service: "going-on", version: ["--to", "1"], name: "a" },
  ])("with the arguments $version ends with NAME=$name", async ({ service, version, name }, { expect }) => {
    const { port } = await startService(service, 1, "--strategy", "rolling");
    await store(service, "NAME=b");
    await settled(service, 1, "#2");
    const change = dister(["env", "set", service, "NAME=c", ...LONG_SOAK]);
    await change.seen(/soaking/);
    expect(await outputOf("rollback", service, ...version)).toMatch(/^exit 0\ncluster: [^\n]+\naborting the rollout/);
    expect([(await ask(port)).env["NAME"], await change.ended]).toEqual([name, 11]);
  });
});

describe.concurrent("dister.yaml", () => {
  /** Stores a file for a service, and returns the options that name it. */
  function fileOf(service: string, processes: object): string[] {
    const path = join(directory, `${service}.yaml`);
    writeFileSync(
      path,
      JSON.stringify({ service, cwd: `${service}/$RELEASE`, fetch: "true", soak: 0, strategy: "canary", processes }),
    );
    return ["--file", path];
  }
  const run = (service: string, type: string) => startRun(service, ["--process", type, "--base-dir", directory, "--"]);

  test("brings a new command to two process types, which one rollback reverts, also without the cluster (V11)", async ({
    expect,
  }) => {
    const deploy = (release: string, argument: string) => {
      const mailer = { command: [...program, argument], protocol: "none" };
      return outputOf(
        "deploy",
        "site",
        release,
        ...fileOf("site", { web: { command: `${program.join(" ")} ${argument}` }, mailer }),
      );
    };
    expect(await deploy("r1", "old")).toMatch(/^exit 0.*no instance is running/s);
    for (const type of ["web", "mailer"]) run("site", type);
    await settled("site", 2, "#1");
    const { port } = (await instancesOf("site"))[0]!;
    expect(await deploy("r2", "new")).toMatch(
      /^exit 0\ncluster: [^\n]+\nrelease: r1 -> r2\nweb.command: .* old -> .* new\n.*on 2 instances/s,
    );
    expect(await ask(port)).toMatchObject({
      args: ["new"],
      cwd: expect.stringContaining(join(directory, "site", "r2-")),
    });
    expect(await outputOf("scale", "site", "web=2")).toMatch(/^exit 0.*1 of 1 instance followed/s);
    await settled("site", 3, "#2");

    const local = ["rollback", "site", "--local", "--state-dir", join(directory, "state"), "--api", "127.0.0.1:1"];
    expect(await outputOf(...local)).toMatch(/^exit 0.*is back at r1; 2 of 2 instances followed/s);
    expect(await ask(port)).toMatchObject({
      args: ["old"],
      cwd: expect.stringContaining(join(directory, "site", "r1-")),
    });
    await settled("site", 3, "#1");
    expect(await outputOf("rollback", "site")).toMatch(/^exit 8\n.*dister reconcile site/);
    expect(await outputOf("reconcile", "site")).toMatch(/^exit 13.*--take-cluster.*release: r2 -> r1/s);
    expect(await outputOf("reconcile", "site", "--take-cluster")).toMatch(/^exit 0/);
    expect(await outputOf("rollback", "site")).toMatch(/^exit 0.*is back at r1; 2 of 2/s);
    expect((await settled("site", 3, "#3")).map(({ release }) => release)).toEqual(["r1", "r1", "r1"]);
  });

  test("opens a port for a process type that began without one, in the rollout that adds the type", async ({
    expect,
  }) => {
    run("late", "api");
    await until(async () => (await instancesOf("late"))[0]?.report?.running !== undefined);
    expect(await outputOf("deploy", "late", "r1", ...fileOf("late", { api: { command: program } }))).toMatch(
      /^exit 0.*on 1 instance/s,
    );
    expect((await ask((await instancesOf("late"))[0]!.port)).env["RELEASE"]).toBe("r1");
  });

  test("cannot leave the base directory, and a rollback that a machine cannot follow exits with 14", async ({
    expect,
  }) => {
    const file = fileOf("confined", { web: { command: program } });
    await outputOf("deploy", "confined", "r1", ...file);
    mkdirSync(join(directory, "base"));
    startRun("confined", ["--base-dir", join(directory, "base"), "--"]);
    const [before] = await settled("confined", 1, "#1");
    writeFileSync(
      file[1]!,
      JSON.stringify({ service: "confined", cwd: "..", strategy: "canary", processes: { web: { command: program } } }),
    );
    expect(await outputOf("deploy", "confined", "r2", "--force", ...file)).toMatch(/^exit 14.*does not lie below/s);
    expect(await outputOf("rollback", "confined")).toMatch(/^exit 0/);
    expect(await outputOf("rollback", "confined", "--to", "2")).toMatch(
      /^exit 14.*did not follow\nfailed: \S+ cannot run r2/s,
    );
    expect((await processesOf("confined")).at(0)?.pid).toBe(before!.pid);
  });
});

test("exec passes on variables, input, signals, and the exit code, but not the token", async ({ expect }) => {
  await store("job", "NAME=a");
  const script = 'trap "exit 7" TERM; read line; echo "$NAME $line $DISTER_TOKEN"; while :; do sleep 1; done';
  // This turns access control on, so the test is the last of its file.
  const { secret } = await node.client.tokens.bootstrap();
  const env = { ...process.env, DISTER_URL: node.url, DISTER_TOKEN: secret, NAME: "inherited" };
  for (const options of [[], ["--pass-token"]]) {
    const [file, ...args] = [...WITHOUT_ROOT, process.execPath, MAIN];
    const child = spawn(file, [...args, "exec", "job", ...options, "--", "sh", "-c", script], { env });
    child.stdin.end("typed\n");
    const line = String(await once(child.stdout, "data")).trim();
    child.kill("SIGTERM");
    expect([line, await once(child, "exit")]).toEqual([
      options.length > 0 ? `a typed ${secret}` : "a typed",
      [7, null],
    ]);
  }
});
