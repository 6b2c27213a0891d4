import { expect, test } from "vitest";
import { pickSettings, processSettings, settingChanges, settingsProblem, strategyOf } from "./settings.ts";
import { ROLLOUT_SETTINGS } from "./table.ts";

const PROCESS = { command: "x" };
const web = (fields: object) => ({ processes: { web: { ...PROCESS, ...fields } } });
const many = (count: number, item: string) => Array<string>(count).fill(item);
const types = (...names: string[]) => ({ processes: Object.fromEntries(names.map((name) => [name, PROCESS])) });
const typesUpTo = (count: number) => types(...many(count, "t").map((name, at) => name + at));

test.each<[string, object]>([
  ["unknown fields", { ...web({ later: 1 }), later: 1 }],
  ["20 process types", typesUpTo(20)],
  ["a type of 30 characters", types("a".repeat(30))],
  ["a command of 1,000 words", web({ command: many(1_000, "x") })],
  ["an empty argument", web({ command: ["x", ""] })],
  ["a list of 20 items", web({ extraPort: many(20, "A") })],
  ["a fixed port for one process", web({ port: 80, count: 1 })],
  ["several processes with the strategy rolling", web({ strategy: "rolling", count: 2 })],
  ["a header for the default check", web({ checkHeader: ["Host: a"] })],
  ["a worker without a check", web({ protocol: "none", check: "none" })],
  ["a worker with a command as its check", web({ protocol: "none", checkCommand: "true" })],
])("settings can have %s", (_name, settings) => {
  expect(settingsProblem(settings)).toBeUndefined();
});

test.each<[string, unknown, string]>([
  ["null", null, "processes"],
  ["no processes", {}, "processes"],
  ["text as processes", { processes: "web" }, "processes"],
  ["a list of processes", { processes: [] }, "processes"],
  ["21 process types", typesUpTo(21), "processes"],
  ["a type of 31 characters", types("a".repeat(31)), `processes.${"a".repeat(31)}`],
  ["a second type that starts with a digit", types("web", "2a"), "processes.2a"],
  ["null as a process", { processes: { web: null } }, "processes.web.command"],
  ["a command of 1,001 words", web({ command: many(1_001, "x") }), "processes.web.command"],
  ["a command without words", web({ command: [] }), "processes.web.command"],
  ["a number as an argument", web({ command: ["x", 1] }), "processes.web.command"],
  ["a list of 21 items", web({ extraPort: many(21, "A") }), "processes.web.extraPort"],
  ["one wrong item in a list", web({ extraPort: ["A", "PORT"] }), "processes.web.extraPort"],
  ["a list for a single value", web({ count: [1] }), "processes.web.count"],
  ["a worker with the check tcp", web({ protocol: "none", check: "tcp" }), "processes.web.check"],
  ["a header for the check tcp", web({ check: "tcp", checkHeader: ["A: b"] }), "processes.web.checkHeader"],
  ["a wrong setting of the rollout", { ...web({}), soak: -1 }, "soak"],
  ["a shared directory without releases", { ...web({}), shared: ["data"] }, "shared"],
  ["a shared directory above the release", { ...web({}), cwd: "$RELEASE", shared: ["a/../.."] }, "shared"],
  ["an absolute shared directory", { ...web({}), cwd: "$RELEASE", shared: ["/etc"] }, "shared"],
  ["a writable directory without releases", { ...web({}), writable: ["tmp"] }, "writable"],
  ["a release that is writable as a whole", { ...web({}), cwd: "$RELEASE", writable: ["."] }, "writable"],
  ["a writable directory that is shared", { ...web({}), cwd: "$RELEASE", shared: ["a"], writable: ["a"] }, "writable"],
  ["a shared directory in another", { ...web({}), cwd: "$RELEASE", shared: ["a/b", "a"] }, "shared"],
  ["a wrong setting of the release", { ...web({}), keepReleases: 1 }, "keepReleases"],
  ["a fetch into a fixed directory", { ...web({}), fetch: "x", cwd: "/srv" }, "fetch"],
])("settings with %s are refused at the right place", (_name, settings, path) => {
  expect(settingsProblem(settings)?.path.join(".")).toBe(path);
});

test("the message about a wrong value uses the written name, and says if a list is expected", () => {
  expect(settingsProblem({})?.message).toMatch(/^processes must list/);
  expect(settingsProblem(typesUpTo(21))?.message).toContain("at most 20 process types");
  expect(settingsProblem(web({ extraPort: "A" }))?.message).toMatch(/^extra-port must be a list of up to 20 items/);
  expect(settingsProblem(web({ maxSurge: -1 }))?.message).toMatch(/^max-surge must be an integer from 0 to 256/);
});

test.for([
  [{}, {}, "canary"],
  [{ strategy: "recreate" }, {}, "recreate"],
  [{ strategy: "canary" }, { strategy: "rolling" }, "rolling"],
] as const)("with %j, a process type with %j has the strategy %s", ([common, own, strategy]) => {
  expect(strategyOf({ ...common, processes: { web: { ...PROCESS, ...own } } }, "web")).toBe(strategy);
});

test("a process type named like a property of all objects has no settings", () => {
  expect(["web", "constructor"].map((type) => processSettings(web({}), type))).toEqual([PROCESS, undefined]);
});

test("picking settings keeps 0 and false, and drops other names and undefined", () => {
  const given = { soak: 0, strategy: "rolling" as const, stages: undefined, force: true };
  expect(pickSettings(ROLLOUT_SETTINGS, given)).toStrictEqual({ soak: 0, strategy: "rolling" as const });
});

test("added, changed, and removed settings are listed as a person would write them", () => {
  const before = {
    cwd: "/srv",
    strategy: "rolling" as const,
    processes: { web: { command: "a b", count: 2 }, old: PROCESS },
  };
  const process = { command: ["a b", "c"], count: 2, stopTimeout: 90_000, protocol: "tcp" } as const;
  const after = { cwd: "/srv", stages: ["1", "50%"], minRequests: 15, processes: { web: process } };
  expect(settingChanges(before, after)).toEqual([
    { name: "stages", after: "1, 50%" },
    { name: "min-requests", after: "15" },
    { name: "web.command", before: "a b", after: "'a b' c" },
    { name: "web.protocol", after: "tcp" },
    { name: "web.stop-timeout", after: "1m30s" },
    { name: "strategy", before: "rolling" },
    { name: "old.command", before: "x" },
  ]);
});
