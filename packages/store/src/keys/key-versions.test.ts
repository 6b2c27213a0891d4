import { type KeyVersion, LIMITS } from "@dister/types";
import { expect, test } from "vitest";
import { Ledger } from "../core/ledger.ts";
import { KeyVersions, type SavedVersion } from "./key-versions.ts";

const version = (key: string, untilIndex: number, value = ""): KeyVersion => ({
  key,
  value,
  createIndex: 1,
  modifyIndex: 1,
  version: 1,
  untilIndex,
  untilMs: 0,
});
const add = (versions: KeyVersions, one: KeyVersion): void => versions.add(one, one.untilIndex, one.untilMs);
const flat = ({ record, untilIndex, untilMs }: SavedVersion): KeyVersion => ({ ...record, untilIndex, untilMs });
const changesOf = (versions: KeyVersions) =>
  new Map(Array.from(versions.rows.takeChanges(), ([key, list]) => [key, list?.map(flat)]));
const countOf = (versions: KeyVersions, key: string): number => versions.of(key).length;

test("a key that is written often displaces its own versions, not those of others", () => {
  const versions = new KeyVersions(new Ledger());
  add(versions, version("config", 1));
  for (let index = 2; index < 100_000; index++) add(versions, version("counter", index));
  expect([countOf(versions, "config"), countOf(versions, "counter")]).toEqual([1, LIMITS.keyVersionsMax]);
});

test("beyond the limits of all keys, the oldest entries are forgotten first, also after a restart", () => {
  const live = new KeyVersions(new Ledger());
  for (let index = 1; index <= LIMITS.versionsMax; index++) add(live, version(`k${index % 5_000}`, index));
  const restored = new KeyVersions(new Ledger());
  for (const row of [...live.rows.frozen()].reverse()) restored.restore(row);
  restored.restored(() => false);
  for (const versions of [live, restored]) {
    versions.rows.takeChanges();
    add(versions, version("new", LIMITS.versionsMax + 1));
    expect(new Set(changesOf(versions).keys())).toEqual(new Set(["k1", "new"]));
    expect(versions.of("k1").map(({ untilIndex }) => untilIndex)).toEqual([5_001]);
  }
});

test("a database is notified only of removed versions that it has", () => {
  const versions = new KeyVersions(new Ledger());
  const changes = () => changesOf(versions);
  add(versions, version("stored", 1));
  expect(changes()).toEqual(new Map([["stored", [version("stored", 1)]]]));
  for (let index = 2; index <= LIMITS.versionsMax + 3; index++) add(versions, version(`k${index}`, index));
  const changed = changes();
  expect([changed.size, changed.has("stored"), changed.get("stored")]).toEqual([
    LIMITS.versionsMax + 1,
    true,
    undefined,
  ]);
  expect([changed.has("k2"), changed.has("k3"), changed.has("k4")]).toEqual([false, false, true]);
  add(versions, version("k4", LIMITS.versionsMax + 4));
  add(versions, version("k4", LIMITS.versionsMax + 5));
  expect(changes().get("k4")).toHaveLength(2);
});

test("a checkpoint reads the versions of its start, even if all of them are displaced meanwhile", () => {
  const versions = new KeyVersions(new Ledger());
  const first = [version("a", 1, "one"), version("a", 2, "two"), version("b", 3, "three")];
  for (const one of first) add(versions, one);
  const changes = versions.rows.takeChanges();
  for (let index = 4; index <= 2 * LIMITS.versionsMax; index++) add(versions, version(`k${index}`, index, "other"));
  expect([...changes].flatMap(([, list]) => list!.map(flat))).toEqual(first);
});

test("large values are limited by their size", () => {
  const versions = new KeyVersions(new Ledger());
  const half = "x".repeat(LIMITS.keyVersionsBytesMax / 2);
  for (let index = 1; index <= 5; index++) add(versions, version("large", index, half));
  expect(countOf(versions, "large")).toBe(1);
  for (let index = 6; index <= 100; index++) add(versions, version(`k${index}`, index, half));
  expect(countOf(versions, "large")).toBe(0);
  expect(versions.rows.size).toBe(31);
});
