// The process that runs some hundred machines. Its parent calls the functions of `commands` through messages.

import { Socket } from "node:net";
import { setPriority } from "node:os";
import { joinMachine } from "./join.ts";
import { type Change, currentMachine, Machine } from "./machine.ts";
import { MARKER, type MachinePlan } from "./plan.ts";
import { loadSources } from "./sources.ts";
import { startStandIn } from "./stand-in.ts";
import { startDaemon, startWholeNode } from "./whole-node.ts";

export type NodeKind = keyof typeof STARTS;
export type HostCommands = typeof commands;

const LOWEST_PRIORITY = 19;
const STARTS = { "stand-in": startStandIn, whole: startWholeNode, daemon: startDaemon };

process.on("disconnect", () => process.exit());
const [root, kind] = process.argv.slice(2) as [string, NodeKind];
const sources = await loadSources(root);
const machines: Machine[] = [];
/** The machines for which the last command is still waiting. */
let waiting = new Set<Machine>();
let arrivals: Promise<number[]> = Promise.resolve([]);

const commands = {
  async join(plan: MachinePlan, joinToken: string): Promise<void> {
    await currentMachine.run(new Machine(plan), () => joinMachine(sources, plan, joinToken));
  },
  /** Boots machines at once, and returns the process ids of their nodes. */
  boot(plans: readonly MachinePlan[], isFirst: boolean): Promise<(number | undefined)[]> {
    const booting = plans.map((plan) => new Machine(plan));
    machines.push(...booting);
    return onEach(booting, async (machine) => {
      await machine.boot(await STARTS[kind](sources, machine.plan, root), isFirst);
      return machine.pid;
    });
  },
  served: (change: Change): Promise<number[]> => onEach(askersOf(change), (machine) => machine.served(change)),
  /** Starts to wait for a change. */
  expect(change: Change): void {
    arrivals = onEach(askersOf(change), (machine) => machine.arrival(change));
  },
  arrivals: (): Promise<number[]> => arrivals,
  answersWith: (change: Change): Promise<boolean[]> =>
    onEach(askersOf(change), (machine) => machine.answersWith(change)),
  /** Returns the questions that have failed since the last call, with a reason for each machine. */
  takeFailures(): { count: number; reason: string }[] {
    const failed = machines.filter(({ failedCount }) => failedCount > 0);
    const failures = failed.map(({ failedCount: count, lastFailure: reason }) => ({ count, reason }));
    for (const machine of failed) machine.failedCount = 0;
    return failures;
  },
  waiting: (): string[] => Array.from(waiting, ({ plan, lastFailure }) => `${plan.name} (${lastFailure})`),
};

// Real machines take no CPU time from their servers.
setPriority(LOWEST_PRIORITY);
connectFromOwnAddresses();
observeCaches();
// This timer watches only the event loop, which the stand-ins share.
if (kind === "stand-in") sources.slowness.SlownessMonitor.prototype.start = () => {};
process.on("message", async ({ id, command, args }: { id?: number; command: keyof HostCommands; args: unknown[] }) => {
  if (id === undefined) return;
  try {
    process.send!({ id, result: await Reflect.apply(commands[command], undefined, args) });
  } catch (error) {
    process.send!({ id, failure: (error as Error).stack });
  }
});
process.send!({ id: 0 });

function askersOf({ service }: Change): Machine[] {
  return machines.filter(({ plan }) => plan.asked.includes(service));
}

function onEach<T>(chosen: readonly Machine[], run: (machine: Machine) => Promise<T>): Promise<T[]> {
  const left = new Set(chosen);
  waiting = left;
  return Promise.all(
    chosen.map((machine) => currentMachine.run(machine, run, machine).finally(() => left.delete(machine))),
  );
}

/** Servers limit the connections from one address, and record the address from which a machine connects. */
function connectFromOwnAddresses(): void {
  Socket.prototype.connect = new Proxy(Socket.prototype.connect, {
    apply(connect, socket, args) {
      // `net.connect` passes its arguments as one array.
      const [options] = args.flat();
      options.localAddress = currentMachine.getStore()!.plan.address;
      return Reflect.apply(connect, socket, args);
    },
  });
}

/** Tells a machine when its cache has changed. Polling would take the CPU time that the change needs. */
function observeCaches(): void {
  const { prototype } = sources.copies.ServicesCopy;
  prototype.apply = new Proxy(prototype.apply, {
    apply(apply, copy, [events]: Parameters<typeof prototype.apply>) {
      apply.call(copy, events);
      for (const event of events) {
        if (event.type !== "record" || event.id !== MARKER) continue;
        currentMachine.getStore()!.received({ service: event.name, address: event.record!.host! });
      }
    },
  });
}
