import { expect, it } from "vitest";
import { type FleetReturn, fleetReturnReason } from "./fleet-return.ts";

const RESTARTED: FleetReturn = { isSameTerm: true, sinceStartMs: 2_000, connectedCount: 30, clientCount: 1_000 };

it("a restarted server is not ready while its client nodes return", () => {
  expect(fleetReturnReason(RESTARTED)).toBe("30 of 1000 client nodes have connected again");
  expect(fleetReturnReason({ ...RESTARTED, connectedCount: 899, sinceStartMs: 59_999 })).toBeDefined();
});

it.each<[string, Partial<FleetReturn>]>([
  ["nine tenths are back", { connectedCount: 900 }],
  ["the longest rest of a client node is over", { sinceStartMs: 60_000 }],
  ["there was an election, as after an outage", { isSameTerm: false }],
  ["the cluster has no client nodes", { sinceStartMs: 0, connectedCount: 0, clientCount: 0 }],
])("it is ready when %s", (_, change) => {
  expect(fleetReturnReason({ ...RESTARTED, ...change })).toBeUndefined();
});
