// One of several processes leads; another one takes over within seconds if it stops or crashes.
import { connect } from "@dister/client";

const client = connect();
const name = process.argv[2] ?? String(process.pid);
void client.lock("leader", { value: name, ttlMs: 5_000 }).then((lock) => {
  // Writes with `fence: lock.fence` fail when another process leads.
  lock.signal.addEventListener("abort", () => process.exit(1));
});
for await (const event of client.watch({ lock: "leader" })) {
  if (event.type === "lock") console.log(`${name}: ${event.lock?.holder?.value ?? "no process"} leads`);
}
