import { sampleSize } from "@dister/testing/internal";
import * as fc from "fast-check";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { BALANCE_POLICIES } from "../src/index.ts";
import { BoundedHash } from "../src/policies/bounded-hash.ts";
import { PositionTree } from "../src/policies/position-tree.ts";
import { balancer, counted, nameOf, type Server, servers } from "./scenario.ts";

const anyName = fc.constantFrom(..."abcdefghijkl".split(""));
const anyServer = fc.record({ name: anyName, weight: fc.integer({ min: 0, max: 9 }), alive: fc.boolean() });
/** A name alone removes its candidate. */
const anyChanges = fc.array(fc.oneof(anyServer, anyServer, anyName), { maxLength: 60, size: "max" });

function changed(chooser: ReturnType<typeof balancer>, changes: readonly (Server | string)[], between = () => {}) {
  const list = new Map<string, Server>();
  for (const change of changes) {
    if (typeof change === "string") {
      chooser.delete(change);
      list.delete(change);
    } else {
      chooser.set(change.name, change);
      list.set(change.name, change);
    }
    between();
  }
  return [...list.values()];
}

describe.each(BALANCE_POLICIES)("policy %s", (policy) => {
  test("set and delete lead to the same balancer as a list", async () => {
    await fc.assert(
      fc.property(anyChanges, (changes) => {
        const one = balancer({ policy }, []);
        const other = balancer({ policy }, changed(one, changes));
        expect(one.size).toBe(other.size);
        // Round robin has the same shares from another start.
        const count = policy === "round-robin" ? 99 : 3;
        const [got, expected] = [one, other].map((chooser) => {
          const { chosen, candidates } = chooser.explain(count, "key");
          const names = chosen.map(({ name }) => name);
          const weights = candidates.map(({ candidate, effectiveWeight }) => [candidate, effectiveWeight]);
          return [policy === "round-robin" ? names.sort() : names, weights];
        });
        expect(got).toEqual(expected);
      }),
    );
  });

  test("a change and the next pick weigh a few candidates on average, also during slow start", () => {
    const at = (nth: number): Server => ({ name: `n${nth}`, weight: 1 + (nth % 7), alive: true });
    let nowMs = 0;
    const list = Array.from({ length: 1_000 }, (_, nth) => at(nth));
    const chooser = balancer({ policy, slowStart: { durationMs: 2 } }, list, { nowMs: () => nowMs });
    const spies = [vi.spyOn(PositionTree.prototype, "set"), vi.spyOn(BoundedHash.prototype, "changed")];
    onTestFinished(() => void vi.restoreAllMocks());
    for (; nowMs < 3_000; nowMs++) {
      chooser.set(`n${nowMs + 1_000}`, { ...at(nowMs + 1_000), healthySinceMs: nowMs });
      chooser.delete(`n${nowMs}`);
      chooser.pick("key");
    }
    expect(spies[0]!.mock.calls.length + spies[1]!.mock.calls.length).toBeLessThan(10 * 3_000);
  });
});

test("round-robin keeps its shares after any changes, over thousands of cycles", async () => {
  await fc.assert(
    fc.property(anyChanges, (changes) => {
      const chooser = balancer({ policy: "round-robin" }, []);
      const list = changed(chooser, changes, () => void chooser.pick()).filter((one) => one.alive && one.weight > 0);
      const total = list.reduce((sum, { weight }) => sum + weight, 0);
      const counts = counted(2_100 * total, () => chooser.pick());
      // Candidates that are due at the same time can change places at the end.
      for (const { name, weight } of list) expect(Math.abs(counts.get(name)! - 2_100 * weight)).toBeLessThanOrEqual(1);
    }),
    { numRuns: sampleSize(20) },
  );
});

test("set rejects an invalid candidate, and appends a new one", () => {
  const chooser = balancer({ policy: "weighted" }, servers({ a: 50, b: 25 }));
  expect(() => chooser.set("a", servers({ a: -1 })[0]!)).toThrow("invalid candidates.a.weight");
  chooser.set("c", servers({ c: 100 })[0]!);
  const { candidates } = chooser.explain();
  expect(candidates.map((one) => `${nameOf(one.candidate)} ${one.effectiveWeight}`)).toEqual(["a 50", "b 25", "c 100"]);
});
