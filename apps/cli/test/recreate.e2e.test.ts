// The strategy `recreate` with real processes, which keep their data in a file and write it back when they stop.

import { once } from "node:events";
import { mkdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { hasProc, until } from "@dister/testing/internal";
import { test } from "vitest";
import { EXIT } from "../src/terminal/exit-code.ts";
import { SOAK, supervisedServices } from "./supervised.ts";

const { directory, store, startRun, settled, instancesOf, dister } = await supervisedServices();
const WORKER = ["--process", "jobs", "--protocol", "none"];

const programOf = (schema: number, start: string): string => `const fs = require("node:fs");
const data = fs.readFileSync("../data", "utf8");
console.log("code ${schema} reads schema " + data);
${start}
const stop = () => fs.existsSync("../busy") || (fs.writeFileSync("../data", "${schema}"), process.exit());
process.on("SIGTERM", () => setInterval(stop, 500));
if (process.env.PORT) require("node:http").createServer((_, reply) => reply.end(data)).listen(process.env.PORT, process.env.HOST);
else setInterval(() => {}, 1000);`;
const releaseCommand = 'printf %s "$RELEASE" | tr -d v > ../data';
const MIGRATE = 'fs.writeFileSync("../data", "2");';

/** Makes the releases `v1` and `v2`, and a link to the first. @param start - what `v2` does when it starts. */
function application(service: string, start: string) {
  const path = (name: string): string => join(directory, service, name);
  for (const schema of [1, 2]) {
    mkdirSync(path(`v${schema}`), { recursive: true });
    writeFileSync(path(`v${schema}/main.cjs`), programOf(schema, schema === 2 ? start : ""));
  }
  writeFileSync(path("data"), "1");
  symlinkSync("v1", path("live"));
  const run = (...options: string[]) => startRun(service, [...options, "--", process.execPath, "main.cjs"]);
  return { path, run };
}

test.concurrent("the release command runs after all process types have stopped, while requests wait", async ({
  expect,
}) => {
  const { path, run } = application("migrated", "");
  await store("migrated", "RELEASE=v1", { strategy: "recreate", cwd: path("$RELEASE"), releaseCommand });
  const runs = [run(), run(...WORKER)];
  await settled("migrated", 2, "#1");
  const { port } = (await instancesOf("migrated"))[0]!;
  const replies = new Set<string>();
  const deploy = dister(["deploy", "migrated", "v2", ...SOAK]);
  let isOver = false;
  void deploy.ended.finally(() => (isOver = true));
  await until(async () => {
    replies.add(await (await fetch(`http://127.0.0.1:${port}`, { method: "POST" })).text());
    return isOver;
  });
  expect([await deploy.ended, [...replies]], deploy.out).toEqual([0, ["1", "2"]]);
  for (const { lines } of runs) expect(lines()).toEqual(["code 1 reads schema 1", "code 2 reads schema 2"]);
});

test.concurrent("code that migrates and crashes stays until a rollback, also after kill -9", async ({ expect }) => {
  const { path, run } = application("crashed", `${MIGRATE} process.exit(1);`);
  await store("crashed", "RELEASE=v1", { strategy: "recreate", cwd: path("$RELEASE") });
  const first = run();
  await settled("crashed", 1, "#1");
  const deploy = dister(["deploy", "crashed", "v2", ...SOAK]);
  expect([await deploy.ended, deploy.out]).toEqual([
    10,
    expect.stringContaining("go back with: dister rollback crashed"),
  ]);
  first.child.kill("SIGKILL");
  await first.ended;
  const second = run();
  await until(() => second.lines().length >= 3);
  expect([...first.lines(), ...second.lines()]).not.toContain("code 1 reads schema 2");
  await until(async () => (await instancesOf("crashed"))[0]?.state === "critical");
  expect(await dister(["rollback", "crashed"]).ended).toBe(0);
  await until(() => second.lines().at(-1) === "code 1 reads schema 2");
});

test.concurrent("a worker follows its link at a restart, even after Ctrl-C, and not for a variable", async ({
  expect,
}) => {
  const { path, run } = application("linked", MIGRATE);
  await store("linked", "NAME=a");
  const { lines } = run(...WORKER, "--strategy", "recreate", "--cwd", path("live"));
  await settled("linked", 1, "#1");
  rmSync(path("live"));
  symlinkSync("v2", path("live"));
  expect(await dister(["env", "set", "linked", "NAME=b", ...SOAK]).ended).toBe(0);
  expect(readFileSync(path("data"), "utf8")).toBe("1");
  const restart = dister(["restart", "linked", "--soak", "1h"]);
  await restart.seen(/stop: /);
  restart.signal();
  expect([await restart.ended, restart.out]).toEqual([11, expect.stringContaining("#3 is stored")]);
  await settled("linked", 1, "#3");
  expect(lines()).toEqual(["code 1 reads schema 1", "code 1 reads schema 1", "code 2 reads schema 1"]);
});

test.concurrent("a link that is pointed back after a failed start runs no old code, also after a reboot", async ({
  expect,
}) => {
  const { path, run } = application("pointed", `${MIGRATE} process.exit(1);`);
  const pointAt = (release: string): void => {
    symlinkSync(release, path("next"));
    renameSync(path("next"), path("live"));
  };
  await store("pointed", "NAME=a", { strategy: "recreate", cwd: path("live") });
  const first = run();
  await settled("pointed", 1, "#1");
  pointAt("v2");
  expect(await dister(["restart", "pointed", ...SOAK]).ended).toBe(EXIT.rolloutFailed);
  pointAt("v1");
  const startCount = first.lines().length;
  await until(() => first.lines().length > startCount + 1 || first.lines().at(-1)!.startsWith("code 1"));
  first.child.kill();
  await once(first.child, "exit");
  const second = run();
  await until(() => second.lines().length > 0);
  expect([...first.lines(), ...second.lines()]).not.toContain("code 1 reads schema 2");
});

test.concurrent("an instance that has joined after its link moved fails a rollback, until the link is back", async ({
  expect,
}) => {
  const { path, run } = application("joined", "");
  const pointAt = (release: string): void => {
    rmSync(path("live"));
    symlinkSync(release, path("live"));
  };
  await store("joined", "NAME=a", { strategy: "recreate", cwd: path("live") });
  run();
  await settled("joined", 1, "#1");
  pointAt("v2");
  const restart = dister(["restart", "joined", ...SOAK]);
  expect(await restart.ended, restart.out).toBe(0);
  const late = run(...WORKER);
  await settled("joined", 2, "#2");
  const rollback = dister(["rollback", "joined"]);
  expect([await rollback.ended, rollback.out]).toEqual([EXIT.notFollowed, expect.stringContaining("Point the link")]);
  pointAt("v1");
  await settled("joined", 2, "#3");
  expect(late.lines().map((line) => line.split(" reads")[0])).toEqual(["code 2", "code 1"]);
});

test.skipIf(!hasProc())(
  "the release command waits for the old process of a dister run that was killed",
  async ({ expect }) => {
    const { path, run } = application("orphaned", "");
    await store("orphaned", "RELEASE=v1", { strategy: "recreate", cwd: path("$RELEASE"), releaseCommand });
    const first = run(...WORKER, "--stop-timeout", "10m");
    await settled("orphaned", 1, "#1");
    writeFileSync(path("busy"), "");
    const deploy = dister(["deploy", "orphaned", "v2", ...SOAK]);
    await deploy.seen(/stop: /);
    first.child.kill("SIGKILL");
    await once(first.child, "exit");
    const second = run(...WORKER, "--stop-timeout", "10m");
    await until(() => second.output.err.includes("waiting for the processes of an earlier dister run"));
    await deploy.ended;
    rmSync(path("busy"));
    await settled("orphaned", 1, "#2");
    expect(second.lines()).toEqual(["code 2 reads schema 2"]);
  },
);
