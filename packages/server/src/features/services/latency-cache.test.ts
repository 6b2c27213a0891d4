import { ManualClock } from "@dister/testing";
import type { Service } from "@dister/types";
import { describe, expect, it } from "vitest";
import { serviceOf } from "../../../test/service-of.ts";
import type { LatenciesCall } from "../../peers/member-messages.ts";
import { LatencyCache, latenciesReply } from "./latency-cache.ts";

function service(definedIndex: number, name = "db", count = 2): Service {
  const node = Array.from({ length: count }, (_, at) => ({ host: "h", port: at + 1 }));
  return serviceOf({ name, type: "tcp", node }, { definedIndex });
}

describe("remote latencies", () => {
  function fetching(answer: (call: LatenciesCall) => readonly (number | null)[]) {
    const clock = new ManualClock();
    const requests: LatenciesCall[] = [];
    const latencies = new LatencyCache(clock, async (call) => {
      requests.push(call);
      return { latenciesMs: answer(call) };
    });
    return { clock, requests, latencies };
  }

  it("are fetched once per second and service for concurrent requests", async () => {
    const { clock, requests, latencies } = fetching(() => [3, null]);
    const answers = await Promise.all([1, 2, 3].map(() => latencies.of(service(5))));
    expect(answers).toEqual(Array(3).fill([3, undefined]));
    expect(requests).toEqual([{ name: "db", definedIndex: 5 }]);
    await latencies.of(service(5, "other"));
    expect(requests).toHaveLength(2);
    clock.advance(999);
    await latencies.of(service(5));
    expect(requests).toHaveLength(2);
    clock.advance(1);
    await latencies.of(service(5));
    expect(requests).toHaveLength(3);
  });

  it("are fetched again if the definition of the service changes", async () => {
    const { requests, latencies } = fetching(({ definedIndex }) => [definedIndex]);
    await latencies.of(service(5));
    expect(await latencies.of(service(6))).toEqual([6]);
    expect(requests).toHaveLength(2);
  });

  it("are unknown after an error or an invalid reply, which is also cached for a second", async () => {
    for (const answer of [undefined, null, {}, { latenciesMs: "fast" }, { latenciesMs: [Number.NaN, -1, "5", {}] }]) {
      let requests = 0;
      const latencies = new LatencyCache(new ManualClock(), async () => {
        requests++;
        if (answer === undefined) throw new Error("no leader");
        return answer as { latenciesMs: number[] };
      });
      const known = await latencies.of(service(5));
      expect(known.filter((latency) => latency !== undefined)).toEqual([]);
      await latencies.of(service(5));
      expect(requests).toBe(1);
    }
  });

  it("are sent only for the requested definition", () => {
    const call = { name: "db", definedIndex: 5 };
    expect(latenciesReply(service(5), call, [1, undefined])).toEqual({ latenciesMs: [1, null] });
    expect(latenciesReply(service(6), call, [1, undefined])).toEqual({ latenciesMs: [] });
  });
});
