import type { CoreStatus } from "@dister/raft/internal";
import { encodeCommand } from "@dister/store";
import { ENTRY_KIND, LIMITS, type LogEntry, type RaftMessage } from "@dister/types";
import { encodeMembership, membershipOf } from "@dister/types/internal";
import { beforeEach, describe, expect, test } from "vitest";
import { Histories } from "../src/clients/histories.ts";
import { ElectionSafety } from "../src/invariants/01-election-safety.ts";
import { LeaderAppendOnly } from "../src/invariants/02-leader-append-only.ts";
import { LogMatching } from "../src/invariants/03-log-matching.ts";
import { LeaderCompleteness } from "../src/invariants/04-leader-completeness.ts";
import { StateMachineSafety } from "../src/invariants/05-state-machine-safety.ts";
import { MonotonicState } from "../src/invariants/06-monotonic-state.ts";
import { OneVote } from "../src/invariants/07-one-vote.ts";
import { CommittedOnMajority } from "../src/invariants/08-committed-on-a-majority.ts";
import { MembershipsOverlap } from "../src/invariants/09-memberships-overlap.ts";
import { ReadsSeeEveryCommit } from "../src/invariants/10-reads-see-every-commit.ts";
import { AppliedOnce } from "../src/invariants/11-applied-once.ts";
import { OrderOfPositions } from "../src/invariants/12-order-of-positions.ts";
import { ChangeStreams } from "../src/invariants/13-change-streams.ts";
import { RestartIdentity } from "../src/invariants/14-restart-identity.ts";
import { Bounds } from "../src/invariants/15-bounds.ts";
import { Facts } from "../src/invariants/facts.ts";
import { memberAt } from "../src/simulation/cluster.ts";
import { LogModel } from "../src/simulation/log-model.ts";
import { Process } from "../src/simulation/process.ts";

/** A process with only the given properties. */
function fakeProcess(name: string, parts: object = {}): Process {
  const machine = { id: name, name, durablyApplied: { index: 0, term: 0 }, damage: "none", model: null, ...parts };
  return Object.assign(Object.create(Process.prototype), { machine, ...parts });
}

/** A log with entries of these terms after its base. */
function logOf(terms: readonly number[], baseIndex = 0) {
  return {
    lastIndex: () => baseIndex + terms.length,
    firstIndex: () => baseIndex + 1,
    base: () => ({ index: baseIndex, term: 0 }),
    termAt: (index: number) => (index === baseIndex ? 0 : terms[index - baseIndex - 1]),
    read: () => [],
    repairPoint: () => ({ index: 0, term: 0 }),
  };
}

function status(parts: Partial<CoreStatus>): CoreStatus {
  const defaults = { role: "follower", term: 1, commitIndex: 0, appliedIndex: 0, lastIndex: 0, durableIndex: 0 };
  return Object.assign({ firstIndex: 1, damaged: false, membership: bootstrap }, defaults, parts) as CoreStatus;
}

function entry(index: number, term: number, text = "x"): LogEntry {
  return { index, term, r: 0, kind: ENTRY_KIND.empty, payload: Buffer.from(text) };
}

const bootstrap = membershipOf([memberAt(0), memberAt(1), memberAt(2)]);
const stateWith = (hash: number) => ({ state: { inner: { digests: () => [{ version: 1, index: 256, hash }] } } });
const a = fakeProcess("a", stateWith(1));
const b = fakeProcess("b", stateWith(1));
let facts: Facts;
beforeEach(() => {
  facts = new Facts(bootstrap);
});

