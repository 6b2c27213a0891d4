// Whoever has a token for an application can write any text into its records.

import type { KvRecord, ReadOptions, Service } from "@dister/client";
import { expect, test, vi } from "vitest";
import { record, WrittenShop } from "../../test/written-shop.ts";
import { applicationOf, applicationProblem, deployStateOf, readApplication } from "./application.ts";
import { NO_VERSION } from "./version.ts";

const REPORT = {
  startId: "a",
  type: "web",
  count: 1,
  readyCount: 1,
  processes: [{ number: 1, state: "serving", restarts: 0 }],
  isHealthy: true,
  isChanging: false,
  isFetching: false,
  canCompare: true,
  strategy: "canary",
  detectionMs: 1,
  overrides: [],
  problems: [],
};
const SERVICES = [
  { name: "shop:mailer", instances: [{ id: "vm1", state: "passing", lease: 7, checks: [{ id: "processes" }] }] },
  { name: "shop", instances: [{ id: "by-hand", state: "passing", checks: [] }] },
  { name: "shop-db", instances: [{ id: "vm1", state: "passing", installed: true, checks: [] }] },
] as unknown as Service[];

function read(name: string, value: object, fields: Partial<KvRecord> = {}) {
  const only = {
    key: `@deploy/shop/${name}`,
    value: JSON.stringify(value),
    createIndex: 5,
    modifyIndex: 5,
    version: 1,
    ...fields,
  };
  return applicationOf("shop", (key) => (key === only.key ? only : undefined), SERVICES);
}

test("a report counts only if it is attached to the lease of its instance", () => {
  expect(read("reports/7", REPORT, { lease: 7 })).toMatchObject({
    instances: [{ name: "vm1/mailer", report: REPORT }],
    others: ["by-hand"],
  });
  expect(read("reports/7", REPORT, { lease: 8 }).instances[0]!.report).toBeUndefined();
});

test("a malformed report counts as missing, a malformed part on the trial is dropped, and long texts are cut", () => {
  const reportWith = (change: object) => read("reports/7", { ...REPORT, ...change }, { lease: 7 }).instances[0]!.report;
  for (const change of [
    { count: -1 },
    { processes: [{ number: { toString: 0 } }] },
    { problems: [{ type: "x", text: "" }] },
  ]) {
    expect(reportWith(change)).toBeUndefined();
  }
  expect(reportWith({ trial: { id: "t", beat: 1, previewPort: 70_000 }, other: 1 })).toEqual(REPORT);
  expect(reportWith({ trial: { id: "t", beat: 1, output: ["x".repeat(301)] } })).toEqual(REPORT);
  expect(reportWith({ startId: "x".repeat(9_000) })?.startId).toHaveLength(4_096);
});

test.for([
  { release: "-rf" },
  { variables: { "A=B": "1" } },
  { variables: { A: 1 } },
  { settings: { processes: { "web\nUser=root": { command: "x" } } } },
  { settings: { processes: { web: { command: "x", count: 1e9 } } } },
  { settings: { processes: { web: { command: [{}] } } } },
  { settings: { processes: { web: { command: "x", extraPort: "A" } } } },
])("a head whose version has %j counts as missing", (change) => {
  const head = { history: "h", revision: 1, supersedes: [], current: NO_VERSION };
  expect(read("now/head", head)).toMatchObject({ head, headIndex: 5, isRestored: false });
  expect(read("now/head", { ...head, current: { ...NO_VERSION, ...change } })).toMatchObject({
    head: undefined,
    headIndex: 5,
  });
});

test("a trial counts only with a lease, and only for the head that it started from", () => {
  const trial = { version: NO_VERSION, headIndex: 0, steps: {} };
  expect(read("now/trial", trial, { lease: 1 }).trial).toEqual(trial);
  expect(read("now/trial", trial).trial).toBeUndefined();
  expect(read("now/trial", { ...trial, headIndex: 3 }, { lease: 1 }).trial).toBeUndefined();
});

test("counts out of range are ignored", () => {
  expect([read("now/scale", { web: 3 }).counts, read("now/scale", { web: 1e9 }).counts]).toEqual([{ web: 3 }, {}]);
});

test("an instance has the fields of its listing, and the type web needs no suffix", () => {
  const listed = { id: "vm1", state: "warning", since: "then", host: "127.0.0.1", port: 80, local: "vm1.invalid" };
  const services = [
    { name: "shop", instances: [{ ...listed, installed: true, checks: [] }] },
    { name: "shop:mailer", instances: [{ id: "vm2", checks: [{ id: "own" }] }] },
    { name: "shop:clock", instances: [{ id: "vm3", checks: [{ id: "own" }, { id: "processes" }] }] },
  ] as unknown as Service[];
  // An instance without a lease has no report, whatever the keys contain.
  const { instances, others } = applicationOf("shop", () => record("", REPORT), services);
  expect(instances).toEqual([
    { ...listed, type: "web", name: "vm1" },
    { id: "vm3", type: "clock", name: "vm3/clock" },
  ]);
  expect(others).toEqual(["vm2/mailer"]);
});

test("the indexes are those of the last writes, or 0, and a head that was written in place comes from a backup", () => {
  const nothing = {
    headIndex: 0,
    scaleIndex: 0,
    trialIndex: 0,
    bakeIndex: 0,
    verdictIndex: 0,
    jobIndex: 0,
    isHeld: false,
    isRestored: false,
    counts: {},
  };
  expect(deployStateOf("shop", () => undefined)).toEqual(nothing);
  const later = { modifyIndex: 9 };
  expect(read("now/head", {}, later)).toMatchObject({ ...nothing, headIndex: 9, isRestored: true });
  expect(read("now/scale", {}, later)).toMatchObject({ ...nothing, scaleIndex: 9 });
  expect(read("now/trial", {}, later)).toMatchObject({ ...nothing, trialIndex: 9 });
});

test.for([
  ["a.b@c%d-e_F", true],
  ["x".repeat(96), true],
  ["x".repeat(97), false],
  ["shop:mailer", false],
  ["a/b", false],
  ["", false],
  [7, false],
] as const)("%j can name an application: %s", ([name, isValid]) => {
  expect(applicationProblem(name) === undefined).toBe(isValid);
});

test("an application is read linearizably unless the caller says otherwise, and only under a valid name", async () => {
  const { client, reads } = new WrittenShop();
  const calls = [vi.spyOn(client.services, "get"), vi.spyOn(client.services, "list")];
  await readApplication(client, "shop");
  await readApplication(client, "shop", { consistency: "local" });
  const used = [...reads, ...calls.flatMap(({ mock }) => mock.calls.map((given) => given.at(-1) as ReadOptions))];
  const [strict, local] = ["linearizable", "local"];
  expect(used.map((one) => one?.consistency)).toEqual([strict, strict, local, local, strict, local, strict, local]);
  expect(calls[1]).toHaveBeenLastCalledWith(expect.objectContaining({ prefix: "shop:" }));
  await expect(readApplication(client, "a/b")).rejects.toMatchObject({ details: { field: "service" } });
});
