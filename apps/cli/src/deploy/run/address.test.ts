import { expect, test } from "vitest";
import { boundHost } from "./address.ts";

const MACHINE = "192.0.2.7";

test.for([
  { options: {}, bound: "127.0.0.1" },
  { options: { listen: { host: undefined, port: 3000 } }, bound: "127.0.0.1" },
  { options: { listen: { host: "cluster", port: undefined } }, bound: MACHINE },
  { options: { listen: { host: "0.0.0.0", port: 3000 } }, bound: "0.0.0.0" },
  { options: { host: MACHINE }, bound: MACHINE },
])("the proxy listens on $bound with the options $options", ({ options, bound }) => {
  expect(boundHost(options, MACHINE)).toBe(bound);
});
