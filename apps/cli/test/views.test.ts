import { connect } from "@dister/client";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { explainBalance } from "../src/service/balance.ts";
import { ChecksTable } from "../src/service/checks-table.ts";
import { type View, viewSignature } from "../src/terminal/view.ts";
import { FakeApi } from "./fake-api.ts";

let api: FakeApi;
beforeEach(async () => {
  api = await FakeApi.start();
});
afterEach(() => api.close());

/** Whether a watch reports the second of two replies as a change. */
async function differ(call: string, load: () => Promise<View>, replies: readonly [unknown, unknown]): Promise<boolean> {
  const signatures: string[] = [];
  for (const reply of replies) {
    api.on(call, reply);
    signatures.push(viewSignature(await load()));
  }
  return signatures[0] !== signatures[1];
}

describe("a watch detects a change", () => {
  const candidate = { id: "a", host: "h", port: 1, weight: 100, effectiveWeight: 50.004, excluded: null, chosen: 1 };
  const explanation = (more: object, draws = ["drew 1"]) => ({
    ...{ policy: "priority", chosen: [{}], totalWeight: 50, draws },
    candidates: [{ ...candidate, summary: "eligible; chosen", ...more }],
  });

  test.each([
    ["the chosen instance", { chosen: null, summary: "eligible" }, false],
    ["a weight that is equal after rounding", { effectiveWeight: 50.001 }, false],
    ["a weight", { effectiveWeight: 60 }, true],
    ["the reason for an exclusion", { excluded: "draining" }, true],
    ["another address", { port: 2 }, true],
  ])("in balance --explain: %s", async (_what, more, change) => {
    const client = connect({ transport: "http", urls: api.url });
    const load = (): Promise<View> => explainBalance(client, "web", {});
    const replies = [explanation({}), explanation(more, ["drew 2"])] as const;
    expect(await differ("GET /balance", load, replies)).toBe(change);
  });

  const observer = { node: "AA", state: "passing", output: "connected", latencyMs: 1, checks: 5 };
  const checks = (more: object, isProtected = false) => ({
    ...{ name: "web", type: "tcp", protected: isProtected },
    instances: [{ id: "a", state: "passing", status: 1, retained: false, observers: [{ ...observer, ...more }] }],
  });

  test.each([
    ["latency and count", checks({ latencyMs: 2, checks: 6 }), false],
    ["the result of an observer", checks({ state: "critical" }), true],
    ["its output", checks({ output: "connect ECONNREFUSED" }), true],
    ["another observer", checks({ node: "BB" }), true],
    ["the protection", checks({}, true), true],
  ])("in service checks: %s", async (_what, answer, change) => {
    api.on("GET /node", []);
    const table = new ChecksTable(connect({ transport: "http", urls: api.url }));
    const load = (): Promise<View> => table.load("web");
    expect(await differ("GET /service/checks", load, [checks({}), answer])).toBe(change);
  });

  test("the names of members are requested only for unknown observers", async () => {
    api.on("GET /node", [{ id: "AA", name: "alpha" }]).on("GET /service/checks", checks({}));
    const table = new ChecksTable(connect({ transport: "http", urls: api.url }));
    for (let i = 0; i < 3; i++) await table.load("web");
    expect(api.requests.filter(({ url }) => url === "/node")).toHaveLength(1);
    api.on("GET /node", [{ id: "BB", name: "beta" }]).on("GET /service/checks", checks({ node: "BB" }));
    expect((await table.load("web")).rows[0]!.cells[3]).toBe("beta");
  });
});
