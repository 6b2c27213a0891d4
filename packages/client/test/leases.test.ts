import { describe, expect, test } from "vitest";
import type { LockHolding } from "../src/index.ts";
import { type Received, scriptedClient, URLS } from "./scripted-platform.ts";

/** Grants everything. The id of a call is also that of its lease, and its fencing token. */
function grant(call: Received): void {
  if (call.op === "lease.create") call.reply({ id: call.id });
  else if (call.op === "lock.acquire") call.reply({ lease: call.id, token: call.id });
  else if (!call.op?.startsWith("watch")) call.reply({});
}

/** Queues each claim with the lease 7, and leaves its wait open. */
function queue(call: Received): void {
  if (call.op !== "lock.acquire") grant(call);
  else if (!("lease" in (call.body as object))) call.fail("DISTER_ERR_LOCK_HELD", { lease: 7 });
}

describe("leases", () => {
  test("all leases share one renewal, and one that has ended does not end the others", async () => {
    const ended = new Set<number>();
    const { client, calls, pass } = scriptedClient((call) => {
      const id = call.op === "lease.renewMany" && (call.body as number[]).find((one) => ended.has(one));
      if (id) call.fail("DISTER_ERR_LEASE_NOT_FOUND", { id });
      else grant(call);
    });
    const leases = [await client.lease(), await client.lease(), await client.lease({ ttlMs: 60_000 })];
    await pass(5_000);
    expect(calls("lease.renewMany").map(({ body }) => body)).toEqual([[1, 2, 3]]);
    ended.add(2);
    await pass(100_000);
    expect(leases.map(({ signal }) => signal.aborted)).toEqual([false, true, false]);
  });

  test("the signal aborts one TTL after the last renewal was sent, however late its reply was", async () => {
    const { client, calls, pass } = scriptedClient((call) => call.op === "lease.renewMany" || grant(call), {
      urls: URLS[0],
    });
    const { signal } = await client.lease({ ttlMs: 9_000 });
    await pass(5_000);
    calls("lease.renewMany")[0]!.reply({ items: [] });
    await pass(6_900);
    expect(signal.aborted).toBe(false);
    await pass(100);
    expect(signal.reason).toMatchObject({ code: "DISTER_ERR_LEASE_NOT_FOUND" });
  });

  test("a lease of 15 seconds outlasts nine in which all nodes refuse", async () => {
    const { client, refusing, sockets, pass } = scriptedClient(grant);
    const { signal } = await client.lease();
    await pass(4_500);
    for (const url of URLS) refusing.add(url);
    sockets[0]!.listener.closed("connection closed", false);
    await pass(9_000);
    refusing.clear();
    await pass(30_000);
    expect(signal.aborted).toBe(false);
  });

  test("a lease whose creation has outlasted its TTL is renewed before it is returned", async () => {
    const { client, calls, pass } = scriptedClient((call) => call.op === "lease.create" || grant(call));
    const creating = client.lease({ ttlMs: 1_000 });
    await pass(2_000);
    calls("lease.create")[0]!.reply({ id: 1 });
    const { signal } = await creating;
    await pass(2_000);
    expect(signal.aborted).toBe(false);
  });
});

