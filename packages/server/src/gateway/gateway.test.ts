import { encodeCommand } from "@dister/store";
import { type Command, DisterError, type ErrorCode } from "@dister/types";
import { membershipOf } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import { describe, expect, it } from "vitest";
import { type Answer, Bench, COMMAND, HOLD_MS, LOG_TIME_MS, OTHER, SELF } from "../../test/gateway-bench.ts";
import { encodeBatch } from "./forwarded-writes.ts";
import { RETRY_MS } from "./retry.ts";

function failing(code: ErrorCode, times: number, then: Answer, details = {}): Answer {
  return (attempt, stamped) => (attempt <= times ? new DisterError(code, details) : then(attempt, stamped));
}

it("a leader has caught up at its commit index, and at the start of a term at its last index", async () => {
  const bench = new Bench();
  const awaited: number[] = [];
  bench.whenApplied = async (index) => void awaited.push(index);
  for (const term of [2, 2, 4]) {
    Object.assign(bench.status, { term, commitIndex: 5, lastIndex: 9 });
    await bench.gateway.caughtUp(100);
  }
  expect(awaited).toEqual([9, 5, 9]);
});

describe("a write", () => {
  it("is proposed locally on the leader and forwarded by other nodes, with one attempt", async () => {
    for (const [leader, via] of [
      [SELF, "self"],
      [OTHER, "peer"],
    ] as const) {
      const bench = new Bench();
      bench.leader = leader;
      expect(await bench.run(bench.gateway.write(COMMAND, "r1"))).toMatchObject({ logId: 70_001, changed: 1 });
      expect(bench.attempts.map((attempt) => attempt.via)).toEqual([via]);
      expect(bench.attempts[0]!.stamped).toEqual({
        requestId: "r1",
        timeMs: LOG_TIME_MS,
        wallMs: 1_700_000_000_000,
        command: COMMAND,
      });
    }
  });

  it("is not sent to a disconnected leader but immediately to the next one", async () => {
    const bench = new Bench();
    bench.leader = OTHER;
    bench.leaderUp = false;
    bench.clock.setTimer(40, () => {
      bench.leader = SELF;
    });
    expect(await bench.run(bench.gateway.write(COMMAND, "r1"))).toMatchObject({ changed: 1 });
    expect(bench.attempts.map((attempt) => attempt.via)).toEqual(["self"]);
    expect(bench.clock.nowMs()).toBeLessThan(100);
  });

  it("with a newer state version fails until the cluster has that version", async () => {
    const newer: Command = { type: "kvDelete", keys: ["k"] };
    const bench = new Bench();
    for (const leader of [SELF, OTHER]) {
      bench.leader = leader;
      expect(await bench.run(bench.gateway.write(newer, "r1"))).toMatchObject({
        code: "DISTER_ERR_STATE_VERSION",
        message:
          "the cluster's state version is 1: this request needs version 2; upgrade all members, then run `dister upgrade finish`",
      });
      expect(bench.attempts).toEqual([]);
    }
    const forwarded = encodeCommand({ requestId: "r2", timeMs: 0, wallMs: 0, command: newer });
    expect(await forward(bench, forwarded)).toMatchObject([{ code: "DISTER_ERR_STATE_VERSION" }]);
    bench.membership = membershipOf(bench.membership.members, 2);
    expect(await bench.run(bench.gateway.write(newer, "r1"))).toMatchObject({ changed: 1 });
  });

  it("has a generated request id by default", async () => {
    const bench = new Bench();
    await bench.run(bench.gateway.write(COMMAND));
    await bench.run(bench.gateway.write(COMMAND));
    expect(bench.requestIds).toEqual(["S~1~1", "S~2~2"]);
  });

  it.each([
    "DISTER_ERR_NOT_LEADER",
    "DISTER_ERR_NO_LEADER",
    "DISTER_ERR_TRANSFERRING",
    "DISTER_ERR_NOT_FORMED",
  ] as const)("is retried after %s with the same request id, locally and remotely (C1)", async (code) => {
    for (const leader of [SELF, OTHER]) {
      const bench = new Bench();
      bench.leader = leader;
      bench.answer = failing(code, 3, (_attempt, { requestId }) => bench.apply(requestId));
      expect(await bench.run(bench.gateway.write(COMMAND))).toMatchObject({ logId: 70_001 });
      expect(bench.attempts).toHaveLength(4);
      expect(bench.requestIds).toHaveLength(1);
    }
  });

  it("is retried if the leader is stopping", async () => {
    const bench = new Bench();
    bench.leader = OTHER;
    bench.answer = failing("DISTER_ERR_STOPPED", 2, (_attempt, { requestId }) => bench.apply(requestId));
    expect(await bench.run(bench.gateway.write(COMMAND))).toMatchObject({ logId: 70_001 });
    expect(bench.requestIds).toHaveLength(1);
  });

  it("is sent to the new leader after a leader change", async () => {
    const bench = new Bench();
    bench.answer = (attempt, { requestId }) => {
      bench.leader = OTHER;
      return attempt === 1 ? new DisterError("DISTER_ERR_NOT_LEADER", { leader: OTHER }) : bench.apply(requestId);
    };
    await bench.run(bench.gateway.write(COMMAND));
    expect(bench.attempts.map(({ via }) => via)).toEqual(["self", "peer"]);
  });

  it("fails with NO_LEADER, without effect, if there is no leader before the deadline", async () => {
    const bench = new Bench();
    bench.leader = null;
    const error = await bench.run(bench.gateway.write(COMMAND));
    expect(error).toMatchObject({ code: "DISTER_ERR_NO_LEADER" });
    expect(bench.attempts).toHaveLength(0);
    expect(bench.clock.nowMs()).toBeGreaterThanOrEqual(HOLD_MS);
  });

  it("fails with the error of the attempts if none had an effect", async () => {
    const bench = new Bench();
    bench.leader = OTHER;
    bench.answer = () =>
      new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer: OTHER, reason: "refused", sent: false });
    expect(await bench.run(bench.gateway.write(COMMAND))).toMatchObject({ code: "DISTER_ERR_PEER_UNREACHABLE" });
    expect(bench.attempts.length).toBeGreaterThan(10);
  });

  it.each([
    [
      "a connection loss after sending",
      new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer: OTHER, reason: "reset", sent: true }),
    ],
    [
      "a connection loss at an unknown time",
      new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer: OTHER, reason: "reset" }),
    ],
    ["a timeout", new DisterError("DISTER_ERR_TIMEOUT", { what: "call", timeoutMs: 1 })],
    ["a leader change", new DisterError("DISTER_ERR_UNKNOWN_OUTCOME", { requestId: "r" })],
  ])("has an unknown outcome after %s, regardless of later errors (C2)", async (_name, unknown) => {
    const bench = new Bench();
    bench.leader = OTHER;
    bench.answer = (attempt) => (attempt === 2 ? unknown : new DisterError("DISTER_ERR_NO_LEADER"));
    const error = await bench.run(bench.gateway.write(COMMAND, "mine"));
    expect(error).toMatchObject({ code: "DISTER_ERR_UNKNOWN_OUTCOME", details: { requestId: "mine" } });
    expect(bench.attempts.length).toBeGreaterThan(2);
  });

  it("returns the outcome from the local state after an attempt with an unknown outcome", async () => {
    const bench = new Bench();
    bench.leader = OTHER;
    bench.answer = (_attempt, { requestId }) => {
      bench.apply(requestId); // The entry of the old leader is replicated, but its reply is lost.
      bench.leader = null;
      return new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer: OTHER, reason: "reset", sent: true });
    };
    expect(await bench.run(bench.gateway.write(COMMAND))).toMatchObject({ logId: 70_001 });
    expect(bench.attempts).toHaveLength(1);
  });

  it.each(["DISTER_ERR_BUSY", "DISTER_ERR_TOO_LARGE", "DISTER_ERR_STOPPED"] as const)(
    "fails with %s without a retry",
    async (code) => {
      const bench = new Bench();
      bench.answer = () => new DisterError(code, { what: "it", limit: 1 });
      expect(await bench.run(bench.gateway.write(COMMAND))).toMatchObject({ code });
      expect(bench.attempts).toHaveLength(1);
      expect(bench.clock.nowMs()).toBe(0);
    },
  );

  it("is not reported as rejected if an earlier attempt can have taken effect (C2)", async () => {
    const bench = new Bench();
    bench.answer = (attempt) =>
      attempt === 1
        ? new DisterError("DISTER_ERR_UNKNOWN_OUTCOME", { requestId: "r" })
        : new DisterError("DISTER_ERR_BUSY", { what: "uncommitted bytes", limit: 1 });
    const error = await bench.run(bench.gateway.write(COMMAND, "mine"));
    expect(error).toMatchObject({ code: "DISTER_ERR_UNKNOWN_OUTCOME", details: { requestId: "mine" } });
    expect(bench.attempts).toHaveLength(2);
  });

  it("has an unknown outcome if this node stops before it applies the accepted write (C2)", async () => {
    const bench = new Bench();
    bench.leader = OTHER;
    bench.answer = () => 7;
    bench.whenApplied = () => Promise.reject(new DisterError("DISTER_ERR_STOPPED", { what: "the node" }));
    expect(await bench.run(bench.gateway.write(COMMAND))).toMatchObject({ code: "DISTER_ERR_UNKNOWN_OUTCOME" });
  });

  it("has an unknown outcome if this node does not apply it in time", async () => {
    const bench = new Bench();
    bench.leader = OTHER;
    bench.answer = () => 7;
    bench.whenApplied = () => new Promise(() => {});
    expect(await bench.run(bench.gateway.write(COMMAND))).toMatchObject({ code: "DISTER_ERR_UNKNOWN_OUTCOME" });
    expect(bench.clock.nowMs()).toBeGreaterThanOrEqual(HOLD_MS);
  });

  it("is acknowledged after this node has applied it, so that clients read their own writes", async () => {
    const bench = new Bench();
    bench.leader = OTHER;
    bench.answer = () => 7;
    let applied = false;
    bench.whenApplied = (index) =>
      new Promise((resolve) => {
        expect(index).toBe(7);
        bench.clock.setTimer(200, () => {
          applied = true;
          bench.apply("r1");
          resolve();
        });
      });
    expect(await bench.run(bench.gateway.write(COMMAND, "r1"))).toMatchObject({ logId: 70_001 });
    expect(applied).toBe(true);
  });

  it("that needs memory fails at the limit of the state, at the receiving node and at the leader", async () => {
    const bench = new Bench();
    bench.answer = (_attempt, { requestId }) => bench.apply(requestId);
    const write = (command: Command): Promise<unknown> => bench.run(bench.gateway.write(command));
    const register = { type: "serviceSet", services: [] } as const;
    const full = { code: "DISTER_ERR_STATE_FULL" };
    bench.stateBytes = 1_001;
    expect(await write(COMMAND)).toMatchObject(full);
    const forwarded = encodeCommand({ requestId: "r", timeMs: 0, wallMs: 0, command: COMMAND });
    expect(await forward(bench, forwarded)).toMatchObject([full]);
    expect(await write(register)).toMatchObject({ changed: 1 });
    bench.stateBytes = 1_101;
    expect(await write(register)).toMatchObject(full);
    expect(await write({ type: "serviceDelete", names: [] })).toMatchObject({ changed: 1 });
    bench.stateBytes = 1_000;
    expect(await write(COMMAND)).toMatchObject({ changed: 1 });
  });

  it("for an election can exceed the limit of the state by a twentieth, and leaves room for registrations", async () => {
    const bench = new Bench();
    bench.answer = (_attempt, { requestId }) => bench.apply(requestId);
    const write = (command: Command): Promise<unknown> => bench.run(bench.gateway.write(command));
    const data = { type: "txn", compare: [], then: [{ type: "put", key: "k", value: "v" }], else: [] } as const;
    const full = { code: "DISTER_ERR_STATE_FULL" };
    bench.stateBytes = 1_050;
    expect(await write(data)).toMatchObject(full);
    expect(await write({ ...data, mayUseReserve: true })).toMatchObject({ changed: 1 });
    bench.stateBytes = 1_051;
    expect(await write({ ...data, mayUseReserve: true })).toMatchObject(full);
    expect(await write({ type: "serviceSet", services: [] })).toMatchObject({ changed: 1 });
  });

  it("that was refused without being remembered fails at once, also through a follower", async () => {
    const bench = new Bench();
    bench.leader = OTHER;
    const error = { code: "DISTER_ERR_BUSY", message: "full", details: { limit: 1 } } as const;
    bench.answer = (_attempt, { requestId }) => {
      bench.refusals.set(requestId, { logId: 70_001, changed: 0, error });
      return 7;
    };
    expect(await bench.run(bench.gateway.write(COMMAND, "r1"))).toMatchObject(error);
    expect(bench.attempts).toHaveLength(1);
    // A refusal of an earlier attempt does not count.
    bench.answer = (_attempt, { requestId }) => bench.apply(requestId) + 1;
    expect(await bench.run(bench.gateway.write(COMMAND, "r1"))).toMatchObject({ changed: 1 });
  });

  it("that was refused without being remembered has an unknown outcome while an earlier attempt can still arrive", async () => {
    const bench = new Bench();
    bench.leader = OTHER;
    const error = { code: "DISTER_ERR_BUSY", message: "full", details: {} } as const;
    bench.answer = failing("DISTER_ERR_TIMEOUT", 1, (_attempt, { requestId }) => {
      bench.refusals.set(requestId, { logId: 70_001, changed: 0, error });
      return 7;
    });
    const failure = await bench.run(bench.gateway.write(COMMAND, "r1"));
    expect(failure).toMatchObject({ code: "DISTER_ERR_UNKNOWN_OUTCOME", cause: { code: "DISTER_ERR_BUSY" } });
  });

  it("that is forwarded is repeated for a new leader at once, and never for a slow one", async () => {
    const bench = new Bench();
    bench.leader = OTHER;
    bench.replied = () => new Promise(() => undefined);
    bench.answer = (attempt, { requestId }) => (attempt === 1 ? 7 : bench.apply(requestId));
    bench.clock.setTimer(100, () => bench.gateway.statusChanged());
    bench.clock.setTimer(HOLD_MS / 2, () => {
      bench.leader = SELF;
      bench.gateway.statusChanged();
    });
    expect(await bench.run(bench.gateway.write(COMMAND))).toMatchObject({ changed: 1 });
    expect(bench.attempts.map(({ via }) => via)).toEqual(["peer", "self"]);
  });

  it("fails with the error of the state machine", async () => {
    const bench = new Bench();
    bench.outcomes.set("r1", {
      logId: 1,
      changed: 0,
      error: { code: "DISTER_ERR_INVALID", message: "no", details: { field: "key" } },
    });
    bench.answer = () => 7;
    expect(await bench.run(bench.gateway.write(COMMAND, "r1"))).toMatchObject({
      code: "DISTER_ERR_INVALID",
      message: "no",
      details: { field: "key" },
    });
  });
});

