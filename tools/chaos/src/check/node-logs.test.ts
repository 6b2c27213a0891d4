import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { logViolations, readNodeLogs } from "./node-logs.ts";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "dister-logs-"));
});
afterEach(() => rmSync(directory, { recursive: true }));

function logs(...texts: string[]): { name: string; logPath: string }[] {
  return texts.map((text, i) => {
    const logPath = join(directory, `${i}.log`);
    writeFileSync(logPath, text);
    return { name: `node${i + 1}`, logPath };
  });
}
const elected = (self: boolean, term: number): string =>
  `${JSON.stringify({ level: "info", self, term, msg: "leader elected" })}\n`;

describe("logViolations", () => {
  it("logs with one leader per term have no violation, even if its election is logged twice", () => {
    const findings = readNodeLogs(logs(elected(true, 1) + elected(true, 1), elected(true, 2) + elected(false, 1)));
    expect(findings.leaders.size).toBe(2);
    expect(logViolations(findings)).toEqual([]);
  });

  it("two leaders in one term are a violation", () => {
    const findings = readNodeLogs(logs(elected(true, 3), elected(true, 3)));
    expect(logViolations(findings)).toEqual(["term 3 has the leaders node1 and node2"]);
  });

  it("a violated invariant is a violation, even in an incomplete line", () => {
    expect(logViolations(readNodeLogs(logs('{"level":"error","msg":"invariant broken: x"')))).toHaveLength(1);
  });

  it("errors are counted, invalid lines are ignored", () => {
    const error = `${JSON.stringify({ level: "error", msg: "store stopped" })}\n`;
    const failed = `${JSON.stringify({ level: "error", msg: "request failed", error: { message: "no socket" } })}\n`;
    const { errors } = readNodeLogs(logs(`${error}${error}{"level":"er`, failed));
    expect([...errors]).toEqual([
      ["store stopped", 2],
      ["request failed: no socket", 1],
    ]);
  });
});
