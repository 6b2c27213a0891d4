// The process that runs some hundred machines. Its parent calls the functions of `commands` through messages.

import { AsyncLocalStorage } from "node:async_hooks";
import { readdirSync } from "node:fs";
import { flushCompileCache } from "node:module";
import { Server, Socket } from "node:net";
import { getPriority, setPriority } from "node:os";
import { monitorEventLoopDelay } from "node:perf_hooks";
import { SlownessMonitor } from "../../../../packages/server/src/metrics/slowness-monitor.ts";
import { joinMachine } from "./join.ts";
import type { Change } from "./local-node.ts";
import { currentMachine, type Failure, Machine } from "./machine.ts";
import { type MachinePlan, PORTS } from "./plan.ts";
import { startStandIn } from "./stand-in.ts";
import { startDaemon, startWholeNode } from "./whole-node.ts";
import type { Stand } from "./writer.ts";

export type NodeKind = keyof typeof STARTS;
export type HostCommands = typeof commands;

interface Message {
  /** Absent in the messages for `profile-probe.ts`. */
  readonly id?: number;
  readonly command: keyof HostCommands;
  readonly args: unknown[];
}

const LOWEST_PRIORITY = 19;
const STARTS = { "stand-in": startStandIn, whole: startWholeNode, daemon: startDaemon };

process.on("disconnect", () => process.exit());
const [root, kind, urgency] = process.argv.slice(2) as [string, NodeKind, "urgent" | "patient"];
const machines: Machine[] = [];
/** The machines for which a command is still waiting. */
const waiting = new Set<Machine>();
const pauses = monitorEventLoopDelay({ resolution: 100 });

const commands = {
  async join(plan: MachinePlan, joinToken: string): Promise<void> {
    await currentMachine.run(new Machine(plan), () => joinMachine(plan, joinToken));
  },
  /** Boots machines at once, and returns the process ids of their nodes. */
  boot(plans: readonly MachinePlan[], isFirst: boolean): Promise<(number | undefined)[]> {
    const booting = plans.map((plan) => new Machine(plan));
    machines.push(...booting);
    return onEach(booting, async (machine) => {
      await machine.boot(await STARTS[kind](machine.plan, root), isFirst);
      return machine.pid;
    });
  },
  served: (change: Change): Promise<number[]> => onEach(askersOf(change), (machine) => machine.served(change)),
  expect: (change: Change): Promise<unknown[]> => onEach(askersOf(change), (machine) => machine.expect(change)),
  arrivals: (change: Change): Promise<number[]> => onEach(askersOf(change), (machine) => machine.arrival()),
  answered: (change: Change): Promise<number[]> => onEach(askersOf(change), (machine) => machine.answered(change)),
  startWrites: (pauseMs: number): Promise<unknown[]> =>
    onEach(machines, async (machine) => machine.startWrites(pauseMs)),
  stopWrites: async (): Promise<Stand[]> => (await onEach(machines, (machine) => machine.stopWrites())).flat(),
  /** Returns the failures since the last call. */
  takeFailures: (): Failure[] => machines.flatMap(({ failures }) => failures.splice(0)),
  /** Returns the longest time since the last call for which all machines of this host stood still, in milliseconds. */
  takePause(): number {
    const ms = pauses.max / 1e6;
    pauses.reset();
    return ms;
  },
  waiting: (): string[] => Array.from(waiting, ({ plan, lastFailure }) => `${plan.name} (${lastFailure})`),
};

// A host ends by a signal, so it would never write the cache by itself.
flushCompileCache();
// Real machines take no CPU time from their servers. On Linux, each thread has its own priority.
const priority = Math.min(LOWEST_PRIORITY, getPriority() + (urgency === "urgent" ? 0 : LOWEST_PRIORITY));
for (const thread of readdirSync("/proc/self/task")) setPriority(Number(thread), priority);
connectFromOwnAddresses();
keepMachinesOfListeners();
pauses.enable();
// This timer watches only the event loop, which the stand-ins share.
if (kind === "stand-in") SlownessMonitor.prototype.start = () => {};
process.on("message", (message: Message) => void answer(message));
process.send!({ id: 0 });

async function answer({ id, command, args }: Message): Promise<void> {
  if (id === undefined) return;
  try {
    process.send!({ id, result: await Reflect.apply(commands[command], undefined, args) });
  } catch (error) {
    process.send!({ id, failure: (error as Error).stack });
  }
}

function askersOf({ service }: Change): Machine[] {
  return machines.filter(({ plan }) => plan.asked.includes(service));
}

function onEach<T>(chosen: readonly Machine[], run: (machine: Machine) => Promise<T>): Promise<T[]> {
  for (const machine of chosen) waiting.add(machine);
  return Promise.all(
    chosen.map((machine) => currentMachine.run(machine, run, machine).finally(() => waiting.delete(machine))),
  );
}

/** Servers limit the connections from one address, and record the address from which a machine connects. */
function connectFromOwnAddresses(): void {
  Socket.prototype.connect = new Proxy(Reflect.get(Socket.prototype, "connect"), {
    apply(connect, socket, args) {
      // `net.connect` passes its arguments as one array.
      const [options] = args.flat();
      // The check of a whole node brings a socket that is already bound.
      if (options.port !== PORTS.program) options.localAddress = currentMachine.getStore()!.plan.address;
      return Reflect.apply(connect, socket, args);
    },
  });
}

/** Runs the events of a listener as the machine that has opened it. A request to a whole node would otherwise have no machine. */
function keepMachinesOfListeners(): void {
  Server.prototype.listen = new Proxy(Reflect.get(Server.prototype, "listen"), {
    apply(listen, server: Server, args) {
      server.emit = AsyncLocalStorage.bind(server.emit.bind(server));
      return Reflect.apply(listen, server, args);
    },
  });
}
