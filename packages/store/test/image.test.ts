import { NO_LOGGER } from "@dister/types";
import { expect, test } from "vitest";
import { openStore } from "../src/index.ts";
import { open, setEntry } from "./harness.ts";

const components = { logger: NO_LOGGER };

test("an in-memory store continues from an image with position, keys, and requests, and does not modify the image", async () => {
  const first = await open();
  await first.apply([setEntry(1, ["a", "v"])]);
  await first.checkpoint();
  const image = first.image();
  await first.apply([setEntry(2, ["b", "v"])]);
  await first.close();

  for (let time = 0; time < 2; time++) {
    const again = await openStore({ path: ":memory:", image, ...components });
    expect(again.applied()).toEqual({ index: 1, term: 1 });
    expect(again.kv("a")?.value).toBe("v");
    expect(again.kv("b")).toBeUndefined();
    expect(again.outcome("r1")?.changed).toBe(1);
    await again.apply([setEntry(2, ["c", "v"])]);
    expect(again.kv("c")?.version).toBe(1);
    await again.close();
  }
});

test("an image for a database in a file is rejected", async () => {
  await expect(openStore({ path: "/nowhere.db", image: new Uint8Array(1), ...components })).rejects.toThrow(
    /only a state in memory/,
  );
});
