import { expect, test } from "vitest";
import { ProgramConfigs } from "./program-configs.ts";

const [key, first, second] = ["shop/flags", {}, {}];

/** Two processes, of which only the first uses the trial 7. */
function halfway() {
  const time = { ms: 0 };
  const configs = new ProgramConfigs({ nowMs: () => time.ms });
  configs.update(first, { key, trial: 7 });
  configs.update(second, { key, version: 1 });
  return { configs, time };
}

test("a trial counts only when all processes use it", () => {
  const { configs } = halfway();
  expect(configs.reports).toEqual([{ key }]);
  configs.update(second, { key, trial: 7 });
  expect(configs.reports).toEqual([{ key, trial: 7 }]);
});

test("the refusal of one process refuses the trial", () => {
  const { configs } = halfway();
  const refused = { trial: 7, reason: "too large" };
  configs.update(second, { key, version: 1, refused });
  expect(configs.reports).toEqual([{ key, refused }]);
});

test("a crash refuses the trial although the connection has closed first, and is forgotten later", () => {
  const { configs, time } = halfway();
  configs.update(first, undefined);
  configs.fail({ reason: "crashed" });
  expect(configs.reports).toEqual([{ key, version: 1, refused: { trial: 7, reason: "crashed" } }]);
  time.ms = 60_000;
  expect([configs.reports, configs.trial]).toEqual([[{ key, version: 1 }], undefined]);
});

test("a crash after the end of a trial refuses nothing", () => {
  const { configs } = halfway();
  configs.update(first, { key, version: 1 });
  configs.fail({ reason: "crashed" });
  expect(configs.reports).toEqual([{ key, version: 1 }]);
});

test("the number of keys is limited", () => {
  const { configs } = halfway();
  for (let trial = 1; trial < 100; trial++) configs.update({}, { key: `key${trial}`, trial });
  expect(configs.reports).toHaveLength(32);
});