/** Forwards writes to this node in one call. */
async function forward(bench: Bench, ...payloads: Uint8Array[]): Promise<unknown> {
  return JSON.parse(new TextDecoder().decode(await bench.gateway.proposeForPeer(encodeBatch(payloads))));
}

describe("a forwarded write", () => {
  it("is sent together with all writes of the same turn, and fails alone", async () => {
    const bench = new Bench();
    bench.leader = OTHER;
    const calls: number[] = [];
    bench.called = (payloads) => calls.push(payloads);
    bench.answer = (_attempt, { requestId }) =>
      requestId === "b" ? new DisterError("DISTER_ERR_TOO_LARGE") : bench.apply(requestId);
    const writes = ["a", "b", "c"].map((id) => bench.gateway.write(COMMAND, id).catch((error: unknown) => error));
    expect(await bench.run(Promise.all(writes))).toMatchObject([
      { changed: 1 },
      { code: "DISTER_ERR_TOO_LARGE" },
      { changed: 1 },
    ]);
    expect(calls).toEqual([3]);
  });

  it("does not time out together with an old retry of the same turn", async () => {
    const bench = new Bench();
    bench.leader = null;
    const old = bench.gateway.write(COMMAND, "old").catch((error: unknown) => error);
    await Promise.resolve();
    bench.clock.advance(HOLD_MS - 1);
    bench.leader = OTHER;
    bench.answer = () => 7;
    bench.whenApplied = () => sleep(bench.clock, 200).then(() => void bench.apply("new"));
    expect(await bench.run(bench.gateway.write(COMMAND, "new"))).toMatchObject({ changed: 1 });
    expect(await old).toMatchObject({ code: "DISTER_ERR_UNKNOWN_OUTCOME" });
    expect(bench.attempts.map(({ stamped }) => stamped.requestId)).toEqual(["old", "new"]);
  });

  it("that this node has applied is acknowledged and not repeated if its reply is lost", async () => {
    const bench = new Bench();
    bench.leader = OTHER;
    bench.answer = () => 7;
    bench.replied = async () => {
      await sleep(bench.clock, 50);
      throw new DisterError("DISTER_ERR_PEER_UNREACHABLE", { sent: true });
    };
    for (const [atMs, requestId] of [
      [5, "S~1~1"],
      [10, "S~2~1"],
    ] as const) {
      bench.clock.setTimer(atMs, () => bench.apply(requestId));
    }
    const writes = Promise.all([bench.gateway.write(COMMAND), bench.gateway.write(COMMAND)]);
    expect([await bench.run(writes), bench.clock.nowMs()]).toMatchObject([
      [{ changed: 1 }, { changed: 1 }],
      50 + RETRY_MS,
    ]);
    await bench.run(sleep(bench.clock, HOLD_MS));
    expect(bench.attempts).toHaveLength(2);
  });

  it("with a request id without a number waits for the reply, because an old outcome can be about to expire", async () => {
    const bench = new Bench();
    bench.leader = OTHER;
    bench.outcomes.set("daily", { logId: 10_001, changed: 5 });
    bench.answer = () => 7;
    bench.replied = () => sleep(bench.clock, 50).then(() => void bench.apply("daily"));
    expect(await bench.run(bench.gateway.write(COMMAND, "daily"))).toEqual({ logId: 70_001, changed: 1 });
  });

  it("that is incomplete is rejected", async () => {
    const body = encodeBatch([encodeCommand({ requestId: "r", timeMs: 0, wallMs: 0, command: COMMAND })]);
    for (const length of [1, 5, body.length - 1]) {
      await expect(new Bench().gateway.proposeForPeer(body.subarray(0, length))).rejects.toMatchObject({
        code: "DISTER_ERR_MESSAGE",
      });
    }
  });

  it("gets the times of the leader, keeps its request id, and is not forwarded again (C1)", async () => {
    const bench = new Bench();
    bench.leader = OTHER;
    bench.answer = (_attempt, { requestId }) => bench.apply(requestId);
    const body = encodeCommand({ requestId: "from-elsewhere", timeMs: 5, wallMs: 0, command: COMMAND });
    expect(await forward(bench, body)).toEqual([7]);
    expect(bench.attempts).toMatchObject([
      { via: "self", stamped: { requestId: "from-elsewhere", timeMs: LOG_TIME_MS, wallMs: 1_700_000_000_000 } },
    ]);
  });
});

