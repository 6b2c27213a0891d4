import { expect, test } from "vitest";
import { version as numbered } from "../../test/rollout-samples.ts";
import { NO_VERSION } from "../records/version.ts";
import type { Overrides, ProcessSettings } from "../settings/settings.ts";
import { effectiveSettings, likelyProtocol, protocolOf, specOf } from "./process-spec.ts";

function spec(web: Partial<ProcessSettings>, overrides: Overrides = {}) {
  const settings = {
    cwd: "/srv/$RELEASE",
    fetch: "get",
    strategy: "canary" as const,
    processes: { web: { command: ["server"], ...web } },
  };
  const version = { ...NO_VERSION, runId: "id", release: "v1", settings };
  return specOf(version, { type: "web", overrides }, [{ version, cwd: settings.cwd, directory: "/srv/saved" }]);
}

test("the defaults are those that the help names", () => {
  expect(spec({}).program).toEqual({
    command: ["server"],
    cwd: "/srv/$RELEASE",
    count: 1,
    strategy: "canary",
    port: "free",
    extraPorts: [],
    check: { type: "reply", headers: [] },
    checkIntervalMs: 1_000,
    checkTimeoutMs: 5_000,
    startTimeoutMs: 60_000,
    hangTimeoutMs: 30_000,
    drainTimeoutMs: 30_000,
    stopSignal: "SIGTERM",
    stopTimeoutMs: 30_000,
    releases: { fetch: "get", fetchTimeoutMs: 600_000, keepCount: 5 },
  });
  expect(spec({ port: 8_000 }).program).toMatchObject({ port: 8_000, maxSurge: 0, drainTimeoutMs: 5_000 });
  expect(spec({ protocol: "none" }).program).toMatchObject({ port: "none", check: { type: "none" } });
});

test.for([
  ["node server.js --port $PORT", "exec node server.js --port $PORT"],
  ["exec node server.js", "exec node server.js"],
  ["cd app && npm start", "cd app && npm start"],
  ["./bin/start-up.sh", "exec ./bin/start-up.sh"],
  ["executor run", "exec executor run"],
  ["a x; b", "a x; b"],
  ["a x | b", "a x | b"],
  ["a x\nb", "a x\nb"],
  ["a `b`", "a `b`"],
  ["a $(b)", "a $(b)"],
  ["A=1 npm start", "A=1 npm start"],
] as const)("the shell runs the command %j as %j", ([command, script]) => {
  expect(spec({ command }).program.command.at(-1)).toBe(script);
});

test("an override replaces the stored settings that it would contradict", () => {
  const stored = { check: "/up", checkHeader: ["Host: a"], count: 4 };
  expect(spec(stored, { checkCommand: "true", port: 80, cwd: "/here" })).toMatchObject({
    problem: undefined,
    directory: undefined,
    program: { check: { type: "command" }, count: 1, releases: { fetch: undefined } },
  });
  expect(spec(stored).directory).toBe("/srv/saved");
  expect(spec({ port: 80 }, { count: 2 }).problem).toContain("only one process");
});

test("before any version says so, only web, a typed command, or a fixed address gets a port", () => {
  const roles = [
    { type: "web", overrides: {} },
    { type: "api", overrides: { command: "x" } },
    { type: "mailer", overrides: {} },
  ];
  expect(roles.map((role) => likelyProtocol(role, false))).toEqual(["http", "http", "none"]);
  expect(likelyProtocol(roles[2]!, true)).toBe("http");
  expect(likelyProtocol({ type: "web", overrides: { protocol: "tcp" } }, true)).toBe("tcp");
});

const WEB = { type: "web", overrides: {} };

test("each setting reaches the program", () => {
  const times = { checkInterval: 1, checkTimeout: 2, startTimeout: 3, hangTimeout: 4, drainTimeout: 5, stopTimeout: 6 };
  const same = { count: 0, maxSurge: 2, routes: ["/a"], stopSignal: "SIGINT" } as const;
  const web = { command: "x", ...times, ...same, extraPort: ["ADMIN"], check: "/up", checkHeader: ["Host: a"] };
  const settings = { cwd: "/srv/$RELEASE", fetch: "get", fetchTimeout: 7, keepReleases: 8, processes: { web } };
  expect(specOf(numbered(2, { settings }), WEB).program).toMatchObject({
    ...Object.fromEntries(Object.entries(times).map(([name, ms]) => [`${name}Ms`, ms])),
    ...same,
    extraPorts: ["ADMIN"],
    check: { type: "http", path: "/up", headers: ["Host: a"] },
    releases: { fetch: "get", fetchTimeoutMs: 7, keepCount: 8 },
  });
});

