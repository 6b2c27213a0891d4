import type { Nodes } from "@dister/model/consul-catalog";
import { staysInZone, ZoneWeights, zoneOf } from "@dister/model/services";
import type { Service, ServiceInstance } from "@dister/types";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Endpoints } from "./endpoints.ts";

const zone = fc.constantFrom("east", "west", undefined);
const change = fc.record({
  position: fc.nat(7),
  weight: fc.integer({ min: 1, max: 6 }),
  health: fc.constantFrom("passing", "passing", "critical", "unreachable"),
  tags: fc.subarray(["blue"]),
  machineZone: zone,
  meta: zone.map((name) => (name === undefined ? {} : { zone: name })),
  isDeleted: fc.nat(3).map((drawn) => drawn === 0),
});

/** The positions in an answer, computed from the whole list. */
function expected(instances: readonly ServiceInstance[], prefersZone: boolean): number[] {
  const passing = instances.filter(({ health }) => health === "passing");
  const weights = new ZoneWeights();
  for (const instance of passing) weights.add(zoneOf(instance), instance.weight);
  const stays = prefersZone && staysInZone(weights.shareOf("east"));
  const usable = passing.length > 0 ? passing : instances.filter(({ health }) => health === "unreachable");
  const answer = usable.filter((instance) => !stays || zoneOf(instance) === "east");
  return answer.map(({ position }) => position).sort((a, b) => a - b);
}

test("after any changes, the cached endpoints follow the rule of zones, with and without a tag", async () => {
  const property = fc.property(fc.array(change, { minLength: 30 }), (changes) => {
    // Only instances that were registered through Consul's API depend on nodes.
    const endpoints = new Endpoints({} as Nodes, "east");
    const instances = new Map<string, ServiceInstance>();
    for (const { isDeleted, ...fields } of changes) {
      const id = `10.0.0.${fields.position + 1}`;
      const instance = { id, host: id, port: 80, mode: "active", ...fields } as unknown as ServiceInstance;
      const previous = instances.get(id) ?? null;
      if (isDeleted) instances.delete(id);
      else instances.set(id, instance);
      endpoints.update({} as Service, [{ id, instance: isDeleted ? null : instance, previous }]);
      for (const tag of [undefined, "blue"]) {
        const tagged = [...instances.values()].filter(({ tags }) => tag === undefined || tags?.includes(tag));
        for (const prefersZone of [true, false]) {
          const { endpoints: listed, hosts } = endpoints.select(tag, "A", prefersZone);
          const positions = expected(tagged, prefersZone);
          expect([Array.from(listed, ({ position }) => position), hosts.size]).toEqual([positions, positions.length]);
        }
      }
    }
  });
  await fc.assert(property, { seed: 124, numRuns: 50 });
});
