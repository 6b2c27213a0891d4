// A feature flag that changes while the program runs: dister kv put shop/flags '{"newCheckout":true}'
import { connect } from "@dister/client";
import { z } from "zod";

const Flags = z.object({ newCheckout: z.boolean() });
const client = connect();
const flags = await client.config("shop/flags", Flags, { initial: { newCheckout: false } });
const show = ({ newCheckout }: typeof flags.value) => console.log(`the new checkout is ${newCheckout ? "on" : "off"}`);
show(flags.value);
flags.onChange(show);
// A configuration does not keep the process alive. In a real program, its server does.
setInterval(() => undefined, 60_000);
