import type { WatchChanges, WatchEvent, WatchState } from "@dister/types";
import { describe, expect, it } from "vitest";
import { follow, type Watches } from "./watches.ts";

const put = (key: string, value: string, logid: number): WatchEvent => ({
  ...{ type: "put", key, value, createIndex: 1, modifyIndex: 1, version: 1, logid },
});

/** Changes that each node has, up to its own log id. */
const CHANGES = [put("b", "2", 95), put("a", "3", 97), put("b", "4", 120)];

/** A source whose first page comes from a node at log id 100, and all later replies from one at 90, which catches up slowly. */
class LateNode implements Watches {
  #logId = 90;

  changes(_query: unknown, from: number): Promise<WatchChanges> {
    const events = CHANGES.filter(({ logid }) => logid > from && logid <= this.#logId);
    const logid = Math.max(from, this.#logId);
    this.#logId += 10;
    return Promise.resolve({ compacted: false, events, logid, cluster: "A" });
  }

  state(_query: unknown, after?: string): Promise<WatchState> {
    if (after === undefined)
      return Promise.resolve({ events: [put("a", "3", 100)], logid: 100, next: "a", cluster: "A" });
    return Promise.resolve({ events: [put("b", "1", 90)], logid: 90, next: null, cluster: "A" });
  }
}

describe("follow", () => {
  it("receives every change if a later page of the state comes from a node that is behind", async () => {
    const received: string[] = [];
    const query = { target: { type: "prefix", name: "" }, previous: false } as const;
    for await (const { events } of follow(new LateNode(), query, undefined)) {
      for (const event of events) if (event.type === "put") received.push(`${event.key}=${event.value}`);
      if (received.at(-1) === "b=4") break;
    }
    expect(received).toEqual(["a=3", "b=1", "b=2", "b=4"]);
  });

  it("starts again if the cluster is replaced between two parts of the state", async () => {
    let cluster = "A";
    const watches: Watches = {
      changes: async (query, logid) => ({ compacted: query.cluster !== cluster, events: [], logid, cluster }),
      async state(_query, after) {
        if (after === undefined) return { events: [put("a", cluster, 100)], logid: 100, next: "a", cluster };
        const logid = cluster === "A" ? 110 : 100;
        cluster = "B";
        return { events: [put("b", cluster, logid)], logid, next: null, cluster };
      },
    };
    const received: string[] = [];
    for await (const batch of follow(watches, { target: { type: "prefix", name: "" }, previous: false }, undefined)) {
      received.push(...batch.events.map((event) => (event.type === "put" ? event.key + event.value : event.type)));
      if (batch.cluster !== undefined) break;
    }
    expect(received).toEqual(["aA", "bB", "compacted", "aB", "bB", "progress"]);
  });
});
