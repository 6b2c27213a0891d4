import { ManualClock, SeededRng } from "@dister/testing";
import type { Service, ServiceInstance } from "@dister/types";
import type { Caller } from "@dister/types/internal";
import { OPERATIONS } from "@dister/types/internal/api";
import { expect, it } from "vitest";
import { serviceOf } from "../../../test/service-of.ts";
import type { Call, Handlers } from "../../dispatch/call.ts";
import { balanceHandlers } from "./balance-handlers.ts";
import type { ServiceReads } from "./service-reads.ts";

const instances = ["a", "b", "c"].map((id, at) => ({ id, host: "h", port: at + 1 }));
const alive = { health: "passing" } as const;

/** The handlers with a controllable service. */
class Bench {
  service: Service | undefined = serviceOf({ name: "db", instances }, alive);
  readonly #handlers: Handlers<"balance">;

  constructor() {
    const reads: ServiceReads = {
      services: () => expect.fail("unexpected read"),
      service: async () => ({ value: this.service, logId: 1 }),
      onServiceChanged: () => undefined,
    };
    const parts = { reads, network: { interfaces: () => [] }, rng: new SeededRng(1), clock: new ManualClock() };
    this.#handlers = balanceHandlers({ ...parts, corrections: { corrected: (stored) => stored } });
  }

  change(id: string, to: Partial<ServiceInstance>): void {
    const { instances, modifyIndex, ...service } = this.service!;
    const changed = instances.map((instance) => (instance.id === id ? { ...instance, ...to } : instance));
    this.service = { ...service, instances: changed, modifyIndex: modifyIndex + 1 };
  }

  async get(
    operation: "balance.explain" | "balance.pickMany",
    text: string,
    caller?: Partial<Caller>,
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
