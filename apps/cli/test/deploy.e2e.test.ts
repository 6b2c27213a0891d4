import { spawn } from "node:child_process";
import { once } from "node:events";
import { until } from "@dister/testing/system";
import { describe, test } from "vitest";
import { ask, MAIN, SOAK, supervisedServices } from "./supervised.ts";

const { node, startService, settled, dister } = await supervisedServices();
const { kv } = node.client;
const LONG_SOAK = ["--soak", "1h"];

async function outputOf(...argv: string[]): Promise<string> {
  const io = dister(argv);
  return `exit ${await io.ended}\n${io.out}${io.err}`;
}

describe.concurrent("deploy", () => {
  test("is undone if real requests fail, and shows the counts and the last lines", async ({ expect }) => {
    const { port } = await startService("harmed", 1, "--check", "/up");
    let isOver = false;
    const deploy = outputOf("deploy", "harmed", "r2", "FAILS=requests", ...LONG_SOAK).finally(() => (isOver = true));
    await until(async () => {
      expect((await ask(port)).env["RELEASE"]).toBeUndefined();
      return isOver;
    });
    const text = await deploy;
    expect(text).toMatch(/^exit 10\nadded: FAILS, RELEASE \(r2\)\n.*compare \(1\): failed\n.*undo: done\n/s);
    expect(text).toMatch(
      /\ncanary +(\d+) +\1 +0 .*\nold +[\d,]+ +0 +0 .* ms\nThe old version answered \1 GET requests? that failed/,
    );
    expect(text).toMatch(/ {2}\| no database.*\n\nfailed: \d+ of \d+ requests failed with the change/);
    expect(text.replaceAll("\n", "")).not.toMatch(/\p{Cc}|may still run/u);
    expect(await outputOf("history", "harmed")).toMatch(/\n- .* failed +r2 +\+FAILS \+RELEASE .*\nv1 .* written /);
  });

  test("runs a good release, which a rollback reverts", async ({ expect }) => {
    const { port } = await startService("good", 2);
    expect(await outputOf("deploy", "good", "r2", "NAME=b", ...SOAK)).toMatch(
      /^exit 0.*stored as v2, and release r2 runs on 1 instance.*\nwarning: the change got no requests/s,
    );
    expect((await ask(port)).env).toMatchObject({ RELEASE: "r2", NAME: "b" });
    expect(await outputOf("deploy", "good", "r2")).toMatch(/^exit 0\nunchanged/);
    expect(await outputOf("rollback", "good")).toMatch(
      /^exit 0\n.* back to v1\nchanged: NAME\nremoved: RELEASE \(r2\)/,
    );
    expect((await ask(port)).env["NAME"]).toBe("a");
    expect(await outputOf("history", "good")).toMatch(
      /NOTE\nv3 .* done .* rollback to v1\nv2 .* done +r2 .*\nv1 .*\n$/,
    );
  });

  test("shows its canary in ps and in the status", async ({ expect }) => {
    await startService("shown", 1);
    const deploy = dister(["deploy", "shown", "r2", ...LONG_SOAK]);
    await deploy.seen(/soaking/);
    expect(await outputOf("ps", "shown")).toMatch(/trial +r2 +serving \(canary\)/);
    expect(await outputOf("rollout", "status", "shown")).toMatch(/\ncanary +0 .*running: compare \(1\).*canary r2/s);
    deploy.signal();
    expect(await deploy.ended).toBe(11);
  });

  test("prints the output of --verify only if it fails", async ({ expect }) => {
    await startService("verified", 1);
    const verify = 'echo "said in $DISTER_STAGE"; test $DISTER_STAGE = 1';
    const text = await outputOf("deploy", "verified", "r2", ...LONG_SOAK, "--verify", verify);
    expect(text.match(/exit \d+|said in \d/g)).toEqual(["exit 10", "said in 2"]);
  });

  test("says where the change may still run if an instance is lost after its switch", async ({ expect }) => {
    const { child, id } = await startService("lost", 1);
    const deploy = dister(["deploy", "lost", "r2", "--no-canary", ...LONG_SOAK]);
    await deploy.seen(/soaking/);
    child.kill("SIGSTOP");
    expect([await deploy.ended, deploy.out]).toEqual([10, expect.stringContaining(`may still run on ${id}`)]);
  });
});

describe.concurrent("rollback during a rollout", () => {
  test.for([
    { service: "aborting", version: [], name: "b" },
    { service: "going-on", version: ["v1"], name: "a" },
  ])("with the arguments $version ends with NAME=$name", async ({ service, version, name }, { expect }) => {
    const { port } = await startService(service, 1);
    await kv.set(`${service}/env`, "NAME=b");
    await settled(service, 1, "v2");
    const change = dister(["env", "set", service, "NAME=c", "--no-canary", ...LONG_SOAK]);
    await change.seen(/soaking/);
    expect(await outputOf("rollback", service, ...version)).toMatch(/^exit 0\naborting the rollout/);
    expect([(await ask(port)).env["NAME"], await change.ended]).toEqual([name, 11]);
  });
});

test("env exec passes on variables, input, signals, and the exit code, but not the token", async ({ expect }) => {
  await kv.set("job/env", "NAME=a");
  const script = 'trap "exit 7" TERM; read line; echo "$NAME $line $DISTER_TOKEN"; while :; do sleep 1; done';
  // This turns access control on, so the test is the last of its file.
  const { secret } = await node.client.tokens.bootstrap();
  const env = { ...process.env, DISTER_URL: node.url, DISTER_TOKEN: secret, NAME: "inherited" };
  for (const options of [[], ["--pass-token"]]) {
    const child = spawn(process.execPath, [MAIN, "env", "exec", "job", ...options, "--", "sh", "-c", script], { env });
    child.stdin.end("typed\n");
    const line = String(await once(child.stdout, "data")).trim();
    child.kill("SIGTERM");
    expect([line, await once(child, "exit")]).toEqual([
      options.length > 0 ? `a typed ${secret}` : "a typed",
      [7, null],
    ]);
  }
});
