// A scheduled job with node-cron. Start any number of replicas: one of them runs each tick, and another one if it crashes.
import { connect } from "@dister/client";
import cron from "node-cron";

const dister = connect();
const schedule = process.argv[2] ?? "*/10 * * * * *";

// `date` is the time for which the tick was scheduled. Unlike `new Date()`, it is the same at replicas whose timers or clocks
// differ. So is the schedule, if it has a time zone.
const task = cron.schedule(schedule, ({ date }) => report(date.toISOString()), { timezone: "UTC" });

async function report(tick: string): Promise<void> {
  // A tick waits for a minute at most, for another replica or for a cluster that is down. node-cron logs what this throws.
  const options = { waitMs: 60_000, retainMs: 3_600_000 };
  const { ran } = await dister.once(`reports/${tick}`, ({ signal }) => sendReport(tick, signal), options);
  if (!ran) console.log(`skipped ${tick}`);
}

async function sendReport(tick: string, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted();
  console.log(`sent ${tick}`);
}

process.once("SIGTERM", () => {
  void task.stop();
  // Aborts the signal of a job that runs, and waits for its end.
  void dister.close();
});
