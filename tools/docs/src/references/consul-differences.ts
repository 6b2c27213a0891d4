// The table of the differences that the comparison with a real Consul accepts.

import { DIFFERENCES } from "../../../../apps/daemon/test/consul-comparison/differences.ts";
import { CONSUL_VERSION } from "../../../../apps/daemon/test/real-consul.ts";
import { table } from "./markdown.ts";
import type { Regions } from "./regions.ts";

export function differenceRegions(): Regions {
  const header = ["subject", `Consul ${CONSUL_VERSION}`, "dister", "reason"];
  const rows = DIFFERENCES.map(({ subject, consul, dister, reason }) => [subject, consul, dister, reason]);
  return new Map([["differences from Consul", table(header, rows)]]);
}
