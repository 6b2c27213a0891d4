// Counts how often a fault of the node alone drops a program that still serves, or ends a session. In each run, every fault hits a
// machine of its own, and all hit at once. One more machine stays healthy, so that no last resort hides a dropped instance.

import { availableParallelism } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import { type Child, eventually } from "@dister/testing/internal";
import { fetchJson, LAN_PORTS, type LanMachine, type ProgramOptions } from "../../../chaos/src/lan.ts";
import {
  boot,
  CONSUL_PORTS,
  type Plan,
  POLL_MS,
  printRow,
  SOURCES,
  startConsul,
  untilListed,
  untilStable,
  type Victim,
} from "./machines.ts";

/** About half of the default lease. */
const PAUSE_MS = 8_000;
/** The time until a crashed node is started again. It is longer than the silence after which the leader tries the ports. */
const CRASH_MS = 3_000;
/** How long the answers are still read after all nodes are back. */
const AFTERMATH_MS = 3_000;
const DROPPED_PORT = 8081;
const BUSY_LOOPS = 2 * availableParallelism();
const BUSY_LOOP = "for (const endMs = Date.now() + 120_000; Date.now() < endMs; );";
const SESSION_PORTS = { "dister session": LAN_PORTS.consul, "Consul session": CONSUL_PORTS.http };
const CREATE_SESSION = `fetch(process.argv[1], { method: "PUT", body: '{"Checks":["serfHealth"]}' }).then((reply) => reply.text()).then(console.log)`;

/** A fault of one agent, which ends when the agent runs again. */
type Fault = (agent: Child, start: () => Promise<unknown>) => Promise<unknown>;

const FAULTS: Record<string, Fault> = {
  async pause(agent) {
    agent.process.kill("SIGSTOP");
    await delay(PAUSE_MS);
    agent.process.kill("SIGCONT");
  },
  restart: (agent, start) => agent.signal("SIGTERM").then(start),
  async crash(agent, start) {
    await agent.signal("SIGKILL");
    await delay(CRASH_MS);
    await start();
  },
};

type Condition = ProgramOptions & { readonly isBusy?: true };

/** Each firewall has a port of its own, which the servers have never reached. */
const CONDITIONS: Record<string, Condition> = {
  "plain network": {},
  "busy machine": { isBusy: true },
  "dropping firewall": { port: DROPPED_PORT },
  // For a port on loopback, the kernel sends other machines the same reset as a firewall that rejects.
  "rejecting firewall": { port: 8082, host: "127.0.0.1" },
};

export async function countFalseAlarms(servers: readonly LanMachine[], machines: LanMachine[], plan: Plan) {
  const conditions = Object.entries(CONDITIONS).filter(([name]) => plan.rows.test(name));
  if (conditions.length === 0) return;
  for (const server of servers) server.dropPacketsTo(DROPPED_PORT);
  const columns = [...Object.keys(SOURCES), ...Object.keys(SESSION_PORTS)];
  console.log(
    "Runs in which a live instance was missing from an answer, or a session ended, after a fault of its node",
  );
  printRow("", columns);
  for (const [name, condition] of conditions) {
    const runs: Set<string>[][] = [];
    while (runs.length < plan.runs) runs.push(await alarmsOfOneRun(machines, condition));
    for (const [at, fault] of Object.keys(FAULTS).entries()) {
      const cells = columns.map((column) => `${runs.filter((run) => run[at]!.has(column)).length} of ${runs.length}`);
      printRow(`${fault}, ${name}`, cells);
    }
  }
}

/** Returns for each fault the columns that have raised a false alarm. */
async function alarmsOfOneRun(machines: LanMachine[], condition: Condition): Promise<Set<string>[]> {
  const victims = await Promise.all(machines.map((machine) => boot(machine, condition)));
  await untilStable(victims);
  const sessions = await Promise.all(machines.map(createSessions));
  await untilListed(victims);
  const loopCount = condition.isBusy ? BUSY_LOOPS : 0;
  const loops = Array.from({ length: loopCount }, () => machines[0]!.run([process.execPath, "--eval", BUSY_LOOP]));
  const faults = Promise.all(Object.values(FAULTS).map((fault, at) => hit(victims[at]!, fault)));
  const alarms = await missingDuring(
    machines,
    faults.then(() => delay(AFTERMATH_MS)),
  );
  await Promise.all(loops.map((loop) => loop.signal("SIGKILL")));
  for (const [at, urls] of sessions.entries()) {
    for (const [column, url] of urls) if (!(await fetchJson<unknown[] | null>(url))?.length) alarms[at]!.add(column);
  }
  return alarms;
}

function hit({ machine, agents: [node, consul] }: Victim, fault: Fault): Promise<unknown> {
  return Promise.all([fault(node!, () => machine.startNode()), fault(consul!, () => startConsul(machine))]);
}

/** Creates a session at each agent of a machine. Returns the URLs at which the caller reads them, by column. */
async function createSessions(machine: LanMachine): Promise<Map<string, string>> {
  const urls = new Map<string, string>();
  for (const [column, port] of Object.entries(SESSION_PORTS)) {
    const api = `http://127.0.0.1:${port}/v1/session`;
    const create = () => machine.run([process.execPath, "--eval", CREATE_SESSION, `${api}/create`]).ended;
    const { ID } = await eventually(async () => JSON.parse((await create()).stdout) as { ID: string });
    urls.set(column, `${api}/info/${ID}`);
  }
  return urls;
}

/** Returns for each machine the sources that have left it out, or have failed, before `end` settles. */
async function missingDuring(machines: readonly LanMachine[], end: Promise<unknown>): Promise<Set<string>[]> {
  const missing = machines.map(() => new Set<string>());
  let isOver = false;
  const read = async ([name, source]: [string, () => Promise<string[]>]): Promise<void> => {
    while (!isOver) {
      const addresses = await source().catch((): string[] => []);
      for (const [at, { address }] of machines.entries()) if (!addresses.includes(address)) missing[at]!.add(name);
      await delay(POLL_MS);
    }
  };
  await Promise.all([end.finally(() => (isOver = true)), ...Object.entries(SOURCES).map(read)]);
  return missing;
}
