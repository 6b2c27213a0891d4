import { type ChangeEvent, LIMITS } from "@dister/types";
import { describe, expect, test } from "vitest";
import { ChangeHistory } from "./change-history.ts";

function event(logId: number, key = "a", value = "1"): Extract<ChangeEvent, { type: "kv" }> {
  const record = { key, value, createIndex: 1, modifyIndex: 1, version: 1 };
  return { type: "kv", logId, key, record, previous: null };
}

function startingAt(logId: number): ChangeHistory {
  const history = new ChangeHistory();
  history.clear(logId);
  return history;
}

const idsOf = (history: ChangeHistory, from: number, limit = 100) => {
  const changes = history.since(from, limit);
  return changes.compacted ? `compacted to ${changes.oldestLogId}` : changes.events.map(({ logId }) => logId);
};

describe("the changes after a log id", () => {
  test("changes after a log id are those of later entries, up to the last applied one", () => {
    const history = startingAt(10);
    history.add([event(20), event(30)], 35);
    expect(history.since(10, 100)).toEqual({ compacted: false, events: [event(20), event(30)], throughLogId: 35 });
    expect(history.since(20, 100)).toEqual({ compacted: false, events: [event(30)], throughLogId: 35 });
    expect(history.since(30, 100)).toEqual({ compacted: false, events: [], throughLogId: 35 });
  });

  test("changes from before the history are compacted, never empty", () => {
    const history = startingAt(10);
    expect(idsOf(history, 9)).toBe("compacted to 10");
    expect(idsOf(history, 10)).toEqual([]);
  });

  test("changes after a future log id are empty, and the log id does not decrease", () => {
    const history = startingAt(10);
    expect(history.since(50, 10)).toEqual({ compacted: false, events: [], throughLogId: 50 });
  });

  test("limited changes never split an entry, so that the next request misses nothing", () => {
    const history = startingAt(0);
    history.add([event(10, "a"), event(10, "b"), event(10, "c"), event(20), event(30)], 30);
    expect(history.since(0, 1)).toMatchObject({ throughLogId: 10, events: { length: 3 } });
    expect(history.since(10, 1)).toMatchObject({ throughLogId: 20, events: { length: 1 } });
    expect(history.since(0, 4)).toMatchObject({ throughLogId: 20, events: { length: 4 } });
    expect(history.since(0, 5)).toMatchObject({ throughLogId: 30, events: { length: 5 } });
    history.add([event(40, "a"), event(40, "b")], 40);
    expect(history.since(20, 2)).toMatchObject({ throughLogId: 30, events: { length: 1 } });
  });

  test("changes of other keys are omitted, and the log id moves past them", () => {
    const history = startingAt(0);
    const lease = { type: "lease", logId: 30, id: 1, lease: null } as const;
    history.add([event(10, "a"), event(20, "b"), lease, event(40, "b"), event(50, "a")], 50);
    const changes = history.since(0, 4, (key) => key === "a");
    expect(changes).toEqual({ compacted: false, events: [event(10, "a"), lease], throughLogId: 40 });
  });
});

describe("the history", () => {
  const MEGA = 1_000_000;
  const service = (instance: object | null, previous: object | null) =>
    ({ type: "service", name: "s", instances: [{ id: "a", instance, previous }] }) as const;
  const manyNames = Object.fromEntries(Array.from({ length: MEGA / 80 }, (_, at) => [`m${at}`, ""]));

  test.each<[string, object]>([
    ["text with two bytes per character", event(0, "a", "€".padEnd(MEGA / 2))],
    [
      "the claims of a lock",
      { type: "lock", name: "l", lock: { claims: Array(1_000).fill({ value: "€".padEnd(500) }) } },
    ],
    ["the name of a lease", { type: "lease", lease: { name: "x".repeat(MEGA) } }],
    ["a new instance", service({ meta: { m: "x".repeat(MEGA) } }, null)],
    ["the entries of the meta of a removed instance", service(null, { meta: manyNames })],
  ])("the history counts the memory of %s", (_what, ofMegabyte) => {
    const history = startingAt(0);
    for (let logId = 1; logId <= 40; logId++) history.add([{ ...ofMegabyte, logId } as ChangeEvent], logId);
    const kept = history
      .parts()
      .flat()
      .filter(({ type }) => type !== "gap").length;
    expect(kept * MEGA).toBeLessThanOrEqual(LIMITS.changesRetainedBytesMax);
    expect(kept).toBeGreaterThan(20);
  });

  test("the history returns each change as it was published, also after any number of others", () => {
    const history = startingAt(0);
    const events = Array.from({ length: 3 * LIMITS.changesRetainedMax }, (_, at): ChangeEvent => {
      const put = event(at + 1, `k${at}`, `v${at}`);
      const expiry = { ...put, record: null, previous: put.record, isExpiry: true } as const;
      return at % 7 === 0 ? expiry : put;
    });
    for (let at = 0; at < events.length; at += 6_000) history.add(events.slice(at, at + 6_000), at + 6_000);
    const from = events.length - LIMITS.changesRetainedMax;
    const expected = { compacted: false, events: events.slice(from), throughLogId: events.length };
    expect(history.since(from, events.length)).toEqual(expected);
  });

  test("the history is limited in events and drops complete entries", () => {
    const history = startingAt(0);
    history.add([event(10, "a"), event(10, "b")], 10);
    for (let logId = 11; logId < 11 + LIMITS.changesRetainedMax - 2; logId++) history.add([event(logId)], logId);
    expect(idsOf(history, 0, 3)).toEqual([10, 10, 11]);
    history.add([event(50_000)], 50_000);
    expect(idsOf(history, 0)).toBe("compacted to 10");
    expect(idsOf(history, 10, 2)).toEqual([11, 12]);
    expect(idsOf(history, 10, 100_000)).toHaveLength(LIMITS.changesRetainedMax - 1);
  });

  test("the history is limited in size, so that large values displace more entries than small ones", () => {
    const history = startingAt(0);
    const large = "x".repeat(LIMITS.valueBytesMax);
    for (let logId = 1; logId <= 40; logId++) history.add([event(logId, "a", large)], logId);
    expect(idsOf(history, 0)).toBe("compacted to 9");
    expect(idsOf(history, 9)).toHaveLength(31);
  });
});
