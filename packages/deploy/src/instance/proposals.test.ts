import { expect, test } from "vitest";
import { NO_VERSION } from "../records/version.ts";
import type { Overrides, ProcessSettings } from "../settings/settings.ts";
import { likelyProtocol, proposalOf } from "./proposals.ts";

function proposal(web: Partial<ProcessSettings>, overrides: Overrides = {}) {
  const settings = { cwd: "/srv/$RELEASE", fetch: "get", processes: { web: { command: ["server"], ...web } } };
  const version = { ...NO_VERSION, runId: "id", release: "v1", settings };
  return proposalOf(version, { type: "web", overrides }, [{ version, cwd: settings.cwd, folder: "/srv/saved" }]);
}

test("the defaults are those that the help names", () => {
  expect(proposal({}).program).toEqual({
    command: ["server"],
    cwd: "/srv/$RELEASE",
    count: 1,
    isExclusive: false,
    port: "free",
    extraPorts: [],
    check: { type: "tcp" },
    checkIntervalMs: 1_000,
    checkTimeoutMs: 5_000,
    startTimeoutMs: 60_000,
    hangTimeoutMs: 30_000,
    drainTimeoutMs: 30_000,
    stopSignal: "SIGTERM",
    stopTimeoutMs: 30_000,
    releases: { fetch: "get", fetchTimeoutMs: 600_000, keepCount: 5 },
  });
  expect(proposal({ port: 8_000 }).program).toMatchObject({ port: 8_000, isExclusive: true, drainTimeoutMs: 5_000 });
  expect(proposal({ protocol: "none" }).program).toMatchObject({ port: "none", check: { type: "none" } });
});

test.for([
  ["node server.js --port $PORT", "exec node server.js --port $PORT"],
  ["exec node server.js", "exec node server.js"],
  ["cd app && npm start", "cd app && npm start"],
  ["A=1 npm start", "A=1 npm start"],
] as const)("the shell runs the command %j as %j", ([command, script]) => {
  expect(proposal({ command }).program.command.at(-1)).toBe(script);
});

test("an override replaces the stored settings that it would contradict", () => {
  const stored = { check: "/up", checkHeader: ["Host: a"], count: 4 };
  expect(proposal(stored, { checkCommand: "true", exclusive: true, cwd: "/here" })).toMatchObject({
    problem: undefined,
    folder: undefined,
    program: { check: { type: "command" }, count: 1, releases: { fetch: undefined } },
  });
  expect(proposal(stored).folder).toBe("/srv/saved");
  expect(proposal({ exclusive: true }, { count: 2 }).problem).toContain("only one process");
});

test("before any version says so, only web, a typed command, or a fixed address gets a port", () => {
  const roles = [
    { type: "web", overrides: {} },
    { type: "api", overrides: { command: "x" } },
    { type: "mailer", overrides: {} },
  ];
  expect(roles.map((role) => likelyProtocol(role, false))).toEqual(["http", "http", "none"]);
  expect(likelyProtocol(roles[2]!, true)).toBe("http");
});
