// `env`, `deploy`, `history`, and `rollback` without processes. deploy.e2e.test.ts runs them against `dister run`.

import { Readable } from "node:stream";
import { startTestNode } from "@dister/daemon/testing";
import { type ConfigReport, reportsMeta } from "@dister/model";
import { afterAll, beforeEach, describe, expect, test } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";

const { client, url, stop } = await startTestNode();
const { kv, rollouts } = client;
afterAll(stop);

/** Each test has a service of its own, which stands for `S` in a command. */
let service = "";
let key = "";
let testCount = 0;
beforeEach(() => {
  service = `shop${++testCount}`;
  key = `${service}/env`;
});

async function dister(line: string, input = "") {
  const io = new Capture({ DISTER_URL: url });
  io.stdin = Readable.from([Buffer.from(input)]);
  const code = await run(line.replace(/\bS\b/g, service).split(" "), io);
  return { code, text: (io.out + io.err).replaceAll(service, "S") };
}

const ends = (code: number, text: string) => ({ code, text: expect.stringContaining(text) });

async function store(...values: string[]): Promise<void> {
  for (const value of values) await kv.set(key, value);
}

/** Registers an instance that reports keys as `dister run` does, but never acts. */
async function register(keys: string[], report: Partial<ConfigReport> = {}, [name, id] = [service, "vm1"]) {
  const meta = reportsMeta(keys.map((one) => ({ key: one, startId: name + id, ...report })));
  await client.services.registerInstances({ name, instances: [{ id, checks: [], meta }] });
}

describe("env and deploy", () => {
  test("simply write while no instance runs, and say that nothing runs", async () => {
    expect((await dister("env import S", "# note\nA=1\nB=2\n")).code).toBe(0);
    for (const _ of ["first", "repeated"]) {
      expect(await dister("deploy S r1 A=x=y")).toEqual(ends(0, "no instance of S is running"));
    }
    await dister("env unset S B");
    await dister("env set S C=3 --dry-run");
    expect(await kv.record(key)).toMatchObject({ value: "# note\nA=x=y\nRELEASE=r1\n", version: 3 });
    expect([await dister("env get S A"), (await dister("env get S toString")).code]).toEqual([ends(0, "x=y\n"), 4]);
  });

  test("an import keeps the release, and removes other variables only with --prune", async () => {
    await store("RELEASE=r2\nA=1\nB=2");
    expect(await dister("env import S", "A=3\nRELEASE=r1")).toEqual(ends(0, "RELEASE in the file is ignored"));
    expect(await kv.get(key)).toBe("RELEASE=r2\nA=3\nB=2\n");
    expect(await dister("env import S --prune", "A=3")).toEqual(ends(0, "removed: B\n"));
    expect(await kv.get(key)).toBe("A=3\nRELEASE=r2\n");
  });

  test("concurrent changes never lose a variable silently", async () => {
    const names = "ABCDEF".split("");
    const results = await Promise.all(names.map((name) => dister(`env set S ${name}=1`)));
    const text = (await kv.get(key))!;
    expect(results.map(({ code }) => code)).toEqual(names.map((name) => (text.includes(name) ? 0 : 8)));
  });

  test.for(["deploy S ../x", "env set S RELEASE=", "env import S", "rollout S/env --file -"])(
    "%s refuses an invalid release",
    async (line) => {
      await register([key]);
      expect(await dister(line, "RELEASE=../x")).toEqual(ends(2, "the name of a release"));
    },
  );

  const CHANGES = [
    "env set S A=secret3",
    "env unset S A",
    "env import S",
    "deploy S r1",
    "rollback S",
    "rollout S/env --file -",
  ];
  test.for(["env ls S", ...CHANGES.map((line) => `${line} --dry-run`)])(
    "%s shows values only on request",
    async (line) => {
      await store("A=secret1", "A=secret2");
      await register([key]);
      for (const form of [line, `${line} --json`]) {
        expect(await dister(form, "A=secret3")).toEqual({ code: 0, text: expect.not.stringContaining("secret") });
        expect(await dister(`${form} --show-values`, "A=secret3")).toEqual(ends(0, "secret2"));
      }
    },
  );

  test("a value is unchanged only if the instances run it", async () => {
    await store("RELEASE=r1", "RELEASE=r2");
    await register([key], { version: 1 });
    expect(await dister("deploy S r2 --dry-run")).toEqual(ends(0, "switch (1)"));
    await register([key], { version: 2 });
    expect(await dister("deploy S r2")).toEqual(ends(0, "unchanged"));
  });

  test("respect the keys that the instances really read", async () => {
    await kv.set({ base: "A=1\nB=1", top: "B=2\nRELEASE=r1" });
    await register(["base", "top"]);
    expect(await dister("env set S A=2")).toEqual(ends(1, "reads base and top, not S/env"));
    expect((await dister("env ls S --show-values")).text).toMatch(/A +base +1\nB +top +2\n/);
    expect(await dister("env set S B=3 --key base --dry-run")).toEqual(ends(0, "gets B from top"));
    expect(await dister("deploy S r2 --key base")).toEqual(ends(1, "gets RELEASE from top"));
    await register(["base"], {}, [service, "vm2"]);
    expect(await dister("env get S B")).toEqual(ends(1, '"--key base --key top" or "--key base"'));
  });

  test("a rollout finds its service, and a worker alone is enough for a rollout", async () => {
    const rollOut = () => dister("rollout S/env --file - --dry-run", "A=1");
    expect(await rollOut()).toEqual(ends(1, "no running service"));
    for (const name of ["cron", "mailer"]) await register([key], {}, [name, "w"]);
    expect(await rollOut()).toEqual(ends(1, "cron and mailer watch S/env"));
    expect(await dister("env set S A=1 --dry-run")).toEqual(ends(0, "w, mailer/w"));
    await register([key]);
    expect(await rollOut()).toEqual(ends(0, "vm1, cron/w, mailer/w"));
  });
});

