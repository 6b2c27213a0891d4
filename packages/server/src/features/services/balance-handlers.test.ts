import { ManualClock, SeededRng } from "@dister/testing";
import type { Service, ServiceInstance } from "@dister/types";
import type { Caller } from "@dister/types/internal";
import { OPERATIONS } from "@dister/types/internal/api";
import { expect, it } from "vitest";
import { serviceOf } from "../../../test/service-of.ts";
import type { Call, Handlers } from "../../dispatch/call.ts";
import { CallerZones } from "../../dispatch/caller-zones.ts";
import { balanceHandlers } from "./balance-handlers.ts";
import type { ServiceReads } from "./service-reads.ts";

const instances = ["a", "b", "c"].map((id, at) => ({ id, host: "h", port: at + 1 }));
const alive = { health: "passing" } as const;

/** The handlers with a controllable service. */
class Bench {
  service: Service | undefined = serviceOf({ name: "db", instances }, alive);
  preferredZone: string | undefined;
  readonly #handlers: Handlers<"balance">;

  constructor() {
    const reads: ServiceReads = {
      services: () => expect.fail("unexpected read"),
      service: async () => ({ value: this.service, logId: 1 }),
      onServiceChanged: () => undefined,
    };
    const parts = { reads, network: { interfaces: () => [] }, rng: new SeededRng(1), clock: new ManualClock() };
    const network = { interfaces: () => [{ address: "192.0.2.1", prefixLength: 24, internal: false }] };
    const zones = new CallerZones({ network, clock: parts.clock }, () => this.preferredZone);
    this.#handlers = balanceHandlers({
      ...parts,
      zones,
      corrections: {
        corrected: (stored) => stored,
        isCorrecting: false,
        untilCorrected: () => undefined,
        untilInformed: () => undefined,
      },
    });
  }

  change(id: string, to: Partial<ServiceInstance>): void {
    const { instances, modifyIndex, ...service } = this.service!;
    const changed = instances.map((instance) => (instance.id === id ? { ...instance, ...to } : instance));
    this.service = { ...service, instances: changed, modifyIndex: modifyIndex + 1 };
  }

  async get(
    operation: "balance.explain" | "balance.pickMany",
    text: string,
    caller: Partial<Caller> = { channel: "loopback" },
  ): Promise<unknown> {
    const query = OPERATIONS[operation].query.parse(Object.fromEntries(new URLSearchParams(`name=db&${text}`)));
    const handler = this.#handlers[operation];
    const call = { accept: () => undefined, auth: { caller } } as unknown as Call;
    return await handler({ query, body: undefined }, call);
  }
}

it("explanations mark last resorts, except those with weight 0", async () => {
  const bench = new Bench();
  bench.change("a", { health: "unreachable" });
  bench.change("b", { health: "unreachable", weight: 0 });
  bench.change("c", { health: "critical" });
  const { candidates } = (await bench.get("balance.explain", "policy=round-robin")) as {
    candidates: { summary: string }[];
  };
  expect(candidates.map(({ summary }) => summary)).toEqual([
    "eligible with weight 100; chosen; a last resort",
    "excluded: weight 0",
    "excluded: critical",
  ]);
});

it("the policy first chooses a last resort only while no instance passes", async () => {
  const bench = new Bench();
  for (const id of ["a", "b"]) bench.change(id, { health: "unreachable" });
  expect(await bench.get("balance.pickMany", "policy=first&count=1")).toMatchObject({ items: [{ id: "c" }] });
  bench.change("c", { health: "unreachable" });
  expect(await bench.get("balance.pickMany", "policy=first&count=1")).toMatchObject({ items: [{ id: "a" }] });
});

it.each([
  ["tls", "10.0.0.1", ["a", "c"]],
  ["tls", "::ffff:10.0.0.2", ["b", "c"]],
  ["plain", "10.0.0.3", ["c"]],
  // The caller of a client node can be on any machine.
  ["peer", "10.0.0.1", ["c"]],
] as const)(
  "a choice by %s from %s includes only the local instances of that machine",
  async (channel, address, ids) => {
    const bench = new Bench();
    bench.change("a", { host: "127.0.0.1", port: 3000, local: "10.0.0.1" });
    bench.change("b", { host: "127.0.0.1", port: 3000, local: "10.0.0.2" });
    await bench.get("balance.pickMany", "policy=first&count=9", { channel: "tls", address: "10.0.0.1" });
    const chosen = await bench.get("balance.pickMany", "policy=first&count=9", { channel, address });
    expect(chosen).toMatchObject({ items: ids.map((id) => ({ id })) });
  },
);

it.each<[Partial<Caller>, string, string]>([
  [{ channel: "loopback" }, "", "a"],
  [{ channel: "tls", address: "192.0.2.1" }, "", "a"],
  [{ channel: "plain", address: "::ffff:192.0.2.1" }, "", "a"],
  [{ channel: "tls", address: "192.0.2.2" }, "", "abc"],
  [{ channel: "proxy", address: "127.0.0.1" }, "", "abc"],
  [{ channel: "peer", address: "127.0.0.1" }, "", "abc"],
  [{ channel: "peer", address: "127.0.0.1", zone: "west" }, "", "b"],
  [{ channel: "loopback" }, "zone=*", "abc"],
  [{ channel: "loopback" }, "zone=west", "b"],
  [{ channel: "tls", address: "192.0.2.2" }, "zone=west", "b"],
  [{ channel: "loopback" }, "zone=north", "abc"],
  [{ channel: "loopback" }, "policy=first", "abc"],
  [{ channel: "loopback" }, "policy=hash&key=k", "abc"],
])("a node in the zone east answers %j, who asks for '%s', with %s", async (caller, query, ids) => {
  const bench = new Bench();
  bench.preferredZone = "east";
  bench.change("a", { machineZone: "east" });
  bench.change("b", { machineZone: "east", meta: { zone: "west" } });
  // Both balancers are in the cache first.
  await bench.get("balance.pickMany", "count=9");
  await bench.get("balance.pickMany", "count=9", { channel: "proxy" });
  const { items } = (await bench.get("balance.pickMany", `count=9&${query}`, caller)) as { items: { id: string }[] };
  expect(
    items
      .map(({ id }) => id)
      .sort()
      .join(""),
  ).toBe(ids);
});

it("last resorts are taken from all zones, and the explanation says why", async () => {
  const bench = new Bench();
  bench.preferredZone = "east";
  for (const id of "abc") bench.change(id, { health: "unreachable", machineZone: id === "a" ? "east" : "west" });
  expect(await bench.get("balance.explain", "count=9")).toMatchObject({
    chosen: { length: 3 },
    zone: { stays: false, summary: "The choice is among all zones: zone east has no eligible weight." },
  });
});
