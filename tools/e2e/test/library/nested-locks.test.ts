import { once } from "node:events";
import { setImmediate } from "node:timers/promises";
import { connect } from "@dister/client";
import { afterAll, describe, expect, test } from "vitest";
import { MemoryCluster } from "../../../../packages/server/test/memory-cluster.ts";

const cluster = new MemoryCluster();
const [node] = await cluster.bootstrap(1);
const client = connect({ urls: node!.url });
afterAll(() => client.close().then(() => cluster.close()));

const nested = (name: string) => ({ code: "DISTER_ERR_LOCK_NESTED", details: { name } });
const take = (name: string) => client.withLock(name, () => "ran");
const untilQueued = (prefix: string) => expect.poll(() => client.locks({ prefix })).toMatchObject([{ waiting: 1 }]);

describe.each(["withLock", "once", "campaign"] as const)("inside %s", (outer) => {
  test.each(["lock", "withLock", "once"] as const)("%s of the same name fails", async (inner) => {
    const name = `${outer}/${inner}`;
    const outcome = Promise.withResolvers<unknown>();
    const running = client[outer](name, async () => {
      await setImmediate();
      const call = inner === "lock" ? client.lock(name) : client[inner](name, () => {});
      await call.then(outcome.resolve, outcome.resolve);
    });
    expect(await outcome.promise).toMatchObject(nested(name));
    await ("stop" in running ? running.stop() : running);
    expect(await take(name)).toBe("ran");
  });
});

test("a lock is recognized by its full name, also through another lock", async () => {
  const shop = client.namespace("shop/");
  expect(await shop.withLock("a", () => take("a"))).toBe("ran");
  await expect(shop.withLock("a", () => shop.withLock("b", () => take("shop/a")))).rejects.toMatchObject(
    nested("shop/a"),
  );
});

test("a function whose caller has aborted still holds its lock", async () => {
  const caller = new AbortController();
  const work = () => {
    caller.abort();
    return take("aborted");
  };
  await expect(client.withLock("aborted", work, { signal: caller.signal })).rejects.toMatchObject(nested("aborted"));
});

test("a concurrent call queues", async () => {
  const started = Promise.withResolvers<void>();
  const second = started.promise.then(() => take("concurrent"));
  await client.withLock("concurrent", async () => {
    started.resolve();
    await untilQueued("concurrent");
  });
  expect(await second).toBe("ran");
});

test("work that outlives its lock queues behind the next holder", async () => {
  const retaken = Promise.withResolvers<void>();
  const { later } = await client.withLock("outlived", () => ({ later: retaken.promise.then(() => take("outlived")) }));
  await client.withLock("outlived", async () => {
    retaken.resolve();
    await untilQueued("outlived");
  });
  expect(await later).toBe("ran");
});

test("a function that has lost its lock can request it again", async () => {
  let again: string | undefined;
  const outer = client.withLock("lost", async ({ signal }) => {
    await Promise.all([once(signal, "abort"), client.releaseLock("lost")]);
    again = await take("lost");
  });
  await expect(outer).rejects.toMatchObject({ code: "DISTER_ERR_LEASE_NOT_FOUND" });
  expect(again).toBe("ran");
});

test("a call of another client queues, and so does a listener whose event was caused under the lock", async () => {
  await using other = connect({ urls: node!.url });
  const calls: Promise<string>[] = [];
  const remove = other.onStateChange(() => calls.push(take("listener")));
  await client.withLock("listener", async () => {
    await other.holder("listener");
    await untilQueued("listener");
    remove();
    calls.push(other.withLock("listener", () => "ran"));
  });
  expect(await Promise.all(calls)).toEqual(["ran", "ran"]);
});
