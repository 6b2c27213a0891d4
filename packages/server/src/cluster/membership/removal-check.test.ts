import type { CoreStatus } from "@dister/raft/internal";
import { ManualClock } from "@dister/testing";
import { type Membership, NO_LOGGER } from "@dister/types";
import { expect, it } from "vitest";
import { peersOver } from "../../../test/peers-over.ts";
import { RemovalCheck } from "./removal-check.ts";

/** Returns whether the node `self` takes itself for removed, after each of these committed memberships. */
function removedAfter(memberships: string[][], leader: string | null): boolean[] {
  const raft = {
    membership: { members: [] } as Membership,
    status: () => ({ membership: raft.membership, membershipIndex: 5, commitIndex: 5, leader }) as CoreStatus,
  };
  const directory = { isUp: () => false, formed: () => [] };
  const self = { id: "self", cluster: "" };
  const check = new RemovalCheck({
    raft,
    self,
    directory,
    peers: peersOver({}),
    clock: new ManualClock(),
    logger: NO_LOGGER,
  });
  return memberships.map((ids) => {
    raft.membership = { members: ids.map((id) => ({ id }) as Membership["members"][number]) };
    return check.isRemoved;
  });
}

it("a newcomer is not removed while it copies the memberships from before its arrival", () => {
  expect(removedAfter([["a"], ["a", "self"], ["a"]], "a")).toEqual([false, false, true]);
});

it("a removed node knows that after a restart, without any other node", () => {
  expect(removedAfter([["a"]], null)).toEqual([true]);
});
