import { ManualClock } from "@dister/testing";
import { type Member, NO_LOGGER, type PeerRpc, ROLE } from "@dister/types";
import { DEFAULT_PORTS, membershipOf } from "@dister/types/internal";
import { expect, it } from "vitest";
import { peersOver } from "../../../test/peers-over.ts";
import { MembershipManager } from "./membership-manager.ts";
import { NO_CLEANUP } from "./membership-update.ts";

const SELF = "00000000000000AA";
const other = (id: string): Member => ({
  id,
  name: id,
  role: ROLE.server,
  voter: true,
  address: { host: "127.0.0.1", ports: DEFAULT_PORTS },
});

it("a removed node finds out from the members if it received its removal, but not the commit of it", async () => {
  const membership = membershipOf([other("00000000000000BB"), other("00000000000000CC")]);
  const clock = new ManualClock();
  const rpc: PeerRpc = {
    serve: () => {},
    hello: () => expect.fail(),
    ports: () => ({ raft: 1, repl: 2 }),
    call: async () => Buffer.from(JSON.stringify({ ids: membership.members.map(({ id }) => id), index: 3 })),
  };
  const status = { role: "follower", leader: null, progress: [], membership, membershipIndex: 3, commitIndex: 2 };
  const parts = {
    peers: peersOver(rpc),
    clock,
    logger: NO_LOGGER,
    self: { id: SELF },
    transport: { isUp: () => true },
    raft: { status: () => status, membership },
    directory: { addMember: () => {}, isUp: () => true, formed: () => [] },
    duplicates: { check: () => {} },
  };
  const manager = new MembershipManager(parts as never, { cleanup: NO_CLEANUP });
  manager.start();
  expect(manager.removal.isRemoved).toBe(false);
  await clock.pass(2_000);
  expect(manager.removal.isRemoved).toBe(true);
  manager.stop();
});
