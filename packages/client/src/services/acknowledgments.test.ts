import { ManualClock } from "@dister/testing";
import { DisterError } from "@dister/types";
import { expect, test } from "vitest";
import type { Caller } from "../connection/caller.ts";
import { platform as nodePlatform } from "../connection/node-platform.ts";
import { resolveSettings } from "../connection/settings.ts";
import { Tasks } from "../connection/tasks.ts";
import { Acknowledgments } from "./acknowledgments.ts";

interface Sent {
  readonly query: object;
  readonly waitMs?: number;
  reply(logId: number): void;
  fail(): void;
}

/** A table at log id 10, whose first acknowledgment is open. */
function start() {
  const clock = new ManualClock();
  let stalledMs = 0;
  const platform = {
    ...nodePlatform,
    clock: { wallMs: () => 0, nowMs: () => clock.nowMs() + stalledMs, setTimer: clock.setTimer.bind(clock) },
  };
  const settings = resolveSettings({ onError: () => undefined }, platform);
  const tasks = new Tasks(settings, platform);
  const sent: Sent[] = [];
  const call = (_name: string, input: Pick<Sent, "query">, options: { signal?: AbortSignal }) =>
    new Promise((resolve, reject) => {
      const fail = () => reject(new DisterError("DISTER_ERR_NO_LEADER"));
      sent.push({ ...input, reply: (logId) => resolve({ logId }), fail });
      options.signal?.addEventListener("abort", fail);
    });
  const caller = { call: call as Caller["call"], state: { status: "connected", url: "", error: undefined } } as const;
  const position = { logId: 10, busy: [] as string[] };
  const instances = new Set(["a"]);
  const table = { position, instances, takeCorrections: async () => undefined };
  const acknowledgments = new Acknowledgments({ settings, platform, tasks, caller }, "web", table);
  const task = tasks.run((signal) => acknowledgments.run(signal));
  const pass = (ms = 10): Promise<void> => clock.pass(ms, 10);
  return {
    sent,
    task,
    pass,
    instances,
    stall: (ms: number) => (stalledMs += ms),
    change: async (fields: Partial<typeof position>): Promise<void> => {
      Object.assign(position, fields);
      acknowledgments.changed();
      await pass();
    },
    reply: async (logId: number): Promise<void> => {
      sent.at(-1)!.reply(logId);
      await pass();
    },
    /** Returns a function that reports whether the choice has been made. */
    choose: (): (() => boolean) => {
      const confirmed = acknowledgments.confirmed();
      let isChosen = confirmed === undefined;
      void confirmed?.then(() => (isChosen = true));
      return () => isChosen;
    },
  };
}

async function confirmed() {
  const scenario = start();
  await scenario.reply(10);
  return scenario;
}

test("changes cost no acknowledgment until a drain requests one, which is sent when the table has it", async () => {
  const { sent, change, reply } = await confirmed();
  for (let logId = 11; logId < 100; logId++) await change({ logId });
  await reply(100);
  expect(sent).toHaveLength(2);
  await change({ logId: 100 });
  expect(sent.slice(2)).toMatchObject([{ query: { service: "web", logId: 100, busy: "" }, waitMs: 50_000 }]);
});

test("the end of the requests to a drained instance is sent at once", async () => {
  const { sent, change, reply } = await confirmed();
  await change({ logId: 11, busy: ["a", "x".repeat(300)] });
  await reply(11);
  await change({ busy: ["a"] });
  await change({ busy: ["a"] });
  await change({ busy: [] });
  expect(sent.slice(2).map(({ query }) => query)).toMatchObject([{ busy: "*" }, { busy: "a" }, { busy: "" }]);
});

test("the position is sent again after an error, and after a restore", async () => {
  const { sent, change, pass } = await confirmed();
  sent.at(-1)!.fail();
  await pass(100);
  await change({ logId: 3 });
  expect(sent.slice(2).map(({ query }) => query)).toMatchObject([{ logId: 10 }, { logId: 3 }]);
});

test.each(["start", "stall"])("after a %s, a choice waits until the table has the last drain", async (cause) => {
  const { sent, choose, stall, reply, change, pass } = cause === "start" ? start() : await confirmed();
  if (cause === "stall") stall(3_000);
  const isChosen = choose();
  await pass();
  expect(sent.at(-1)).toMatchObject({ waitMs: 0 });
  await reply(20);
  expect(isChosen()).toBe(false);
  await change({ logId: 20 });
  expect([isChosen(), choose()()]).toEqual([true, true]);
});

test("after a stall in which the service was removed, a choice waits until the table has no instance", async () => {
  const { instances, choose, stall, reply, change, pass } = await confirmed();
  stall(3_000);
  const isChosen = choose();
  await pass();
  await reply(0);
  expect(isChosen()).toBe(false);
  instances.clear();
  await change({ logId: 20 });
  expect(isChosen()).toBe(true);
});

test("an idle time delays no choice", async () => {
  const { choose, pass } = await confirmed();
  await pass(6_000);
  expect(choose()()).toBe(true);
});

test("without a node, choices wait only once", async () => {
  const { choose, pass } = start();
  const isChosen = choose();
  await pass(2_010);
  expect([isChosen(), choose()()]).toEqual([true, true]);
});

test("a process that stops following leaves the drains", async () => {
  const { sent, task, pass } = await confirmed();
  const stopped = task.stop();
  await pass();
  expect(sent.at(-1)).toMatchObject({ query: { leave: true } });
  sent.at(-1)!.fail();
  await stopped;
});
