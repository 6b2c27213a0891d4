import { SeededRng } from "@dister/testing";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { BalancedInstance } from "./balanced-instance.ts";
import { ServiceBalancer } from "./service-balancer.ts";

const STATES = {
  passing: { health: "passing" },
  "on a failing machine": { health: "passing", machineChecks: "critical" },
  "last resort": { health: "unreachable" },
  critical: {},
  draining: { health: "passing", mode: "draining" },
  "without weight": { health: "passing", weight: 0 },
  "filtered out": { health: "passing", tags: [] },
  "local to another machine": { health: "passing", local: "192.0.2.1" },
} as const satisfies Record<string, Partial<BalancedInstance>>;
type State = keyof typeof STATES;

function instanceOf(position: number, state: State): BalancedInstance {
  const definition = { id: String(position), host: "db.invalid", port: position, weight: 1, tags: ["db"], checks: [] };
  const critical = { mode: "active", health: "critical", sinceMs: 0 } as const;
  return { ...definition, ...critical, position, definedIndex: 1, ...STATES[state] };
}

function firstOf(instances: readonly BalancedInstance[]): ServiceBalancer<BalancedInstance> {
  const selection = { policy: "first", tags: ["db"], prefer: ["eu"] } as const;
  const balancer = new ServiceBalancer({ rng: new SeededRng(1) }, { name: "db", slowStartMs: 0 }, selection);
  balancer.update(instances);
  return balancer;
}

test("after any changes, the policy first chooses a passing instance, else a last resort", async () => {
  const change = fc.tuple(fc.nat(2), fc.constantFrom(...(Object.keys(STATES) as State[])));
  await fc.assert(
    fc.property(fc.array(change, { minLength: 20 }), (changes) => {
      const states: State[] = ["passing", "passing", "passing"];
      const instances = states.map((state, at) => instanceOf(at, state));
      const balancer = firstOf(instances);
      for (const [at, state] of changes) {
        const instance = instanceOf(at, state);
        balancer.change({ id: instance.id, instance, previous: instances[at]! }, {});
        states[at] = state;
        instances[at] = instance;
        const best = (["passing", "last resort"] as const).find((one) => states.includes(one));
        for (const one of [balancer, firstOf(instances)]) {
          expect(one.canPick ? one.pick().position : undefined).toBe(best && states.indexOf(best));
        }
      }
    }),
  );
});

test("neither a preferred tag nor the same address puts a last resort before a passing instance", () => {
  const passing = instanceOf(1, "passing");
  const balancer = firstOf([{ ...instanceOf(0, "last resort"), tags: ["db", "eu"], port: passing.port }, passing]);
  expect(balancer.pick()).toBe(passing);
  balancer.change({ id: passing.id, instance: null, previous: passing }, {});
  expect(balancer.pick().position).toBe(0);
});
