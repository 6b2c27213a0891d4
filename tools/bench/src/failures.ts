// Measures how long callers get dead addresses from dister and from Consul. Both run at once on the same machines, with the same
// service file and their default timing, and so see the same fault at the same moment.

import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { type Child, until } from "@dister/testing/internal";
import { CONFIG_DEFAULTS } from "@dister/types/internal/schemas";
import {
  balancedAddresses,
  dnsAddresses,
  type LanMachine,
  passingAddresses,
  runOnLan,
  WEB_SERVICE,
} from "../../chaos/src/lan.ts";
import { median } from "./load.ts";

const { values } = parseArgs({
  options: { runs: { type: "string", default: "3" }, rows: { type: "string", default: "" } },
});
const CONSUL_PORTS = { http: 9500, dns: 9600 };
const POLL_MS = 50;
const CHECK_INTERVAL_MS = 2_000;
/** An answer counts as right once it has stayed right for this long. */
const STABLE_MS = 1_000;
const GIVE_UP_MS = 60_000;

const SOURCES: Record<string, () => Promise<string[]>> = {
  "dister balance": balancedAddresses,
  "dister DNS": dnsAddresses,
  "dister health": passingAddresses,
  "Consul DNS": () => dnsAddresses(CONSUL_PORTS.dns),
  "Consul health": () => passingAddresses(CONSUL_PORTS.http),
};

interface Victim {
  readonly machine: LanMachine;
  readonly program: Child;
  readonly agents: readonly Child[];
}

const FAULTS: Record<string, (victim: Victim) => Promise<unknown>> = {
  "crashed program": ({ program }) => program.signal("SIGKILL"),
  async shutdown({ machine }) {
    await machine.signalAll("SIGTERM");
    machine.setCable("down");
  },
  async "shutdown, node first"({ machine, program, agents }) {
    await Promise.race(agents.map((agent) => agent.signal("SIGTERM")));
    await Promise.all([program.signal("SIGTERM"), ...agents.map(({ ended }) => ended)]);
    machine.setCable("down");
  },
  "pulled cable": async ({ machine }) => machine.setCable("down"),
};

async function startConsul(machine: LanMachine): Promise<Child> {
  machine.write("consul.json", {
    ...(machine.isServer && { server: true, bootstrap_expect: machine.peers.length }),
    node_name: machine.name,
    bind_addr: machine.address,
    data_dir: "consul",
    retry_join: machine.peers,
    retry_interval: "1s",
    ports: CONSUL_PORTS,
    disable_update_check: true,
  });
  const program = process.env["CONSUL_PROGRAM"] || "consul";
  const consul = machine.run([program, "agent", "-config-file=consul.json", "-config-dir=services"]);
  await consul.prints(/agent running/);
  return consul;
}

function startAgents(machine: LanMachine): Promise<Child[]> {
  return Promise.all([machine.startNode(), startConsul(machine)]);
}

async function boot(machine: LanMachine): Promise<Victim> {
  await machine.signalAll("SIGKILL");
  machine.setCable("up");
  machine.write("services/web.json", WEB_SERVICE);
  return { machine, program: await machine.startProgram(), agents: await startAgents(machine) };
}

/** Returns the seconds after which a source returns exactly the survivor. */
async function secondsUntilRight(source: () => Promise<string[]>, survivor: string): Promise<number> {
  const startMs = performance.now();
  let rightMs: number | undefined;
  while (performance.now() - startMs < GIVE_UP_MS) {
    const isRight = (await source().catch(() => [])).join() === survivor;
    rightMs = isRight ? (rightMs ?? performance.now()) : undefined;
    if (rightMs !== undefined && performance.now() - rightMs >= STABLE_MS) return (rightMs - startMs) / 1_000;
    await delay(POLL_MS);
  }
  return Number.POSITIVE_INFINITY;
}

function printRow(name: string, cells: readonly string[]): void {
  console.log(name.padEnd(22) + cells.map((cell) => cell.padStart(19)).join(""));
}

function summaryOf(seconds: number[]): string {
  return `${median(seconds).toFixed(1)} (${Math.min(...seconds).toFixed(1)}-${Math.max(...seconds).toFixed(1)})`;
}

await runOnLan({ servers: 3, clients: 3 }, async ({ servers, clients: [survivor, ...others], caller }) => {
  await Promise.all([...servers, caller].map(startAgents));
  await boot(survivor!);
  const sources = Object.values(SOURCES);
  console.log("Seconds until no dead address is returned, after a fault on two of three machines: median (range)");
  printRow("", Object.keys(SOURCES));
  for (const [name, fault] of Object.entries(FAULTS).filter(([row]) => new RegExp(values.rows).test(row))) {
    const runs: number[][] = [];
    while (runs.length < Number(values.runs)) {
      const victims = await Promise.all(others.map(boot));
      for (const [what, source] of Object.entries(SOURCES))
        await until(async () => (await source().catch(() => [])).length === 3, `three addresses from ${what}`);
      // The fault hits a service that has been stable, at a random moment between two checks.
      await delay(CONFIG_DEFAULTS.Checks.dampingMs + Math.random() * CHECK_INTERVAL_MS);
      const times = Promise.all(sources.map((source) => secondsUntilRight(source, survivor!.address)));
      await Promise.all(victims.map(fault));
      runs.push(await times);
    }
    printRow(
      name,
      sources.map((_, at) => summaryOf(runs.map((run) => run[at]!))),
    );
  }
});
