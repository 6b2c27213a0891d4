import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { hasProc } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { NEVER, specOf, temporaryDirectory } from "../../test/launching.ts";
import type { ProcessSpec } from "../core/program.ts";
import { ReleaseDirectory } from "./release-directory.ts";
import { Releases } from "./releases.ts";

function versionOf(fetch: string | undefined): ProcessSpec {
  return specOf({ releases: { fetch, fetchTimeoutMs: 0, keepCount: 1 } });
}

const [FETCHING, COPYING] = [versionOf("get"), versionOf(undefined)];

/** Returns an instance beside releases that were fetched for `FETCHING`, and that no instance uses. */
async function setUp(...names: string[]) {
  const path = temporaryDirectory();
  const directory = (name: string) => new ReleaseDirectory(path(name));
  for (const name of names) {
    mkdirSync(path(".dister"), { recursive: true });
    await directory(name).create();
    writeFileSync(path(".dister", `${name}.done`), "first");
  }
  const logged: string[] = [];
  const releases = new Releases("shop/web", (line) => logged.push(line));
  const usesPath = path(".dister", "shop%2Fweb.uses");
  return {
    path,
    directory,
    logged,
    releases,
    usesPath,
    uses: () => JSON.parse(readFileSync(usesPath, "utf8")) as Record<string, string[]>,
    left: () => readdirSync(path()).filter((name) => name !== ".dister"),
    writeOther: (text: string) => writeFileSync(path(".dister", "other.uses"), text),
    /** A fetch that gets as far as its command fails with the reason `get`. */
    fetch: (name: string, version = FETCHING, signal = NEVER) =>
      releases.fetch(directory(name), version, async (reason) => ({ reason, output: [] }), signal),
  };
}

test("a complete release is ready at once only if this instance holds it, and then counts as wanted", async () => {
  const { releases, directory, uses } = await setUp("v1", "v2");
  expect([FETCHING, COPYING].map((version) => releases.takeIfReady(directory("v1"), version))).toEqual([false, false]);
  await releases.pin(directory("v1"));
  expect([FETCHING, COPYING].map((version) => releases.takeIfReady(directory("v1"), version))).toEqual([true, true]);
  await releases.pin(directory("v2"));
  expect(uses()).toEqual({ saved: [], wanted: ["v1"], pinned: ["v2"], running: [] });
});

test("without a fetch command, an unknown directory is ready, and nothing is recorded beside it", async () => {
  const { releases, directory, path, logged } = await setUp();
  expect([FETCHING, COPYING].map((version) => releases.takeIfReady(directory("v1"), version))).toEqual([false, true]);
  await releases.keepSaved(directory("v1"), COPYING);
  expect([readdirSync(path()), logged]).toEqual([[], []]);
});

test.runIf(hasProc())("only an instance with a fetch command removes old releases, and it logs that", async () => {
  const { releases, directory, left, logged } = await setUp("v1", "v2");
  await releases.keepSaved(directory("v2"), COPYING);
  expect(left()).toEqual(["v1", "v2"]);
  await releases.keepSaved(directory("v2"), FETCHING);
  expect([left(), logged]).toEqual([["v2"], [expect.stringContaining(directory("v1").path)]]);
});

test.runIf(hasProc())("a release that somebody has locked is not removed", async () => {
  const { releases, directory, left } = await setUp("v1", "v2", "v3");
  using _lock = await directory("v1").tryLock();
  await releases.keepSaved(directory("v3"), FETCHING);
  expect(left()).toEqual(["v1", "v3"]);
});

test("nothing is removed while the record of another instance is unreadable, and fetches go on", async () => {
  const { releases, directory, left, logged, writeOther, fetch } = await setUp("v1", "v2");
  writeOther("{");
  await releases.keepSaved(directory("v2"), FETCHING);
  expect([left(), logged]).toEqual([["v1", "v2"], [expect.stringContaining("cannot record or remove")]]);
  expect((await fetch("v3"))?.reason).toBe("get");
});

test("a release on disk can run although no record can be written, and records resume afterwards", async () => {
  const { releases, directory, usesPath, uses, fetch } = await setUp("v1");
  mkdirSync(`${usesPath}.tmp`);
  expect(await fetch("v1")).toBeUndefined();
  await expect(fetch("v2")).rejects.toThrow("EISDIR");
  await expect(releases.keepSaved(directory("v1"), FETCHING)).rejects.toThrow("EISDIR");
  await expect(releases.pin(directory("v1"))).rejects.toThrow("EISDIR");
  rmdirSync(`${usesPath}.tmp`);
  await releases.pin(directory("v1"));
  expect(uses()["pinned"]).toEqual(["v1"]);
});

test("a release that is wanted twice takes only one of the two places", async () => {
  const { uses, fetch } = await setUp("v1", "v2");
  for (const name of ["v1", "v2", "v2"]) await fetch(name);
  expect(uses()["wanted"]).toEqual(["v2", "v1"]);
});

test("a release counts as running until its last process has ended", async () => {
  const { releases, directory, uses } = await setUp("v1");
  const ends = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  for (const { promise } of ends) releases.keepUntil(directory("v1"), promise);
  ends[0]!.resolve();
  await releases.pin(directory("v1"));
  expect(uses()["running"]).toEqual(["v1"]);
  ends[1]!.resolve();
  await expect.poll(() => uses()["running"]).toEqual([]);
});

test.runIf(hasProc())(
  "a release stays while a link leads to it, or a process without a record works in it",
  async () => {
    const { releases, directory, left, path } = await setUp("v1", "v2", "v3", "v4");
    await directory("v1").linkFrom(path("current"));
    mkdirSync(path("v2", "app"));
    const command = spawn("sleep", ["600"], { cwd: path("v2", "app") });
    onTestFinished(() => void command.kill());
    await releases.keepSaved(directory("v4"), FETCHING);
    expect(left()).toEqual(["current", "v1", "v2", "v4"]);
    command.kill();
    await once(command, "exit");
    await releases.keepSaved(directory("v4"), FETCHING);
    expect(left()).toEqual(["current", "v1", "v4"]);
  },
);

test.runIf(hasProc())(
  "a partly fetched release needs a fetch command, and is not emptied before an orphaned fetch has ended",
  async () => {
    const { directory, fetch, path, writeOther } = await setUp("v1");
    await directory("v1").create();
    writeFileSync(path("v1", "half"), "");
    await expect(fetch("v1", COPYING)).rejects.toThrow("no fetch command");
    await expect(fetch("v1", FETCHING, AbortSignal.abort())).rejects.toThrow("aborted");
    expect(existsSync(path("v1", "half"))).toBe(true);
    writeOther('{"running":["v2"]}');
    expect((await fetch("v2"))?.reason).toBe("get");
  },
);

test("an abort ends the wait for a lock", async () => {
  const { directory, fetch } = await setUp("v1");
  using _lock = await directory("v1").tryLock();
  await expect(fetch("v1", FETCHING, AbortSignal.abort())).rejects.toThrow("aborted");
});
