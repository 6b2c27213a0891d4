import { ManualClock } from "@dister/testing";
import { ROLE } from "@dister/types";
import { NO_ACCESS_CONTROL } from "@dister/types/internal";
import { expect, it } from "vitest";
import { Accounts } from "../../dispatch/accounts.ts";
import {
  HEARTBEAT_HOLD_MS_MAX,
  HEARTBEAT_MS,
  HEARTBEAT_SILENT_MS_MAX,
  untilHeartbeat,
} from "../../peers/client-messages.ts";
import { ClientNodes } from "./client-nodes.ts";

const CLIENT = { id: "00000000000000A0", name: "client", ip: "127.0.0.7", version: "1" };

function server() {
  const clock = new ManualClock();
  const now = { logId: 10, access: NO_ACCESS_CONTROL, ageMs: 30, isStale: false, isBehind: false };
  const state = { appliedLogId: () => now.logId, access: () => now.access, machineCount: () => 0 };
  const raft = { leader: "L" as string | null, freshness: () => now };
  const accounts = new Accounts(clock);
  const clients = new ClientNodes({
    state,
    clock,
    agents: {
      heartbeat: async () => ({ checksVersion: null, wantsVotes: false }),
      canRenew: () => true,
      isLeaderWaiting: false,
    },
    member: { services: { raft } },
    accounts,
  });
  const connection = new AbortController();
  const beat = (waits = false, closed = connection.signal) =>
    clients.heartbeat({ waits, problems: [] }, { ...CLIENT, role: ROLE.client }, closed);
  return { clock, now, raft, accounts, clients, connection, beat };
}

it("a heartbeat reports the log id of the rules from the state, which is the same on all servers", async () => {
  const { now, beat } = server();
  await beat();
  now.logId = 20;
  expect(await beat()).toMatchObject({ logId: 20, rulesLogId: 0 });
  now.access = { ...now.access, rulesLogId: 15 };
  expect(await beat()).toMatchObject({ logId: 20, rulesLogId: 15 });
});

it("a heartbeat has the age of the state at its end, and fails if that is stale or the server stops", async () => {
  const { clock, now, clients, beat } = server();
  const current = beat(true);
  clock.advance(HEARTBEAT_MS);
  expect(await current).toMatchObject({ leader: "L", confirmedMs: HEARTBEAT_MS - 30 });
  const stale = beat(true);
  now.isStale = true;
  clock.advance(HEARTBEAT_MS);
  await expect(stale).rejects.toMatchObject({ code: "DISTER_ERR_BEHIND" });
  now.isStale = false;
  const stopped = beat(true);
  clients.stop();
  await expect(stopped).rejects.toMatchObject({ code: "DISTER_ERR_STOPPED" });
});

it("a client node is listed for each connection, until that is closed or silent", async () => {
  const { clock, clients, connection, beat } = server();
  await Promise.all([beat(), beat(), beat(false, new AbortController().signal)]);
  expect(clients.connected).toEqual([CLIENT, CLIENT]);
  connection.abort();
  expect(clients.connected).toEqual([CLIENT]);
  clock.advance(HEARTBEAT_SILENT_MS_MAX + 1);
  expect(clients.connected).toEqual([]);
});

it("a heartbeat outlasts a short election, and fails during a long one, or at once for a node without a server", async () => {
  const { clock, raft, beat } = server();
  const spanning = beat(true);
  raft.leader = null;
  await expect(beat()).rejects.toMatchObject({ code: "DISTER_ERR_NO_LEADER" });
  await clock.pass(HEARTBEAT_HOLD_MS_MAX - 100, 25);
  raft.leader = "M";
  await clock.pass(25, 25);
  expect(await spanning).toMatchObject({ leader: "M" });
  raft.leader = null;
  const failing = beat(true).catch((error: unknown) => error);
  await clock.pass(HEARTBEAT_HOLD_MS_MAX + 25, 25);
  expect(await failing).toMatchObject({ code: "DISTER_ERR_NO_LEADER" });
});

it("heartbeats that arrive together are answered at ten different times, and from then on once a second", () => {
  const ids = Array.from({ length: 100 }, (_, at) => at.toString(16).padStart(16, "0"));
  const dueMs = ids.map((id) => 1_234 + untilHeartbeat(1_234, id, HEARTBEAT_MS));
  expect(new Set(dueMs).size).toBe(10);
  for (const [at, id] of ids.entries()) {
    for (const delayMs of [-1, 0, 300])
      expect(delayMs + untilHeartbeat(dueMs[at]! + delayMs, id, HEARTBEAT_MS)).toBe(HEARTBEAT_MS);
  }
});

it("each client node brings room for its watches, until its connection closes", async () => {
  const { accounts, connection, beat } = server();
  const { total } = accounts.budgets.waitBytes;
  await Promise.all([beat(), beat()]);
  expect(accounts.budgets.waitBytes.total).toBe(total + 96 * 1024);
  connection.abort();
  expect(accounts.budgets.waitBytes.total).toBe(total);
});
