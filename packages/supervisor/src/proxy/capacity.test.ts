import { ManualClock } from "@dister/testing";
import { expect, test } from "vitest";
import {
  CALLER_IDLE_MS,
  CAPACITY,
  Capacity,
  type ConnectionRecord,
  type ConnectionState,
  capacityFor,
  type Phase,
} from "./capacity.ts";

function setUp(connectionCount: number, heldBytes = 100_000) {
  const clock = new ManualClock();
  const limits = { connectionCount, heldBytes };
  const evicted: string[] = [];
  const logged: string[] = [];
  /** The system is full while more connections are open than this. */
  const system = { countMax: Number.POSITIVE_INFINITY };
  const capacity: Capacity = new Capacity(clock, {
    limits: () => limits,
    isSystemFull: () => capacity.count > system.countMax,
    log: (line) => logged.push(line),
  });
  const update = (record: ConnectionRecord, state: Partial<ConnectionState> = {}) =>
    capacity.update(record, { phase: record.phase, heldBytes: 0, isBlocked: false, hasTimeLimit: false, ...state });
  const open = (name: string, phase: Phase = "idle", state: Partial<ConnectionState> = {}) => {
    const record = capacity.admit((cause) => evicted.push(cause === "timeout" ? `${name} late` : name));
    update(record, { phase, ...state });
    return record;
  };
  const openBlocked = (names: string) => Array.from(names, (name) => open(name, "reply", { isBlocked: true }));
  return { clock, capacity, limits, system, evicted, logged, open, openBlocked, update };
}

const ORDER = ["idle", "request", "unanswered", "reply", "lasting"] as const;

test.for(["connectionCount", "heldBytes"] as const)(
  "at the limit %s, connections go by phase, and the oldest first",
  (limit) => {
    const { open, evicted, limits } = setUp(100);
    for (const age of ["old", "young"])
      for (const phase of ORDER.toReversed()) open(`${age} ${phase}`, phase, { heldBytes: 10 });
    limits[limit] = 1;
    open("new");
    expect(evicted).toEqual(ORDER.flatMap((phase) => [`old ${phase}`, `young ${phase}`]));
  },
);

test.for(ORDER.slice(0, -1))("a flood in the phase %s displaces only itself, and is logged in one line", (flood) => {
  const { open, evicted, logged, clock } = setUp(256);
  for (const phase of ORDER.filter((one) => one !== flood)) for (const name of "abcde") open(name, phase);
  for (let count = 0; count < 300; count++) open("flood", flood);
  clock.advance(2_000);
  expect(evicted).toEqual(Array(64).fill("flood"));
  expect(logged).toEqual([expect.stringMatching(/closed 64 of the .* limit of 256 connections/)]);
});

test("a burst of new connections gets a second for its requests, and up to a quarter of the limit", () => {
  const { open, evicted, clock } = setUp(100);
  for (let count = 0; count < 100; count++) open("trickling", "request");
  const connect = () => open("new", "idle", { hasTimeLimit: true });
  for (let count = 0; count < 26; count++) connect();
  expect(evicted.splice(0)).toEqual([...Array(25).fill("trickling"), "new"]);
  clock.advance(1_000);
  for (let count = 0; count < 10; count++) open("trickling", "request");
  expect(evicted).toEqual(Array(10).fill("new"));
});

test("a body that trickles in does not become younger", () => {
  const { open, evicted, capacity, update } = setUp(2);
  const trickling = open("trickling", "request");
  open("later", "request");
  capacity.progress(trickling);
  update(trickling);
  open("new");
  expect(evicted).toEqual(["trickling"]);
});

test("when the buffers are full, the oldest bytes go, and an evicted connection holds nothing any more", () => {
  const { open, evicted, capacity, update } = setUp(100);
  const much = { heldBytes: 40_000 };
  open("request", "unanswered", { heldBytes: 500 });
  expect(capacity.isTight).toBe(false);
  const flowing = open("flowing", "reply", much);
  const stuck = open("stuck", "reply", much);
  update(flowing);
  update(flowing, much);
  open("new", "reply", much);
  update(stuck, much);
  expect([evicted, capacity.count, capacity.isTight]).toEqual([["stuck"], 3, true]);
});

test("when the system is full, the longest blocked connections go until it has room", () => {
  const { open, openBlocked, evicted, logged, update, system, clock } = setUp(100);
  open("idle");
  const [flowing, stuck] = openBlocked("abcdefghijkl");
  update(flowing!);
  for (const record of [flowing!, stuck!]) update(record, { isBlocked: true });
  system.countMax = 12;
  openBlocked("m");
  expect(evicted).toEqual(["b", "c"]);
  clock.advance(1_000);
  expect(logged).toEqual([expect.stringMatching(/2 of the replies.*tcp_mem/)]);
});

test("if the system fills later and stays full, the eight newest blocked connections stay", () => {
  const { openBlocked, evicted, capacity, clock, system } = setUp(100);
  capacity.release(openBlocked("abcdefghijk").at(-1)!);
  system.countMax = 0;
  clock.advance(1_000);
  expect(evicted).toEqual(["a", "b"]);
});

test("a time limit begins again with progress, and its end is logged unless the connection is idle", () => {
  const { open, evicted, logged, clock, capacity } = setUp(10);
  open("idle", "idle", { hasTimeLimit: true });
  const unlimited = open("unlimited", "reply");
  const moving = open("moving", "reply", { hasTimeLimit: true });
  clock.advance(5_000);
  for (const record of [unlimited, moving]) capacity.progress(record);
  clock.advance(CALLER_IDLE_MS - 1);
  expect(evicted).toEqual(["idle late"]);
  clock.advance(10 * CALLER_IDLE_MS);
  capacity.release(unlimited);
  expect([evicted, clock.pending]).toEqual([["idle late", "moving late"], 0]);
  expect(logged).toEqual([expect.stringMatching(/1 of the replies.*--trust-proxy/)]);
});

test("the connections need at most two descriptors each, and leave a reserve", () => {
  const counts = [256, 1_024, 8_192, 524_288].map((files) => capacityFor(files).connectionCount);
  expect(counts).toEqual([64, 256, 3_072, CAPACITY.connectionCount]);
});
