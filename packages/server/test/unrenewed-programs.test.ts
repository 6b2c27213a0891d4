// Programs with a TTL that may have ended during an outage, on a machine whose agent is heard.

import type { InstanceSpec } from "@dister/types/internal";
import { describe, expect, test } from "vitest";
import { isAwaited } from "../src/features/health/renewals.ts";
import { machine, NAME } from "./heard-machine.ts";
import type { LeaderBench } from "./leader-bench.ts";

const HOUR_MS = 3_600_000;
const TTLS = {
  lease: {
    fields: async (bench: LeaderBench) => ({
      lease: await bench.write({ type: "leaseAdd", lease: { ttlMs: HOUR_MS } }),
    }),
    renew: (bench: LeaderBench) => bench.leader.renew([bench.state.instance(NAME)!.lease!]),
  },
  "ttl check": {
    fields: async () => ({ checks: [{ type: "ttl", ttlMs: HOUR_MS }] as InstanceSpec["checks"] }),
    renew: (bench: LeaderBench) => bench.report({ name: NAME.service, id: NAME.id, status: "passing" }),
  },
};

describe.each(Object.entries(TTLS))("a program with a %s of an hour", (_name, { fields, renew }) => {
  async function running(...others: Partial<InstanceSpec>[]) {
    const setup = await machine({ instances: async (bench) => [await fields(bench), ...others] });
    const { bench, beat } = setup;
    await renew(bench);
    await beat(2_000);
    bench.isAfterOutage = true;
    return setup;
  }

  test.each([
    ["elect", "unused"],
    ["restart", "last resort"],
  ] as const)(
    "whose port refuses leaves within three seconds of a leader (%s), until it renews",
    async (start, found) => {
      const { bench, now, beat, use } = await running();
      now.port = "refused";
      await bench[start]();
      await beat(3_000);
      expect(use()).toBe(found);
      await beat(60_000);
      expect(use()).toBe(found);
      await renew(bench);
      await beat(1_000);
      expect(use()).toBe("used");
    },
  );

  test.each([
    { port: "refused", isAfterOutage: true, withAgent: "last resort", later: "last resort" },
    { port: "refused", isAfterOutage: false, withAgent: "last resort", later: "used" },
    { port: "timeout", isAfterOutage: true, withAgent: "used", later: "used" },
  ] as const)("is $later when its stopped agent is back ($port, after an outage: $isAfterOutage)", async (row) => {
    const { bench, now, stop, join, beat, use } = await running();
    bench.isAfterOutage = row.isAfterOutage;
    await stop();
    now.port = row.port;
    await bench.restart();
    await bench.pass(row.port === "timeout" ? 4_000 : 800);
    expect(use()).toBe("last resort");
    await join();
    await beat(1_000);
    expect(use()).toBe(row.withAgent);
    await beat(5_000);
    expect(use()).toBe(row.later);
  });

  describe.each([
    ["elect", "unused"],
    ["restart", "last resort"],
  ] as const)("whose port has refused a leader (%s)", (start, found) => {
    async function failed() {
      const setup = await running();
      setup.now.port = "refused";
      await setup.bench[start]();
      await setup.beat(3_000);
      setup.bench.isAfterOutage = false;
      return setup;
    }

    test.each(["elect", "restart"] as const)("stays out at the next leaders (%s), until it renews", async (next) => {
      const { bench, beat, use } = await failed();
      const uses = new Set([use()]);
      bench.state.onChange(() => void uses.add(use()));
      for (let count = 0; count < 2; count++) {
        await bench[next]();
        await beat(10_000);
      }
      expect([...uses]).toEqual([found]);
      await renew(bench);
      await beat(1_000);
      expect(use()).toBe("used");
    });
  });

  test("that is a last resort returns at the next leader if its port is open", async () => {
    const { bench, now, beat, use } = await running();
    now.port = "refused";
    await bench.restart();
    await beat(3_000);
    now.port = "open";
    await bench.elect();
    await beat(1_000);
    expect(use()).toBe("used");
  });

  test.each(["open", "timeout"] as const)("stays, and gets one connection, if the result is %s", async (port) => {
    const { bench, now, beat, use } = await running();
    Object.assign(now, { port, connectionCount: 0 });
    await bench.elect();
    await beat(60_000);
    expect([use(), now.connectionCount]).toEqual(["used", 1]);
  });

  test.each(["it has renewed", "there was no outage"])("gets no connection if %s", async (reason) => {
    const { bench, now, beat, use } = await running();
    Object.assign(now, { port: "refused", connectionCount: 0 });
    bench.isAfterOutage = reason === "it has renewed";
    await bench.elect();
    if (bench.isAfterOutage) await renew(bench);
    await beat(10_000);
    expect([use(), now.connectionCount]).toEqual(["used", 0]);
  });

  test("is awaited after an election until both its agent and the program were heard", async () => {
    const { bench, beat } = await running({});
    const awaited = () =>
      ["1", "2"].filter((id) => isAwaited(bench.state, "web", bench.state.instance({ ...NAME, id })!));
    expect(awaited()).toEqual([]);
    await bench.elect();
    expect(awaited()).toEqual(["1", "2"]);
    await beat(1_000);
    expect(awaited()).toEqual(["1"]);
    await renew(bench);
    expect(awaited()).toEqual([]);
  });
});
