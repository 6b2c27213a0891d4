import { ManualClock } from "@dister/testing";
import { DisterError, type Membership, NO_LOGGER, type PeerRpc, ROLE } from "@dister/types";
import { membershipOf } from "@dister/types/internal";
import { expect, it } from "vitest";
import { peersOver } from "../../../test/peers-over.ts";
import { MemberCheck } from "./member-check.ts";

const idOf = (number: number): string => number.toString(16).toUpperCase().padStart(16, "0");
const STRANGER = idOf(99);

function clusterOf(count: number): Membership {
  const address = { host: "127.0.0.1", ports: { raft: 1, repl: 2, api: 3 } };
  const numbers = Array.from({ length: count }, (_, at) => at + 1);
  return membershipOf(numbers.map((id) => ({ id: idOf(id), name: `n${id}`, role: ROLE.server, voter: true, address })));
}

/** @param views - the membership as seen by each member; undefined for an unreachable one. */
function checkOf(views: Record<string, readonly string[] | undefined>) {
  const clock = new ManualClock();
  const rpc: PeerRpc = {
    serve: () => {},
    hello: () => expect.fail(),
    ports: () => ({ raft: 1, repl: 2 }),
    call: async (to) => {
      const ids = views[to];
      if (ids === undefined) throw new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer: to, reason: "gone" });
      return new TextEncoder().encode(JSON.stringify({ ids, index: 1 }));
    },
  };
  return {
    clock,
    check: new MemberCheck({ peers: peersOver(rpc), isUp: (id) => id in views, clock, logger: NO_LOGGER }),
  };
}

const settled = () => new Promise((resolve) => setImmediate(resolve));

it.each<[string, Parameters<typeof checkOf>[0], Membership, boolean]>([
  ["accepted if a known member confirms it", { [idOf(2)]: [], [idOf(3)]: [STRANGER] }, clusterOf(3), true],
  ["refused if no known member confirms it", { [idOf(2)]: [idOf(1)], [idOf(3)]: [] }, clusterOf(3), false],
  ["refused if no known member is reachable, whatever its credentials", { [idOf(2)]: undefined }, clusterOf(3), false],
  ["refused by the only voter", {}, clusterOf(1), false],
])("a node that is in no known membership is %s", async (_name, views, known, accepted) => {
  const { check, clock } = checkOf(views);
  expect(check.accepts(STRANGER, known)).toBe(false);
  await settled();
  expect(check.accepts(STRANGER, known)).toBe(accepted);
  clock.advance(10_000);
  views[idOf(3)] = []; // It was removed; the last result applies until the next answer.
  expect(check.accepts(STRANGER, known)).toBe(accepted);
  await settled();
  expect(check.accepts(STRANGER, known)).toBe(false);
});
