import { DisterError, type ErrorCode, type NodeId, ROLE, type RpcHandler } from "@dister/types";
import { membershipOf } from "@dister/types/internal";
import { describe, expect, it } from "vitest";
import { nodeInfo } from "../../test/node-info.ts";
import { peersOver } from "../../test/peers-over.ts";
import { type LeaderCall, PEER_CALLS, type PeerCallKind } from "./peer-calls.ts";

describe("an outgoing call", () => {
  it.each<[ErrorCode | null, string]>([
    ["DISTER_ERR_TIMEOUT", "timeout"],
    ["DISTER_ERR_PEER_UNREACHABLE", "unreachable"],
    ["DISTER_ERR_BUSY", "busy"],
    ["DISTER_ERR_NOT_LEADER", "refused"],
    [null, "refused"],
  ])("a call that fails with %s is counted as %s and still fails", async (code, outcome) => {
    const ended: string[] = [];
    const fail = (): Promise<never> => Promise.reject(code === null ? new Error("odd") : new DisterError(code));
    const peers = peersOver({ call: fail, hello: fail }, { onEnded: (method, how) => ended.push(`${method} ${how}`) });
    await expect(peers.call("A", "propose", new Uint8Array(0))).rejects.toBeDefined();
    await expect(peers.hello({ host: "h", raftPort: 1 })).rejects.toBeDefined();
    expect(ended).toEqual([`propose ${outcome}`, `hello ${outcome}`]);
  });

  it("a call with a reply is counted as ok", async () => {
    const ended: string[] = [];
    const onEnded = (method: string, how: string): number => ended.push(`${method} ${how}`);
    const peers = peersOver({ call: async () => Uint8Array.of(7) }, { onEnded });
    expect(await peers.call("A", "propose", new Uint8Array(0))).toEqual(Uint8Array.of(7));
    expect(ended).toEqual(["propose ok"]);
  });

  it("a call has the time limit of the table unless the caller sets one", async () => {
    const peers = peersOver({ call: async (_to, _name, _body, options) => Buffer.from(JSON.stringify(options)) });
    expect(await peers.call("A", "address.seen", null)).toEqual({ timeoutMs: 3_000 });
    expect(await peers.call("A", "address.seen", null, 5)).toEqual({ timeoutMs: 5 });
  });
});

/** Member A of a cluster with B. */
class Member {
  readonly events: string[] = [];
  readonly served = new Map<string, RpcHandler>();
  readonly raft = {
    leader: "A" as NodeId | null,
    term: 1,
    membership: membershipOf([
      { id: "B", name: "b", role: ROLE.server, voter: true, address: { host: "h", ports: nodeInfo({}).ports } },
    ]),
    status: (): { term: number } => this.raft,
  };
  duringBarrier = (): void => {};
  readonly #gateway = {
    readBarrier: async (): Promise<void> => {
      this.events.push("barrier");
      this.duringBarrier();
    },
    caughtUp: async (): Promise<void> => {
      await Promise.resolve();
      this.events.push("caught up");
    },
  };
  readonly peers = peersOver(
    {
      serve: (name, handler) => this.served.set(name, handler),
      call: async (to, name) => {
        this.events.push(`${name} to ${to}`);
        return Buffer.from("[]");
      },
    },
    { self: "A", member: () => ({ raft: this.raft, gateway: this.#gateway }) },
  );

  constructor() {
    this.peers.serve<"lease.renew">({
      "lease.renew": (_ids, from) => {
        this.events.push(`handled for ${from.id}`);
        return [];
      },
    });
  }
}

describe("a call at the leader", () => {
  const kinds: [string, PeerCallKind][] = Object.entries(PEER_CALLS);

  it.each(kinds.filter(([, { at }]) => at === "leader"))("%s waits for the acknowledged writes", async (name, kind) => {
    const member = new Member();
    member.peers.serve<never>({ [name]: () => member.events.push("handled") });
    await member.peers.atLeader(name as LeaderCall, null);
    expect(member.events).toEqual([kind.readBarrier ? "barrier" : "caught up", "handled"]);
  });

  it.each([
    ["A", ["barrier", "handled for A"]],
    ["B", ["lease.renew to B"]],
  ])("a call of A runs on the leader %s", async (leader, events) => {
    const member = new Member();
    member.raft.leader = leader;
    expect(await member.peers.atLeader("lease.renew", [1])).toEqual([]);
    expect(member.events).toEqual(events);
  });

  it.each([
    ["B", "DISTER_ERR_NOT_LEADER"],
    [null, "DISTER_ERR_NO_LEADER"],
  ])("a member whose leader is %s rejects a call for the leader and does not forward it", async (leader, code) => {
    const member = new Member();
    member.raft.leader = leader;
    const call = member.served.get("lease.renew")!(
      nodeInfo({ id: "B" }),
      Buffer.from("[1]"),
      new AbortController().signal,
    );
    await expect(call).rejects.toMatchObject({ code });
    expect(member.events).toEqual([]);
  });

  it.each([
    ["is deposed", { leader: "B" }],
    ["is elected again", { term: 3 }],
  ])("a leader that %s during the read barrier does not run the handler", async (_name, change) => {
    const member = new Member();
    member.duringBarrier = () => Object.assign(member.raft, change);
    await expect(member.peers.atLeader("lease.renew", [1])).rejects.toMatchObject({
      effect: "none",
      retryable: true,
    });
    expect(member.events).toEqual(["barrier"]);
  });
});

describe("an incoming call", () => {
  const kinds: [string, PeerCallKind][] = Object.entries(PEER_CALLS);
  const open = kinds.filter(([, { from, request }]) => from !== "member" && request !== "bytes");

  it.each(open)("%s, which needs no membership, is not parsed if it has 100,000 values", async (name) => {
    const member = new Member();
    member.peers.serve<never>({ [name]: () => null });
    const body = Buffer.from(`[${"1,".repeat(100_000)}1]`);
    const call = member.served.get(name)!(nodeInfo({ id: "B" }), body, new AbortController().signal);
    await expect(call).rejects.toMatchObject({ cause: { message: expect.stringMatching(/more than \d+ values/) } });
  });
});
