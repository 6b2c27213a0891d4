// What the compiler refuses in the other examples. This file is only compiled.
import { connect } from "@dister/client";
import { z } from "zod";

const client = connect();
const flags = await client.config("shop/flags", z.object({ newCheckout: z.boolean() }));
// @ts-expect-error: a boolean
await flags.update(() => ({ newCheckout: "yes" }));
// @ts-expect-error: an unknown flag
console.log(flags.value.oldCheckout);
const limits = await client.config("shop/limits", z.object({ secs: z.number().transform(String) }), {
  initial: { secs: 1 },
});
// @ts-expect-error: an update has the input of the schema, not its output
await limits.update(() => limits.value);
for await (const event of client.watch({ key: "greeting" })) {
  // @ts-expect-error: a key has no events of locks
  if (event.type === "lock") break;
  // @ts-expect-error: the value can be bytes
  if (event.type === "put") JSON.parse(event.value);
}
// @ts-expect-error: a namespace has no services
client.namespace("shop/").watch({ service: "web" });
const lock = await client.lock("jobs");
// @ts-expect-error: the fence is a text, not the token
await client.kv.delete(["jobs/1"], { fence: lock.token });
for await (const event of client.watch({ lock: "leader" })) {
  // @ts-expect-error: only events of keys have a value
  console.log(event.value);
}
// @ts-expect-error: a server, or at least a port
await client.register("hello", { host: "127.0.0.1" });
// @ts-expect-error: exactly one field
client.watch({ keys: "greeting" });