describe("a write by the leader itself", () => {
  it("is proposed locally, once", async () => {
    const bench = new Bench();
    expect(await bench.run(bench.gateway.writeAsLeader(COMMAND))).toMatchObject({ changed: 1 });
    expect(bench.attempts).toMatchObject([{ via: "self", stamped: { command: COMMAND } }]);
  });

  it.each<ErrorCode>(["DISTER_ERR_NOT_LEADER", "DISTER_ERR_UNKNOWN_OUTCOME"])(
    "is not forwarded to the next leader after %s",
    async (code) => {
      const bench = new Bench();
      bench.answer = (attempt, { requestId }) => {
        if (attempt > 1) return bench.apply(requestId);
        bench.leader = OTHER;
        return new DisterError(code);
      };
      expect(await bench.run(bench.gateway.writeAsLeader(COMMAND))).toMatchObject({ code });
      bench.clock.advance(2 * HOLD_MS);
      expect(bench.attempts.map(({ via }) => via)).toEqual(["self"]);
    },
  );
});

describe("a read barrier", () => {
  it("is shared by the reads of one turn, but never by a read that arrives after its start", async () => {
    const bench = new Bench();
    const started: ((index: number) => void)[] = [];
    bench.readBarrier = () => new Promise((resolve) => started.push(resolve));
    const early = [bench.gateway.readBarrier(), bench.gateway.readBarrier()];
    await Promise.resolve();
    expect(started).toHaveLength(1);
    const late = bench.gateway.readBarrier();
    started[0]!(1);
    await Promise.all(early);
    expect(await bench.run(late)).toMatchObject({ code: "DISTER_ERR_TIMEOUT" });
  });

  it("waits for the end of an election", async () => {
    const bench = new Bench();
    let calls = 0;
    bench.readBarrier = () =>
      ++calls < 5 ? Promise.reject(new DisterError("DISTER_ERR_NO_LEADER")) : Promise.resolve(1);
    expect(await bench.run(bench.gateway.readBarrier())).toBeUndefined();
    expect(calls).toBe(5);
  });

  it.each([
    ["there is no leader", () => Promise.reject(new DisterError("DISTER_ERR_NO_LEADER")), "DISTER_ERR_NO_LEADER"],
    ["the leader does not respond", () => new Promise<number>(() => {}), "DISTER_ERR_TIMEOUT"],
  ])("fails if %s until the deadline, so that no stale value is read (Q3)", async (_name, barrier, code) => {
    const bench = new Bench();
    bench.readBarrier = barrier;
    expect(await bench.run(bench.gateway.readBarrier())).toMatchObject({ code });
    expect(bench.clock.nowMs()).toBeGreaterThanOrEqual(HOLD_MS);
    bench.gateway.stop();
    expect(bench.clock.pending).toBe(0);
  });

  it("says that there is no leader, also if the deadline ends its last attempt", async () => {
    const bench = new Bench();
    bench.leader = null;
    bench.readBarrier = () => new Promise<number>(() => {});
    expect(await bench.run(bench.gateway.readBarrier())).toMatchObject({ code: "DISTER_ERR_NO_LEADER" });
  });

  it("reports its time limit in whole milliseconds", async () => {
    const bench = new Bench();
    bench.readBarrier = () => new Promise<number>(() => {});
    expect(await bench.run(bench.gateway.readBarrier(1.5))).toMatchObject({ details: { timeoutMs: 2 } });
  });

  it("fails immediately on a stopped node", async () => {
    const bench = new Bench();
    bench.readBarrier = () => Promise.reject(new DisterError("DISTER_ERR_STOPPED", { what: "the node" }));
    expect(await bench.run(bench.gateway.readBarrier())).toMatchObject({ code: "DISTER_ERR_STOPPED" });
    expect(bench.clock.nowMs()).toBe(0);
  });
});