describe("rollback", () => {
  const after = async (line: string) => ((await dister(line)).code === 0 ? await kv.get(key) : "refused");

  test("goes further back each time, also past earlier rollbacks", async () => {
    await store("A=1", "A=2", "A=3", "A=3", "A=bad");
    expect(await after("kv rollback S/env")).toBe("A=3");
    expect(await after("rollback S -m why")).toBe("A=2");
    await store("A=4");
    for (const value of ["A=2", "A=1", "refused"]) expect(await after("rollback S")).toBe(value);
    expect([await after("rollback S v3"), await after("rollback S 2")]).toEqual(["A=3", "A=2"]);
  });

  test("never mistakes a release for a version", async () => {
    await store("RELEASE=v2", "RELEASE=v3", "RELEASE=v4");
    expect((await dister("rollback S v2")).text).toMatch(/"2" for the version .*release v3.* "1" for the last version/);
    expect([await after("rollback S v1"), await after("rollback S 2")]).toEqual(["refused", "RELEASE=v3"]);
  });

  test("brings a deleted key back, whose old numbers are then no longer valid", async () => {
    await store("A=1", "A=2", "A=3");
    await kv.delete(key);
    expect([await after("rollback S"), await after("rollback S 2")]).toEqual(["A=3", "refused"]);
    const entries = (await rollouts.history(service)).map(({ version, status }) => version ?? status);
    expect([entries, await after("rollback S")]).toEqual([[1, "deleted", "written", "written", "written"], "A=2"]);
  });

  test("needs a version after a restart", async () => {
    await store("A=1", "A=2");
    await kv.set(`${service}/@restart`, "1");
    expect([await dister("rollback S"), await after("rollback S 1")]).toEqual([ends(1, "was a restart"), "A=1"]);
  });

  test("does not overwrite a change that was made after its plan", async () => {
    await store("A=1", "A=2");
    const plan = await rollouts.planRollback(service);
    await store("A=3");
    await expect(rollouts.rollback(plan)).rejects.toMatchObject({ code: "DISTER_ERR_CONFLICT" });
  });
});

describe("--purge", () => {
  test.for(["env set S A=3", "env set S A=2", "env unset S A", "env import S", "kv rm S/env"])(
    "%s erases the earlier versions",
    async (line) => {
      await store("A=1\n", "A=2\n");
      expect(await dister(`${line} --purge`, "A=4")).toEqual(
        ends(0, "a rollback to an erased version is no longer possible"),
      );
      expect((await kv.history(key)).versions).toEqual([]);
    },
  );

  test("erases nothing after a dry run or a failed rollout", async () => {
    await store("A=1", "A=2");
    await dister("env set S A=3 --purge --dry-run");
    await register([key]);
    expect((await dister("env set S A=3 --purge --stage-timeout 1s")).code).not.toBe(0);
    expect([(await rollouts.get(service))?.status, (await kv.history(key)).versions.length]).toEqual(["failed", 1]);
  });

  test("kv purge erases the earlier versions, and a rollback then says what has happened", async () => {
    await store("A=1", "A=2");
    expect(await dister("kv purge S/env")).toEqual(ends(0, "erased 1 earlier version of S/env"));
    expect(await dister("history S")).toEqual(ends(0, "v2"));
    for (const line of ["rollback S", "rollback S v1"])
      expect((await dister(line)).text).toContain("before v2 were erased by a purge");
  });
});
