import { NO_LOGGER } from "@dister/types";
import { expect, test } from "vitest";
import { ChangeFeed } from "./change-feed.ts";

test("a reset notifies each reset listener once", () => {
  const feed = new ChangeFeed(NO_LOGGER);
  const received: number[] = [];
  const stop = feed.listenReset((logId) => received.push(logId));
  feed.listenReset(() => {
    throw new Error("a listener's own trouble");
  });
  feed.reset(70);
  stop();
  feed.reset(80);
  expect(received).toEqual([70]);
});
