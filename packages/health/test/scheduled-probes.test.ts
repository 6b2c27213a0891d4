import { until } from "@dister/testing/internal";
import { NO_LOGGER, STATUS } from "@dister/types";
import type { Check } from "@dister/types/internal";
import { systemClock, systemRng } from "@dister/types/system";
import { describe, expect, onTestFinished, test } from "vitest";
import { CheckScheduler, type CheckTarget, type StatusDecision } from "../src/index.ts";
import { type ProbedType, probeFor } from "../src/internal.ts";
import { definedCheck } from "./defined-check.ts";
import { answering, deadPort, listen } from "./servers.ts";

interface ServiceTarget extends CheckTarget {
  readonly type: ProbedType;
  readonly node: Check;
}

describe("probeFor", () => {
  test("probeFor uses the host and port of a tcp instance", async () => {
    const server = await listen(() => {});
    const ok = probeFor("tcp", definedCheck("tcp", { host: "127.0.0.1", port: server.port, timeoutMs: 30_000 }));
    const failing = probeFor(
      "tcp",
      definedCheck("tcp", { host: "127.0.0.1", port: await deadPort(), timeoutMs: 30_000 }),
    );
    expect(await ok()).toMatchObject({ ok: true });
    expect(await failing()).toMatchObject({ ok: false });
  });

  test("probeFor uses the URL and the timeout of a web instance", async () => {
    const server = await answering("HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n");
    const hanging = await listen(() => {});
    expect(await probeFor("http", definedCheck("http", { url: server.url, timeoutMs: 30_000 }))()).toMatchObject({
      ok: true,
    });
    expect(await probeFor("http", definedCheck("http", { url: hanging.url, timeoutMs: 50 }))()).toMatchObject({
      output: "timed out after 50 ms",
    });
  });

  test("probeFor passes its settings to the probe", async () => {
    const node = definedCheck("tcp", { host: "127.0.0.1", port: 1 });
    expect(await probeFor("tcp", node, { allow: () => false })()).toMatchObject({ output: "address refused" });
  });

  test("probeFor refuses a check without a required field and names the field", () => {
    const node = definedCheck("http", { url: "http://127.0.0.1/" });
    expect(() => probeFor("tcp", node)).toThrow("invalid host: got nothing");
    expect(() => probeFor("tcp", { ...node, host: "a" })).toThrow("invalid port: got nothing");
    expect(() => probeFor("mysql", { ...node, host: "a", port: 1 })).toThrow("invalid user: got nothing");
    expect(() => probeFor("custom", node)).toThrow("invalid script: got nothing");
    expect(() => probeFor("http", definedCheck("tcp", { host: "a", port: 1 }))).toThrow("invalid url: got nothing");
    expect(() => probeFor("ftp" as ProbedType, node)).toThrow("invalid type: got ftp");
  });
});

test("the scheduler reports a killed instance as dead and a restarted one as alive", async () => {
  const server = await listen(() => {});
  const decisions: StatusDecision[] = [];
  const scheduler = new CheckScheduler<ServiceTarget>({
    clock: systemClock,
    rng: systemRng,
    logger: NO_LOGGER,
    prober: (target, signal) => probeFor(target.type, target.node)(signal),
    onChange: (decision) => decisions.push(decision),
  });
  onTestFinished(() => scheduler.stop());
  const node = definedCheck("tcp", { host: "127.0.0.1", port: server.port, timeoutMs: 30_000 });
  const target = {
    key: "a",
    definedIndex: 1,
    intervalMs: 100,
    timeoutMs: 30_000,
    rise: 2,
    fall: 2,
    type: "tcp",
    node,
  } as const;

  scheduler.update([{ ...target, status: STATUS.dead }]);
  await until(() => decisions.at(-1)?.status === STATUS.alive);
  scheduler.update([{ ...target, status: STATUS.alive }]);
  await server.close();
  await until(() => decisions.at(-1)?.status === STATUS.dead);
  expect(decisions.at(-1)?.output).toBe("connect ECONNREFUSED");
  scheduler.update([{ ...target, status: STATUS.dead }]);
  await listen(() => {}, server.port);
  await until(() => decisions.at(-1)?.status === STATUS.alive);
});
