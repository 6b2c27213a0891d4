import { setImmediate as turn } from "node:timers/promises";
import { ManualClock } from "@dister/testing";
import { type LogId, NO_LOGGER, type Service } from "@dister/types";
import { expect, it, onTestFinished } from "vitest";
import { changeOf, serviceOf } from "../../test/service-of.ts";
import {
  type Confirmed,
  FOLLOW_FRESH_MS,
  FOLLOW_SILENT_MS_MAX,
  type FollowReply,
  type ServicesReply,
} from "../peers/client-messages.ts";
import type { PeerRequest } from "../peers/peer-calls.ts";
import { ChangeFollower, type FollowedServers } from "./change-follower.ts";
import { KeyCache } from "./key-cache.ts";
import { Registry } from "./registry.ts";

const service = (modifyIndex: number): Service =>
  serviceOf({ name: "web", type: "tcp", node: [{ host: "h", port: 1 }] }, { modifyIndex });
const nothing = (throughLogId: LogId): FollowReply & Confirmed => ({
  ...{ compacted: false, keys: [], services: [], throughLogId, leader: "L", confirmedMs: -30 },
});

it("a client node has applied all changes up to the log id of its next poll, also after a reload", async () => {
  const clock = new ManualClock();
  const registry = new Registry();
  const lists: ServicesReply[] = [
    { services: [service(1)], more: false, logId: 10 },
    { services: [service(3)], more: false, logId: 30 },
  ];
  const answers: FollowReply[] = [nothing(10), { compacted: true }, nothing(30)];
  /**
   * State of the client node at each poll; `modifyIndex` is undefined if it would have forwarded a read to a server.
   */
  const polls: { after: LogId; modifyIndex: number | undefined; throughLogId: LogId }[] = [];
  let stopped = false;
  onTestFinished(() => {
    stopped = true;
  });
  const call = async (method: string, question: unknown): Promise<unknown> => {
    if (method === "client.services") return lists.shift();
    const { after } = question as PeerRequest<"client.follow">;
    polls.push({ after, modifyIndex: registry.get("web")?.modifyIndex, throughLogId: follower.throughLogId });
    return answers.shift() ?? new Promise(() => undefined);
  };
  const servers: FollowedServers = {
    get stopped() {
      return stopped;
    },
    ranked: () => ["A"],
    avoid: () => expect.unreachable(),
    call: async <Q, A>(_to: string, method: string, question: Q) => (await call(method, question)) as A,
  };
  const follower = new ChangeFollower({ servers, cache: new KeyCache(0), registry, clock, logger: NO_LOGGER });
  follower.start();
  while (polls.length < 4) {
    await turn();
    clock.advance(5);
  }
  expect(polls).toEqual([
    { after: 10, modifyIndex: undefined, throughLogId: 0 },
    { after: 10, modifyIndex: 1, throughLogId: 10 },
    { after: 30, modifyIndex: 3, throughLogId: 30 },
    { after: 30, modifyIndex: 3, throughLogId: 30 },
  ]);
});

it("a client node counts as current from the start of a poll, so that a delayed answer does not extend this time", async () => {
  const clock = new ManualClock();
  const replies: ((reply: FollowReply) => void)[] = [];
  let stopped = false;
  onTestFinished(() => {
    stopped = true;
  });
  const call = (method: string): Promise<unknown> =>
    method === "client.services"
      ? Promise.resolve({ services: [service(1)], more: false, logId: 10 })
      : new Promise<FollowReply>((resolve) => replies.push(resolve));
  const servers: FollowedServers = {
    get stopped() {
      return stopped;
    },
    ranked: () => ["A"],
    avoid: () => expect.unreachable(),
    call: async <_Q, A>(_to: string, method: string) => (await call(method)) as A,
  };
  const parts = { servers, cache: new KeyCache(0), registry: new Registry(), clock, logger: NO_LOGGER };
  const follower = new ChangeFollower(parts);
  const answerAfter = async (ms: number): Promise<void> => {
    for (await turn(); replies.length === 0; await turn()) clock.advance(5);
    clock.advance(ms);
    replies.shift()!(nothing(10));
    await turn();
  };
  follower.start();
  await answerAfter(1_000);
  expect([follower.following, follower.isFresh]).toEqual(["A", true]);
  clock.advance(FOLLOW_FRESH_MS - 1_000);
  expect(follower.isFresh).toBe(true);
  clock.advance(1);
  expect(follower.isFresh).toBe(false);
  await answerAfter(FOLLOW_FRESH_MS + 1);
  expect([follower.ageMs, follower.isFresh]).toEqual([FOLLOW_FRESH_MS + 1 + 30, false]);
  await answerAfter(1);
  expect(follower.isFresh).toBe(true);
  expect(FOLLOW_FRESH_MS).toBeLessThan(FOLLOW_SILENT_MS_MAX);
});

it("a client node applies only the changes that the part of its load with that service lacks", async () => {
  const clock = new ManualClock();
  const version = (name: string, modifyIndex: number): Service => ({ ...service(modifyIndex), name });
  const update = (name: string, logId: LogId) => ({ ...changeOf(null, version(name, logId)), logId });
  const replies: (ServicesReply | FollowReply)[] = [
    { services: [version("a", 10)], more: true, logId: 10 },
    { services: [version("b", 25)], more: false, logId: 30 },
    {
      compacted: false,
      keys: [],
      throughLogId: 40,
      leader: "L",
      services: [update("a", 15), update("b", 20), update("removed", 22), update("b", 40)],
    },
  ];
  const servers: FollowedServers = {
    get stopped() {
      return replies.length === 0;
    },
    ranked: () => ["A"],
    avoid: () => expect.unreachable(),
    call: async <_Q, A>() => replies.shift() as A,
  };
  const registry = new Registry();
  const seen: string[] = [];
  registry.onChanged((name, changed) => seen.push(`${name} ${changed?.modifyIndex}`));
  const follower = new ChangeFollower({ servers, cache: new KeyCache(0), registry, clock, logger: NO_LOGGER });
  follower.start();
  await follower.reach(40, 1_000);
  expect(seen).toEqual(["a 10", "b 25", "a 15", "b 40"]);
});