test.for<[Partial<ProcessSettings>, object]>([
  [{ protocol: "tcp" }, { check: { type: "tcp" } }],
  [{ checkHeader: ["Host: a"] }, { check: { type: "reply", headers: ["Host: a"] } }],
  [{ check: "none" }, { check: { type: "none" } }],
  [{ check: "tcp" }, { check: { type: "tcp" } }],
  [{ check: "/up" }, { check: { type: "http", headers: [] }, checkIntervalMs: 1_000 }],
  [{ checkCommand: "ping" }, { check: { command: "ping" }, checkIntervalMs: 10_000, checkTimeoutMs: 20_000 }],
])("the setting %j gives the program %j", ([web, program]) => {
  expect(spec(web).program).toMatchObject(program);
});

test("a spec names its version, and has the release among its variables if there is one", () => {
  expect(
    specOf(numbered(2, { kind: "rollback", fetchId: "0123ABCD", variables: { RELEASE: "x", A: "1" } }), WEB),
  ).toEqual({
    id: "run2",
    label: "#2",
    program: expect.objectContaining({ cwd: "." }),
    variables: { RELEASE: "v2", A: "1" },
    fetchId: "0123ABCD",
    isRollback: true,
  });
  const { variables, isRollback, program } = specOf(numbered(2, { release: undefined }), WEB);
  expect([Object.keys(variables), isRollback, program.command.at(-1)]).toEqual([["KEY"], false, "exec server"]);
});

test("a version runs nothing if it lacks the process type, or the release that its directory needs", () => {
  const version = numbered(2, { settings: { ...numbered(2).settings, cwd: "/srv/$RELEASE" } });
  const mailer = { type: "mailer", overrides: {} };
  expect([protocolOf(version, WEB), protocolOf(version, mailer)]).toEqual(["http", undefined]);
  expect(specOf(version, mailer).program).toMatchObject({ command: [], cwd: "." });
  expect(specOf({ ...version, release: undefined }, WEB).program).toMatchObject({ command: [], cwd: "." });
});

test("the saved directory of another version is not used", () => {
  expect(specOf(numbered(2), WEB, [{ version: numbered(1), cwd: ".", directory: "/old" }]).directory).toBeUndefined();
});

test.for<[Overrides, string[]]>([
  [{ check: "tcp" }, ["checkCommand", "checkHeader"]],
  [{ protocol: "none" }, ["check", "checkCommand", "checkHeader"]],
  [{ cwd: "/other/$RELEASE", protocol: "tcp" }, []],
  [{ port: 80 }, ["count", "maxSurge"]],
])("the overrides %j remove the stored settings %j", ([overrides, removed]) => {
  const web = { command: "x", check: "/up", checkCommand: "ping", checkHeader: ["Host: a"], count: 2 };
  const settings = {
    cwd: "/srv/$RELEASE",
    fetch: "get",
    fetchTimeout: 7,
    shared: ["data"],
    writable: ["tmp"],
    keepReleases: 8,
    processes: { web },
  };
  const effective = effectiveSettings(numbered(2, { settings }), { type: "web", overrides });
  expect(Object.entries(effective).flatMap(([name, value]) => (value === undefined ? name : []))).toEqual(removed);
});

test("a fetch that is given for a fixed directory is a problem", () => {
  expect(spec({}, { cwd: "/here", fetch: "get" }).problem).toContain("fetch needs $RELEASE");
});

test("COMMIT is the commit of the version, and a fetch that uses it needs one", () => {
  const commit = "a".repeat(40);
  expect(specOf(numbered(2, { commit }), WEB).variables["COMMIT"]).toBe(commit);
  expect(specOf(numbered(2, { commit, variables: { COMMIT: "own" } }), WEB).variables["COMMIT"]).toBe(commit);
  const role = { ...WEB, overrides: { cwd: "/srv/$RELEASE", fetch: "get $COMMIT" } };
  expect(specOf(numbered(2), role).problem).toContain("the commit of the release is unknown");
  expect(specOf(numbered(2, { commit }), role).problem).toBeUndefined();
});

test("the default check is any HTTP reply, with or without a strategy", () => {
  const checkOf = (web: Partial<ProcessSettings>) =>
    specOf({ ...NO_VERSION, settings: { processes: { web: { command: "a", ...web } } } }, WEB).program.check.type;
  const all = [{}, { check: "/up" }, { checkCommand: "ping" }, { protocol: "none" }, { strategy: "rolling" }] as const;
  expect(all.map(checkOf)).toEqual(["reply", "http", "command", "none", "reply"]);
  expect(specOf(NO_VERSION, { ...WEB, overrides: { command: "a" } }).program.check.type).toBe("reply");
});
