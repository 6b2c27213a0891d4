import { expect, test } from "vitest";
import { OUTPUT, PROCESSES } from "./process-report.ts";

const AT = "2024-01-02T03:04:05.000Z";
const LEAST = { number: 1, state: "waiting", restarts: 0 };

test("reported processes keep all their fields, in each state and role", () => {
  const details = { pid: 7, version: "#1", release: "v1", directory: "/srv", startedAt: AT, output: "status 503" };
  const reports = [
    ...["starting", "serving", "failing", "draining", "stopping", "waiting"].map((state) => ({ ...LEAST, state })),
    ...["canary", "standby"].map((role) => ({ ...LEAST, ...details, role, lastEnd: { reason: "exited", at: AT } })),
  ];
  expect(PROCESSES(reports)).toEqual(reports);
});

test.for([{ state: "asleep" }, { startedAt: "soon" }, { lastEnd: { reason: "exited", at: "soon" } }])(
  "a reported process with %j is refused",
  (change) => {
    expect(() => PROCESSES([{ ...LEAST, ...change }])).toThrow();
  },
);

test("reported output has at most 20 lines of 300 characters", () => {
  const most = Array<string>(20).fill("x".repeat(300));
  expect(OUTPUT([...most, "one more"])).toEqual(most);
  expect(() => OUTPUT(["x".repeat(301)])).toThrow();
});
