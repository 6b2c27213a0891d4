import { expect, test } from "vitest";
import { type ProcessReport, parseReport, reportKey } from "./process-report.ts";
import { isRolloutKey } from "./rollout.ts";

const at = "2026-12-01T12:00:00.000Z";
const FULL: Required<ProcessReport> = {
  ...{ number: 1, state: "failing", pid: 7, version: "v7", folder: "/srv", startedAt: at, output: "503" },
  ...{ role: "canary", release: "v18", restarts: 2, lastEnd: { reason: "exited with code 1", at } },
};
const parsed = (process: unknown) => parseReport(JSON.stringify({ processes: [process] }));

test("a report keeps its known fields, and drops others", () => {
  expect(parsed({ ...FULL, later: 1, lastEnd: { ...FULL.lastEnd, later: 1 } })).toEqual({ processes: [FULL] });
});

test.each(Object.keys(FULL))("a report is invalid if %s has another type", (field) => {
  for (const value of [{ toString: 0 }, [], null, true]) expect(parsed({ ...FULL, [field]: value })).toBeUndefined();
});

test("a malformed part about a trial is dropped", () => {
  const good = { id: 7, previewPort: 80, output: ["a line"] };
  const changes = [
    {},
    { id: "7" },
    { previewPort: "$(id)" },
    { output: [{}] },
    { output: ["x".repeat(301)] },
    { comparison: {} },
  ];
  const texts = changes.map((change) => JSON.stringify({ processes: [], trial: { ...good, ...change } }));
  expect(texts.flatMap((text) => parseReport(text)!.trial ?? [])).toEqual([good]);
});

test("other values of the key are no report", () => {
  const texts = [undefined, "", "null", "[]", '{"processes":{}}', '{"processes":[null]}', new Uint8Array(1)];
  expect(texts.flatMap((text) => parseReport(text) ?? [])).toEqual([]);
  expect(parsed({ ...FULL, startedAt: "yesterday" })).toBeUndefined();
});

test("a report is not part of the configuration of its service", () => {
  expect([reportKey("shop", "vm1"), "shop/reports/vm1"].map(isRolloutKey)).toEqual([true, false]);
});
