// The events of the workload `health` during which the answers are judged, and not only afterwards. Their rules:
// - `dead-addresses`: a dead program leaves the answers within seconds, and does not return before it runs again.
// - `false-alarms`: a trouble of a node takes no live instance out of use, and one of the network leaves callers an instance.

import type { AgentMachine } from "../machines/agent-machine.ts";
import { described, portsInDns } from "./agreement.ts";
import { callConsul } from "./consul-call.ts";
import { boot, crash, start, stopNode, TTL_MS } from "./programs.ts";
import { type Scene, wait } from "./scene.ts";
import { type Instance, SERVICE } from "./site.ts";

const POLL_MS = 200;
/** The time in which a port leaves the answers: if it refuses connections after its node has stopped, and if its machine is gone. */
const REFUSING_MS = 1_000;
const VANISHED_MS = 4_000;
/** In a large fleet, a node asks only this rarely who runs at the address of a server that it knows. */
const FOLLOWING_MS = 120_000;

/** Shuts a machine down as systemd does, and starts it again. Its programs can end after the node, and start long after it. */
export async function reboot(scene: Scene, machine: AgentMachine): Promise<void> {
  const { site, random, operator } = scene;
  const instances = site.on(machine);
  const exposed = instances.filter((one) => site.passes(one) && site.isExposed(one));
  if (random.chance(0.3)) instances.forEach(crash);
  await stopNode(machine);
  await wait(scene, random.pick([0, 1_000]));
  instances.forEach(crash);
  await wait(scene, REFUSING_MS);
  await whileAsking(scene, powerCycle(), (ports) => assertGone(scene, exposed, ports));
  // Without a check that probes, nobody knows when a program runs again.
  const probed = exposed.filter(({ check, way }) => (check === "tcp" || check === "script") && way !== "library");
  await boot(machine);
  await whileAsking(scene, wait(scene, random.pick([0, 5_000])), (ports) => assertGone(scene, probed, ports));
  for (const instance of instances) await start(instance, operator);

  async function powerCycle(): Promise<void> {
    site.machinesOff.add(machine);
    machine.powerOff();
    await wait(scene, random.pick([1_000, 4_000, 2 * TTL_MS]));
    site.machinesOff.delete(machine);
  }
}

export async function losePower(scene: Scene, machines: readonly AgentMachine[]): Promise<void> {
  const { site } = scene;
  const instances = machines.flatMap((machine) => site.on(machine));
  const exposed = instances.filter((one) => site.passes(one) && site.isExposed(one));
  instances.forEach(crash);
  for (const machine of machines) {
    site.machinesOff.add(machine);
    machine.powerOff();
  }
  await wait(scene, VANISHED_MS);
  // They are a last resort while no other instance passes.
  const hasOthers = [...site.instances].some((one) => site.passes(one));
  if (hasOthers) assertGone(scene, exposed, await portsInDns(scene.caller, SERVICE));
}

/** Pauses, restarts, or crashes a node for less than its lease, while its programs run. */
export async function troubleNode(scene: Scene, machine: AgentMachine): Promise<void> {
  const { world, site, random, caller } = scene;
  // The stated price: a leader that has lost its way to a port cannot tell a silent node from a dead machine.
  const isExcused = (instance: Instance): boolean => instance.machine === machine && site.blind.size > 0;
  const passing = [...site.instances].filter((one) => site.passes(one) && !isExcused(one));
  const session = await createSession(machine);
  const trouble = async (): Promise<void> => {
    const durationMs = random.next() * (TTL_MS / 2);
    const kind = random.pick(["pause", "restart", "crash"] as const);
    if (kind === "pause") machine.running!.host.pause(durationMs, random.pick(["timers", "input"] as const));
    else await (kind === "restart" ? stopNode(machine) : machine.killAgent());
    await wait(scene, durationMs);
    if (kind !== "pause") await boot(machine);
    await wait(scene, TTL_MS);
  };
  await whileAsking(scene, trouble(), (ports) => {
    const missing = passing.find(({ port }) => !ports.includes(port));
    if (missing) world.fail("false-alarms", `in a trouble of a node, DNS omits ${described(site, missing.port)}`);
  });
  if ((await callConsul(caller, "GET", `session/info/${session}`)).trim() === "[]")
    world.fail("false-alarms", `a trouble of the node of ${machine.name} has ended its session`);
}

/** Cuts and heals the links of machines several times, each at its own times. */
export async function flap(scene: Scene, machines: readonly AgentMachine[]): Promise<void> {
  const { world, site, random } = scene;
  const hasPassing = [...site.instances].some((one) => site.passes(one));
  const links = machines.map(async (machine) => {
    for (let count = 0; count < 3; count++) {
      await wait(scene, random.next() * 5_000);
      site.machinesCut.add(machine);
      await machine.cut(random.next() * random.pick([3_000, 8_000, 2 * TTL_MS]));
      site.machinesCut.delete(machine);
    }
  });
  await whileAsking(scene, Promise.all(links), (ports) => {
    if (hasPassing && ports.length === 0) world.fail("false-alarms", "while links come and go, DNS has no instance");
  });
}

/** Replaces the servers by new ones, from a backup of this moment. @param nodes - those that must follow. */
export async function restore(
  scene: Scene,
  nodes: readonly AgentMachine[],
  startServers: () => Promise<void>,
): Promise<void> {
  const { world, site } = scene;
  const passingCount = [...site.instances].filter((one) => site.passes(one)).length;
  // The only passing instance among several may be a replaced primary, and so waits for its first result.
  const isAlone = world.cluster.history.state.service(SERVICE)?.instances.length === 1;
  const mustAnswer = passingCount >= (isAlone ? 1 : 2);
  const replace = async (): Promise<void> => {
    const former = scene.caller.running!.node.cluster;
    await world.cluster.create(await world.cluster.backup());
    await startServers();
    for (let waitedMs = 0; nodes.some(({ running }) => running!.node.cluster === former); waitedMs += POLL_MS) {
      if (waitedMs > FOLLOWING_MS) world.fail("live-instances", "a node does not follow the restored cluster");
      await wait(scene, POLL_MS);
    }
    await wait(scene, TTL_MS);
  };
  await whileAsking(scene, replace(), (ports) => {
    if (mustAnswer && ports.length === 0) world.fail("false-alarms", "during a restore, DNS has no instance");
  });
}

/** Creates a session that ends with the lease of the machine's agent, and depends on no other check. */
async function createSession(machine: AgentMachine): Promise<string> {
  return JSON.parse(await callConsul(machine, "PUT", "session/create", { Checks: ["serfHealth"] })).ID;
}

function assertGone({ world, site }: Scene, dead: readonly Instance[], ports: readonly number[]): void {
  const found = dead.find(({ port }) => ports.includes(port));
  if (found !== undefined) world.fail("dead-addresses", `DNS returns ${described(site, found.port)}`);
}

/** Passes the ports in DNS to `judge` again and again, until `work` has ended. */
async function whileAsking(scene: Scene, work: Promise<unknown>, judge: (ports: number[]) => void): Promise<void> {
  let isOver = false;
  const ask = async (): Promise<void> => {
    while (!isOver) {
      judge(await portsInDns(scene.caller, SERVICE));
      await wait(scene, POLL_MS);
    }
  };
  await Promise.all([work.finally(() => (isOver = true)), ask()]);
}
