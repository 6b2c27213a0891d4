import type { KvRecord, Lease } from "@dister/types";
import { expect, test } from "vitest";
import { sessionIdOf } from "../base/session-id.ts";
import { isForElection } from "./elections.ts";
import { type KvOperation, KvPlan } from "./kv-plan.ts";

const LEASE: Lease = { id: 10_001, ttlMs: 0 };
const INDEX = 5;
const STORED = { createIndex: INDEX, modifyIndex: INDEX, version: 1 };
const RECORDS: readonly KvRecord[] = [
  { key: "held", value: "me", lease: LEASE.id, lockIndex: 1, ...STORED },
  { key: "released", value: "former", lockIndex: 1, ...STORED },
  { key: "expiring", value: "brief", lease: LEASE.id, ...STORED },
  { key: "plain", value: "v", ...STORED },
];
const STATE = {
  kv: (key: string) => RECORDS.find((record) => record.key === key),
  kvPage: () => [],
  lease: () => LEASE,
};

function step(verb: KvOperation["verb"], key: string, more: Partial<KvOperation> = {}): KvOperation {
  return { verb, key, value: Buffer.from("vv"), flags: "0", index: INDEX, session: sessionIdOf(LEASE.id), ...more };
}

function decide(operations: readonly KvOperation[]): boolean {
  const plan = new KvPlan(STATE, operations);
  expect(plan.errors).toEqual([]);
  expect(plan.writes).not.toEqual([]);
  return isForElection(STATE, plan);
}

const ELECTIONS: Record<string, KvOperation[]> = {
  "a key that a session acquires": [step("lock", "new", { value: Buffer.alloc(8_192, "x") })],
  "a release with a longer value": [step("unlock", "held", { value: Buffer.from("free") })],
  "the list of a new semaphore": [step("cas", "new", { index: 0, flags: "16210313421097356768" })],
  "a check-and-set of a small key": [step("cas", "plain")],
  "a key that is named after the holder of a lock": [step("check-session", "held"), step("set", "new/me")],
  "a deletion beside an acquired key": [step("lock", "new"), step("delete", "plain")],
};

const DATA: Record<string, KvOperation[]> = {
  "a new key": [step("set", "new")],
  "a longer value": [step("set", "plain")],
  "a check-and-set of a new key": [step("cas", "new", { index: 0 })],
  "a key beside an acquired key": [step("lock", "l"), step("set", "new")],
  "a key under the guard of a lock": [step("check-session", "held"), step("set", "new")],
  "a key that is named after a holder, without its guard": [step("set", "new/me")],
  "a key that is named after a value without a lock": [step("check-index", "plain"), step("set", "new/v")],
  "a key that is named after a former holder": [step("check-index", "released"), step("set", "new/former")],
  "a key that is named after a value with a TTL": [step("check-index", "expiring"), step("set", "new/brief")],
  "a large key that a session acquires": [step("lock", "new", { value: Buffer.alloc(8_193, "x") })],
};

test.each(Object.entries(ELECTIONS))("%s belongs to an election", (_what, operations) => {
  expect(decide(operations)).toBe(true);
});

test.each(Object.entries(DATA))("%s is data", (_what, operations) => {
  expect(decide(operations)).toBe(false);
});
