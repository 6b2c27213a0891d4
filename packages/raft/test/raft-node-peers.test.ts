import { NO_MEMBERSHIP } from "@dister/types/internal";
import { expect, it } from "vitest";
import { MemoryNode, membersAt, settle, watch } from "./memory-node.ts";
import { Trial } from "./memory-trial.ts";

/** Starts three nodes whose transports have not been told any address. */
async function withoutAddresses(options: Parameters<MemoryNode["start"]>[2] = {}): Promise<Trial> {
  const t = new Trial();
  t.nodes.push(...[1, 2, 3].map((number) => new MemoryNode(number, t)));
  for (const node of t.nodes) await node.start([], membersAt(1, 2, 3), options);
  return t;
}

it("a node connects to the initial members and to added ones, and disconnects from removed ones", async () => {
  const t = await withoutAddresses();
  const leader = await t.lead();
  const added = new MemoryNode(4, t);
  await added.start([leader.number], NO_MEMBERSHIP);
  const adding = watch(leader.node.changeMembership(membersAt(1, 2, 3, 4)));
  await t.until(() => adding.settled && t.nodes.every(({ peer }) => peer.isUp(added.id)));
  const removing = watch(leader.node.changeMembership(membersAt(1, 2, 3)));
  await t.until(() => removing.settled && t.nodes.every(({ peer }) => !peer.isUp(added.id)));
});

it("a node leaves the addresses to its owner if connectsToMembers is false", async () => {
  const t = await withoutAddresses({ connectsToMembers: false });
  t.clock.advance(1_000);
  await settle();
  expect(t.nodes.filter(({ peer }) => t.nodes.some(({ id }) => peer.isUp(id)))).toEqual([]);
});
