import { expect, test } from "vitest";
import { RemovedNodes } from "./removed-nodes.ts";

test("a certificate counts as removed by its token, and by its name only if it names no token", () => {
  const removed = new RemovedNodes();
  removed.add({ name: "web", tokenId: "A", index: 1 });
  const certificates = [{ name: "web", tokenId: "A" }, { name: "web" }, { name: "web", tokenId: "B" }, { name: "db" }];
  expect(certificates.map((node) => removed.has(node))).toEqual([true, true, false, false]);
});

test.each(["abc", "cba", "bac"])(
  "the same node is forgotten at the limit, if the rows come in the order %s",
  (order) => {
    const removed = new RemovedNodes(2);
    for (const name of order) removed.add({ name, tokenId: name, index: name === "a" ? 2 : 1 });
    expect(["a", "b", "c"].filter((name) => removed.has({ name }))).toEqual(["a", "c"]);
  },
);

test("the oldest hundredth is forgotten at once", () => {
  const removed = new RemovedNodes(200);
  for (let index = 0; index <= 200; index++) removed.add({ name: `n${index}`, tokenId: `T${index}`, index });
  expect(["n0", "n1", "n2", "n200"].filter((name) => removed.has({ name }))).toEqual(["n2", "n200"]);
});

test("a removal is recent only while its certificate may be valid", () => {
  const dayMs = 86_400_000;
  const removed = new RemovedNodes();
  for (const day of [1, 1, 50]) removed.noteRemoval(day * dayMs);
  expect([50, 91, 92, 141].map((day) => removed.recentCount(day * dayMs))).toEqual([3, 3, 1, 0]);
});
