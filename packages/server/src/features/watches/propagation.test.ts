import { ManualClock } from "@dister/testing";
import { DisterError, LIMITS, logIdOf, type PeerRpc, ROLE } from "@dister/types";
import { type InstanceMode, membershipOf, serviceTarget } from "@dister/types/internal";
import { describe, expect, it } from "vitest";
import { peersOver } from "../../../test/peers-over.ts";
import { Accounts } from "../../dispatch/accounts.ts";
import { type PropagationOptions, PropagationTracker } from "./propagation.ts";
import { Subscribers } from "./subscribers.ts";

const WEB = { type: "service", name: "web" } as const;
const BEFORE = logIdOf(4, 7);
const DRAINED = logIdOf(5, 7);
const ABSENCE_MS = LIMITS.subscriberAbsenceMsMax;
const STEP_MS = 50;
/** The longest pause between two rounds, and a step of the clock. */
const LATE_MS = 300;

const member = (id: string) => ({
  id,
  name: `node${id}`,
  role: ROLE.server,
  voter: true,
  address: { host: "h", ports: { raft: 1, repl: 2, api: 3 } },
});

interface Node {
  readonly subscribers: Subscribers;
  readonly tracker: PropagationTracker;
  readonly accounts: Accounts;
}

/** The members A, B, and C. The last change of the service `web` is the drain of its instance `a`, which A coordinates. */
class Bench {
  readonly clock = new ManualClock();
  readonly nodes = new Map<string, Node>();
  members = ["A", "B", "C"];
  appliedAtMs = 0;
  callCount = 0;

  constructor() {
    for (const id of this.members) this.start(id, false);
  }

  start(self: string, isRestarted: boolean): void {
    const { clock } = this;
    const accounts = new Accounts(clock);
    const state = { service: () => ({ modifyIndex: 5 }), kv: () => ({ modifyIndex: 5 }), serviceLogId: () => DRAINED };
    const subscribers = new Subscribers({ subscriptions: { of: () => [] }, state, accounts, clock });
    const membership = () => membershipOf(this.members.map(member));
    const applied = async (): Promise<void> => {
      if (clock.nowMs() < this.appliedAtMs) throw new DisterError("DISTER_ERR_NO_LEADER");
    };
    const raft = {
      get membership() {
        return membership();
      },
    };
    const tracker = new PropagationTracker({
      self,
      subscribers,
      isRestarted,
      clock,
      peers: peersOver(this.#rpc),
      scheduler: { isBusy: false, next: async () => undefined },
      member: { services: { raft, gateway: { applied } } },
    });
    this.nodes.set(self, { subscribers, tracker, accounts });
  }

  readonly #rpc: PeerRpc = {
    serve: () => undefined,
    hello: () => Promise.reject(new Error("unexpected call")),
    ports: () => ({ raft: 1, repl: 2, api: 3 }),
    call: async (peer, method, body) => {
      this.callCount++;
      const tracker = this.nodes.get(peer)?.tracker;
      if (tracker === undefined) throw new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer, reason: "killed" });
      const request = JSON.parse(Buffer.from(body).toString());
      const reply = method === "subscribers.list" ? tracker.listHere(request) : tracker.acknowledgedHere(request);
      return Buffer.from(JSON.stringify(await reply));
    },
  };

  /** Sends an acknowledgment that waits; without a log id, the caller leaves. */
  acknowledge(
    at: string,
    logId: number | undefined,
    { busy = "", token = "team", subscriber = "1", service = "web" } = {},
  ) {
    const { call, connection } = callOf(token);
    const replies: number[] = [];
    void this.nodes
      .get(at)!
      .subscribers.acknowledge(
        { target: serviceTarget(service), name: "shop", subscriber },
        logId ? { logId, busy } : undefined,
        call,
      )
      .then((needed) => replies.push(needed));
    return { replies, connection };
  }

  drain({ mode = "draining", ...options }: Partial<PropagationOptions> & { mode?: InstanceMode } = {}) {
    const ended: { acknowledged: number; pending: readonly string[]; omitted?: number; atMs: number }[] = [];
    const changes = [{ service: "web", id: "a", mode }];
    const defaults = { waitMs: 20_000, minWaitMs: 0, signal: new AbortController().signal };
    this.nodes
      .get("A")!
      .tracker.waitUntilAcknowledged({ logId: DRAINED + 20_000, changes }, { ...defaults, ...options })
      .then((answer) => ended.push({ ...answer, atMs: this.clock.nowMs() }))
      .catch(() => undefined);
    return ended;
  }

  pass(ms: number): Promise<void> {
    return this.clock.pass(ms, STEP_MS);
  }
}

