import { expect, test } from "vitest";
import { parseRecord, recordText } from "./stored-names.ts";

test.each<[object, object]>([
  [{ settings: { bake: "rollback", responseTimeout: 5 } }, { settings: { probation: "undo", replyTimeout: 5 } }],
  [{ bake: { mode: "rollback", notify: "alert" } }, { probation: { mode: "undo", notify: "alert" } }],
  [{ problems: [{ type: "drift", text: "drift" }] }, { problems: [{ type: "disagreement", text: "drift" }] }],
  [{ processes: [{ directory: "/srv" }] }, { processes: [{ folder: "/srv" }] }],
  [
    { isRolledBack: true, current: { isAutoRollback: true } },
    { isUndone: true, current: { isRejection: true } },
  ],
])("%j is stored as 0.3.0 stores it", (record, stored) => {
  expect(recordText(record)).toBe(JSON.stringify(stored));
  expect(parseRecord((value) => value, JSON.stringify(stored))).toEqual(record);
});

test("the names and values of a user are stored as they are", () => {
  const names = { alerts: 1, alarms: 2, mode: "rollback" };
  const record = {
    kind: "rollback",
    type: "alert",
    release: "undo",
    variables: names,
    processes: names,
    counts: names,
  };
  expect(recordText(record)).toBe(JSON.stringify(record));
  expect(parseRecord((value) => value, JSON.stringify(record))).toEqual(record);
});
