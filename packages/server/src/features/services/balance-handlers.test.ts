import { ManualClock, SeededRng } from "@dister/testing";
import { type Service, type ServiceInstance, STATUS } from "@dister/types";
import { BalanceQuerySchema } from "@dister/types/schemas";
import { expect, it } from "vitest";
import { serviceOf } from "../../../test/service-of.ts";
import type { Call, Handlers } from "../../dispatch/call.ts";
import { balanceHandlers } from "./balance-handlers.ts";
import type { LatenciesMs } from "./latency-cache.ts";
import type { ServiceReads } from "./service-reads.ts";

const node = ["a", "b", "c"].map((id, at) => ({ id, host: "h", port: at + 1 }));
const alive = { status: STATUS.alive, checked: true } as const;

/** The handlers with a controllable service and delayed latencies. */
class Bench {
  service: Service | undefined = serviceOf({ name: "db", type: "tcp", node }, alive);
  readonly #handlers: Handlers<"balance">;
  readonly requested = Promise.withResolvers<void>();
  readonly latencies = Promise.withResolvers<LatenciesMs>();

  constructor() {
    const reads: ServiceReads = {
      services: () => expect.fail("unexpected read"),
      service: async () => ({ value: this.service, logId: 1 }),
      onServiceChanged: () => undefined,
    };
    const of = (): Promise<LatenciesMs> => {
      this.requested.resolve();
      return this.latencies.promise;
    };
    const parts = { reads, rng: new SeededRng(1), clock: new ManualClock(), latencies: { of } };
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

it("GET /balance omits instances that were drained during the latency request", async () => {
  const bench = new Bench();
  const answer = bench.get("policy=latency&count=9");
  await bench.requested.promise;
  bench.change("b", { mode: "draining" });
  bench.latencies.resolve(new Map(node.map(({ id }) => [id, 1])));
  const ids = ((await answer).data as { id: string }[]).map(({ id }) => id).sort();
  expect(ids).toEqual(["a", "c"]);
});

it("GET /balance applies latencies to reordered instances, and returns 404 if the service was deleted in the meantime", async () => {
  const bench = new Bench();
  const answer = bench.get("policy=latency&explain=1");
  await bench.requested.promise;
  const turned = [...node].reverse();
  bench.service = serviceOf({ name: "db", type: "tcp", node: turned }, { ...alive, definedIndex: 2, modifyIndex: 2 });
  bench.latencies.resolve(new Map(Object.entries({ a: 1, b: 1, c: 50 })));
  const { candidates } = (await answer).data as { candidates: { id: string; effectiveWeight: number }[] };
  expect(candidates.map(({ id, effectiveWeight }) => [id, effectiveWeight])).toEqual([
    ["c", 5],
    ["b", 100],
    ["a", 100],
  ]);

  const other = new Bench();
  const gone = other.get("policy=latency");
  await other.requested.promise;
  other.service = undefined;
  other.latencies.resolve(new Map());
  await expect(gone).rejects.toMatchObject({ code: "DISTER_ERR_SERVICE_NOT_FOUND" });
});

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
