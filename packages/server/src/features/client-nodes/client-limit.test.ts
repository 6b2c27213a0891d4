import { expect, test } from "vitest";
import { assertRoomForMachine, clientLimitProblems } from "./client-limit.ts";

const hostWith = (count: number) => ({ clientNodes: () => ({ count, max: 5_000 }) });

test.each([
  [1_000, 3_999, []],
  [1_000, 4_000, ["The cluster has 4000 machines, and the server accepts at most 5000"]],
  [4_000, 0, ["The cluster has 4000 machines, and the server accepts at most 5000"]],
])("a server for 5,000 client nodes warns from 80 %%: %i connected, %i with a lease", (count, leased, titles) => {
  expect(clientLimitProblems(hostWith(count), leased).map(({ title }) => title)).toEqual(titles);
});

test("a server refuses a new machine by the size of the fleet, although few machines are connected to it", () => {
  expect(() => assertRoomForMachine(hostWith(1), 4_999)).not.toThrow();
  expect(() => assertRoomForMachine(hostWith(1), 5_000)).toThrow(/limit of 5000 machines/);
});
