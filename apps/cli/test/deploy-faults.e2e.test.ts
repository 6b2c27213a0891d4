// Rollouts that meet broken instances, slow starts, and other services.

import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "@dister/client";
import { until } from "@dister/testing/system";
import { describe, test } from "vitest";
import { ask, SOAK, supervisedServices } from "./supervised.ts";

const { node, folder, program, startRun, startService, instancesOf, settled, dister } = await supervisedServices();
const { kv, rollouts, tokens } = node.client;
const POST = { method: "POST" };

const nameAt = async (port: number | undefined) => (await ask(port, "/", POST)).env["NAME"];
const becomes = (service: string, states: string) =>
  until(async () => (await instancesOf(service)).map(({ state }) => state).join() === states);

describe.concurrent("a rollout", () => {
  test("takes all requests from a failed version before any old process has started again", async ({ expect }) => {
    const gate = ["sh", "-c", 'while test -e slow-start; do sleep 0.1; done; exec "$@"', "sh"];
    const { port } = await startService("slow", 3, "--", ...gate, ...program);
    const change = dister(["env", "set", "slow", "NAME=b", "--no-canary", "--soak", "1h"]);
    await change.seen(/soaking/);
    writeFileSync(join(folder, "slow-start"), "");
    await rollouts.abort("slow");
    await until(async () => (await nameAt(port)) === "a");
    for (let count = 0; count < 20; count++) expect(await nameAt(port)).toBe("a");
    rmSync(join(folder, "slow-start"));
    expect(await change.ended).toBe(11);
    await settled("slow", 3, "v1");
  });

  test("verifies only the canary, and leaves only the old processes if that fails", async ({ expect }) => {
    const { pids } = await startService("verified", 2);
    const answered = new Set<number>();
    const restart = rollouts.run(
      { service: "verified" },
      {
        async verify({ instances }) {
          for (let count = 0; count < 10; count++)
            answered.add((await ask(Number(instances[0]!.address.split(":")[1]))).pid);
          return false;
        },
      },
    );
    await expect(restart).rejects.toThrow("the verification failed");
    expect([answered.size, pids.filter((pid) => answered.has(pid))]).toEqual([1, []]);
    expect((await settled("verified", 2, "v1")).map(({ pid }) => pid)).toEqual(pids);
  });

  test("switches a broken instance first, and repairs a service whose instances are all broken", async ({ expect }) => {
    await startService("broken", 1, "--check", "/up");
    startRun("broken", ["--name", "z", "--check", "/up"]);
    await settled("broken", 2, "v1");
    const instances = await instancesOf("broken");
    const names = () => Promise.all(instances.map(({ port }) => nameAt(port)));
    await ask(instances[1]!.port, "/ill");
    await becomes("broken", "passing,critical");
    expect([await dister(["env", "set", "broken", "NAME=b", ...SOAK]).ended, await names()]).toEqual([0, ["b", "b"]]);
    expect((await rollouts.get("broken"))!.stages.find(({ step }) => !step)!.instances).toEqual([instances[1]!.id]);

    for (const [name, command] of [
      ["a", ["rollback", "broken"]],
      ["c", ["env", "set", "broken", "NAME=c", ...SOAK]],
    ] as const) {
      for (const { port } of instances) await ask(port, "/ill");
      await becomes("broken", "critical,critical");
      expect([await dister(command).ended, await names()]).toEqual([0, [name, name]]);
    }
  });

  test("includes a worker that shares its key, and is undone by that worker's check", async ({ expect }) => {
    const { port } = await startService("web", 1);
    const check = ["--check-command", 'test "$BROKER" != wrong', "--start-timeout", "10s"];
    startRun("mailer", ["--env", "web/env", "--protocol", "none", ...check]);
    await settled("mailer", 1, "v1");
    const plan = dister(["env", "set", "web", "BROKER=wrong", "--dry-run"]);
    expect([await plan.ended, plan.out]).toEqual([0, expect.stringContaining("mailer/")]);
    const change = dister(["env", "set", "web", "BROKER=wrong", ...SOAK]);
    expect([await change.ended, change.out]).toEqual([10, expect.stringMatching(/failed: mailer\/.*check command/)]);
    expect([await kv.get("web/env"), (await ask(port)).env["BROKER"]]).toEqual(["NAME=a", undefined]);
  });

  test("is undone if the old version becomes unhealthy beside the canary", async ({ expect }) => {
    const { port } = await startService("crowded", 1, "--check", "/up");
    // The first verification runs before the canary gets requests.
    const verify = ({ stage }: { stage: number }) => stage > 1 || ask(port, "/ill");
    const restart = rollouts.run({ service: "crowded" }, { soakMs: 3_600_000, verify });
    await expect(restart).rejects.toThrow("the old version became unhealthy beside the canary");
  });

  test("that rolls back is not aborted by a second rollback", async ({ expect }) => {
    await startService("twice", 1);
    await kv.set("twice/env", "NAME=b");
    await settled("twice", 1, "v2");
    const verify = () => expect(rollouts.planRollback("twice")).rejects.toThrow("is already rolling twice back");
    await rollouts.rollback(await rollouts.planRollback("twice"), { verify });
  });

  test("does not stop an exclusive process for a release that does not exist", async ({ expect }) => {
    mkdirSync(join(folder, "r1"));
    await kv.set("single/env", "RELEASE=r1");
    startRun("single", ["--exclusive", "--cwd", `${folder}/$RELEASE`]);
    const before = await settled("single", 1, "v1");
    const deploy = dister(["deploy", "single", "r2", ...SOAK]);
    expect([await deploy.ended, deploy.out]).toEqual([10, expect.stringMatching(/prepare: failed.*does not exist/s)]);
    expect(await settled("single", 1, "v1")).toEqual(before);
  });

  test("does not pretend to deploy to a mistyped service, or to a program without release folders", async ({
    expect,
  }) => {
    await startService("plain", 1);
    expect([await dister(["deploy", "plian", "r1"]).ended, await kv.get("plian/env")]).toEqual([4, undefined]);
    const deploy = dister(["deploy", "plain", "r1", "--no-canary", ...SOAK]);
    expect([await deploy.ended, deploy.out]).toEqual([
      0,
      expect.stringMatching(/had no canaries.*only the variable changed/s),
    ]);
  });

  test("undoes a slow version only on request", async ({ expect }) => {
    const { port } = await startService("lazy", 1);
    let isOver = false;
    const callers = [1, 2, 3, 4].map(() => until(() => ask(port).then(() => isOver)));
    const strict = dister(["env", "set", "lazy", "FAILS=slowly", "--max-slowdown", "2", ...SOAK]);
    expect([await strict.ended, strict.out]).toEqual([10, expect.stringContaining("the median latency is")]);
    expect(await dister(["env", "set", "lazy", "FAILS=slowly", ...SOAK]).ended).toBe(0);
    isOver = true;
    await Promise.all(callers);
  });

  test("names another service that has become critical in the meantime", async ({ expect }) => {
    await startService("callee", 1);
    const caller = await startService("caller", 1, "--check", "/up");
    const verify = () => ask(caller.port, "/ill").then(() => becomes("caller", "critical"));
    const { warnings } = await rollouts.run({ service: "callee" }, { soakMs: 0, verify });
    expect(warnings).toEqual([expect.stringMatching(/caller\/.* became critical during the rollout/)]);
  });
});

// This turns access control on, so the test is the last of its file.
test("a rollout refuses if its token cannot see a service that follows the key", async ({ expect }) => {
  const { secret } = await tokens.bootstrap();
  await using root = connect({ urls: node.url, token: secret });
  await root.kv.set("shop/env", "NAME=a");
  const start = (service: string) => {
    const { output } = startRun(service, ["--env", "shop/env"], { DISTER_TOKEN: secret });
    return until(() => output.err.includes("as passing"));
  };
  const narrow = await root.tokens.create({ name: "ci", rules: ["service:read shop", "kv:read shop/"] });
  await using pipeline = connect({ urls: node.url, token: narrow.secret });
  const plan = () => pipeline.rollouts.plan({ service: "shop", key: "shop/env", value: "NAME=b" });
  await start("shop");
  await plan();
  await start("hidden");
  await expect(plan()).rejects.toThrow("hidden also follows shop/env and must take part");
});
