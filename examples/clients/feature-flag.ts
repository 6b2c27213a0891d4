// A feature flag that changes while the program runs: dister kv put shop/flags '{"newCheckout":true}'
import { connect } from "@dister/client";
import { z } from "zod";

const Flags = z.object({ newCheckout: z.boolean() });
const client = connect();
const flags = await client.config("shop/flags", Flags, { initial: { newCheckout: false } });
for await (const { newCheckout } of flags) {
  console.log(newCheckout ? "the new checkout is on" : "the new checkout is off");
}