describe("invariants", () => {
  test("01-election-safety detects two leaders in one term", () => {
    const invariant = new ElectionSafety();
    invariant.stepped(a, status({ role: "leader", term: 3 }));
    invariant.stepped(b, status({ role: "leader", term: 4 }));
    invariant.stepped(b, status({ role: "follower", term: 3 }));
    expect(() => invariant.stepped(b, status({ role: "leader", term: 3 }))).toThrow(/both leaders of term 3/);
  });

  test("02-leader-append-only detects a leader that removes an entry", () => {
    const invariant = new LeaderAppendOnly();
    const leader = fakeProcess("a", { log: logOf([1, 1, 2]) });
    invariant.stepped(leader, status({ role: "leader", term: 2, lastIndex: 3 }));
    Object.assign(leader, { log: logOf([1, 1, 2, 2]) });
    invariant.stepped(leader, status({ role: "leader", term: 2, lastIndex: 4 }));
    Object.assign(leader, { log: logOf([1, 1, 2]) });
    expect(() => invariant.stepped(leader, status({ role: "leader", term: 2, lastIndex: 3 }))).toThrow(
      /has changed its log/,
    );
  });

  test("03-log-matching detects entries with equal index and term, but different content or previous terms", () => {
    const invariant = new LogMatching(facts);
    const write = (process: Process, entries: readonly LogEntry[]): void => {
      facts.appending(process, { entries });
      invariant.appending(process, { entries });
    };
    write(fakeProcess("a", { log: logOf([1]) }), [entry(2, 2, "x")]);
    write(fakeProcess("b", { log: logOf([1]) }), [entry(2, 2, "x")]);
    expect(() => write(fakeProcess("c", { log: logOf([1]) }), [entry(2, 2, "y")])).toThrow(/different entry 2/);
    expect(() => write(fakeProcess("d", { log: logOf([2]) }), [entry(2, 2, "x")])).toThrow(/before entry 2/);
  });

  test("04-leader-completeness detects a new leader without a committed entry", () => {
    const invariant = new LeaderCompleteness(facts);
    facts.stepped(fakeProcess("a", { log: logOf([1, 2]) }), status({ commitIndex: 2 }));
    invariant.stepped(fakeProcess("b", { log: logOf([1, 2, 2]) }), status({ role: "leader", term: 3 }));
    const incomplete = fakeProcess("c", { log: logOf([1, 1]) });
    expect(() => invariant.stepped(incomplete, status({ role: "leader", term: 4 }))).toThrow(
      /with term 1 at 2, but term 2 is committed/,
    );
  });

  test("05-state-machine-safety detects different entries or outcomes at one index", () => {
    const invariant = new StateMachineSafety();
    const outcome = { logId: 10_000, changed: 1 };
    invariant.applied(a, [entry(1, 1)], [outcome]);
    invariant.applied(b, [entry(1, 1)], [outcome]);
    expect(() => invariant.applied(b, [entry(1, 2)], [outcome])).toThrow(/different entries at 1/);
    expect(() => invariant.applied(b, [entry(1, 1)], [{ ...outcome, changed: 0 }])).toThrow(/entry 1 has outcome/);
    expect(() => invariant.applied(fakeProcess("c", stateWith(2)), [], [])).toThrow(/different state at 256/);
  });

  test("06-nothing-goes-back detects a lower term, commit index, or applied index", () => {
    for (const field of ["term", "commitIndex", "appliedIndex"] as const) {
      const invariant = new MonotonicState();
      invariant.stepped(a, status({ term: 5, commitIndex: 5, appliedIndex: 5 }));
      const decreased = { term: 5, commitIndex: 5, appliedIndex: 5, [field]: 4 };
      expect(() => invariant.stepped(a, status(decreased))).toThrow(/decreased from 5 to 4/);
    }
  });

  test("07-one-vote detects two votes in one term, including the vote of a candidate for itself", () => {
    const invariant = new OneVote();
    const granted: RaftMessage = { type: "voteReply", pre: false, granted: true, term: 2, asked: 2 };
    invariant.sent(a, "b", granted);
    invariant.sent(a, "b", granted);
    invariant.sent(a, "c", { ...granted, granted: false });
    invariant.sent(a, "c", { ...granted, pre: true });
    invariant.sent(a, "c", { ...granted, term: 3 });
    expect(() => invariant.sent(a, "c", granted)).toThrow(/voted for b and c/);
    const vote: RaftMessage = { type: "vote", pre: false, term: 2, last: { index: 0, term: 0 }, transfer: false };
    expect(() => invariant.sent(a, "b", vote)).toThrow(/voted for b and a/);
  });

  test("08-committed-on-a-majority detects a committed entry that is durable only on a minority", () => {
    const durable = (terms: number[]) => ({
      damage: "none",
      refusedToStart: false,
      model: new LogModel({ base: { index: 0, term: 0 }, terms, hardState: { term: 2, vote: null, commit: 0 } }),
    });
    const [one, two, three] = bootstrap.members.map(({ id }) => id) as [string, string, string];
    const machines = new Map([
      [one, durable([1, 2])],
      [two, durable([1, 1])],
      [three, durable([1])],
    ]);
    const invariant = new CommittedOnMajority(Object.assign(machines) as never);
    const leader = fakeProcess("a", { log: logOf([1, 2]) });
    invariant.stepped(leader, status({ role: "leader", term: 2, commitIndex: 0 }));
    invariant.stepped(leader, status({ role: "leader", term: 2, commitIndex: 1 }));
    expect(() => invariant.stepped(leader, status({ role: "leader", term: 2, commitIndex: 2 }))).toThrow(
      /only .* have it/,
    );
  });

  test("09-memberships-overlap detects a membership with a majority outside the committed one", () => {
    const invariant = new MembershipsOverlap(facts);
    const leader = fakeProcess("a", { log: logOf([1]), raft: { status: () => status({ role: "leader", term: 1 }) } });
    const change = (numbers: readonly number[]): void => {
      const payload = encodeMembership(membershipOf(numbers.map((number) => memberAt(number))));
      invariant.appending(leader, { entries: [{ ...entry(2, 1), kind: ENTRY_KIND.membership, payload }] });
    };
    change([0, 1]);
    change([0, 1, 2, 3]);
    expect(() => change([0, 3, 4])).toThrow(/have disjoint majorities/);
    expect(() => change([0])).toThrow(/have disjoint majorities/);
  });

  test("10-reads-see-every-commit detects a read without a write that was acknowledged before", () => {
    const invariant = new ReadsSeeEveryCommit(facts);
    facts.lastAcknowledged = 7;
    const minIndex = invariant.beginRead();
    facts.lastAcknowledged = 9;
    invariant.endRead(minIndex, 7, "a");
    expect(() => invariant.endRead(minIndex, 6, "a")).toThrow(/read at index 6/);
  });

  test("11-applied-once detects an index that is applied twice or skipped", () => {
    const invariant = new AppliedOnce();
    const process = fakeProcess("a", { state: { applied: () => ({ index: 4, term: 1 }) } });
    invariant.started(process);
    invariant.applied(process, [entry(5, 1), entry(6, 1)], [undefined, undefined]);
    expect(() => invariant.applied(process, [entry(6, 1)], [undefined])).toThrow(/applied 6 after 6/);
    invariant.restored(process, { index: 9, term: 1 });
    expect(() => invariant.applied(process, [entry(11, 1)], [undefined])).toThrow(/applied 11 after 9/);
  });

  test("11-applied-once detects a request that is applied twice, unless its id has expired", () => {
    const at = (index: number, timeMs: number) => {
      const payload = encodeCommand({
        requestId: "1.1",
        timeMs,
        wallMs: 0,
        command: { type: "kvDelete", keys: ["k"] },
      });
      return [{ ...entry(index, 1), kind: ENTRY_KIND.command, payload }] as const;
    };
    const outcome = (index: number) => [{ requestId: "1.1", logId: index * 10_000, changed: 0 }];
    const invariant = new AppliedOnce();
    invariant.applied(a, at(1, 1_000), outcome(1));
    invariant.applied(b, at(1, 1_000), outcome(1));
    expect(() => invariant.applied(a, at(2, 1_000 + LIMITS.requestIdRetentionMs), outcome(2))).toThrow(
      /1\.1 was applied at/,
    );
    expect(invariant.repeated).toEqual(new Set());
    const expired = new AppliedOnce();
    expired.applied(a, at(1, 1_000), outcome(1));
    expired.applied(a, at(2, 1_001 + LIMITS.requestIdRetentionMs), outcome(2));
    expect(expired.repeated).toEqual(new Set(["1.1"]));
  });

  test("13-histories detects a write that was applied twice, unless its id had expired", () => {
    const histories = (): Histories => {
      const result = new Histories();
      const times = (invokedAt: number) => ({ client: 1, invokedAt, completedAt: invokedAt + 1 });
      result.finalSets.push({ node: "a", elements: [] });
      result.registerWritten({ ...times(1), input: { kind: "put", key: "k", value: "1.1" }, outcome: "ok" }, "1.1");
      result.registerWritten({ ...times(3), input: { kind: "delete", key: "k" }, outcome: "ok" }, "1.2");
      result.register.push({ ...times(5), input: { kind: "get", key: "k" }, outcome: "ok", output: "1.1" });
      return result;
    };
    expect(() => histories().check(new Set())).toThrow(/Not linearizable/);
    expect(() => histories().check(new Set(["1.2"]))).toThrow(/Not linearizable/);
    histories().check(new Set(["1.1"]));
  });

  test("12-order-of-positions detects positions in the wrong order", () => {
    const invariant = new OrderOfPositions();
    const process = fakeProcess("a", { log: logOf([1, 1, 1]) });
    const valid = { appliedIndex: 1, commitIndex: 2, lastIndex: 3, durableIndex: 2 };
    invariant.stepped(process, status(valid));
    expect(() => invariant.stepped(process, status({ ...valid, appliedIndex: 3, durableIndex: 3 }))).toThrow(
      /applied index is above the commit index/,
    );
    expect(() => invariant.stepped(process, status({ ...valid, commitIndex: 4 }))).toThrow(
      /commit index is above the last index/,
    );
    expect(() => invariant.stepped(process, status({ ...valid, durableIndex: 0 }))).toThrow(
      /applied index is above the durable index/,
    );
    const compacted = fakeProcess("a", { log: logOf([1], 5) });
    expect(() => invariant.stepped(compacted, status(valid))).toThrow(/base is above the durably applied index/);
  });

  test("13-change-streams detects changes that are repeated, missing, or different from those of another node", () => {
    const invariant = new ChangeStreams();
    const event = (logId: number, value: string) => {
      const record = { key: "k", value, createIndex: 1, modifyIndex: 1, version: 1 };
      return { type: "kv" as const, logId, key: "k", record, previous: null };
    };
    for (const logId of [10_000, 20_000, 30_000]) invariant.changed(a, event(logId, "x"));
    invariant.changed(b, event(10_000, "x"));
    expect(() => invariant.changed(b, event(30_000, "x"))).toThrow(/reported 30000/);
    expect(() => invariant.changed(a, event(30_000, "x"))).toThrow(/twice/);
    expect(() => invariant.changed(fakeProcess("c"), event(20_000, "y"))).toThrow(/but another node/);
  });

  test("14-restart-identity detects a log without durable entries, or with entries that were never written", () => {
    const invariant = new RestartIdentity();
    const image = (terms: number[], term = 2) => {
      return { base: { index: 0, term: 0 }, terms, hardState: { term, vote: null, commit: 0 } };
    };
    const model = new LogModel(image([1, 2]));
    model.append({ entries: [entry(3, 2), entry(4, 2)] });
    const process = fakeProcess("a", { model });
    for (const terms of [
      [1, 2],
      [1, 2, 2],
      [1, 2, 2, 2],
    ])
      invariant.opened(process, logOf(terms) as never, image(terms));
    expect(() => invariant.opened(process, logOf([1]) as never, image([1]))).toThrow(/were durable/);
    expect(() => invariant.opened(process, logOf([1, 2, 3]) as never, image([1, 2, 3]))).toThrow(
      /was recovered with term 3/,
    );
    expect(() => invariant.opened(process, logOf([1, 2]) as never, image([1, 2], 1))).toThrow(/term 2/);
  });

  test("14-restart-identity detects a repair point that does not cover all lost entries", () => {
    const invariant = new RestartIdentity();
    const image = (terms: number[]) => {
      return { base: { index: 0, term: 0 }, terms, hardState: { term: 2, vote: null, commit: 0 } };
    };
    const damaged = (last: number) => {
      return { ...logOf([1]), repairPoint: () => ({ index: last, term: 2 }), recovery: { damage: "a byte" } } as never;
    };
    const model = new LogModel(image([1, 1, 1, 1]));
    const process = fakeProcess("a", { model, damage: "log" });
    invariant.opened(process, damaged(4), image([1]));
    expect(() => invariant.opened(process, damaged(3), image([1]))).toThrow(/up to 4, but its repair point is 3/);
    expect(() => invariant.opened(fakeProcess("a", { model }), damaged(4), image([1]))).toThrow(/undamaged log/);
    // A pending write replaces the entries from index 3 on, so these may be missing.
    model.append({ entries: [entry(3, 2)] });
    invariant.opened(process, damaged(3), image([1]));
    expect(() => invariant.opened(process, damaged(1), image([1]))).toThrow(/up to 2, but its repair point is 1/);
    model.completeStep();
    expect(() => invariant.opened(process, damaged(2), image([1]))).toThrow(/up to 3, but its repair point is 2/);
  });

  test("15-bounds detects messages that are too large and files that remain open", () => {
    const invariant = new Bounds();
    const settings = {
      raft: { appendBytesMax: 10 },
      log: { openFilesMax: 2, entriesPerFile: 4 },
      compaction: { checkpointEntries: 5, keepEntries: 5 },
    };
    const disk = { files: { handlesOpen: 3 } };
    const model = { isIdle: true };
    const process = fakeProcess("a", { settings, disk, model });
    const append = (...texts: string[]): RaftMessage => {
      const entries = texts.map((text, at) => entry(at + 1, 1, text));
      return { type: "append", term: 1, prev: { index: 0, term: 0 }, entries, commit: 0 };
    };
    invariant.sent(process, "b", append("01234567890123"));
    invariant.sent(process, "b", append("01234", "56789"));
    expect(() => invariant.sent(process, "b", append("01234", "567890"))).toThrow(/11 bytes/);
    invariant.stepped(process, status({}));
    disk.files.handlesOpen = 30;
    expect(() => invariant.stepped(process, status({}))).toThrow(/30 files open/);
  });
});
