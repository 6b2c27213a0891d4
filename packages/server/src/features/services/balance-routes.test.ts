import { ManualClock, SeededRng } from "@dister/testing";
import { type Service, type ServiceInstance, STATUS } from "@dister/types";
import fastify from "fastify";
import { expect, it } from "vitest";
import { serviceOf } from "../../../test/service-of.ts";
import type { Reads } from "../../api/api-node.ts";
import { RouteTable } from "../../api/routes.ts";
import type { LatenciesMs } from "./asked-latencies.ts";
import { balanceRoutes } from "./balance-routes.ts";

const node = ["a", "b", "c"].map((id, at) => ({ id, host: "h", port: at + 1 }));
const alive = { status: STATUS.alive, checked: true } as const;

/** The route with a controllable service and delayed latencies. */
class Bench {
  service: Service | undefined = serviceOf({ name: "db", type: "tcp", node }, alive);
  readonly server = fastify();
  readonly requested = Promise.withResolvers<void>();
  readonly latencies = Promise.withResolvers<LatenciesMs>();

  constructor() {
    const reads: Pick<Reads, "service" | "onServiceChanged"> = {
      service: async () => ({ value: this.service, logId: 1 }),
      onServiceChanged: () => undefined,
    };
    const of = (): Promise<LatenciesMs> => {
      this.requested.resolve();
      return this.latencies.promise;
    };
    const parts = { reads: reads as Reads, rng: new SeededRng(1), clock: new ManualClock(), latencies: { of } };
    new RouteTable(this.server);
    balanceRoutes(this.server, parts);
  }

  change(id: string, to: Partial<ServiceInstance>): void {
    const { node, modifyIndex, ...service } = this.service!;
    const changed = node.map((instance) => (instance.id === id ? { ...instance, ...to } : instance));
    this.service = { ...service, node: changed, modifyIndex: modifyIndex + 1 };
  }

  async get(query: string): Promise<{ status: number; data: unknown; body: string }> {
    const { statusCode, body, json } = await this.server.inject({ url: `/balance?name=db&${query}` });
    return { status: statusCode, data: json().data, body };
  }
}

it("GET /balance omits instances that were drained during the latency request", async () => {
  const bench = new Bench();
  const answer = bench.get("policy=latency&count=9");
  await bench.requested.promise;
  bench.change("b", { mode: "draining" });
  bench.latencies.resolve([1, 1, 1]);
  const ids = ((await answer).data as { id: string }[]).map(({ id }) => id).sort();
  expect(ids).toEqual(["a", "c"]);
});

it("GET /balance ignores latencies of an old definition, and returns 404 if the service was deleted in the meantime", async () => {
  const bench = new Bench();
  const answer = bench.get("policy=latency&explain=1");
  await bench.requested.promise;
  const turned = [...node].reverse();
  bench.service = serviceOf({ name: "db", type: "tcp", node: turned }, { ...alive, definedIndex: 2, modifyIndex: 2 });
  bench.latencies.resolve([1, 1, 50]);
  const { candidates } = (await answer).data as { candidates: { id: string; effectiveWeight: number }[] };
  expect(candidates.map(({ id, effectiveWeight }) => [id, effectiveWeight])).toEqual([
    ["c", 100],
    ["b", 100],
    ["a", 100],
  ]);

  const other = new Bench();
  const gone = other.get("policy=latency");
  await other.requested.promise;
  other.service = undefined;
  other.latencies.resolve([]);
  expect((await gone).body).toContain("DISTER_ERR_SERVICE_NOT_FOUND");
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
