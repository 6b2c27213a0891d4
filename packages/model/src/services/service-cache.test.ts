import { LIMITS } from "@dister/types";
import { expect, test, vi } from "vitest";
import { instance, serviceChange, serviceRecord } from "../../test/samples.ts";
import { ServiceCache } from "./service-cache.ts";

/** A number of instances that fills two fifths of the cache. */
const LARGE = (0.4 * LIMITS.serviceCacheBytesMax) / 700;

/** A cache whose values are numbers of instances, with large variants of the service `web`. */
function cacheWith(...variants: string[]) {
  const cache = new ServiceCache<number>((count) => count);
  for (const variant of variants) cache.use(serviceRecord(), variant, () => LARGE);
  return cache;
}

test("each variant gets its last value and the changes since its own last use", () => {
  const cache = cacheWith("a", "b");
  const removed = { id: "a", instance: null, previous: instance() };
  cache.changed(serviceChange(2, removed));
  const update = vi.fn(() => 1);
  for (const variant of ["a", "a", "b", "new"]) cache.use(serviceRecord(2), variant, update);
  expect(update.mock.calls).toEqual([
    [LARGE, [removed]],
    [1, []],
    [LARGE, [removed]],
    [undefined, undefined],
  ]);
});

test("a full cache removes the least recently used value", () => {
  expect(cacheWith("a", "b", "a", "c").variants("web")).toEqual(["a", "c"]);
});

test("the outdated instances that a value holds count toward the limit", () => {
  const cache = cacheWith("a");
  const previous = instance({ meta: { text: "x".repeat(LIMITS.serviceCacheBytesMax / 100) } });
  for (let index = 2; index < 100; index++)
    cache.changed(serviceChange(index, { id: "a", instance: previous, previous }));
  expect(cache.variants("web")).toEqual([]);
});

test.each(["delete", "clear"] as const)("%s frees the room of the values", (method) => {
  const cache = cacheWith("a", "b");
  cache[method]("web");
  expect(cache.variants("web")).toEqual([]);
  for (const variant of ["c", "d"]) cache.use(serviceRecord(), variant, () => LARGE);
  expect(cache.variants("web")).toEqual(["c", "d"]);
});
