import { ManualClock } from "@dister/testing";
import { DisterError, type NodeId } from "@dister/types";
import { expect, it } from "vitest";
import { decodeForwarded, type Forwarded } from "../transport/forwarded.ts";
import { Forwarder } from "./forwarder.ts";
import type { Servers } from "./servers.ts";

const REPLY = Buffer.from(JSON.stringify({ status: 200, body: { data: null } }));

/** The first attempt of a wait of 10 s fails with an error after 8 s. */
async function callsAfter(error: DisterError): Promise<{ attempts: Forwarded[]; canceled: number[] }> {
  const clock = new ManualClock();
  const attempts: Forwarded[] = [];
  const canceled: number[] = [];
  const call = async (_to: NodeId, name: string, body: unknown): Promise<unknown> => {
    if (name === "client.cancel") return canceled.push((body as { id: number }).id);
    if (attempts.push(decodeForwarded(body as Uint8Array).head as Forwarded) > 1) return REPLY;
    clock.advance(8_000);
    throw error;
  };
  const servers = {
    holdMs: 1_000,
    ranked: () => ["a"],
    recordFailure: () => true,
    unavailable: () => error,
    call: call as Servers["call"],
  };
  const forwarder = new Forwarder({ servers, clock, leader: () => null, minLogId: () => 0, session: "s" });
  const wait = { ms: 10_000, signal: new AbortController().signal };
  const sent = forwarder.send({ operation: "lock.acquire", query: {}, secret: undefined, wait });
  const retry = new Promise(setImmediate).then(() => clock.advance(1_000));
  await Promise.all([sent, retry]);
  return { attempts, canceled };
}

it("repeats a waiting request with the time that remains, as the same write", async () => {
  const { attempts } = await callsAfter(new DisterError("DISTER_ERR_NO_LEADER"));
  expect(attempts.map(({ waitMsMax }) => waitMsMax)).toEqual([10_000, 1_000]);
  expect(attempts[1]!.attemptId).toBe(attempts[0]!.attemptId);
});

it("cancels an attempt that has timed out, but not the next one", async () => {
  const { attempts, canceled } = await callsAfter(new DisterError("DISTER_ERR_TIMEOUT", { what: "a call", ms: 1 }));
  expect(attempts.map(({ id }) => canceled.includes(id))).toEqual([true, false]);
});

it("says that a server which does not know an operation must be upgraded", async () => {
  const error = new DisterError("DISTER_ERR_ROUTE", { method: "operation", path: "lock.acquire" });
  await expect(callsAfter(error)).rejects.toMatchObject({
    code: "DISTER_ERR_ROUTE",
    message: expect.stringMatching(/too old for POST .*locks.*upgrade all members/),
  });
});
