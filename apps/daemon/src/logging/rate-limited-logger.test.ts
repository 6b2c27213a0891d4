import { ManualClock } from "@dister/testing";
import type { LogFields, Logger } from "@dister/types";
import { beforeEach, expect, it } from "vitest";
import { partLogger } from "./part-logger.ts";
import { rateLimitedLogger } from "./rate-limited-logger.ts";

let clock: ManualClock;
let lines: [string, LogFields | undefined][];
let logger: Logger;

beforeEach(() => {
  clock = new ManualClock();
  lines = [];
  const line = (message: string, fields?: LogFields): void => void lines.push([message, fields]);
  const sink: Logger = { debug: line, info: line, warn: line, error: line };
  logger = rateLimitedLogger(sink, clock);
});

it("up to 19 equal messages pass unchanged", () => {
  for (let i = 0; i < 19; i++) logger.warn("peer down", { i });
  expect(lines).toEqual(Array.from({ length: 19 }, (_, i) => ["peer down", { i }]));
});

it("more than 20 equal messages in ten seconds are suppressed and counted", () => {
  for (let i = 0; i < 1_000; i++) {
    logger.error("port error", { i });
    clock.advance(5);
  }
  expect(lines).toHaveLength(20);
  expect(lines[19]?.[1]).toEqual({ i: 19, suppressedForMs: 9_905 });
  clock.advance(5_000);
  logger.error("port error", { i: 1_000 });
  expect(lines[20]?.[1]).toEqual({ i: 1_000, suppressed: 980 });
});

it("the limit applies per message, across all child loggers", () => {
  const a = partLogger(logger, "a");
  const b = partLogger(logger, "b");
  for (let i = 0; i < 15; i++) {
    a.info("one");
    b.info("one");
    logger.info("two");
  }
  expect(lines.filter(([message]) => message === "one")).toHaveLength(20);
  expect(lines.filter(([message]) => message === "two")).toHaveLength(15);
});

it("debug messages are never suppressed", () => {
  for (let i = 0; i < 1_000; i++) logger.debug("detail");
  expect(lines).toHaveLength(1_000);
});

it("a message is forgotten after 10,000 others", () => {
  for (let i = 0; i < 30; i++) logger.warn("first");
  for (let i = 0; i < 10_000; i++) logger.warn(`message ${i}`);
  logger.warn("first");
  expect(lines.at(-1)).toEqual(["first", undefined]);
});
