import { setImmediate as turn } from "node:timers/promises";
import { ManualClock } from "@dister/testing";
import type { Changes, LogId, NodeInfo, Propagation } from "@dister/types";
import { describe, expect, it } from "vitest";
import { changeOf, serviceOf } from "../../../test/service-of.ts";
import { FOLLOW_WAIT_MS } from "../../peers/client-messages.ts";
import { ChangeStream } from "./change-stream.ts";

/** A change stream whose clients poll on request of the test. */
class Bench {
  readonly clock = new ManualClock();
  readonly stream: ChangeStream;

  readonly connections = new Map<string, AbortController>();

  constructor() {
    const changes = (after: LogId): Changes => ({ compacted: false, events: [], throughLogId: after + 1 });
    const state = { changesSince: changes, onChange: () => () => undefined, onReset: () => () => undefined };
    this.stream = new ChangeStream({ state, clock: this.clock });
  }

  /** A client polls for changes after a log id. */
  async poll(id: string, after: LogId, connection = id): Promise<void> {
    const closing = this.connections.get(connection) ?? new AbortController();
    this.connections.set(connection, closing);
    const info = { id, name: `name-${id}`, ip: "", version: "" } as NodeInfo;
    await this.stream.follow({ ...info, closed: closing.signal }, after, () => "L");
    await turn();
  }

  /** Records the result of a wait and its time. */
  waitUntilSent(logId: LogId, waitMs: number) {
    const ended: (Propagation & { readonly atMs: number })[] = [];
    void this.stream.waitUntilSent(logId, waitMs).then((answer) => ended.push({ ...answer, atMs: this.clock.nowMs() }));
    return ended;
  }

  pass(ms: number): Promise<void> {
    return this.clock.pass(ms, 50);
  }
}

describe("ChangeStream.waitUntilSent", () => {
  it("a client node cannot confirm a change for another one, whose own new connection can", async () => {
    const bench = new Bench();
    await bench.poll("a", 50);
    const ended = bench.waitUntilSent(100, 5_000);
    await bench.poll("a", 100, "impostor");
    expect(ended).toEqual([]);
    bench.connections.get("a")!.abort();
    await bench.poll("a", 100, "second");
    expect(ended).toMatchObject([{ pending: [] }]);
  });

  it("the wait ends at once without followers, or if all have polled for later changes", async () => {
    const bench = new Bench();
    const none = bench.waitUntilSent(100, 5_000);
    await turn();
    expect(none).toEqual([{ acknowledged: 0, pending: [], atMs: 0 }]);
    await bench.poll("a", 100);
    await bench.poll("b", 250);
    const all = bench.waitUntilSent(100, 5_000);
    await turn();
    expect(all).toEqual([{ acknowledged: 2, pending: [], atMs: 0 }]);
  });

  it("the wait ends with the last poll of its followers, whichever clients started to follow later", async () => {
    const bench = new Bench();
    await bench.poll("a", 50);
    await bench.poll("b", 50);
    const ended = bench.waitUntilSent(100, 5_000);
    await bench.pass(200);
    await bench.poll("a", 100);
    await bench.poll("late", 50);
    expect(ended).toEqual([]);
    await bench.poll("b", 99);
    expect(ended).toEqual([]);
    await bench.poll("b", 101);
    expect(ended).toEqual([{ acknowledged: 2, pending: [], atMs: 200 }]);
  });

  it("clients that have not acknowledged by the deadline are pending", async () => {
    const bench = new Bench();
    await bench.poll("a", 100);
    await bench.poll("b", 50);
    const ended = bench.waitUntilSent(100, 1_300);
    await bench.pass(1_250);
    expect(ended).toEqual([]);
    await bench.pass(100);
    expect(ended).toEqual([{ acknowledged: 1, pending: ["name-b"], atMs: 1_300 }]);
  });

  it("a client that stops polling is neither acknowledged nor pending", async () => {
    const bench = new Bench();
    await bench.poll("a", 50);
    const ended = bench.waitUntilSent(100, 60_000);
    await bench.pass(5 * FOLLOW_WAIT_MS);
    expect(ended).toMatchObject([{ acknowledged: 0, pending: [] }]);
    expect(ended[0]!.atMs).toBeLessThanOrEqual(4 * FOLLOW_WAIT_MS);
  });

  it("a wait of 0 ms returns the current state", async () => {
    const bench = new Bench();
    await bench.poll("a", 50);
    const ended = bench.waitUntilSent(100, 0);
    await turn();
    expect(ended).toEqual([{ acknowledged: 0, pending: ["name-a"], atMs: 0 }]);
  });
});

describe("the reply to a poll", () => {
  /** @param changes - log id, and the megabytes of an instance that it registers. */
  function replyTo(...changes: [logId: LogId, megabytes: number][]) {
    const web = serviceOf({ name: "web", type: "redis", node: [{ host: "h", port: 1, pass: "secret" }] });
    const events = changes.map(([logId, megabytes]) => {
      const node = [{ ...web.node[0]!, meta: { large: "x".repeat(megabytes * 1_000_000) } }];
      return { ...changeOf(web, { ...web, node }), logId };
    });
    const changesSince = (): Changes => ({ compacted: false, events, throughLogId: 99 });
    const state = { changesSince, onChange: () => () => undefined, onReset: () => () => undefined };
    const from = { id: "a", name: "a", ip: "", version: "" } as NodeInfo;
    return new ChangeStream({ state, clock: new ManualClock() }).follow(
      { ...from, closed: new AbortController().signal },
      0,
      () => "L",
    );
  }

  it("has the changed instances without secrets", async () => {
    const reply = await replyTo([1, 0]);
    expect(reply).toMatchObject({ throughLogId: 99, services: [{ name: "web", instances: [{ id: "h:1" }] }] });
    expect(JSON.stringify(reply)).not.toContain("secret");
  });

  it("ends after a whole entry if it is large, and asks for a reload if that would not fit into a frame", async () => {
    expect(await replyTo([1, 2], [1, 0], [2, 0])).toMatchObject({
      throughLogId: 1,
      services: [{ logId: 1 }, { logId: 1 }],
    });
    expect(await replyTo([1, 5], [1, 5])).toEqual({ compacted: true });
  });
});
