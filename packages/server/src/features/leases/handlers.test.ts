import { encodeCommand, openStore } from "@dister/store";
import { ManualClock } from "@dister/testing";
import { type LeaseId, NO_LOGGER } from "@dister/types";
import { expect, onTestFinished, test } from "vitest";
import { leaseHandlers } from "./handlers.ts";

test.each([5, 6])("in state version %i, a page of leases asks the leader only what it understands", async (version) => {
  const state = await openStore({ path: ":memory:", logger: NO_LOGGER });
  onTestFinished(() => state.close());
  const add = () => encodeCommand({ command: { type: "leaseAdd", lease: { ttlMs: 1_000 } } });
  await state.apply([1, 2, 3, 4, 5].map((index) => ({ index, payload: add() })));
  const ids = Array.from(state.leases(), ({ id }) => id);
  const requests: unknown[] = [];
  const atLeader = async (_name: string, only: LeaseId[] | null) => {
    requests.push(only);
    return (only ?? ids.toReversed()).map((id) => [id, ids.indexOf(id)]);
  };
  const handlers = leaseHandlers({
    state,
    clock: new ManualClock(),
    reads: { ready: async () => undefined },
    peers: { atLeader },
    hasStateVersion: async (needed: number) => version >= needed,
  } as never);
  const input = { query: { after: String(ids[0]), limit: 2 } };
  const page = await handlers["lease.list"](input as never, { auth: { confirm: () => ({}) } } as never);
  const { items, next } = page as { items: Iterable<unknown>; next: string | null };
  expect([...items]).toMatchObject([1, 2].map((at) => ({ id: ids[at], leftMs: at })));
  expect([next, requests]).toEqual([String(ids[2]), [version === 5 ? null : ids.slice(1, 3)]]);
});
