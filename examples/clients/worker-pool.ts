// Any number of these workers can run: each job is done by one of them, also if a worker crashes.
import { connect } from "@dister/client";

const client = connect();
const lock = await client.lock("jobs");
for await (const { key, value } of client.kv.list("jobs/")) {
  lock.signal.throwIfAborted();
  console.log(`worker ${process.pid}: ${String(value)}`);
  await client.kv.delete(key, { fence: lock.fence });
}
await lock.release();
