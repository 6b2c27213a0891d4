import { describe, expect, it } from "vitest";
import { isDisterError } from "../base/errors.ts";
import { LIMITS } from "../base/limits.ts";
import {
  decodeMembership,
  encodeMembership,
  type Member,
  membershipOf,
  NO_MEMBERSHIP,
  stateVersionOf,
  voterIds,
  withMembers,
} from "./membership.ts";
import { ROLE } from "./node-info.ts";

function member(id: string, voter = true): Member {
  return {
    id,
    name: `n${id}`,
    role: ROLE.server,
    voter,
    address: { host: "10.0.0.1", ports: { raft: 1, repl: 2, api: 3 } },
  };
}
const A = "000000000000000A";
const B = "000000000000000B";
const C = "000000000000000C";
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

describe("a membership", () => {
  it("a membership is sorted by id, and its input is not modified", () => {
    const given = [member(C), member(A), member(B)];
    expect(membershipOf(given).members.map(({ id }) => id)).toEqual([A, B, C]);
    expect(given.map(({ id }) => id)).toEqual([C, A, B]);
  });

  it("voterIds returns the sorted ids of the voters", () => {
    expect(voterIds(membershipOf([member(C), member(B, false), member(A)]))).toEqual([A, C]);
    expect(voterIds(NO_MEMBERSHIP)).toEqual([]);
  });

  it("a membership is equal after encoding and decoding, down to its bytes", () => {
    for (const members of [
      [],
      [member(A)],
      [member(A), member(B, false), { ...member(C), name: "ñ 🔑", role: ROLE.monitor }],
    ]) {
      const membership = membershipOf(members);
      expect(decodeMembership(encodeMembership(membership))).toEqual(membership);
      expect(encodeMembership(decodeMembership(encodeMembership(membership)))).toEqual(encodeMembership(membership));
    }
  });

  it("a membership keeps the state version when members change", () => {
    const membership = membershipOf([member(A), member(B)], 3);
    expect(decodeMembership(encodeMembership(membership))).toEqual(membership);
    expect(stateVersionOf(withMembers(membership, [member(C)]))).toBe(3);
    expect(stateVersionOf(membershipOf([member(C)]))).toBe(1);
  });

  it("an encoded membership is readable JSON", () => {
    const text = new TextDecoder().decode(encodeMembership(membershipOf([member(A)])));
    expect(text).toBe(
      '{"v":1,"members":[{"id":"000000000000000A","name":"n000000000000000A","role":0,"voter":true,' +
        '"address":{"host":"10.0.0.1","ports":{"raft":1,"repl":2,"api":3}}}]}',
    );
  });

  it.each<[string, Uint8Array]>([
    ["nothing", new Uint8Array()],
    ["invalid JSON", bytes("{")],
    ["null", bytes("null")],
    ["state version 0", bytes('{"v":1,"members":[],"stateVersion":0}')],
    ["an unknown version", bytes('{"v":0,"members":[]}')],
    ["members that are not a list", bytes('{"v":1,"members":{}}')],
    ["a null member", bytes('{"v":1,"members":[null]}')],
    ["an invalid id", bytes(`{"v":1,"members":[{"id":"a","voter":true}]}`)],
    ["a list as an id", bytes(`{"v":1,"members":[{"id":["${A}"],"voter":true}]}`)],
    ["a voter that is not a boolean", bytes(`{"v":1,"members":[{"id":"${A}","voter":1}]}`)],
    ["a duplicate member", bytes(`{"v":1,"members":[{"id":"${A}","voter":true},{"id":"${A}","voter":false}]}`)],
    [
      "too many members",
      encodeMembership({
        members: Array.from({ length: LIMITS.membersMax + 1 }, (_, i) =>
          member(i.toString(16).toUpperCase().padStart(16, "0")),
        ),
      }),
    ],
    ["bytes that are not UTF-8", Uint8Array.of(0x7b, 0xff, 0x7d)],
  ])("decodeMembership rejects %s", (_name, payload) => {
    let found: unknown;
    try {
      decodeMembership(payload);
    } catch (error) {
      found = error;
    }
    expect(isDisterError(found, "DISTER_ERR_COMMAND")).toBe(true);
  });
});
