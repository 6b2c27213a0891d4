import { spawn } from "node:child_process";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { keyAt, VALUE } from "./load.ts";
import { System } from "./systems.ts";

/** Counts the elections of a healthy cluster with a light load on a busy machine. Prints one line a minute. */
const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "10" },
    /** Processes that use all the CPU time they get. */
    "busy-loops": { type: "string", default: "2" },
  },
});

const PAUSE_MS = 20;
/** Ends with its parent, even if that is killed. */
const BUSY_LOOP = `while (process.ppid === ${process.pid}) for (let i = 0; i < 1e8; i++);`;

const system = await System.dister("dister");
const loops = Array.from({ length: Number(values["busy-loops"]) }, () => spawn(process.execPath, ["-e", BUSY_LOOP]));

async function term(): Promise<number> {
  return (JSON.parse(await system.call("/cluster/status")) as { data: { raft: { term: number } } }).data.raft.term;
}

try {
  const clients = await Promise.all(system.ports.map((port) => system.connect(port)));
  const [firstTerm, startMs, minutes] = [await term(), performance.now(), Number(values.minutes)];
  let [writes, failures, longestMs] = [0, 0, 0];
  for (let minute = 0; minute < minutes; ) {
    minute = Math.min(minute + 1, minutes);
    while (performance.now() < startMs + minute * 60_000) {
      const sentMs = performance.now();
      await clients[writes % clients.length]!.put(keyAt(writes++ % 1_000), VALUE).catch(() => failures++);
      longestMs = Math.max(longestMs, performance.now() - sentMs);
      await delay(PAUSE_MS);
    }
    const elections = (await term()) - firstTerm;
    console.log(
      `${minute} min: ${elections} elections, ${writes} writes, ${failures} failed, at most ${longestMs.toFixed(0)} ms`,
    );
  }
} finally {
  for (const loop of loops) loop.kill("SIGKILL");
  await system.stop();
}
