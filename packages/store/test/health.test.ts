import { isInDoubt } from "@dister/model/services";
import { sampleSize } from "@dister/testing/internal";
import type { ServiceSpec } from "@dister/types";
import { HEALTH_STATES, type Health } from "@dister/types/internal";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { type HealthEvent, TRANSITIONS } from "../src/services/health.ts";
import { EntryMaker } from "./check.ts";
import { open, transfer } from "./harness.ts";
import { batchesOf, step } from "./history.ts";
import { HOUR_MS, joined, NAME, PROBE, THERE, TTL } from "./machine-steps.ts";

/** An instance with an agent, a lease, and two checks without results. */
async function scenario() {
  const store = await open();
  const make = new EntryMaker();
  const steps = await joined(store, make);
  const { apply, report, pass, expire, loseAgent } = steps;
  const definition = { checks: [PROBE, TTL], installed: true, lease: await steps.newLease(HOUR_MS) };
  await steps.register(definition);
  /** Sets the result of the probe, and then reports to the `ttl` check. */
  const probe = (status: "passing" | "warning" | "critical") => async () => {
    await report("probe", status);
    await report("ttl", "passing");
  };
  const events = {
    succeeds: probe("passing"),
    warns: probe("warning"),
    "does not answer": probe("critical"),
    refuses: () => report("probe", "critical", { reachable: true }),
    "reports a failure": () => report("ttl", "critical", { reachable: true }),
    "misses a report": () => report("ttl", "critical"),
    "loses its lease": () => expire(definition.lease),
    "loses its agent": loseAgent,
    "stays silent": async () => {
      await report("ttl", "critical");
      await pass(HOUR_MS);
    },
    "is drained": () => apply({ type: "instanceMode", changes: [{ ...NAME, mode: "draining" }] }),
    "is resumed": () => apply({ type: "instanceMode", changes: [{ ...NAME, mode: "active" }] }),
    "registers again": () => steps.register(definition),
    "starts as passing": () => steps.register({ ...definition, start: "passing" }),
    moves: () => steps.register({ ...definition, host: THERE }),
    waits: () => pass(100 * HOUR_MS),
  };
  return {
    ...steps,
    store,
    make,
    configure: (settings: Partial<ServiceSpec>) =>
      apply({ type: "instanceSet", services: [{ name: "web", instances: [], ...settings }] }),
    /** Returns the health after the events. */
    after: async (...names: (keyof typeof events)[]) => {
      for (const name of names) await events[name]();
      return store.instance(NAME)?.health;
    },
  };
}

type Story = Parameters<Awaited<ReturnType<typeof scenario>>["after"]>;

/** All causes of each event. */
const CAUSES: Record<HealthEvent, Story> = {
  pass: ["succeeds"],
  warn: ["warns"],
  fail: ["refuses", "reports a failure"],
  noAnswer: ["does not answer"],
  silence: ["misses a report", "loses its lease", "loses its agent"],
  timeUp: ["stays silent"],
};
const EVENT_NAMES = Object.keys(CAUSES) as HealthEvent[];

/** The ways into each column of the table. */
const PASTS: Record<"used" | "unused", Story[]> = {
  used: [
    ["starts as passing"],
    ["succeeds"],
    ["warns"],
    ["succeeds", "does not answer"],
    ["succeeds", "misses a report"],
  ],
  unused: [[], ["does not answer"], ["succeeds", "refuses"], ["succeeds", "is drained"]],
};

describe.each(EVENT_NAMES)("the event %s", (event) => {
  test.each([
    ["used", true, "used"],
    ["unused", true, "unused"],
    ["used", false, "unused"],
  ] as const)(
    "gives an instance that was %s, with lastResort: %s, the health in the column %s",
    async (was, lastResort, column) => {
      for (const story of PASTS[was].flatMap((past) => CAUSES[event].map((cause) => [...past, cause]))) {
        const { configure, after } = await scenario();
        await configure({ lastResort });
        expect(await after(...story), story.join(", ")).toBe(TRANSITIONS[event][column]);
      }
    },
  );
});

