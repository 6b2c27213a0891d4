import { ENTRY_KIND, type LogEntry, type RaftMessage } from "@dister/types";
import { describe, expect, it } from "vitest";
import { TERM_RISE_MAX, TERM_RISE_PERIOD_MS } from "../src/core/message-check.ts";
import { nodeId } from "./core-cluster.ts";
import { LoneCore } from "./lone-core.ts";
import { deliver, trial } from "./memory-trial.ts";
import { append, heartbeat } from "./messages.ts";

const rejected = { code: "DISTER_ERR_MESSAGE" };
const entry = (kind: LogEntry["kind"], payload: string): LogEntry => ({
  index: 1,
  term: 1,
  r: 0,
  kind,
  payload: new TextEncoder().encode(payload),
});

describe("the term of a message", () => {
  it("is rejected if it exceeds the limit, and changes nothing", () => {
    const node = new LoneCore({ term: 7 });
    const before = node.status;
    expect(() => node.receive(2, heartbeat(7 + TERM_RISE_MAX + 1))).toThrow("too far above 7");
    expect(node.status).toEqual(before);
    node.receive(2, heartbeat(7 + TERM_RISE_MAX));
    expect(node.status.term).toBe(7 + TERM_RISE_MAX);
  });

  it("cannot exceed the limit in small steps within one period", () => {
    const node = new LoneCore();
    node.receive(2, heartbeat(TERM_RISE_MAX));
    expect(() => node.receive(3, heartbeat(TERM_RISE_MAX + 1))).toThrow("too far above");
    node.nowMs += TERM_RISE_PERIOD_MS;
    node.receive(3, heartbeat(TERM_RISE_MAX + 1));
    expect(node.status.term).toBe(TERM_RISE_MAX + 1);
  });

  it("is rejected in a snapshot offer as well", () => {
    const node = new LoneCore();
    const offer = { term: TERM_RISE_MAX + 1, position: { index: 9, term: 9 }, membership: { members: [] } };
    expect(() => node.core.offerSnapshot(nodeId(2), offer, node.nowMs)).toThrow("too far above");
  });
});

it("a leadership transfer is accepted only from the leader", () => {
  const node = new LoneCore();
  node.receive(2, heartbeat(1));
  node.receive(3, { type: "timeoutNow", term: 1 });
  expect(node.status.role).toBe("follower");
  node.receive(2, { type: "timeoutNow", term: 1 });
  expect(node.status.role).toBe("candidate");
});

describe("an unreadable entry", () => {
  it("is not appended to the log: a membership", () => {
    const node = new LoneCore();
    const message = { ...append(1, { index: 0, term: 0 }), entries: [entry(ENTRY_KIND.membership, "{}")] };
    expect(() => node.receive(2, message as RaftMessage)).toThrow("entry 1");
    expect(node.status.lastIndex).toBe(0);
  });

  it("is not appended to the log: a command", async () => {
    const t = await trial(3, { checkCommand: () => expect.fail("unknown command") });
    const [follower] = t.followers;
    const { term, lastIndex } = t.leader.node.status();
    const poison = { ...entry(ENTRY_KIND.command, "?"), index: lastIndex + 1, term };
    const message = { ...append(term, { index: lastIndex, term }), entries: [poison] } as RaftMessage;
    expect(() => deliver(follower!, t.leader.id, message)).toThrow(expect.objectContaining(rejected));
    expect([follower!.node.status().lastIndex, follower!.fatal]).toEqual([lastIndex, []]);
  });
});

it("messages and snapshots from a node outside of all known memberships need acceptsUnknown", async () => {
  const checked: string[] = [];
  const t = await trial(3, {
    acceptsUnknown: (from) => {
      checked.push(from);
      return from === nodeId(9);
    },
  });
  const [follower] = t.followers;
  const { term } = follower!.node.status();
  const higher: RaftMessage = { type: "voteReply", term: term + 5, pre: false, granted: false, asked: 1 };
  deliver(follower!, nodeId(8), higher);
  expect(follower!.node.status().term).toBe(term);
  deliver(follower!, nodeId(9), higher);
  expect(follower!.node.status().term).toBe(term + 5);
  expect(checked).toEqual([nodeId(8), nodeId(9)]);
  const content = { digest: "0".repeat(64), chunkCount: 1, byteCount: 1 };
  const offer = { term: term + 9, position: { index: 9, term: 9 }, membership: { members: [] }, content };
  await expect(follower!.receiver.snapshot(nodeId(8), offer, () => expect.fail())).rejects.toMatchObject(rejected);
});
