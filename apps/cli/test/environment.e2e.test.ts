// `env`, `deploy`, `history`, and `rollback` without processes. deploy.e2e.test.ts runs them against `dister run`.

import { Readable } from "node:stream";
import { startTestNode } from "@dister/daemon/testing";
import { deploy } from "@dister/deploy";
import { readWithLists } from "@dister/deploy/internal/browser";
import { parseEnvironment } from "@dister/model/environment";
import { afterAll, beforeEach, describe, expect, test } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";

const { client, url, stop } = await startTestNode();
afterAll(stop);

/** Each test has a service of its own, which stands for `S` in a command. */
let service = "";
let testCount = 0;
beforeEach(() => {
  service = `shop${++testCount}`;
});

async function dister(line: string, input = "") {
  const io = new Capture({ DISTER_URL: url });
  io.stdin = Readable.from([Buffer.from(input)]);
  const code = await run(line.replace(/\bS\b/g, service).split(" "), io);
  return { code, text: (io.out + io.err).replaceAll(service, "S") };
}

const ends = (code: number, text: string) => ({ code, text: expect.stringContaining(text) });

async function store(...texts: string[]): Promise<void> {
  for (const text of texts) {
    const { RELEASE: release, ...variables } = parseEnvironment(text).variables!;
    await deploy(client, { service, release, variables, prune: true, settings: { processes: {} } });
  }
}

const stored = () => readWithLists(client, service);
const current = async () => (await stored()).head!.current;
const FILE = (name: string): string =>
  `service: ${name}\nstrategy: canary\nprocesses:\n  web: { command: node server.js }\n`;

describe("env and deploy", () => {
  test("simply store while there is no instance, and say that nothing runs", async () => {
    expect((await dister("env import S", "# note\nA=1\nB=2\n")).code).toBe(0);
    for (const _ of ["first", "repeated"]) {
      expect(await dister("deploy S r1 A=x=y")).toEqual(ends(0, "no instance is running"));
    }
    await dister("env unset S B");
    await dister("env set S C=3 --dry-run");
    expect(await current()).toMatchObject({ number: 4, release: "r1", variables: { A: "x=y" } });
    expect([await dister("env get S A"), (await dister("env get S toString")).code]).toEqual([ends(0, "x=y\n"), 4]);
    expect([await dister("env get S RELEASE"), (await dister("env ls mistyped")).code]).toEqual([ends(0, "r1\n"), 4]);
  });

  test("an import keeps the release, and removes other variables only with --prune", async () => {
    await store("RELEASE=r2\nA=1\nB=2");
    expect(await dister("env import S", "A=3\nRELEASE=r1")).toEqual(ends(0, "RELEASE in the file is ignored"));
    expect(await current()).toMatchObject({ release: "r2", variables: { A: "3", B: "2" } });
    expect(await dister("env import S --prune", "A=3")).toEqual(ends(0, "removed: B\n"));
    expect((await current()).variables).toEqual({ A: "3" });
  });

  test("an import gives no release to a service that has none", async () => {
    expect(await dister("env import S", "RELEASE=r7\nA=1")).toEqual(ends(0, "RELEASE in the file is ignored"));
    const { release, variables } = await current();
    expect([release, variables]).toEqual([undefined, { A: "1" }]);
  });

  test("concurrent changes lose no variable", async () => {
    const names = "ABCDEF".split("");
    await Promise.all(names.map((name) => dister(`env set S ${name}=1`)));
    expect(Object.keys((await current()).variables)).toEqual(names);
  });

  test("a deploy stores the settings of its file, and one without a file keeps them", async () => {
    expect(await dister("deploy S r1 --file -", FILE(service))).toEqual(ends(0, "web.command: node server.js\n"));
    await dister("deploy S r2");
    expect(await current()).toMatchObject({
      release: "r2",
      settings: { processes: { web: { command: "node server.js" } } },
    });
    expect(await dister("ps S")).toEqual(ends(0, "no instances under dister run"));
  });

  test.for([
    ["deploy S ../x", "", "the name of a release"],
    ["env set S RELEASE=r2", "", "only a deploy changes it"],
    ["deploy S r2 --file -", FILE("staging"), "is for the service staging, and not for S"],
    ["deploy S r2 --file -", `${FILE("x")}cwd: [a]`, "standard input:5: cwd must be a path"],
    ["deploy S r2 --file missing.yaml", "", "missing.yaml"],
    ["deploy S r2 --file -", `${FILE("x")}stages: 0`, "a number of instances"],
    ["deploy S r2 --expect checkout", "", "a method and a path"],
    ["scale S web", "", "TYPE=COUNT"],
    ["scale S web=1 web=2", "", "web is given twice"],
    ["rollback S r1 --to 1", "", "but not both"],
    ["rollback S --state-dir here", "", "requires --local"],
    ["reconcile S --take-cluster", "", "nothing to decide"],
  ])("%s with wrong input changes nothing", async ([line, input, message]) => {
    await store("RELEASE=r1");
    const { code, text } = await dister(line!, input);
    expect([code === 0, text, (await current()).number]).toEqual([false, expect.stringContaining(message!), 1]);
  });

  const CHANGES = ["env set S A=secret3", "env unset S A", "env import S", "deploy S r1 A=secret3", "rollback S"];
  test.for(["env ls S", ...CHANGES.map((line) => `${line} --dry-run`)])(
    "%s shows values only on request",
    async (line) => {
      await store("A=secret1", "A=secret2");
      for (const form of [line, `${line} --json`]) {
        expect(await dister(form, "A=secret3")).toEqual({ code: 0, text: expect.not.stringContaining("secret") });
      }
      expect(await dister(`${line} --show-values`, "A=secret3")).toEqual(ends(0, "secret2"));
    },
  );
});

