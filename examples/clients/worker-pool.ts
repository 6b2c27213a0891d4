// Any number of these workers can run: one at a time does the jobs, and the next one continues if it crashes.
import { connect } from "@dister/client";

const dister = connect();
await dister.withLock("jobs", async ({ signal, fence }) => {
  for await (const { key, value } of dister.kv.list("jobs/")) {
    signal.throwIfAborted();
    console.log(`worker ${process.pid}: ${String(value)}`);
    await dister.kv.delete(key, { fence });
  }
});
