import type { WatchEvent } from "@dister/client";
import { expect, test } from "vitest";
import { eventText } from "./event-text.ts";

test("a value ends with an ellipsis only if it was cut", () => {
  const textOf = (value: string) => eventText({ type: "put", key: "k", value } as WatchEvent, {});
  const longest = "x".repeat(100);
  expect([textOf(longest), textOf(`${longest}y`)]).toEqual([`put k : ${longest}`, `put k : ${longest}…`]);
});