describe("rollback", () => {
  test("goes back one change, and then only says how to go further", async () => {
    await store("RELEASE=r1", "RELEASE=r2", "RELEASE=r3\nA=1");
    expect(await dister("rollback S -m why")).toEqual(
      ends(0, "from r3 (#3) to r2 (#2)\nrelease: r3 -> r2\nremoved: A\n"),
    );
    expect(await dister("rollback S")).toEqual(ends(15, "To go further back, to r1 (#1), run: dister rollback S r1"));
    expect(await current()).toMatchObject({ number: 4, restores: 2, message: "why" });
    expect(await dister("rollback S --to #1")).toEqual(ends(0, "S is back at r1"));
  });

  test("works whatever else was written or deleted since (V4)", async () => {
    await store("RELEASE=r1", "RELEASE=r2");
    for (let round = 0; round < 12; round++) {
      await client.kv.set(Array.from({ length: 1_000 }, (_, at) => [`other/${at}`, `${round}`] as const));
    }
    await client.txn({ then: [{ op: "deletePrefix", prefix: "" }] });
    expect(await dister("rollback S")).toEqual(ends(0, "S is back at r1"));
  });

  test("names the local rollback if no node answers", async () => {
    expect(await dister("rollback S --api 127.0.0.1:1 --timeout 200ms")).toEqual(
      ends(3, "dister rollback SERVICE --local"),
    );
  });
});

describe("a purge", () => {
  test.for([
    "env set S A=3 --purge",
    "env set S A=new --purge",
    "env unset S A --purge",
    "env import S --purge",
    "env purge S",
  ])("by %s leaves no earlier value in any record, or in its history", async (line) => {
    await store("A=old", "A=new");
    expect(await dister(line, "A=4")).toEqual(ends(0, "No rollback will restore the variables of #1"));
    for await (const { key } of client.kv.list(`@deploy/${service}/`)) {
      expect(JSON.stringify(await client.kv.history(key))).not.toContain("old");
    }
    expect(await dister("history S")).toEqual(ends(0, "variables erased"));
    expect(await dister("rollback S")).toEqual(ends(1, "a purge has erased"));
  });

  test("erases nothing after a dry run or a change that was refused", async () => {
    await store("A=1", "A=2");
    for (const line of ["env set S A=3 --purge --dry-run", "env purge S --dry-run"]) await dister(line);
    await client.services.register({ name: service, instances: [{ id: "by-hand", checks: [] }] });
    expect(await dister("env set S A=3 --purge")).toEqual(ends(1, "by-hand is not under dister run"));
    expect((await stored()).versions.map(({ variables }) => variables)).toEqual([{ A: "1" }, { A: "2" }]);
  });
});
