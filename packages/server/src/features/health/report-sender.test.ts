import { ManualClock, SeededRng } from "@dister/testing";
import type { NodeId } from "@dister/types";
import { afterEach, describe, expect, it } from "vitest";
import { LogLines } from "../../../test/log-lines.ts";
import { peersOver } from "../../../test/peers-over.ts";
import type { ObserverReport } from "../../leader/checks/observer-reports.ts";
import type { PeerReply, PeerRequest } from "../../peers/peer-calls.ts";
import { ReportSender } from "./report-sender.ts";

let stop = (): void => {};
afterEach(() => stop());

/** An observer of some instances that reports to the leader. */
class Bench {
  readonly clock = new ManualClock();
  readonly lines = new LogLines();
  readonly votes = new Map<string, ObserverReport>();
  readonly calls: { readonly atMs: number; readonly to: NodeId; readonly keys: string[] }[] = [];
  leader: NodeId | null = "L";
  answer: (call: PeerRequest<"health.votes">) => PeerReply<"health.votes"> = () => ({ wantsAll: false });
  readonly sender: ReportSender;

  constructor(count: number) {
    for (let n = 0; n < count; n++) this.find(`web/${n}`, 1);
    const peers = peersOver({
      serve: () => undefined,
      call: async (to, method, body) => {
        expect(method).toBe("health.votes");
        const call = JSON.parse(new TextDecoder().decode(body)) as PeerRequest<"health.votes">;
        this.calls.push({ atMs: this.clock.nowMs(), to, keys: call.votes.map(({ key }) => key) });
        return new TextEncoder().encode(JSON.stringify(this.answer(call)));
      },
    });
    this.sender = new ReportSender({
      clock: this.clock,
      logger: this.lines.logger,
      send: async (votes) => (this.leader === null ? undefined : peers.call(this.leader, "health.votes", { votes })),
      keys: () => this.votes.keys(),
      vote: (key) => this.votes.get(key),
    });
    stop = () => this.sender.stop();
  }

  find(key: string, status: 0 | 1): void {
    this.votes.set(key, { key, definedIndex: 1, status, output: "", latencyMs: null, checks: 1 });
  }

  pass(ms: number): Promise<void> {
    return this.clock.pass(ms);
  }

  get sentKeys(): string[][] {
    return this.calls.map(({ keys }) => keys);
  }
}

describe("ReportSender", () => {
  it("changes are sent at once, simultaneous ones together", async () => {
    const bench = new Bench(100);
    bench.sender.changed("web/1");
    bench.sender.changed("web/2");
    await bench.pass(50);
    bench.sender.changed("web/3");
    await bench.pass(50);
    expect(bench.sentKeys).toEqual([["web/1", "web/2"], ["web/3"]]);
  });

  it("without changes, empty reports are sent regularly and all reports periodically", async () => {
    const bench = new Bench(3);
    await bench.pass(21_000);
    expect(bench.calls.map(({ atMs }) => Math.round(atMs / 1_000))).toEqual([2, 4, 6, 8, 10, 12, 14, 16, 18, 20]);
    expect(bench.sentKeys.map(({ length }) => length)).toEqual([0, 0, 0, 0, 3, 0, 0, 0, 0, 3]);
  });

  it("all reports are sent periodically even during constant changes", async () => {
    const bench = new Bench(1_000);
    for (let passed = 0; passed < 25_000; passed += 30) {
      bench.sender.changed("web/0");
      await bench.pass(30);
    }
    expect(bench.sentKeys.filter(({ length }) => length >= 1_000)).toHaveLength(2);
  });

  it("all reports are sent to a new leader and on request", async () => {
    const bench = new Bench(3);
    bench.leader = "M";
    bench.sender.sendAll();
    await bench.pass(50);
    expect(bench.calls).toMatchObject([{ to: "M", keys: ["web/0", "web/1", "web/2"] }]);
    bench.answer = () => ({ wantsAll: bench.calls.length === 2 });
    bench.sender.changed("web/1");
    await bench.pass(200);
    expect(bench.sentKeys.slice(1)).toEqual([["web/1"], ["web/0", "web/1", "web/2"]]);
  });

  it("a failed report is repeated with the current status", async () => {
    const bench = new Bench(3);
    const received: (0 | 1 | null)[] = [];
    bench.answer = ({ votes }) => {
      if (bench.calls.length <= 2) throw new Error("cut off");
      received.push(...votes.map(({ status }) => status));
      return { wantsAll: false };
    };
    bench.sender.changed("web/1");
    await bench.pass(60);
    bench.find("web/1", 0);
    await bench.pass(1_500);
    expect(bench.sentKeys).toEqual([["web/1"], ["web/1"], ["web/1"]]);
    expect(received).toEqual([0]);
  });

  it("retries to a leader that refuses reports are limited", async () => {
    const bench = new Bench(3);
    bench.answer = () => {
      throw new Error("unknown method");
    };
    bench.sender.changed("web/1");
    await bench.pass(10_000);
    expect(bench.calls.length).toBeLessThanOrEqual(21);
  });

  it("no reports are sent without another leader", async () => {
    const bench = new Bench(3);
    bench.leader = null;
    bench.sender.changed("web/1");
    await bench.pass(5_000);
    expect(bench.calls).toEqual([]);
    bench.leader = "M";
    bench.sender.sendAll();
    await bench.pass(50);
    expect(bench.sentKeys).toEqual([["web/0", "web/1", "web/2"]]);
  });

  it("instances that are no longer checked are not reported", async () => {
    const bench = new Bench(3);
    bench.sender.changed("web/1");
    bench.sender.changed("web/2");
    bench.votes.delete("web/1");
    await bench.pass(50);
    expect(bench.sentKeys).toEqual([["web/2"]]);
  });

  it("all of 25,000 reports arrive despite random failures and constant changes", async () => {
    const bench = new Bench(25_000);
    const rng = new SeededRng(5);
    const received = new Set<string>();
    bench.answer = ({ votes }) => {
      if (rng.next() < 0.3) throw new Error("cut off");
      for (const { key } of votes) received.add(key);
      return { wantsAll: false };
    };
    bench.sender.sendAll();
    for (let passed = 0; passed < 12_000; passed += 30) {
      for (let n = 0; n < 50; n++) bench.sender.changed(`web/${n}`);
      await bench.pass(30);
    }
    expect(received.size).toBe(25_000);
    expect(Math.max(...bench.sentKeys.map(({ length }) => length))).toBeLessThanOrEqual(1_000);
  });

  it("a stopped sender sends nothing and has no timer", async () => {
    const bench = new Bench(3);
    bench.sender.stop();
    bench.sender.changed("web/1");
    await bench.pass(5_000);
    expect([bench.calls, bench.clock.pending]).toEqual([[], 0]);
  });
});
