import { setImmediate as turn } from "node:timers/promises";
import { ManualClock } from "@dister/testing";
import type { Changes, LogId, NodeInfo } from "@dister/types";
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

  get positions(): LogId[] {
    return this.stream.following.map(({ logId }) => logId);
  }

  pass(ms: number): Promise<void> {
    return this.clock.pass(ms, 50);
  }
}

describe("ChangeStream.following", () => {
  it("a client node cannot confirm a change for another one, whose own new connection can", async () => {
    const bench = new Bench();
    await bench.poll("a", 50);
    await bench.poll("a", 100, "impostor");
    expect(bench.positions).toContain(50);
    bench.connections.get("a")!.abort();
    await bench.poll("a", 100, "second");
    expect(bench.positions).not.toContain(50);
  });

  it("a client node that stops polling is removed", async () => {
    const bench = new Bench();
    await bench.poll("a", 50);
    await bench.pass(2 * FOLLOW_WAIT_MS);
    expect(bench.positions).toEqual([50]);
    await bench.pass(2 * FOLLOW_WAIT_MS);
    expect(bench.positions).toEqual([]);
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
