import { ManualClock } from "@dister/testing";
import { expect, test } from "vitest";
import { type Activity, CALLER_IDLE_MS, CAPACITY, Capacity, capacityFor } from "./capacity.ts";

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
  const open = (name: string, activity: Activity = "waiting", bytes = 0) => {
    const slot = capacity.admit((cause) => evicted.push(cause === "timeout" ? `${name} late` : name));
    capacity.progress(slot, activity);
    capacity.hold(slot, bytes);
    return slot;
  };
  const openBlocked = (names: string) =>
    Array.from(names, (name) => {
      const slot = open(name);
      capacity.setBlocked(slot, true);
      return slot;
    });
  return { clock, capacity, limits, system, evicted, logged, open, openBlocked };
}

test.for([
  ["waiting", "working"],
  ["working", "waiting"],
] as const)("a flood of %s connections displaces its own oldest, and spares a %s one", ([flood, other]) => {
  const { open, evicted, logged } = setUp(4);
  open("socket", "lasting");
  open("other", other);
  for (const name of "abcd") open(name, flood);
  expect([evicted, logged.length]).toEqual([["a", "b"], 1]);
});

test("a connection that makes progress goes to the back of the queue", () => {
  const { open, evicted, capacity } = setUp(2);
  const moving = open("moving");
  open("stuck");
  capacity.progress(moving, "waiting");
  open("new");
  expect(evicted).toEqual(["stuck"]);
});

test("a lower limit applies at the next connection, and long-lived connections go last", () => {
  const { open, evicted, limits } = setUp(10);
  for (const name of "ab") open(name, "lasting");
  open("c");
  limits.connectionCount = 2;
  open("d");
  expect(evicted).toEqual(["c", "a"]);
});

test("when the buffers are full, the connection that has held much for the longest time goes first", () => {
  const { open, evicted, capacity } = setUp(100);
  open("small", "working", 2_000);
  const flowing = open("flowing", "waiting", 40_000);
  open("stuck", "lasting", 40_000);
  capacity.hold(flowing, 0);
  capacity.hold(flowing, 40_000);
  open("new", "waiting", 40_000);
  expect(evicted).toEqual(["stuck"]);
});

test("many small buffers are bounded too, and an evicted connection holds nothing any more", () => {
  const { open, evicted, capacity } = setUp(100, 25_000);
  const [first] = ["a", "b", "c"].map((name) => open(name, "waiting", 10_000));
  capacity.hold(first!, 1_000_000);
  capacity.progress(first!, "working");
  expect([evicted, capacity.count]).toEqual([["a"], 2]);
});

test("an upload is spared if small buffers fill most of the room", () => {
  const { open, evicted } = setUp(100);
  for (const name of "abcdefgh") open(name, "working", 10_000);
  open("upload", "waiting", 40_000);
  expect(evicted).toEqual(["a", "b"]);
});

test("long-lived connections that fill the buffers make way for a request", () => {
  const { open, evicted, capacity } = setUp(100);
  expect(capacity.isTight).toBe(false);
  for (const name of "abcde") open(name, "lasting", 20_000);
  open("request", "working", 500);
  expect([evicted, capacity.isTight]).toEqual([["a"], true]);
});

test("when the system is full, the longest blocked connections go until it has room", () => {
  const { open, openBlocked, evicted, logged, capacity, system } = setUp(100);
  open("idle");
  const [flowing, stuck] = openBlocked("abcdefghijkl");
  capacity.setBlocked(flowing!, false);
  capacity.setBlocked(flowing!, true);
  capacity.setBlocked(stuck!, true);
  system.countMax = 12;
  openBlocked("m");
  expect([evicted, logged]).toEqual([["b", "c"], [expect.stringContaining("tcp_mem")]]);
});

test("if the system fills later and stays full, the eight newest blocked connections stay", () => {
  const { openBlocked, evicted, capacity, clock, system } = setUp(100);
  const closed = openBlocked("abcdefghijk").at(-1)!;
  capacity.release(closed);
  capacity.setBlocked(closed, true);
  system.countMax = 0;
  clock.advance(1_000);
  expect(evicted).toEqual(["a", "b"]);
});

test("only a connection that waits for its caller has a time limit", () => {
  const { open, evicted, clock, capacity } = setUp(10);
  open("early");
  const others = [open("request", "working"), open("socket", "lasting")];
  clock.advance(5_000);
  open("later");
  clock.advance(CALLER_IDLE_MS - 1);
  expect(evicted).toEqual(["early late"]);
  clock.advance(10 * CALLER_IDLE_MS);
  for (const slot of others) capacity.release(slot);
  expect([evicted, clock.pending]).toEqual([["early late", "later late"], 0]);
});

test("the connections need at most two descriptors each, and leave a reserve", () => {
  const counts = [256, 1_024, 8_192, 524_288].map((files) => capacityFor(files).connectionCount);
  expect(counts).toEqual([64, 256, 3_072, CAPACITY.connectionCount]);
});
