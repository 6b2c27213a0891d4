import { initialMembersLost, isBootstrapped } from "@dister/raft/internal/identity";
import { type NodeInfo, ROLE } from "@dister/types";
import { DEFAULT_PORTS, membershipOf } from "@dister/types/internal";
import { describe, expect, it } from "vitest";
import { nodeInfo } from "../../../test/node-info.ts";
import type { InitialMemberState } from "../../peers/member-messages.ts";
import { type BootstrapFacts, decideBootstrap } from "./bootstrap-decision.ts";

const ID = { a: "000000000000000A", b: "000000000000000B", c: "000000000000000C", d: "000000000000000D" };
const OURS = "1111111111111111";
const OTHER = "2222222222222222";

const info = (id: string, cluster = ""): NodeInfo => nodeInfo({ name: id, id, cluster, boot: id, ip: `host-${id}` });

const FACTS: BootstrapFacts = {
  self: info(ID.a),
  minNode: undefined,
  free: [info(ID.b)],
  formed: [],
  searching: null,
  refusal: null,
  silentPeers: [],
  onlyScans: false,
};

function decide(
  minNode: number,
  free: string[],
  more: { self?: string; formed?: NodeInfo[]; searched?: boolean } = {},
) {
  const { self = ID.a, formed = [], searched = true } = more;
  const searching = searched ? null : "searching for other servers";
  return decideBootstrap({
    ...FACTS,
    self: info(self),
    minNode,
    free: free.map((id) => info(id)),
    formed,
    searching,
    refusal: null,
  });
}

describe("decideBootstrap", () => {
  it.each([
    [1, [], [ID.a]],
    [1, [ID.b], [ID.a, ID.b]],
    [2, [ID.b], [ID.a, ID.b]],
    [2, [ID.c, ID.b], [ID.a, ID.b, ID.c]],
    [3, [ID.b, ID.c], [ID.a, ID.b, ID.c]],
    [5, [ID.b, ID.c, ID.d, "000000000000000E"], [ID.a, ID.b, ID.c, ID.d, "000000000000000E"]],
  ])(
    "with MinNode %i and %j found, the server with the lowest id proposes all, sorted",
    (minNode, free, initialMembers) => {
      expect(decide(minNode, free)).toEqual({ do: "propose", initialMembers });
    },
  );

  it.each([
    [
      2,
      [],
      "found 0 of the 1 other servers that MinNode requires: start the other servers, and list a running one in Peers",
    ],
    [
      3,
      [ID.b],
      "found 1 of the 2 other servers that MinNode requires: start the other servers, and list a running one in Peers",
    ],
    [
      5,
      [ID.b, ID.c, ID.d],
      "found 3 of the 4 other servers that MinNode requires: start the other servers, and list a running one in Peers",
    ],
  ])("with MinNode %i and %j found, the server waits and reports how many are missing", (minNode, free, reason) => {
    expect(decide(minNode, free)).toEqual({ do: "wait", reason });
  });

  it.each<[string, Partial<BootstrapFacts>, string]>([
    ["an address in Peers is silent", { silentPeers: ["10.0.0.3:4166"] }, "no answer from 10.0.0.3:4166 in Peers"],
    ["it has only a scan", { onlyScans: true }, '"MinNode": 3'],
    ["it is alone", { free: [] }, '"MinNode": 1'],
  ])("without MinNode, a server joins a cluster but bootstraps none while %s", (_case, facts, reason) => {
    expect(decideBootstrap({ ...FACTS, ...facts })).toEqual({ do: "wait", reason: expect.stringContaining(reason) });
    expect(decideBootstrap({ ...FACTS, ...facts, minNode: 1 }).do).toBe("propose");
    expect(decideBootstrap({ ...FACTS, ...facts, formed: [info(ID.c, OURS)] }).do).toBe("join");
  });

  it("without MinNode, two servers bootstrap a cluster when all Peers answer", () => {
    expect(decideBootstrap(FACTS)).toEqual({ do: "propose", initialMembers: [ID.a, ID.b] });
  });

  it("invited servers that have lost their data found no cluster, however many they are", () => {
    expect(decideBootstrap({ ...FACTS, isInvited: true, minNode: 3, free: [info(ID.b), info(ID.c)] }).do).toBe("wait");
  });

  it("an invited server that finds no cluster does not advise starting other initial members", () => {
    const parts = {
      self: info(ID.a),
      minNode: 3,
      isInvited: true,
      free: [],
      formed: [],
      searching: null,
      refusal: null,
    };
    expect(decideBootstrap({ ...FACTS, ...parts })).toEqual({
      do: "wait",
      reason: "no server of its cluster has answered yet: check that the servers in Peers are running and reachable",
    });
  });

  it("a server bootstraps no cluster while a configured peer refuses it, because that peer may be in the right cluster", () => {
    const parts = { self: info(ID.a), minNode: 1, free: [], formed: [], searching: null, refusal: "wrong secret" };
    expect(decideBootstrap({ ...FACTS, ...parts })).toEqual({ do: "wait", reason: "wrong secret" });
  });

  it("servers with the same Ip found no cluster", () => {
    const self = info(ID.a);
    const parts = {
      self,
      minNode: 2,
      free: [{ ...info(ID.b), ip: self.ip }],
      formed: [],
      searching: null,
      refusal: null,
    };
    expect(decideBootstrap({ ...FACTS, ...parts })).toEqual({
      do: "wait",
      reason: expect.stringContaining("give each its own Ip"),
    });
  });

  it("a server without the lowest id does not propose", () => {
    expect(decide(2, [ID.a], { self: ID.b })).toEqual({
      do: "wait",
      reason: `waiting for ${ID.a} to propose the cluster`,
    });
  });

  it("a server completes the first search before it bootstraps a cluster, even alone", () => {
    expect(decide(1, [], { searched: false })).toEqual({ do: "wait", reason: "searching for other servers" });
  });

  it("a server joins an existing cluster for any MinNode and any number of free servers", () => {
    const formed = [info(ID.c, OURS), info(ID.d, OURS)];
    expect(decide(1, [ID.b], { formed })).toEqual({ do: "join", cluster: OURS });
    expect(decide(5, [], { formed, searched: false })).toEqual({ do: "join", cluster: OURS });
  });

  it("a server joins none of several clusters of its group and reports them", () => {
    const step = decide(1, [], { formed: [info(ID.c, OURS), info(ID.d, OTHER)] });
    expect(step).toEqual({
      do: "wait",
      reason: "found 2 clusters of this group: keep one, and run `dister node reset` on the nodes of the others",
    });
  });
});