describe("locks", () => {
  test("a free lock takes one call to acquire and one to release", async () => {
    const { client, calls, sockets, isKeptAlive, pass } = scriptedClient(grant);
    const lock = await client.lock("a");
    expect(isKeptAlive()).toBe(true);
    await lock.release();
    await pass(20_000);
    expect(["lock.acquire", "lease.end"].map((op) => calls(op)[0]?.id)).toEqual([1, 2]);
    expect([calls("watch.state"), calls("lease.renewMany"), sockets.length, isKeptAlive()]).toEqual([[], [], 1, false]);
  });

  test("a waiter keeps its place through broken connections and the ends of its waits", async () => {
    const { client, calls, sockets, pass } = scriptedClient(queue);
    const locking = client.lock("a");
    await pass(15_000);
    sockets[0]!.listener.closed("connection closed", false);
    await pass(5_000);
    calls("lock.acquire").at(-1)!.fail("DISTER_ERR_LOCK_HELD");
    await pass();
    calls("lock.acquire").at(-1)!.reply({ lease: 7, token: 90 });
    expect(await locking).toMatchObject({ id: 7, token: 90, fence: "a:90" });
    expect(calls("lock.acquire").map(({ body }) => (body as { lease?: number }).lease)).toEqual([undefined, 7, 7, 7]);
  });

  test("a wait without a limit begins without a cluster, and one with a limit ends with the cause", async () => {
    const { client, refusing, pass } = scriptedClient(grant);
    for (const url of URLS) refusing.add(url);
    const locking = client.lock("a");
    const limited = client.lock("b", { waitMs: 15_000 }).catch((error: unknown) => error);
    await pass(60_000);
    refusing.clear();
    await pass(2_000);
    expect([await locking, await limited]).toMatchObject([{ name: "a" }, { code: "DISTER_ERR_PEER_UNREACHABLE" }]);
  });

  test("a claim with an unknown outcome is repeated with its request id, so that it does not wait behind itself", async () => {
    const { client, calls, pass } = scriptedClient();
    void client.lock("a");
    await pass(35_000);
    expect(calls("lock.acquire").length).toBeGreaterThan(6);
    expect(new Set(calls("lock.acquire").map(({ numberedId }) => numberedId)).size).toBe(1);
  });

  test("a lock that is granted just after its caller has left is released", async () => {
    const { client, calls, pass } = scriptedClient((call) => call.op === "lock.acquire" || grant(call));
    const leaving = new AbortController();
    const locking = client.lock("a", { signal: leaving.signal });
    await pass();
    leaving.abort("gone");
    calls("lock.acquire")[0]!.reply({ lease: 7, token: 7 });
    await expect(locking).rejects.toBe("gone");
    expect(calls("lease.end")).toMatchObject([{ query: { id: [7] } }]);
  });

  test("withLock returns while the cluster is down, and its lock is released when that is back", async () => {
    const { client, calls, refusing, sockets, isKeptAlive, pass } = scriptedClient(grant);
    const working = client.withLock("a", () => {
      for (const url of URLS) refusing.add(url);
      sockets[0]!.listener.closed("connection closed", false);
    });
    await pass(3_000);
    await working;
    expect(isKeptAlive()).toBe(false);
    refusing.clear();
    await pass(1_000);
    expect(calls("lease.end")).toMatchObject([{ query: { id: [1] } }]);
  });

  test("withLock rejects if the lock was lost while its function ran", async () => {
    const { client, silent, pass } = scriptedClient(grant);
    const working = client.withLock("a", async ({ signal }) => {
      for (const url of URLS) silent.add(url);
      await pass(15_000);
      expect(signal.aborted).toBe(true);
    });
    await expect(working).rejects.toMatchObject({ code: "DISTER_ERR_LEASE_NOT_FOUND" });
  });

  test("a campaign goes on after a lost lead and after an error, but only when its function has ended", async () => {
    const errors: string[] = [];
    const { client, refusing, sockets, pass } = scriptedClient(grant, {
      onError: ({ message }) => errors.push(message),
    });
    const terms: PromiseWithResolvers<void>[] = [];
    const campaign = client.campaign("a", () => terms[terms.push(Promise.withResolvers()) - 1]!.promise);
    await pass();
    expect(campaign.isLeader).toBe(true);
    for (const url of URLS) refusing.add(url);
    sockets[0]!.listener.closed("connection closed", false);
    await pass(15_000);
    refusing.clear();
    await pass(5_000);
    expect([campaign.isLeader, terms.length]).toEqual([false, 1]);
    terms[0]!.resolve();
    await pass(1_000);
    terms[1]!.reject(new Error("no disk"));
    await pass(1_000);
    expect([campaign.isLeader, terms.length, errors.at(-1)]).toEqual([true, 3, "no disk"]);
  });
});

describe("once", () => {
  const undone = (call: Received): void => (call.op === "txn.run" ? call.reply({ succeeded: false }) : grant(call));

  test("a job does not start if its owner has no room for the lease of its mark", async () => {
    const { client } = scriptedClient((call) =>
      call.op === "lease.create" ? call.fail("DISTER_ERR_QUOTA") : undone(call),
    );
    await expect(client.once("a", () => expect.unreachable())).rejects.toMatchObject({ code: "DISTER_ERR_QUOTA" });
  });

  test.each([
    ["has taken its signal is interrupted by", true],
    ["has not taken its signal is done in spite of", false],
  ])("a job that %s an abort", async (_what, takesSignal) => {
    const { client, calls } = scriptedClient(undone);
    const stopping = new AbortController();
    const job = (holding: LockHolding) => {
      stopping.abort("stop");
      return takesSignal && holding.signal.aborted;
    };
    const result = await client.once("a", job, { signal: stopping.signal }).catch((reason: unknown) => reason);
    expect([result, calls("kv.setMany").length]).toEqual(takesSignal ? ["stop", 0] : [{ ran: true, value: false }, 1]);
  });

  test("the mark of a job is retained from the end of the job", async () => {
    const { client, calls, pass } = scriptedClient(undone);
    await client.once("a", () => pass(2_000), { retainMs: 1_000 });
    expect(calls("kv.setMany")).toMatchObject([{ query: { lease: calls("lease.create")[1]!.id } }]);
  });
});

describe("close", () => {
  test("close ends locks, waits, and campaigns, each lock only after its work, and leaves nothing", async () => {
    const { client, calls, clock, sockets, isKeptAlive, warnings, pass } = scriptedClient((call) => {
      if (call.query?.["name"] === "taken") queue(call);
      else grant(call);
    });
    const lock = await client.lock("held");
    const waiting = client.lock("taken").catch((error: unknown) => error);
    const work = Promise.withResolvers<void>();
    const campaign = client.campaign("leader", () => work.promise);
    await pass(1_000);
    const closing = client.close();
    await pass(1_000);
    const ended = () => calls("lease.end").flatMap(({ query }) => query?.["id"]);
    expect([campaign.isLeader, await waiting, ended()]).toMatchObject([false, { code: "DISTER_ERR_CLOSED" }, [7]]);
    work.resolve();
    await closing;
    expect([lock.signal.aborted, ended().length, client.state.status]).toEqual([true, 3, "closed"]);
    expect([clock.pending, sockets[0]!.isClosed, isKeptAlive(), warnings]).toEqual([0, true, false, []]);
  });

  test("close does not wait for a cluster that is down, or for ever for work that ignores its signal", async () => {
    const { client, refusing, sockets, pass } = scriptedClient(grant);
    client.campaign("leader", () => new Promise(() => {}), { ttlMs: 60_000 });
    await pass();
    for (const url of URLS) refusing.add(url);
    sockets[0]!.listener.closed("connection closed", false);
    const closing = client.close();
    await pass(10_100);
    await closing;
  });
});
