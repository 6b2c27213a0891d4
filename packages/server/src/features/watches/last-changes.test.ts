import type { ChangeEvent, LogId } from "@dister/types";
import { expect, it } from "vitest";
import { LastChanges } from "./last-changes.ts";

/** A record that begins at the log id 10. */
function record() {
  const listeners = { change: (_event: ChangeEvent): void => undefined, reset: (_logId: LogId): void => undefined };
  const listen =
    <Name extends keyof typeof listeners>(name: Name) =>
    (listener: (typeof listeners)[Name]) => {
      listeners[name] = listener;
      return () => undefined;
    };
  const changes = new LastChanges({ appliedLogId: () => 10, onChange: listen("change"), onReset: listen("reset") });
  const isUnchanged = (name: string, from: LogId) => changes.isUnchanged({ type: "service", name }, from);
  return { ...listeners, changes, isUnchanged };
}

const changeOf = (name: string, logId: LogId): ChangeEvent => {
  return { type: "service", logId, name, service: null, previous: null, instances: [] };
};

it("a service is unchanged from its last change on, and a quiet one from the start of the record", () => {
  const { change, isUnchanged } = record();
  change(changeOf("Web", 20));
  expect([isUnchanged("Web", 19), isUnchanged("Web", 20)]).toEqual([false, true]);
  expect([isUnchanged("db", 9), isUnchanged("db", 10)]).toEqual([false, true]);
});

it("knows nothing about the watches of keys, and of all services", () => {
  const { changes } = record();
  expect(changes.isUnchanged({ type: "key", name: "a" }, 10)).toBe(false);
  expect(changes.isUnchanged({ type: "services" }, 10)).toBe(false);
});

it.each<[string, (from: ReturnType<typeof record>) => void]>([
  ["a snapshot", ({ reset }) => reset(30)],
  ["a gap", ({ change }) => change({ type: "gap", logId: 30, of: "service", ranges: [["a", "z"]] })],
  [
    "too many names",
    ({ change }) => {
      for (let at = 0; at <= 15_000; at++) change(changeOf(`s${at}`, 30));
    },
  ],
])("after %s, any service may have changed", (_, forget) => {
  const changes = record();
  changes.change(changeOf("web", 20));
  forget(changes);
  for (const name of ["web", "db"])
    expect([changes.isUnchanged(name, 29), changes.isUnchanged(name, 30)]).toEqual([false, true]);
});