describe("bootstrap states", () => {
  const address = { host: "127.0.0.1", ports: DEFAULT_PORTS };
  const members = [ID.a, ID.b, ID.c].map((id) => ({ id, name: id, role: ROLE.server, voter: true, address }));
  const proposal = { clusterId: OURS, membership: membershipOf(members) };
  const accepted = (cluster: string): InitialMemberState => ({ clusterId: "", accepted: cluster, waitingFor: "" });
  const states = (...each: (InitialMemberState | undefined)[]): Map<string, InitialMemberState> => {
    const found = new Map<string, InitialMemberState>();
    [ID.a, ID.b, ID.c].forEach((id, position) => {
      const state = each[position];
      if (state !== undefined) found.set(id, state);
    });
    return found;
  };

  it.each([
    ["all accepted", states(accepted(OURS), accepted(OURS), accepted(OURS)), true],
    ["one is silent", states(accepted(OURS), accepted(OURS)), false],
    ["a majority accepted and one has not yet", states(accepted(OURS), accepted(OURS), accepted("")), false],
    ["one accepted elsewhere", states(accepted(OURS), accepted(OURS), accepted(OTHER)), false],
    ["no initial member answered", states(), false],
    [
      "one is in the cluster, the others are silent",
      states(accepted(OURS), { clusterId: OURS, accepted: OURS, waitingFor: "" }),
      true,
    ],
    [
      "one belongs to another cluster",
      states(accepted(OURS), { clusterId: OTHER, accepted: "", waitingFor: "" }),
      false,
    ],
  ])("%s: bootstrapped is %s", (_name, found, bootstrapped) => {
    expect(isBootstrapped(proposal, found)).toBe(bootstrapped);
  });

  it("initial members that accepted another proposal or are in another cluster are lost", () => {
    const lost = states(accepted(OTHER), { clusterId: OTHER, accepted: "", waitingFor: "" }, accepted(OURS));
    expect(initialMembersLost(proposal, lost)).toEqual([ID.a, ID.b]);
  });

  it("initial members that are silent, undecided, or in this cluster are not lost", () => {
    expect(
      initialMembersLost(
        proposal,
        states(undefined, accepted(""), { clusterId: OURS, accepted: OURS, waitingFor: "" }),
      ),
    ).toEqual([]);
  });

  it("two clusters with a common initial member cannot both be bootstrapped", () => {
    const other = { clusterId: OTHER, membership: proposal.membership };
    for (const b of [accepted(""), accepted(OURS), accepted(OTHER)]) {
      const both = states(accepted(OURS), b, accepted(OTHER));
      expect(isBootstrapped(proposal, both) && isBootstrapped(other, both)).toBe(false);
    }
  });
});
