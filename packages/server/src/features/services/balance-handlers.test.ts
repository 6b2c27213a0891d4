import { ManualClock, SeededRng } from "@dister/testing";
import { type Service, type ServiceInstance, STATUS } from "@dister/types";
import { BalanceQuerySchema } from "@dister/types/schemas";
import { expect, it } from "vitest";
import { serviceOf } from "../../../test/service-of.ts";
import type { Call, Handlers } from "../../dispatch/call.ts";
import { balanceHandlers } from "./balance-handlers.ts";
import type { ServiceReads } from "./service-reads.ts";

const node = ["a", "b", "c"].map((id, at) => ({ id, host: "h", port: at + 1 }));
const alive = { status: STATUS.alive, checked: true } as const;

/** The handlers with a controllable service. */
class Bench {
  service: Service | undefined = serviceOf({ name: "db", type: "tcp", node }, alive);
  readonly #handlers: Handlers<"balance">;

  constructor() {
    const reads: ServiceReads = {
      services: () => expect.fail("unexpected read"),
      service: async () => ({ value: this.service, logId: 1 }),
      onServiceChanged: () => undefined,
    };
    const parts = { reads, rng: new SeededRng(1), clock: new ManualClock() };
    this.#handlers = balanceHandlers(parts);
  }

  change(id: string, to: Partial<ServiceInstance>): void {
    const { node, modifyIndex, ...service } = this.service!;
    const changed = node.map((instance) => (instance.id === id ? { ...instance, ...to } : instance));
    this.service = { ...service, node: changed, modifyIndex: modifyIndex + 1 };
  }

  async get(text: string): Promise<{ data: unknown }> {
    const query = BalanceQuerySchema.parse(Object.fromEntries(new URLSearchParams(`name=db&${text}`)));
    const handler = this.#handlers[query.explain ? "balance.explain" : "balance.pickMany"];
    return { data: await handler({ query, body: undefined }, { accept: () => undefined } as Partial<Call> as Call) };
  }
}

it("GET /balance explanations mark critical instances that a protection keeps in use, except those with weight 0", async () => {
  const bench = new Bench();
  bench.change("a", { status: STATUS.dead, retained: true });
  bench.change("b", { status: STATUS.dead, retained: true, priority: "0" });
  const { candidates } = (await bench.get("policy=first&explain=1")).data as { candidates: { summary: string }[] };
  expect(candidates.map(({ summary }) => summary)).toEqual([
    "eligible with weight 100; chosen; critical, but its service is protected",
    "excluded: weight 0",
    "eligible with weight 100",
  ]);
});
