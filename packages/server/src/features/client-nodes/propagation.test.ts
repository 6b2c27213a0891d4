import { setImmediate as turn } from "node:timers/promises";
import { ManualClock } from "@dister/testing";
import { DisterError, membershipOf, type PeerRpc, type Propagation, ROLE } from "@dister/types";
import { describe, expect, it } from "vitest";
import { peersOver } from "../../../test/peers-over.ts";
import { PropagationTracker } from "./propagation.ts";

const HOLD_MS = 4_000;
const member = (id: string) => ({
  id,
  name: `name-${id}`,
  role: ROLE.server,
  voter: true,
  address: { host: "h", ports: { raft: 1, repl: 2, api: 3 } },
});

/** Member A, which applies the change after `appliedMs`, and the other members. */
class Bench {
  readonly clock = new ManualClock();
  others: PeerRpc["call"] = async () => new TextEncoder().encode(JSON.stringify({ acknowledged: 2, pending: [] }));
  readonly watchers: PropagationTracker;
  members: readonly string[];
  /** The client nodes of A that lack the change. */
  clients: string[] = [];
  readonly caller = new AbortController();

  constructor(ids: readonly string[], { appliedMs = 0, failure }: { appliedMs?: number; failure?: DisterError } = {}) {
    this.members = ids;
    const membership = () => membershipOf(this.members.map(member));
    const timeout = new DisterError("DISTER_ERR_TIMEOUT", { what: "the cluster", timeoutMs: HOLD_MS });
    const rpc: PeerRpc = {
      serve: () => undefined,
      call: (to, method, body, options) => this.others(to, method, body, options),
      hello: () => Promise.reject(new Error("unexpected call")),
      ports: () => ({ raft: 1, repl: 2, api: 3 }),
    };
    this.watchers = new PropagationTracker({
      peers: peersOver(rpc),
      clock: this.clock,
      self: "A",
      member: {
        services: {
          raft: {
            get membership() {
              return membership();
            },
          },
          gateway: {
            applied: (_index, withinMs) =>
              new Promise((resolve, reject) => {
                if (failure !== undefined) return reject(failure);
                const leftMs = appliedMs - this.clock.nowMs();
                const limitMs = Math.min(HOLD_MS, withinMs);
                if (leftMs <= limitMs) this.clock.setTimer(leftMs, () => resolve());
                else this.clock.setTimer(limitMs, () => reject(timeout));
              }),
          },
        },
      },
      changes: { waitUntilSent: async () => ({ acknowledged: 1, pending: this.clients }) },
    });
  }

  /** Records the result of a wait and its time. */
  async wait(waitMs: number) {
    const ended: (Propagation & { readonly atMs: number })[] = [];
    void this.watchers
      .waitUntilAcknowledged(1, waitMs, this.caller.signal)
      .then((answer) => ended.push({ ...answer, atMs: this.clock.nowMs() }));
    for (let passed = 0; passed < 30_000; passed += 100) {
      await turn();
      this.clock.advance(100);
    }
    return ended;
  }
}

describe("PropagationTracker", () => {
  it("the result is the sum over all members and their followers", async () => {
    const bench = new Bench(["A", "B", "C"]);
    bench.clients = ["a client"];
    expect(await bench.wait(1_000)).toMatchObject([{ acknowledged: 6, pending: ["a client"] }]);
  });

  it("the calls to members are short and limited in number, and end with their caller", async () => {
    const bench = new Bench(["B"]);
    let calls = 0;
    bench.others = (_to, _method, _body, options) => {
      calls++;
      return new Promise((_resolve, reject) =>
        bench.clock.setTimer(options!.timeoutMs!, () => reject(new Error("slow"))),
      );
    };
    const waits = Array.from({ length: 1_500 }, () =>
      bench.watchers.waitUntilAcknowledged(1, 60_000, bench.caller.signal),
    );
    const ended = Promise.allSettled(waits);
    bench.caller.abort();
    for (let passed = 0; passed < 2_000; passed += 100) {
      await turn();
      bench.clock.advance(100);
    }
    expect([calls, (await ended).every(({ status }) => status === "rejected")]).toEqual([1_000, true]);
  });

  it("the wait can be longer than the time limit of the gateway", async () => {
    const slow = new Bench(["A"], { appliedMs: 2.5 * HOLD_MS });
    expect(await slow.wait(20_000)).toMatchObject([{ acknowledged: 2, atMs: 2.5 * HOLD_MS }]);
    const tooSlow = new Bench(["A"], { appliedMs: 2.5 * HOLD_MS });
    expect(await tooSlow.wait(6_000)).toEqual([{ acknowledged: 0, pending: ["name-A"], atMs: 6_000 }]);
  });

  it("unreachable members and a stopping node are pending", async () => {
    const stopped = new Bench(["A", "B", "C"], { failure: new DisterError("DISTER_ERR_STOPPED", { what: "raft" }) });
    const { others } = stopped;
    stopped.others = async (to, ...rest) => {
      if (to === "B") throw new Error("cut off");
      return others(to, ...rest);
    };
    expect(await stopped.wait(1_000)).toMatchObject([{ acknowledged: 2, pending: ["name-A", "name-B"] }]);
  });
  it("a restarting or disconnected member is retried until the deadline", async () => {
    const bench = new Bench(["A", "B", "C"]);
    const { others } = bench;
    const refused = new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer: "B", reason: "not connected" });
    bench.others = async (to, ...rest) => {
      if (to === "B" && bench.clock.nowMs() < 3_000) throw refused;
      return others(to, ...rest);
    };
    expect(await bench.wait(5_000)).toEqual([{ acknowledged: 6, pending: [], atMs: 3_000 }]);
    const tooLate = new Bench(["A", "B"]);
    tooLate.others = () => Promise.reject(refused);
    expect(await tooLate.wait(5_000)).toEqual([{ acknowledged: 2, pending: ["name-B"], atMs: 4_900 }]);
  });

  it("the wait skips removed members and members without the call", async () => {
    const bench = new Bench(["A", "B", "C"]);
    bench.others = async (peer) => {
      if (peer === "C") throw new DisterError("DISTER_ERR_PEER_METHOD", { peer, method: "watchers.acknowledged" });
      if (bench.clock.nowMs() >= 1_000) bench.members = ["A", "C"];
      throw new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer, reason: "not connected" });
    };
    expect(await bench.wait(5_000)).toEqual([{ acknowledged: 2, pending: ["name-C"], atMs: 1_100 }]);
  });
});
