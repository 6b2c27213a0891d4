import type { WatchEvent } from "@dister/types/internal";
import { expect, test } from "vitest";
import { decodeEvent } from "./watch-events.ts";

test("an application that changes an instance does not change it for other watches", () => {
  const shared = { type: "instance", name: "orders", id: "a", instance: { tags: ["blue"] } } as unknown as WatchEvent;
  const own = decodeEvent(shared, "") as unknown as { instance: { tags: string[] } };
  own.instance.tags.pop();
  expect(shared).toMatchObject({ instance: { tags: ["blue"] } });
});
