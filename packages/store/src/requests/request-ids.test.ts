import { parseRequestId } from "@dister/model/access";
import { LIMITS } from "@dister/types";
import { beforeEach, expect, test } from "vitest";
import { Ledger } from "../core/ledger.ts";
import { RequestIds } from "./request-ids.ts";

let requests: RequestIds;
beforeEach(() => {
  requests = new RequestIds(new Ledger());
});

const known = (id: string) => requests.outcome(parseRequestId(id))?.logId;
function add(id: string, timeMs = 0, logId = 1) {
  requests.assertAcceptable(parseRequestId(id));
  requests.assertRoom(parseRequestId(id), undefined, false);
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

test("ids without a number are refused beyond their limit, and numbered ones are not", { tags: "slow" }, () => {
  const fill = () => {
    for (let at = 0; at < 300_000; at++) add(`plain${at}`);
  };
  expect(fill).toThrow(`limit of ${LIMITS.requestBytesMax}`);
  expect(requests.size).toBeGreaterThan(250_000);
  add("s~1~1");
  expect(known("plain0")).toBe(1);
  requests.expire(LIMITS.requestIdRetentionMs + 1_000);
  add("another", LIMITS.requestIdRetentionMs + 1_000);
});

test("too many sessions displace those of the oldest second, also after a restart", { tags: "slow" }, () => {
  add("oldest~1~1", 999);
  for (let at = 0; at < 300_000; at++) add(`s${at}~1~1`, 1_000);
  const restored = new RequestIds(new Ledger());
  for (const session of [...requests.frozen()].reverse()) restored.restore(session);
  restored.startAt(2_000);
  for (requests of [requests, restored]) {
    for (let at = 0; at < 100_000; at++) add(`newest${at}~1~1`, 2_000);
    expect([known("oldest~1~1"), requests.size]).toEqual([undefined, 100_000]);
  }
});

test.each([
  ["the reserve of an owner ends", "shop", true, LIMITS.ownerRequestBytesMax],
  ["writes without an owner end", undefined, false, LIMITS.requestBytesMax],
])("%s before a recent outcome is lost", (_name, owner, canUseReserve, limit) => {
  const record = { key: "k", value: "x".repeat(10_000), version: 1, createIndex: 1, modifyIndex: 1 };
  const fill = () => {
    for (let at = 0; at < 20_000; at++) {
      requests.makeRoom(parseRequestId(`s${at}~1~1`), owner, canUseReserve);
      requests.add(parseRequestId(`s${at}~1~1`), { logId: 1, changed: 1, records: [record] }, { timeMs: 0, owner });
    }
  };
  expect(fill).toThrow(String(limit));
  expect(known("s0~1~1")).toBe(1);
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
