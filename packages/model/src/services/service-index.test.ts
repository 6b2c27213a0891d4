import type { ChangeEvent, Service } from "@dister/types";
import { ServiceSpecSchema } from "@dister/types/internal/schemas";
import { expect, test } from "vitest";
import { ServiceIndex } from "./service-index.ts";

const COUNT = 2_000;

function serviceAt(name: string, host: string, definedIndex = 1): Service {
  const config = ServiceSpecSchema.parse({ name, instances: [{ id: "i", host, port: 1 }] });
  const times = { statusChangedAtMs: 0, sinceMs: 0 };
  const state = {
    ...times,
    definedIndex,
    health: "unknown",
    mode: "active",
    position: 0,
    checkStates: [],
  } as const;
  const instances = config.instances.map((instance) => ({ ...instance, ...state }));
  return {
    ...config,
    instances,
    definedIndex,
    modifyIndex: definedIndex,
    nextPosition: 1,
  };
}

/** An index by host, directly after a snapshot with many services at host `a`. */
function restored() {
  const services = new Map<string, Service>();
  const on = { change: (_event: ChangeEvent) => {}, reset: (_logId: number) => {} };
  const listen = (listener: Partial<typeof on>) => {
    Object.assign(on, listener);
    return () => {};
  };
  const state = {
    service: (name: string) => services.get(name),
    services: () => [...services.values()],
    onChange: (change: typeof on.change) => listen({ change }),
    onReset: (reset: typeof on.reset) => listen({ reset }),
  };
  const index = new ServiceIndex(state, (_service, { host = "" }) => [host]);
  for (let at = 0; at < COUNT; at++) services.set(`s${at}`, serviceAt(`s${at}`, "a"));
  on.reset(1);
  const change = (name: string, service: Service | null): void => {
    const previous = services.get(name) ?? null;
    if (service === null) services.delete(name);
    else services.set(name, service);
    const instances = [{ id: "i", instance: service?.instances[0] ?? null, previous: previous?.instances[0] ?? null }];
    on.change({ type: "service", logId: 2, name, service, previous, instances });
  };
  return { index, change };
}

test("an index has the services of a snapshot, and follows their changes", () => {
  const { index, change } = restored();
  for (const name of ["s0", "s1998"]) change(name, serviceAt(name, "b", 2));
  change("s1999", null);
  expect(index.get("b").map(({ name }) => name)).toEqual(["s0", "s1998"]);
  expect(index.get("a")).toHaveLength(COUNT - 3);
});

test("an instance stays under a key that its change keeps", () => {
  const { index, change } = restored();
  change("s0", serviceAt("s0", "a", 2));
  expect(index.ids("a", "s0")).toEqual(["i"]);
});
