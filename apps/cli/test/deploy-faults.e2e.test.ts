// Rollouts that meet broken instances, slow starts, and workers.

import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { restart } from "@dister/deploy";
import { abortRollout, readWithLists } from "@dister/deploy/internal/browser";
import { hasProc, until } from "@dister/testing/internal";
import { describe, test } from "vitest";
import { ask, SOAK, supervisedServices } from "./supervised.ts";

const { node, store, currentOf, directory, program, startRun, startService, instancesOf, settled, dister } =
  await supervisedServices();
const { client } = node;
const POST = { method: "POST" };

const nameAt = async (port: number | undefined) => (await ask(port, "/", POST)).env["NAME"];
const becomes = (service: string, states: string) =>
  until(async () => (await instancesOf(service)).map(({ state }) => state).join() === states);

describe.concurrent("a rollout", () => {
  test("takes all requests from a failed version before any old process has started again", async ({ expect }) => {
    const gate = ["sh", "-c", 'while test -e slow-start; do sleep 0.1; done; exec "$@"', "sh"];
    const { port } = await startService("slow", 3, "--", ...gate, ...program);
    const change = dister(["env", "set", "slow", "NAME=b", "--soak", "0", "--verify", "sleep 3600"]);
    await change.seen(/verifying/);
    writeFileSync(join(directory, "slow-start"), "");
    await abortRollout(client, "slow");
    await until(async () => (await nameAt(port)) === "a");
    for (let count = 0; count < 20; count++) expect(await nameAt(port)).toBe("a");
    rmSync(join(directory, "slow-start"));
    expect(await change.ended).toBe(11);
    await settled("slow", 3, "#1");
  });

  test("verifies only the canary, and leaves only the old processes if that fails", async ({ expect }) => {
    const { pids } = await startService("verified", 2);
    const answered = new Set<number>();
    const restarting = restart(client, "verified", {
      async verify({ instances }) {
        for (let count = 0; count < 10; count++)
          answered.add((await ask(Number(instances[0]!.address.split(":")[1]))).pid);
        return false;
      },
    });
    await expect(restarting).rejects.toThrow("the verification failed");
    expect([answered.size, pids.filter((pid) => answered.has(pid))]).toEqual([1, []]);
    expect((await settled("verified", 2, "#1")).map(({ pid }) => pid)).toEqual(pids);
  });

  test("switches a broken instance first, and repairs a service whose instances are all broken", async ({ expect }) => {
    await startService("broken", 1, "--check", "/up");
    startRun("broken", ["--name", "z", "--check", "/up"]);
    await settled("broken", 2, "#1");
    const instances = await instancesOf("broken");
    const names = () => Promise.all(instances.map(({ port }) => nameAt(port)));
    await ask(instances[1]!.port, "/ill");
    await becomes("broken", "passing,critical");
    expect([await dister(["env", "set", "broken", "NAME=b", ...SOAK]).ended, await names()]).toEqual([0, ["b", "b"]]);
    const { rollout } = (await readWithLists(client, "broken")).rollouts[0]!;
    expect(rollout.stages.find(({ step }) => step === "switch")!.instances).toEqual([instances[1]!.id]);

    for (const [name, command] of [
      ["a", ["rollback", "broken"]],
      ["c", ["env", "set", "broken", "NAME=c", ...SOAK]],
    ] as const) {
      for (const { port } of instances) await ask(port, "/ill");
      await becomes("broken", "critical,critical");
      expect([await dister(command).ended, await names()]).toEqual([0, [name, name]]);
    }
  });

  test("with the strategy recreate ends long before its start timeout if its check gets 404", async ({ expect }) => {
    const code = `require("node:http").createServer(({ url }, reply) => reply.writeHead(url === process.env.LOST ? 404 : 200).end())
      .listen(process.env.PORT, process.env.HOST)`;
    const flags = ["--strategy", "recreate", "--check", "/up"];
    const { port } = await startService("lost", 1, ...flags, "--", process.execPath, "-e", code);
    const change = dister(["env", "set", "lost", "LOST=/up", ...SOAK]);
    expect([await change.ended, change.out]).toEqual([
      10,
      expect.stringMatching(/check for 6 s .*\/up gets status 404/),
    ]);
    expect(change.out).toContain("#2 is starting; last check: status 404");
    expect((await fetch(`http://127.0.0.1:${port}/up`)).status).toBe(200);
  });

  test("includes a worker, and is rolled back by that worker's check", async ({ expect }) => {
    const { port } = await startService("web", 1);
    const check = ["--check-command", 'test "$BROKER" != wrong', "--start-timeout", "10s"];
    startRun("web", ["--process", "mailer", "--protocol", "none", ...check]);
    await settled("web", 2, "#1");
    const plan = dister(["env", "set", "web", "BROKER=wrong", "--dry-run"]);
    expect([await plan.ended, plan.out]).toEqual([0, expect.stringContaining("/mailer")]);
    const change = dister(["env", "set", "web", "BROKER=wrong", ...SOAK]);
    expect([await change.ended, change.out]).toEqual([
      10,
      expect.stringMatching(/failed: \S+\/mailer: .*check command/),
    ]);
    expect([(await currentOf("web"))?.number, (await ask(port)).env["BROKER"]]).toEqual([1, undefined]);
  });

  test("is rolled back if the old version becomes unhealthy beside the canary", async ({ expect }) => {
    const { port } = await startService("crowded", 1, "--check", "/up");
    // The first verification runs before the canary gets requests.
    const verify = ({ stage }: { stage: number }) => stage > 2 || ask(port, "/ill");
    await expect(restart(client, "crowded", { soak: 3_600_000, verify })).rejects.toThrow(
      "the old version became unhealthy beside the canary",
    );
  });

  test("does not stop an exclusive process for a release that does not exist", async ({ expect }) => {
    mkdirSync(join(directory, "r1"));
    await store("single", "RELEASE=r1");
    startRun("single", ["--strategy", "recreate", "--cwd", `${directory}/$RELEASE`]);
    // The first measurement of the memory would otherwise arrive between the two reports that are compared.
    if (hasProc()) await until(async () => (await settled("single", 1, "#1"))[0]!.memoryBytes !== undefined);
    const before = await settled("single", 1, "#1");
    const deploy = dister(["deploy", "single", "r2", ...SOAK]);
    expect([await deploy.ended, deploy.out]).toEqual([10, expect.stringMatching(/fetch: failed.*does not exist/s)]);
    expect(await settled("single", 1, "#1")).toEqual(before);
  });

  test("does not pretend to deploy to a mistyped service, or to a program without release directories", async ({
    expect,
  }) => {
    await startService("plain", 1, "--strategy", "rolling");
    expect([await dister(["deploy", "plian", "r1"]).ended, await currentOf("plian")]).toEqual([4, undefined]);
    const deploy = dister(["deploy", "plain", "r1", ...SOAK]);
    expect([await deploy.ended, deploy.err + deploy.out]).toEqual([
      0,
      expect.stringMatching(/only that variable changes.*got no requests/s),
    ]);
  });
});
