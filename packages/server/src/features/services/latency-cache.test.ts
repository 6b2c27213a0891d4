import { ManualClock } from "@dister/testing";
import type { Service } from "@dister/types";
import { describe, expect, it } from "vitest";
import { serviceOf } from "../../../test/service-of.ts";
import type { LatenciesCall, LatenciesReply } from "../../peers/member-messages.ts";
import { LatencyCache } from "./latency-cache.ts";

function service(definedIndex: number, name = "db", count = 2): Service {
  const node = Array.from({ length: count }, (_, at) => ({ host: "h", port: at + 1 }));
  return serviceOf({ name, type: "tcp", node }, { definedIndex });
}

describe("remote latencies", () => {
  function fetching(answer: (call: LatenciesCall) => LatenciesReply["latenciesMs"]) {
    const clock = new ManualClock();
    const requests: LatenciesCall[] = [];
    const latencies = new LatencyCache(clock, async (call) => {
      requests.push(call);
      return { latenciesMs: answer(call) };
    });
    return { clock, requests, latencies };
  }

  it("are fetched once per second and service for concurrent requests", async () => {
    const { clock, requests, latencies } = fetching(() => [["h:1", 3]]);
    const answers = await Promise.all([1, 2, 3].map(() => latencies.of(service(5))));
    expect(answers).toEqual(Array(3).fill(new Map([["h:1", 3]])));
    expect(requests).toEqual([{ name: "db" }]);
    await latencies.of(service(5, "other"));
    expect(requests).toHaveLength(2);
    clock.advance(999);
    await latencies.of(service(5));
    expect(requests).toHaveLength(2);
    clock.advance(1);
    await latencies.of(service(5));
    expect(requests).toHaveLength(3);
  });

  it("are not fetched again for each change of the service", async () => {
    const { requests, latencies } = fetching(() => []);
    expect(await latencies.of(service(5))).toBe(await latencies.of(service(6)));
    expect(requests).toHaveLength(1);
  });

  it("are unknown after an error or an invalid reply, which is also cached for a second", async () => {
    for (const answer of [
      undefined,
      null,
      {},
      { latenciesMs: "fast" },
      { latenciesMs: [Number.NaN, -1, "5", {}].map((ms) => ["h:1", ms]) },
    ]) {
      let requests = 0;
      const latencies = new LatencyCache(new ManualClock(), async () => {
        requests++;
        if (answer === undefined) throw new Error("no leader");
        return answer as LatenciesReply;
      });
      const known = await latencies.of(service(5));
      expect(known.size).toBe(0);
      await latencies.of(service(5));
      expect(requests).toBe(1);
    }
  });
});
