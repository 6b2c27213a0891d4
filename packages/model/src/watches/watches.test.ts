import type { WatchChanges, WatchEvent } from "@dister/types/internal";
import { describe, expect, it } from "vitest";
import { queueRoom } from "./change-queue.ts";
import { follow, type Watches } from "./watches.ts";

const put = (key: string, value: string, logId: number): WatchEvent => ({
  type: "put",
  key,
  value,
  createIndex: 1,
  modifyIndex: 1,
  version: 1,
  logId,
});

const ALL_KEYS = { target: { type: "prefix", name: "" }, previous: false } as const;

/** A source with an empty state, whose requests for changes wait until the test answers them. */
function manualSource(room = queueRoom(10_000)) {
  const polls: (PromiseWithResolvers<WatchChanges> & { from: number; signal: AbortSignal })[] = [];
  const open = (signal: AbortSignal): Watches => ({
    state: async () => ({ events: [], logId: 1, next: null, cluster: "A" }),
    changes(_query, from) {
      polls.push({ ...Promise.withResolvers<WatchChanges>(), from, signal });
      return polls.at(-1)!.promise;
    },
  });
  const answer = async (logId: number, ...events: WatchEvent[]): Promise<void> => {
    polls.at(-1)!.resolve({ compacted: false, events, logId, cluster: "A" });
    await polls.at(-1)!.promise;
  };
  return { polls, answer, batches: follow(open, ALL_KEYS, { room }) };
}

describe("follow", () => {
  it("advances its cursor while the consumer is busy, and ends its request with the consumer", async () => {
    const { polls, answer, batches } = manualSource();
    await batches.next();
    await answer(10);
    await answer(20, put("a", "1", 15));
    await answer(30);
    await answer(40);
    expect(polls.map(({ from }) => from)).toEqual([1, 10, 20, 30, 40]);
    expect((await batches.next()).value).toMatchObject({ events: [{ key: "a" }], logId: 20 });
    expect((await batches.next()).value).toMatchObject({ events: [{ type: "progress" }], logId: 40 });
    await batches.return(undefined as never);
    expect(polls.at(-1)!.signal.aborted).toBe(true);
  });

  it.each([{ keptBytesMax: 500, second: "progress" }, { keptBytesMax: 5_000, second: "put" }, { second: "put" }])(
    "follows a large change with $second if it may keep $keptBytesMax bytes",
    async ({ second, ...limit }) => {
      const { answer, batches } = manualSource({ ...queueRoom(10_000), ...limit });
      await batches.next();
      await answer(20, put("a", "x".repeat(1_000), 15));
      await batches.next();
      const next = batches.next();
      await answer(30, put("a", "1", 25));
      expect((await next).value.events).toMatchObject([{ type: second }]);
    },
  );

  it("delivers no queued changes after a request was refused", async () => {
    const { polls, answer, batches } = manualSource();
    await batches.next();
    await answer(20, put("a", "1", 15));
    polls.at(-1)!.reject(new Error("revoked"));
    await polls.at(-1)!.promise.catch(() => undefined);
    await expect(batches.next()).rejects.toThrow("revoked");
  });

  it("shows all pages of the state at the log id of the first page, and then the changes made in between", async () => {
    const was = (key: string, value: string) => ({ key, value, createIndex: 1, modifyIndex: 1, version: 1 });
    const events = [
      { type: "delete", key: "b", logId: 11, previous: was("b", "1") },
      { ...put("c", "2", 12), previous: was("c", "1") },
      { ...put("c", "3", 13), previous: was("c", "2") },
      { ...put("d", "1", 14), previous: null },
    ] as WatchEvent[];
    const first = { events: [put("a", "1", 10)], logId: 10, next: "a", cluster: "A" };
    const second = { events: [put("c", "3", 14), put("d", "1", 14)], logId: 14, next: null, cluster: "A" };
    const watches: Watches = {
      state: async (_query, after) => (after === undefined ? first : second),
      changes: async (_query, from) =>
        from === 10 ? { compacted: false, events, logId: 14, cluster: "A" } : new Promise(() => undefined),
    };
    const received: WatchEvent[] = [];
    for await (const batch of follow(() => watches, ALL_KEYS, { room: queueRoom(10_000) })) {
      received.push(...batch.events);
      if (batch.logId === 14) break;
    }
    expect(received).toEqual([
      ...["a", "b", "c"].map((key) => put(key, "1", 10)),
      { type: "progress", logId: 10 },
      { type: "delete", key: "b", logId: 11 },
      put("c", "2", 12),
      put("c", "3", 13),
      put("d", "1", 14),
    ]);
  });

  it("starts again if the cluster is replaced between two parts of the state", async () => {
    let cluster = "A";
    const watches: Watches = {
      changes: () => new Promise(() => undefined),
      async state(_query, after) {
        if (after === undefined) return { events: [put("a", cluster, 100)], logId: 100, next: "a", cluster };
        cluster = "B";
        return { events: [put("b", cluster, 100)], logId: 100, next: null, cluster };
      },
    };
    const received: string[] = [];
    for await (const batch of follow(() => watches, ALL_KEYS, { room: queueRoom(10_000) })) {
      received.push(...batch.events.map((event) => (event.type === "put" ? event.key + event.value : event.type)));
      if (batch.cluster !== undefined) break;
    }
    expect(received).toEqual(["aA", "compacted", "aB", "bB", "progress"]);
  });
});
