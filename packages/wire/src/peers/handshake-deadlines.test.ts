import { ManualClock } from "@dister/testing";
import { LIMITS } from "@dister/types";
import { expect, test } from "vitest";
import { HandshakeDeadlines, SLOW_MAX } from "./handshake-deadlines.ts";

function setUp() {
  const clock = new ManualClock();
  const deadlines = new HandshakeDeadlines(clock);
  const closed: string[] = [];
  const begin = (name: string, isClient = false): (() => void) =>
    deadlines.watch({ isClient: () => isClient, isAnswered: () => true, close: () => closed.push(name) });
  const ends = Array.from({ length: SLOW_MAX }, (_, at) => begin(`slow ${at}`));
  return { clock, closed, begin, ends };
}

test("a flood gets further time for only a part of the room, and takes none from a client certificate", () => {
  const { clock, closed, begin } = setUp();
  begin("one too many");
  begin("client", true);
  clock.advance(LIMITS.handshakeTimeoutMs);
  expect(closed).toEqual(["one too many"]);
  clock.advance(LIMITS.handshakeWaitMsMax);
  expect(closed).toHaveLength(SLOW_MAX + 2);
});

test("a handshake that has ended is not closed, and leaves its further time to the next", () => {
  const { clock, closed, begin, ends } = setUp();
  clock.advance(LIMITS.handshakeTimeoutMs);
  for (const end of ends) end();
  begin("next");
  clock.advance(LIMITS.handshakeTimeoutMs + LIMITS.handshakeWaitMsMax - 1);
  expect(closed).toEqual([]);
});
