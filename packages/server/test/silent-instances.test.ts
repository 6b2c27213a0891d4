// A last resort ends with evidence about the instance itself, and stays while only the observer is in doubt.

import type { InstanceSpec } from "@dister/types/internal";
import { describe, expect, test } from "vitest";
import { machine, NAME, type Setup } from "./heard-machine.ts";
import { type LeaderBench, SELF } from "./leader-bench.ts";

const TTL_MS = 10_000;
const AT_LOOPBACK = { agent: undefined, host: "127.0.0.1" };

/** Each way in which a program shows that it runs. */
const SIGNS = {
  "a lease": {
    fields: async (bench: LeaderBench, ttlMs: number) => ({
      lease: await bench.write({ type: "leaseAdd", lease: { ttlMs } }),
    }),
    give: (bench: LeaderBench) => bench.leader.leases.renew([bench.state.instance(NAME)!.lease!]),
  },
  "a ttl check": {
    fields: async (_bench: LeaderBench, ttlMs: number) => ({ checks: [{ type: "ttl" as const, ttlMs }] }),
    give: (bench: LeaderBench) => bench.report({ name: "web", id: "1" }),
  },
};

describe.each(Object.entries(SIGNS))("a program with %s", (_name, sign) => {
  /** The program has given its last sign of life just now. */
  async function program(more: Partial<InstanceSpec> = {}, setup: Setup = {}, ttlMs = TTL_MS) {
    const made = await machine({
      ...setup,
      instances: async (bench) => [{ ...(await sign.fields(bench, ttlMs)), ...more }],
    });
    await sign.give(made.bench);
    await made.beat(1_000);
    await sign.give(made.bench);
    expect(made.use()).toBe("used");
    return made;
  }

  test.each([
    ["its agent", {}],
    ["the member that has registered it", { ...AT_LOOPBACK, member: SELF.id }],
    ["the member on the machine that it names", { ...AT_LOOPBACK, local: SELF.address.host }],
  ])("is critical soon after its TTL if %s was heard, although its port accepts", async (_node, more) => {
    const { beat, use } = await program(more);
    await beat(TTL_MS + 2_000);
    expect(use()).toBe("unused");
  });

  test("with a short TTL is critical after five seconds in which its agent was heard", async () => {
    const { beat, use } = await program({}, {}, 4_000);
    await beat(5_000);
    expect(use()).toBe("last resort");
    await beat(2_000);
    expect(use()).toBe("unused");
  });

  test("stays a last resort if its machine is cut off in the last second of its TTL", async () => {
    const { bench, now, beat, use } = await program();
    await beat(TTL_MS - 1_000);
    now.port = "timeout";
    await bench.pass(25_000);
    expect(use()).toBe("last resort");
  });

  test("stays a last resort if its node has restarted during its TTL", async () => {
    const { beat, stop, join, use } = await program();
    await beat(5_000);
    await stop();
    await join();
    await beat(15_000);
    expect(use()).toBe("last resort");
  });

  test("stays a last resort if its node was silent for a part of its TTL", async () => {
    const { bench, beat, use } = await program();
    // The TTL of a sole machine waits too briefly to start again in full.
    await bench.pass(8_000);
    await beat(20_000);
    expect(use()).toBe("last resort");
  });

  test("has its whole TTL again after a short silence of its node, and is critical if it misses that", async () => {
    const { bench, beat, use } = await program();
    await bench.pass(3_000);
    await beat(TTL_MS - 1_000);
    expect(use()).toBe("used");
    await beat(4_000);
    expect(use()).toBe("unused");
  });

  test("stays a last resort if the servers were down for a part of its TTL", async () => {
    const { bench, beat, use } = await program();
    await bench.restart();
    await bench.pass(1_000);
    await beat(20_000);
    expect(use()).toBe("last resort");
  });

  test.each([
    ["without an agent", { agent: undefined }],
    ["whose agent is away", {}],
  ])("%s is a last resort until its port refuses", async (_kind, more) => {
    const { bench, now, use } = await program(more);
    await bench.pass(20_000);
    expect(use()).toBe("last resort");
    now.port = "timeout";
    await bench.pass(10_000);
    expect(use()).toBe("last resort");
    now.port = "refused";
    await bench.pass(6_000);
    expect(use()).toBe("unused");
  });

  test("that has ended without an agent is critical a second after its TTL", async () => {
    const { bench, now, use } = await program({ agent: undefined });
    now.port = "refused";
    await bench.pass(TTL_MS + 1_200);
    expect(use()).toBe("unused");
  });

  test("behind a firewall that has always refused stays a last resort", async () => {
    const { bench, use } = await program({ agent: undefined }, { port: "refused" });
    await bench.pass(100_000);
    expect(use()).toBe("last resort");
  });

  test("gets fewer than 100 connections in its whole time as a last resort", async () => {
    const { bench, now, use } = await program();
    await bench.clock.pass(700_000, 250);
    expect([use(), now.connectionCount < 100]).toEqual(["unused", true]);
  });

  test("stays a last resort below state version 6", async () => {
    const { bench, now, beat, use } = await program();
    bench.stateVersion = 5;
    await bench.restart();
    await beat(1_000);
    await sign.give(bench);
    now.port = "refused";
    await beat(TTL_MS + 5_000);
    expect(use()).toBe("last resort");
  });
});
