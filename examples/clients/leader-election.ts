// One of several processes leads; another one takes over within seconds if it stops or crashes.
import { connect, type LockHolding } from "@dister/client";

const dister = connect();
const name = process.argv[2] ?? String(process.pid);
dister.campaign("leader", lead, { value: name, ttlMs: 5_000 });
for await (const event of dister.watch({ lock: "leader" })) {
  if (event.type === "lock") console.log(`${name}: ${event.lock?.holder?.value ?? "no process"} leads`);
}

/** Called each time that this process wins. A write with the fence fails when another process leads. */
async function lead({ signal, fence }: LockHolding): Promise<void> {
  signal.addEventListener("abort", () => console.log(`${name}: no longer the leader`));
  await dister.kv.set("last-leader", name, { fence, signal });
}
