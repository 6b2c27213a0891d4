import type { CoreStatus } from "@dister/raft/internal";
import { ManualClock } from "@dister/testing";
import { type Command, DisterError, type Lease, NO_LOGGER } from "@dister/types";
import { NO_MEMBERSHIP } from "@dister/types/internal";
import { expect, it } from "vitest";
import { LeaseKeeper } from "./lease-keeper.ts";
import { Term } from "./term.ts";

const LEASE: Lease = { id: 70_001, ttlMs: 1_000, endsAtMs: 1_000 };
const NO_AGENTS = { listen: () => {}, heardMs: () => undefined, returnedMs: () => undefined };

it("a lease whose end has an unknown outcome is not renewed, and its end is written again (C4)", async () => {
  const clock = new ManualClock();
  const written: Command[] = [];
  const status: Pick<CoreStatus, "role" | "term" | "membership"> = {
    role: "leader",
    term: 1,
    membership: NO_MEMBERSHIP,
  };
  const keeper = new LeaseKeeper(new Term(clock), {
    raft: { status: () => status },
    state: {
      lease: () => LEASE,
      leases: () => [LEASE].values(),
      leaseKeyCount: () => 0,
      leaseInstanceCount: () => 0,
      machineOfAgent: () => undefined,
      machineCount: () => 0,
      agentOfLease: () => undefined,
      locks: () => [],
      instance: () => undefined,
      onChange: () => () => {},
    },
    gateway: {
      caughtUp: async () => {},
      logClock: { nowMs: () => 1, untilLoggingMs: () => Number.POSITIVE_INFINITY },
      async writeAsLeader(command) {
        written.push(command);
        throw new DisterError("DISTER_ERR_UNKNOWN_OUTCOME");
      },
    },
    presence: NO_AGENTS,
    logger: NO_LOGGER,
  });
  await clock.pass(500, 10);
  expect(written).toEqual([]);
  await clock.pass(550, 10);
  expect(written).toEqual([{ type: "leaseEnd", leases: [LEASE.id], isExpiry: true }]);
  await expect(keeper.renew([LEASE.id])).rejects.toThrow("no lease 70001");
  await clock.pass(100, 10);
  expect(written).toHaveLength(2);
});

/** Returns the leases of each end that a new leader writes in this time. */
async function endsOf(all: readonly Lease[], withinMs: number): Promise<(readonly number[])[]> {
  const clock = new ManualClock();
  const leases = new Map(all.map((lease) => [lease.id, lease]));
  const ended: (readonly number[])[] = [];
  void new LeaseKeeper(new Term(clock), {
    raft: { status: () => ({ role: "leader", term: 1, membership: NO_MEMBERSHIP }) },
    state: {
      lease: (id) => leases.get(id),
      leases: () => leases.values(),
      leaseKeyCount: () => 0,
      leaseInstanceCount: () => 2_000,
      machineOfAgent: () => undefined,
      machineCount: () => 0,
      agentOfLease: () => undefined,
      locks: () => [],
      instance: () => undefined,
      onChange: () => () => {},
    },
    gateway: {
      caughtUp: async () => {},
      logClock: { nowMs: () => 1, untilLoggingMs: () => Number.POSITIVE_INFINITY },
      writeAsLeader(command) {
        if (command.type === "leaseEnd") ended.push(command.leases);
        return new Promise(() => {});
      },
    },
    presence: NO_AGENTS,
    logger: NO_LOGGER,
  });
  await clock.pass(withinMs, 10);
  return ended;
}

it("expired leases with many instances end in several entries", async () => {
  expect(
    await endsOf(
      [1, 2, 3].map((id) => ({ ...LEASE, id })),
      2_000,
    ),
  ).toEqual([[1, 2], [3]]);
});

it("a session ends with its member, but after a restore only with its TTL", async () => {
  const session = { ...LEASE, member: "0000000000000001" };
  const sessions = [{ ...session, id: 1 }, { ...session, id: 2, isInherited: true } as const];
  expect(await endsOf(sessions, 900)).toEqual([[1]]);
  expect(await endsOf(sessions, 1_200)).toEqual([[1], [2]]);
});
