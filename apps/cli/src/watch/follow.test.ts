import type { WatchEvent } from "@dister/client";
import { ManualClock } from "@dister/testing";
import { expect, test } from "vitest";
import { Capture } from "../../test/capture.ts";
import { followEvents } from "./follow.ts";

const put = (value: string): WatchEvent => {
  return { type: "put", key: "a", value, createIndex: 1, modifyIndex: 1, version: 1, logId: 1 };
};
const progress: WatchEvent = { type: "progress", logId: 1 };

/** Prints events; a number is a pause in milliseconds. */
async function output(steps: readonly (WatchEvent | number)[], json = false): Promise<{ out: string; err: string }> {
  const clock = new ManualClock();
  clock.jumpWall(-clock.wallMs());
  async function* watch(): AsyncGenerator<WatchEvent, void> {
    for (const step of steps) {
      if (typeof step === "number") clock.advance(step);
      else yield step;
    }
  }
  const io = new Capture();
  expect(await followEvents({ key: "a" }, { client: { watch }, json }, { io, clock })).toBe(0);
  expect([clock.pending, io.listeners]).toEqual([0, 0]);
  return { out: io.out, err: io.err };
}

test("a watch prints the time of changes, but not of the state before them", async () => {
  const { out } = await output([
    put("1"),
    progress,
    1_000,
    put("2"),
    progress,
    { type: "compacted", logId: 2 },
    put("3"),
  ]);
  expect(out.split("\n")).toEqual([
    "put a : 1",
    "1970-01-01T00:00:01Z put a : 2",
    "1970-01-01T00:00:01Z changes may be missing; the current state follows",
    "put a : 3",
    "",
  ]);
});

test("a watch with --json prints progress only after the state", async () => {
  const { out } = await output([put("1"), progress, progress, put("2"), progress], true);
  const types = out
    .trimEnd()
    .split("\n")
    .map((line) => (JSON.parse(line) as { data: WatchEvent }).data.type);
  expect(types).toEqual(["put", "progress", "put"]);
});

test("a watch reports an outage once, and its end", async () => {
  expect((await output([2_999, put("1"), progress, 14_999, progress])).err).toBe("");
  expect((await output([3_000, 60_000, put("1"), progress, 15_000, put("1")])).err.split("\n")).toEqual([
    "1970-01-01T00:00:03Z no answer from the cluster; retrying",
    "1970-01-01T00:01:03Z recovered",
    "1970-01-01T00:01:18Z no answer from the cluster; retrying",
    "1970-01-01T00:01:18Z recovered",
    "",
  ]);
});

test("bytes are printed in base64, and marked in JSON", async () => {
  const event = { ...put(""), value: Uint8Array.of(0, 255) };
  expect((await output([event])).out).toContain(": AP8=");
  expect(JSON.parse((await output([event], true)).out).data).toMatchObject({ value: "AP8=", encoding: "base64" });
});
