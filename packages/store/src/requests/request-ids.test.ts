import { parseRequestId } from "@dister/model";
import { LIMITS } from "@dister/types";
import { beforeEach, expect, test } from "vitest";
import { RequestIds } from "./request-ids.ts";

let requests: RequestIds;
beforeEach(() => {
  requests = new RequestIds();
});

const known = (id: string) => requests.outcome(parseRequestId(id))?.logId;
function add(id: string, timeMs = 0, logId = 1) {
  requests.assertAcceptable(parseRequestId(id));
  requests.add(parseRequestId(id), { logId, changed: 1 }, { timeMs });
}

test("outcomes below the lowest open number are forgotten, and their numbers are refused", () => {
  for (const id of ["s~1~1", "s~2~1", "s~3~1", "s~4~3"]) add(id);
  expect(["s~1~1", "s~2~1", "s~3~1", "s~4~3"].map(known)).toEqual([undefined, undefined, 1, 1]);
  expect(() => add("s~2~1")).toThrow("expected a number from 3 on");
  add(`s~${1e14}~${1e14}`);
  expect(known("s~4~3")).toBeUndefined();
});

test("a session with too many open numbers is refused until it confirms some", () => {
  const last = LIMITS.requestsOpenMax;
  add("s~1~1");
  expect(() => add(`s~${last + 1}~1`)).toThrow("limit of 4000");
  add(`s~${last + 1}~2`);
});

test("ids without a number are refused beyond their limit, and numbered ones are not", () => {
  for (let at = 0; at < LIMITS.requestIdsMax; at++) add(`plain${at}`);
  expect(() => add("another")).toThrow("limit of 250000");
  add("s~1~1");
  expect(known("plain0")).toBe(1);
  requests.expire(LIMITS.requestIdRetentionMs + 1_000);
  add("another", LIMITS.requestIdRetentionMs + 1_000);
});

test("too many sessions displace those of the oldest second, also after a restart", () => {
  add("oldest~1~1", 999);
  const count = LIMITS.requestSessionsMax;
  for (let at = 0; at < count; at++) add(`s${at}~1~1`, 1_000);
  add("newest~1~1", 2_000);
  const restored = new RequestIds();
  for (const id of ["newest", "oldest"]) {
    restored.restore({
      id,
      timeMs: id === "oldest" ? 999 : 2_000,
      openFrom: 1,
      outcomes: new Map([[1, { logId: 1, changed: 1 }]]),
    });
  }
  for (let at = 0; at < count; at++)
    restored.restore({ id: `s${at}`, timeMs: 1_000, openFrom: 1, outcomes: new Map() });
  restored.startAt(2_000);
  for (const one of [requests, restored]) {
    expect(one.size).toBe(count + 2);
    one.expire(2_000);
    expect(Array.from(one.frozen(), ({ id }) => id)).toEqual(["newest"]);
  }
});

test.each([
  ["digest", () => [...requests.frozen()][0]!],
  ["checkpoint", () => [...requests.takeChanges()][0]![1]!],
])("a session that a %s reads is not changed by later requests", (_reader, take) => {
  add("s~1~1", 0);
  const saved = take();
  add("s~2~2", 60_000, 2);
  expect([saved.timeMs, saved.openFrom, [...saved.outcomes.keys()]]).toEqual([0, 1, [1]]);
  expect([known("s~1~1"), known("s~2~2")]).toEqual([undefined, 2]);
  requests.expire(LIMITS.requestIdRetentionMs + 1_000);
  expect(known("s~2~2")).toBe(2);
});
