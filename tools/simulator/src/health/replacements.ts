// The stories of the rule `replaced-instances`: what was replaced is no last resort. Each has its own service and machines.

import { AgentMachine } from "../machines/agent-machine.ts";
import { portsInDns } from "./agreement.ts";
import { boot, crash, remove, start, stopNode, TTL_MS } from "./programs.ts";
import { type Scene, wait } from "./scene.ts";
import { type Instance, WAYS } from "./site.ts";

/** The time in which a check sees a change, and callers learn it. */
const CHECKED_MS = 12_000;
/** The ways in which an instance gets an agent. */
const AGENT_WAYS = WAYS.filter((way) => way !== "operator");

/** A primary is cut off, its replica is promoted, and then the new primary fails. */
export async function promoteReplica(scene: Scene): Promise<void> {
  const { world, site, random, operator } = scene;
  const zones = random.chance(0.5);
  const tagsOf = (role: string, zone: string): string[] => (zones ? [role, zone] : [role]);
  const primary = await startGuest(scene, { service: "db", tags: tagsOf("primary", "east") });
  const replica = await startGuest(scene, { service: "db", tags: tagsOf("replica", "west"), way: "Consul API" });
  await wait(scene, CHECKED_MS);
  site.machinesCut.add(primary.machine);
  const cut = primary.machine.cut(2 * TTL_MS + 3 * CHECKED_MS);
  await wait(scene, 2 * TTL_MS);
  if ((await portsInDns(scene.caller, "primary.db")).join() !== String(primary.port))
    world.fail("false-alarms", "a primary that is cut off is no last resort, although nothing has replaced it");
  crash(replica);
  replica.tags = tagsOf("primary", "west");
  await start(replica, operator);
  await wait(scene, CHECKED_MS);
  crash(replica);
  await wait(scene, CHECKED_MS);
  await assertNoAnswer(scene, "primary.db", "the replaced primary");
  await cut;
  site.machinesCut.delete(primary.machine);
  await wait(scene, CHECKED_MS);
  for (const instance of [primary, replica]) await dismiss(scene, instance);
}

/** The only machine of a service vanishes, and a machine of another service gets its address, before or after its lease ends. */
export async function reuseAddress(scene: Scene): Promise<void> {
  const { site, random, operator } = scene;
  const old = await startGuest(scene, { service: "web" });
  await wait(scene, CHECKED_MS);
  if (random.chance(0.5)) await stopNode(old.machine);
  crash(old);
  site.machinesOff.add(old.machine);
  old.machine.powerOff();
  await wait(scene, random.pick([1_000, 2 * TTL_MS]));
  const next = await startGuest(scene, { service: "mail" }, old.machine.address);
  if (random.chance(0.5)) await replaceLeader(scene);
  await wait(scene, TTL_MS + CHECKED_MS);
  await assertNoAnswer(scene, "web", "an address that another machine has");
  site.machinesOff.delete(old.machine);
  site.guests.delete(old);
  await operator.nodes.remove(old.machine.name);
  await dismiss(scene, next);
}

/** A new leader gives all leases their full time again. */
async function replaceLeader(scene: Scene): Promise<void> {
  await wait(scene, TTL_MS / 2);
  scene.world.cluster.leader?.running?.host.pause(3_000, "timers");
  await wait(scene, 3_000);
}

/** Starts a new machine with one instance. */
async function startGuest(
  scene: Scene,
  plan: Pick<Instance, "service" | "tags"> & Partial<Pick<Instance, "way">>,
  address?: string,
): Promise<Instance> {
  const { world, site, random, operator } = scene;
  const number = site.newMachineNumber();
  const machine = new AgentMachine(world, { name: `vm${number}`, address: `192.0.2.${number}`, leaseMs: TTL_MS });
  // The first address determines the identity of the node.
  machine.address = address ?? machine.address;
  machine.probe = (check) => site.probe(machine, check);
  if (random.chance(0.3)) site.firewalls.set(machine, random.pick(["unreachable", "refused"] as const));
  await boot(machine);
  const instance = site.add({ way: random.pick(AGENT_WAYS), check: "tcp", machine, ...plan });
  await start(instance, operator);
  return instance;
}

async function dismiss(scene: Scene, instance: Instance): Promise<void> {
  const { site, operator } = scene;
  await remove(instance, operator);
  site.guests.delete(instance);
  instance.machine.powerOff();
  await wait(scene, TTL_MS + 2_000);
  await operator.nodes.remove(instance.machine.name);
}

async function assertNoAnswer({ world, caller }: Scene, name: string, what: string): Promise<void> {
  if ((await portsInDns(caller, name)).length > 0) world.fail("replaced-instances", `DNS returns ${what} for ${name}`);
}
