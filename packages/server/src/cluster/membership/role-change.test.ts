import { type Member, ROLE, type Role } from "@dister/types";
import { membershipOf } from "@dister/types/internal";
import { describe, expect, it } from "vitest";
import { type RoleFacts, roleChanges, stayingVoters } from "./role-change.ts";

const idOf = (n: number): string => n.toString(16).toUpperCase().padStart(16, "0");

function member(n: number, role: Role = ROLE.server, voter = role === ROLE.server): Member {
  const address = { host: `10.0.0.${n}`, ports: { raft: 1, repl: 2, api: 3 } };
  return { id: idOf(n), name: `n${n}`, role, voter, address };
}

/** Node 1 is the leader. `roles` has the current roles of the connected members. */
function facts(own: Role, roles: Record<number, Role>, silent: readonly number[] = []): RoleFacts {
  return {
    answers: (id) => {
      const number = Number.parseInt(id, 16);
      return number === 1 || (roles[number] !== undefined && !silent.includes(number));
    },
    self: { id: idOf(1), role: own },
    connectedPeer: (id) => {
      const role = roles[Number.parseInt(id, 16)];
      return role === undefined ? undefined : { info: { role } };
    },
  };
}

const { server, monitor, client } = ROLE;
const three = membershipOf([member(1), member(2), member(3)]);
const nothing = { next: null, held: [], leaderLeaves: false };

describe("roleChanges", () => {
  it("a member with the role in the log stays unchanged", () => {
    expect(roleChanges(three, facts(server, { 2: server, 3: server }))).toEqual(nothing);
    expect(roleChanges(three, facts(server, {}))).toEqual(nothing);
  });

  it("a new monitor loses its vote if the others have a majority", () => {
    const changes = roleChanges(three, facts(server, { 2: server, 3: monitor }));
    expect(changes).toEqual({ ...nothing, next: { ...member(3), role: monitor, voter: false } });
  });

  it("a new monitor keeps its vote while the others have no majority", () => {
    expect(roleChanges(three, facts(server, { 3: monitor }))).toEqual({ ...nothing, held: [member(3)] });
    const five = membershipOf([1, 2, 3, 4, 5].map((n) => member(n)));
    const twoConnected = facts(server, { 2: server, 5: monitor });
    expect(roleChanges(five, twoConnected)).toEqual({ ...nothing, held: [member(5)] });
    expect(roleChanges(five, facts(server, { 2: server, 3: server, 5: monitor })).next).toMatchObject({ id: idOf(5) });
  });

  it("a new monitor keeps its vote while a connected but silent voter is needed", () => {
    const roles = { 2: server, 3: monitor };
    expect(roleChanges(three, facts(server, roles, [2]))).toEqual({ ...nothing, held: [member(3)] });
  });

  it("a new monitor can leave the leader as the only voter", () => {
    const two = membershipOf([member(1), member(2)]);
    expect(roleChanges(two, facts(server, { 2: monitor })).next).toMatchObject({ id: idOf(2), voter: false });
  });

  it("of two new monitors, the second is evaluated after the first has lost its vote", () => {
    const changes = roleChanges(three, facts(server, { 2: monitor, 3: monitor }));
    expect(changes.next).toMatchObject({ id: idOf(2) });
    const left = membershipOf([member(1), { ...member(2), role: monitor, voter: false }, member(3)]);
    expect(roleChanges(left, facts(server, { 2: monitor, 3: monitor })).next).toMatchObject({ id: idOf(3) });
  });

  it("a new server becomes a learner first", () => {
    const membership = membershipOf([member(1), member(2, monitor)]);
    const changes = roleChanges(membership, facts(server, { 2: server }));
    expect(changes.next).toEqual({ ...member(2), voter: false });
  });

  it("a learner that became a monitor is not promoted", () => {
    const membership = membershipOf([member(1), member(2, server, false)]);
    expect(roleChanges(membership, facts(server, { 2: monitor })).next).toMatchObject({ role: monitor, voter: false });
  });

  it("a member cannot become a client node", () => {
    expect(roleChanges(three, facts(server, { 2: client }))).toEqual(nothing);
  });
});

describe("a leader that became a monitor", () => {
  it("a leader that became a monitor transfers leadership before it loses its vote", () => {
    expect(roleChanges(three, facts(monitor, { 2: server, 3: server }))).toEqual({ ...nothing, leaderLeaves: true });
  });

  it("leadership can be transferred only to connected voters that remain servers", () => {
    expect(stayingVoters(three, facts(monitor, { 2: monitor, 3: server }))).toEqual([idOf(3)]);
    expect(stayingVoters(three, facts(monitor, { 3: monitor }))).toEqual([]);
    const learner = membershipOf([member(1), member(2, server, false)]);
    expect(stayingVoters(learner, facts(monitor, { 2: server }))).toEqual([]);
  });
});