test.each<[Story, string]>([
  [["waits"], "last resort"],
  [["registers again"], "last resort"],
  [["moves"], "unused"],
  [["is drained"], "unused"],
  [["is drained", "does not answer", "is resumed"], "last resort"],
  [["refuses", "does not answer"], "unused"],
  [["succeeds", "is drained", "does not answer", "is resumed"], "unused"],
])("for callers, an unreachable instance after %j is: %s", async (story, expected) => {
  const { after, use } = await scenario();
  await after("succeeds", "does not answer", ...story);
  expect(use()).toBe(expected);
});

test("a missed report is silence also without a lease or an agent", async () => {
  const { register, after, pass, use } = await scenario();
  await register({ checks: [TTL], agent: undefined });
  await after("succeeds", "misses a report");
  await pass(119_999);
  expect(use()).toBe("last resort");
  await pass(1);
  expect(use()).toBe("unused");
});

describe("`lastResort: false`, when it is set later", () => {
  test.each(["does not answer", ...CAUSES.silence] as const)(
    "ends for good the last resort of an instance that %s",
    async (cause) => {
      const { configure, after, use } = await scenario();
      await after("succeeds", cause);
      for (const lastResort of [false, true]) {
        await configure({ lastResort });
        expect(use()).toBe("unused");
      }
    },
  );

  test("lets an expired instance go", async () => {
    const { configure, register, newLease, expire, pass, use } = await scenario();
    const lease = await newLease();
    await register({ lease });
    await expire(lease);
    await configure({ lastResort: false });
    await pass(0);
    expect(use()).toBe("gone");
  });
});

describe("`forgetMs`", () => {
  test("removes a last resort", async () => {
    const { configure, after } = await scenario();
    await configure({ forgetMs: 60_000 });
    expect(await after("succeeds", "does not answer", "waits")).toBeUndefined();
  });

  test("counts from the return of an absent instance, also if it is set later", async () => {
    const { configure, after, register, pass, use } = await scenario();
    await after("succeeds", "loses its lease");
    await register({ checks: [PROBE] });
    await configure({ forgetMs: 60_000 });
    await pass(1_000);
    expect(use()).toBe("last resort");
  });
});

test("an instance that was critical before its agent went away is kept for three more days", async () => {
  const { after, register, pass, use } = await scenario();
  await register({ id: "off", start: "critical" });
  await after("refuses", "waits", "loses its agent");
  await pass(71 * HOUR_MS);
  expect([use(), use("off")]).toEqual(["unused", "unused"]);
});

test("last resorts that end together emit their events in the same order on a restored node", async () => {
  const { store, make, register, loseAgent } = await scenario();
  for (const name of "cab") await register({}, name);
  await loseAgent();
  const late = await open();
  await transfer(store, late);
  make.timeMs += HOUR_MS;
  const end = make.command({ type: "serviceStatus", changes: [] });
  for (const one of [store, late]) {
    const names: string[] = [];
    one.onChange((event) => event.type === "service" && names.push(event.name));
    await one.apply([end]);
    expect(names).toEqual(["a", "b", "c"]);
  }
});

test("in any history, exactly the silent instances have a time limit, and `lastResort: false` holds", async () => {
  const seen = new Set<Health>();
  await fc.assert(
    fc.asyncProperty(fc.array(step, { minLength: 1, maxLength: 60, size: "max" }), async (steps) => {
      const store = await open();
      for (const batch of batchesOf(steps)) {
        await store.apply(batch);
        for (const { instances, lastResort } of store.services()) {
          for (const { health } of instances) seen.add(health);
          expect(instances.filter((one) => (one.health === "silent") !== "lastResortUntilMs" in one)).toEqual([]);
          expect(instances.filter((one) => one.health === "unknown" && one.statusChangedAtMs > 0)).toEqual([]);
          if (lastResort === false) expect(instances.filter(isInDoubt)).toEqual([]);
        }
      }
      await store.close();
    }),
    { numRuns: sampleSize(1_000, 50) },
  );
  expect(seen).toEqual(new Set(HEALTH_STATES));
});
