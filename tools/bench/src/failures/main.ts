// Measures how long callers get dead addresses from dister and from Consul, and how often they miss a live one. Both run at once on
// the same machines, with the same service file and their default timing, and so see the same fault at the same moment.

import { join } from "node:path";
import { parseArgs } from "node:util";
import { ROOT } from "@dister/build";
import { Child } from "@dister/testing/internal";
import { runOnLan } from "../../../chaos/src/lan.ts";
import { requirePrograms } from "../programs.ts";
import { measureDeadAddresses } from "./dead-addresses.ts";
import { countFalseAlarms } from "./false-alarms.ts";
import { boot, CONSUL_PROGRAM, startAgents } from "./machines.ts";
import { measureSites } from "./sites.ts";

const { values } = parseArgs({
  options: {
    runs: { type: "string", default: "3" },
    rows: { type: "string", default: "" },
    "cut-off": { type: "string" },
    sites: { type: "boolean", default: false },
  },
});

/** Runs the outage of the deep tests with one observer and with three. Consul has no such row, because its servers check nothing. */
async function countLostRequests(minutes: string): Promise<void> {
  console.log(`Requests by DNS, balancing, and the library while 1 or 3 observers are cut off for ${minutes} min`);
  const outages = [process.execPath, ...process.execArgv, join(ROOT, "tools/chaos/test/outages.ts")];
  const runs = ["cut-off-1", "cut-off-3"].map((name) => new Child([...outages, name, minutes]).ended);
  for (const { code, stdout, stderr } of await Promise.all(runs)) {
    process.stdout.write(code === 0 ? stdout : stdout + stderr);
    if (code !== 0) process.exitCode = 1;
  }
}

if (values["cut-off"] === undefined) requirePrograms(CONSUL_PROGRAM);
if (values["cut-off"] !== undefined) await countLostRequests(values["cut-off"]);
else if (values.sites)
  await runOnLan({ servers: 3, clients: 4 }, (lan) => measureSites(lan, { rows: new RegExp(values.rows) }));
else {
  await runOnLan({ servers: 3, clients: 4 }, async ({ servers, clients: [survivor, ...others], caller }) => {
    await Promise.all([...servers, caller].map(startAgents));
    await boot(survivor!);
    const plan = { runs: Number(values.runs), rows: new RegExp(values.rows) };
    await measureDeadAddresses(survivor!, others.slice(0, 2), plan);
    await countFalseAlarms(servers, others, plan);
  });
}
