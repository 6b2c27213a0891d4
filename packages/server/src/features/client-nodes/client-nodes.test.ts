import { ManualClock } from "@dister/testing";
import { NO_ACCESS_CONTROL, ROLE } from "@dister/types/internal";
import { expect, it } from "vitest";
import { HEARTBEAT_MS, HEARTBEAT_SILENT_MS_MAX } from "../../peers/client-messages.ts";
import { ClientNodes } from "./client-nodes.ts";

const CLIENT = { id: "C", name: "client", ip: "127.0.0.7", version: "1" };

function server() {
  const clock = new ManualClock();
  const now = { logId: 10, access: NO_ACCESS_CONTROL, ageMs: 30, isStale: false, isBehind: false };
  const state = { appliedLogId: () => now.logId, access: () => now.access };
  const clients = new ClientNodes({
    state,
    clock,
    agents: { heartbeat: async () => null, canRenew: () => true },
    member: { services: { raft: { leader: "L", freshness: () => now } } },
  });
  const connection = new AbortController();
  const beat = (waits = false, closed = connection.signal) =>
    clients.heartbeat({ waits, problems: [] }, { ...CLIENT, role: ROLE.client }, closed);
  return { clock, now, clients, connection, beat };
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
