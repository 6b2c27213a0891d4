import { openSync, readSync } from "node:fs";
import { isMainThread } from "node:worker_threads";

// Runs inside a node. It answers each message with the times between the runs of a timer since the last message.

function probe(): void {
  const statistics = openSync("/proc/thread-self/schedstat", "r");
  const buffer = Buffer.alloc(128);
  // Without the time in which other processes had all cores; a blocking system call counts.
  const nowMs = (): number => {
    const waitedNs = (): string =>
      buffer.toString("latin1", 0, readSync(statistics, buffer, { position: 0 })).split(" ")[1]!;
    for (;;) {
      const before = waitedNs();
      const ms = performance.now();
      if (before === waitedNs()) return ms - Number(before) / 1e6;
    }
  };
  const stepsMs: number[] = [];
  let lastMs = nowMs();
  setInterval(() => {
    const ms = nowMs();
    stepsMs.push(ms - lastMs);
    lastMs = ms;
  }, 1).unref();
  process.on("message", () => {
    process.send!(stepsMs.splice(0));
    lastMs = nowMs();
  });
}

if (isMainThread) probe();
