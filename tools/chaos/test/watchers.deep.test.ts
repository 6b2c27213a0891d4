import { setTimeout as delay } from "node:timers/promises";
import { connect } from "@dister/client";
import { until } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { DaemonCluster } from "../../../apps/daemon/test/daemons.ts";

const CHANGES = 20_000;
const PER_SECOND = 2_000;
const PER_WRITE = 50;
/** On a slow machine the writer waits, so that no watcher falls out of the history. */
const AHEAD_MAX = 5_000;

test("four watchers get 20,000 changes once and in order while each node is killed and restarted", async ({
  annotate,
}) => {
  const cluster = await DaemonCluster.start(3);
  const ending = new AbortController();
  onTestFinished(() => {
    ending.abort();
    return cluster.close();
  });
  const urlsFrom = (first: number) => [0, 1, 2].map((at) => cluster.url((first + at) % 3));
  const writer = connect({ urls: urlsFrom(0), timeoutMs: 60_000, retries: 1_000 });
  const { logId: from } = await writer.kv.set("start", "");
  const seen: string[][] = [[], [], [], []];
  const watching = seen.map(async (values, at) => {
    const client = connect({ urls: urlsFrom(at), transport: at % 2 === 0 ? "websocket" : "http" });
    for await (const event of client.watch({ prefix: "w/" }, { from, signal: ending.signal })) {
      if (event.type !== "progress") values.push(event.type === "put" ? String(event.value) : event.type);
    }
  });
  const reached = (count: number) => until(async () => seen.every(({ length }) => length >= count));
  const written = Array.from({ length: CHANGES }, (_, at) => String(at));
  let restarting = Promise.resolve();
  const startMs = performance.now();
  for (let at = 0; at < CHANGES; at += PER_WRITE) {
    const victim = [2_000, 8_000, 14_000].indexOf(at);
    if (victim >= 0) {
      await restarting;
      restarting = cluster
        .kill(victim)
        .then(() => cluster.run(victim))
        .then(() => cluster.ready());
    }
    await reached(at - AHEAD_MAX);
    await delay(Math.max(0, startMs + (at * 1_000) / PER_SECOND - performance.now()));
    await writer.kv.set(written.slice(at, at + PER_WRITE).map((value, key) => [`w/${key}`, value] as const));
  }
  await annotate(`${Math.round((CHANGES * 1_000) / (performance.now() - startMs))} changes per second`);
  await Promise.all([restarting, reached(CHANGES)]);
  ending.abort();
  await Promise.all(watching);
  for (const values of seen) expect(values).toEqual(written);
});
