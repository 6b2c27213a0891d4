import { expect, test } from "vitest";
import { assertReportable, configReports, parseRollout, parseTrial, reportsMeta } from "./rollout.ts";

test.each([
  undefined,
  "",
  "{",
  "null",
  "[]",
  '{"id":"1","value":"v","startIds":[]}',
  '{"id":1,"startIds":[]}',
  '{"id":1,"value":"v","startIds":[1]}',
])("the value %j is no trial, no rollout, and no report", (text) => {
  const reports = configReports({ "dister.config.1": text! });
  expect([parseTrial(text), parseRollout(text, "shop"), reports]).toEqual([undefined, undefined, []]);
});

test("a report of the longest key fits into meta with any reason", () => {
  const key = "k".repeat(512);
  const meta = reportsMeta([{ key, startId: "s".repeat(100), refused: { trial: 1, reason: "\n".repeat(5_000) } }]);
  expect(meta["dister.config.1"]!.length).toBeLessThanOrEqual(1_024);
  expect(configReports({ ...meta, other: "{}" })).toMatchObject([{ key, refused: { trial: 1 } }]);
  assertReportable(key);
  expect(() => assertReportable(`${key}k`)).toThrow("got 513 characters");
});