function callOf(token = "team") {
  const connection = new AbortController();
  const caller = { secret: undefined, address: "127.0.0.7", channel: "peer" } as const;
  const request = { caller, account: { caller: token } };
  return { connection, call: { request, waitMs: 600_000, signal: connection.signal } };
}

describe("a drain", () => {
  it("requests an acknowledgment, and ends when the caller has the change and no request to the instance", async () => {
    const bench = new Bench();
    const { replies } = bench.acknowledge("B", BEFORE);
    await bench.pass(1_000);
    expect(replies).toEqual([]);
    const ended = bench.drain();
    await bench.pass(1_000);
    expect([replies, ended]).toEqual([[logIdOf(5, 0)], []]);
    for (const busy of ["b,a", "*"]) {
      bench.acknowledge("B", DRAINED, { busy });
      await bench.pass(1_000);
      expect(ended).toEqual([]);
    }
    bench.acknowledge("B", DRAINED, { busy: "b" });
    await bench.pass(LATE_MS);
    expect(ended).toMatchObject([{ acknowledged: 4, pending: [] }]);
  });

  it("lists the members and callers that are pending at its limit", async () => {
    const bench = new Bench();
    bench.nodes.delete("C");
    bench.acknowledge("B", BEFORE);
    const ended = bench.drain({ waitMs: 1_000 });
    await bench.pass(2_000);
    expect(ended).toEqual([
      { acknowledged: 2, pending: ["shop at 127.0.0.7 with the token team", "nodeC"], atMs: 1_000 },
    ]);
  });

  it.each([
    ["claims requests to any instance", DRAINED, "b,*"],
    ["never acknowledges", BEFORE, ""],
  ])(
    "stops waiting for a token that %s, even under new ids, but still waits for others",
    async (_name, logId, busy) => {
      const bench = new Bench();
      const attacked = async () => {
        const startMs = bench.clock.nowMs();
        bench.acknowledge("B", logId, { busy, token: "reader", subscriber: String(startMs) });
        bench.nodes
          .get("B")!
          .subscribers.open({ target: WEB, name: "shop", subscriber: String(startMs) }, callOf("reader").call);
        const ended = bench.drain({ waitMs: 15_000 });
        await bench.clock.pass(16_000, 250);
        return { seconds: Math.floor((ended[0]!.atMs - startMs) / 1_000), pending: ended[0]!.pending };
      };
      expect(await attacked()).toMatchObject({ seconds: 15 });
      for (let drain = 0; drain < 6; drain++) await attacked();
      expect(await attacked()).toEqual({
        seconds: 5,
        pending: ["shop at 127.0.0.7 with the token reader (no longer awaited)"],
      });
      for (const honest of [
        { token: "team", busy: "*" },
        { token: "reader", busy: "a" },
      ]) {
        bench.acknowledge("B", DRAINED, honest);
        expect(await attacked()).toMatchObject({ seconds: 15 });
        bench.acknowledge("B", undefined, honest);
      }
      await bench.clock.pass(3_600_000, 600_000);
      expect(await attacked()).toMatchObject({ seconds: 15 });
    },
  );

  it("waits for a subscriber of all services", async () => {
    const bench = new Bench();
    const { replies } = bench.acknowledge("B", BEFORE, { service: "*" });
    const ended = bench.drain();
    await bench.pass(1_000);
    expect([replies, ended]).toEqual([[DRAINED], []]);
    bench.acknowledge("B", DRAINED, { service: "*" });
    await bench.pass(1_000);
    expect(ended).toMatchObject([{ acknowledged: 4, pending: [] }]);
  });

  it("waits for a member that lacks the change, and not for one that was removed", async () => {
    const bench = new Bench();
    bench.nodes.delete("C");
    bench.appliedAtMs = 10_000;
    const ended = bench.drain();
    await bench.pass(1_000);
    bench.members = ["A", "B"];
    await bench.pass(8_900);
    expect(ended).toEqual([]);
    await bench.pass(100 + LATE_MS);
    expect(ended).toMatchObject([{ acknowledged: 2, pending: [] }]);
  });

  it("waits for a caller that was stalled while its member restarted, and then arrives at one that has answered", async () => {
    const bench = new Bench();
    bench.acknowledge("C", BEFORE);
    bench.start("C", true);
    const ended = bench.drain();
    await bench.pass(ABSENCE_MS - 1_000);
    bench.acknowledge("B", BEFORE);
    await bench.pass(2_000);
    expect(ended).toEqual([]);
    bench.acknowledge("B", DRAINED);
    await bench.pass(LATE_MS);
    expect(ended).toMatchObject([{ acknowledged: 4, pending: [] }]);
  });

  it("waits a limited time for a caller that has lost its connection, which then holds nothing", async () => {
    const bench = new Bench();
    bench.acknowledge("B", BEFORE).connection.abort();
    const ended = bench.drain();
    const { waitBytes } = bench.nodes.get("B")!.accounts.budgets;
    await bench.pass(ABSENCE_MS - STEP_MS);
    expect([ended, waitBytes.usedBy("team") > 0]).toEqual([[], true]);
    await bench.pass(STEP_MS + LATE_MS);
    expect([ended, waitBytes.used]).toMatchObject([[{ acknowledged: 3, pending: [] }], 0]);
  });

  it("waits longer for a stalled caller whose watch is open, but not for ever", async () => {
    const bench = new Bench();
    bench.nodes.get("B")!.subscribers.open({ target: WEB, name: "shop", subscriber: "1" }, callOf().call).sent(DRAINED);
    bench.acknowledge("B", BEFORE);
    const first = bench.drain({ waitMs: 50_000 });
    await bench.pass(LATE_MS);
    expect((await bench.nodes.get("A")!.tracker.list(WEB)).subscribers).toMatchObject([{ behind: 1 }]);
    await bench.clock.pass(61_000, 250);
    const second = bench.drain();
    await bench.pass(LATE_MS);
    expect([first, second]).toMatchObject([
      [{ pending: ["shop at 127.0.0.7 with the token team"] }],
      [{ pending: [] }],
    ]);
  });

  it("accepts the acknowledgment of a caller at another member, but not that of another token", async () => {
    const bench = new Bench();
    bench.acknowledge("B", BEFORE);
    const ended = bench.drain();
    for (const at of ["B", "C"]) bench.acknowledge(at, DRAINED, { token: "other" });
    await bench.pass(1_000);
    expect(ended).toEqual([]);
    bench.acknowledge("C", DRAINED);
    await bench.pass(LATE_MS);
    expect(ended).toMatchObject([{ pending: [] }]);
  });

  it("does not wait for a caller that has left, or for a watch that acknowledges nothing", async () => {
    const bench = new Bench();
    bench.nodes.get("B")!.subscribers.open({ target: WEB, name: "console" }, callOf().call);
    bench.acknowledge("B", BEFORE);
    bench.acknowledge("B", undefined);
    const ended = bench.drain();
    await bench.pass(LATE_MS);
    expect(ended).toMatchObject([{ acknowledged: 3, pending: [] }]);
  });

  it("lasts its minimum time within its limit, unless the instance is put back", async () => {
    const bench = new Bench();
    const waits = [{}, { waitMs: 500 }, { mode: "active" } as const].map((one) =>
      bench.drain({ minWaitMs: 2_000, ...one }),
    );
    await bench.pass(3_000);
    expect(waits.map(([one]) => one!.atMs)).toEqual([2_000, 500, STEP_MS]);
  });

  it("only counts the pending callers beyond the limit of a list", async () => {
    const bench = new Bench();
    for (let at = 0; at < LIMITS.subscribersListedMax + 2; at++)
      bench.acknowledge("B", BEFORE, { subscriber: `${at}` });
    const ended = bench.drain({ waitMs: 100 });
    await bench.pass(200);
    expect([ended[0]!.pending.length, ended[0]!.omitted]).toEqual([LIMITS.subscribersListedMax, 2]);
  });

  it("limits its calls to members, and ends with its caller", async () => {
    const bench = new Bench();
    bench.acknowledge("B", BEFORE);
    const caller = new AbortController();
    const waits = Array.from({ length: 1_500 }, () => bench.drain({ signal: caller.signal }));
    caller.abort();
    await bench.pass(1_000);
    expect([bench.callCount, waits.flat()]).toEqual([1_000, []]);
  });
});

it("the list of subscribers has those of prefixes, each once, and names unreachable members", async () => {
  const bench = new Bench();
  const open = (at: string, prefix: string, name: string) =>
    bench.nodes
      .get(at)!
      .subscribers.open({ target: { type: "prefix", name: prefix }, name, subscriber: name }, callOf().call);
  open("A", "app/", "moved").end();
  open("B", "app/", "moved").sent(DRAINED);
  open("A", "", "behind").sent(logIdOf(2, 0));
  open("A", "other/", "other");
  bench.nodes.delete("C");
  const common = { token: "team", address: "127.0.0.7", connected: true, acknowledges: false };
  expect(await bench.nodes.get("A")!.tracker.list({ type: "key", name: "app/color" })).toEqual({
    subscribers: [
      { ...common, name: "behind", node: "nodeA", behind: 3 },
      { ...common, name: "moved", node: "nodeB", behind: 0 },
    ],
    omitted: 0,
    unreachable: ["nodeC"],
  });
});
