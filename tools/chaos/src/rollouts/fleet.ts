import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { sleep } from "@dister/model";
import { systemClock } from "@dister/types/system";
import type { Chance } from "../chance.ts";
import { waitFor } from "../wait-for.ts";
import { type Child, type Children, CLI, PROGRAM } from "./child.ts";
import { type Outage, type ProgramEvent, readProgramEvents } from "./evidence.ts";

/** The keys that the instances of each service follow. Two services share one. */
export const SERVICE_KEYS = {
  free: ["free/env"],
  fixed: ["fixed/env"],
  library: ["library/flags", "free/env"],
} as const;
export type Service = keyof typeof SERVICE_KEYS;

/** A machine, which runs one member after the other. */
export interface Machine {
  readonly service: Service;
  /** All machines have the same host name, so each needs a `--name`. */
  readonly name: string;
  readonly count: number;
  readonly port?: number;
}

interface Member {
  readonly name: string;
  readonly child: Child;
  /** Whether this tool has sent a signal that ends it. */
  isEnding: boolean;
}

const LEASE_MS = 4_000;
/** Milliseconds in which a member that was paused still acts on what it had read before. */
const CATCH_UP_MS = 5_000;
const STOP_MS = 60_000;

/** The processes of `dister run`, and the programs that use the library. Each is started again when it ends, as by systemd. */
export class Fleet {
  readonly machines: readonly Machine[];
  readonly outages: Outage[] = [];
  readonly violations: string[] = [];
  readonly #children: Children;
  readonly #host: string;
  readonly #log: string;
  readonly #members = new Map<Machine, Member>();
  readonly #loops: readonly Promise<void>[];
  #startCount = 0;
  #isStopping = false;

  /**
   * @param host - a loopback address that only this run uses.
   * @param fixedPorts - a free port of 127.0.0.1 for each machine of the service `fixed`.
   */
  constructor(children: Children, host: string, fixedPorts: readonly number[]) {
    this.#host = host;
    this.#children = children;
    this.#log = join(children.folder, "programs.log");
    this.machines = [
      ...[2, 1, 1].map((count) => ({ service: "free", count }) as const),
      ...fixedPorts.map((port) => ({ service: "fixed", count: 1, port }) as const),
      ...[1, 1].map((count) => ({ service: "library", count }) as const),
    ].map((machine, at) => ({ ...machine, name: `machine${at + 1}` }));
    this.#loops = this.machines.map((machine) => this.#supervise(machine));
  }

  events(): ProgramEvent[] {
    return readProgramEvents(this.#log);
  }

  /** The ids of the programs that have not ended. */
  running(events = this.events()): string[] {
    const ended = new Set(events.filter(({ type }) => type === "ending").map(({ id }) => id));
    return [...new Set(events.map(({ id }) => id))].filter((id) => !ended.has(id));
  }

  /** Ends or pauses one member, and returns what it has done. */
  async disturb(chance: Chance, signal: AbortSignal): Promise<string> {
    const machine = chance.one(this.machines);
    const act = chance.one(["kill", "stop", "short pause", "long pause"] as const);
    const pauseMs = act === "long pause" ? chance.integer(LEASE_MS, 2 * LEASE_MS) : chance.magnitude(200, LEASE_MS / 2);
    const member = this.#members.get(machine)!;
    if (act === "kill" || act === "stop") this.#end(member, act === "kill" ? "SIGKILL" : "SIGTERM");
    else {
      const outage = this.#takeOut(member);
      member.child.signal("SIGSTOP");
      await sleep(systemClock, pauseMs, signal);
      member.child.signal("SIGCONT");
      outage.toMs = Date.now() + CATCH_UP_MS;
    }
    return `${act} of ${machine.service}`;
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    const members = [...this.#members.values()];
    for (const member of members) this.#end(member, "SIGTERM");
    const timer = setTimeout(() => {
      this.violations.push(`a process has not ended ${STOP_MS} ms after SIGTERM`);
      for (const { child } of members) child.signal("SIGKILL");
    }, STOP_MS);
    await Promise.all(this.#loops);
    clearTimeout(timer);
  }

  #end(member: Member, signal: NodeJS.Signals): void {
    member.isEnding = true;
    this.#takeOut(member);
    member.child.signal(signal);
  }

  #takeOut({ name }: Member): Outage {
    const outage = { member: name, fromMs: Date.now(), toMs: Number.MAX_SAFE_INTEGER };
    this.outages.push(outage);
    return outage;
  }

  async #supervise(machine: Machine): Promise<void> {
    const { service } = machine;
    while (!this.#isStopping) {
      const name = `${service}-${++this.#startCount}`;
      const member = { name, child: this.#start(name, machine), isEnding: false };
      this.#members.set(machine, member);
      const code = await member.child.ended;
      if (service === "library") {
        // After SIGKILL, it cannot log its end.
        const event: ProgramEvent = {
          atMs: Date.now(),
          member: name,
          service,
          instance: name,
          id: name,
          type: "ending",
        };
        appendFileSync(this.#log, `${JSON.stringify(event)}\n`);
      } else if (!member.isEnding) this.violations.push(`${name} has ended by itself with code ${code}`);
      const left = () => this.running(this.events().filter((event) => event.member === name)).join(", ");
      if (!(await waitFor(() => left() === "", STOP_MS / 4))) this.violations.push(`${name} has left ${left()}`);
    }
  }

  #start(name: string, { service, name: machine, count, port }: Machine): Child {
    const keys = SERVICE_KEYS[service];
    const variables = { CHAOS_LOG: this.#log, CHAOS_MEMBER: name, CHAOS_SERVICE: service, CHAOS_HOST: this.#host };
    if (service === "library") return this.#children.start(name, [PROGRAM, ...keys], variables);
    const options = [
      ...[`--env=${keys[0]}`, `--host=${this.#host}`, port === undefined ? `--count=${count}` : `--port=${port}`],
      ...["--check=/", "--check-interval=400ms", "--check-timeout=1200ms", "--min-wait=200ms", `--ttl=${LEASE_MS}ms`],
      ...[`--name=${machine}`, `--tag=${name}`, `--state-dir=${join(this.#children.folder, "saved")}`],
    ];
    const args = [CLI, "run", service, ...options, "--", process.execPath, PROGRAM];
    return this.#children.start(name, args, { ...variables, CHAOS_KEY: keys[0] });
  }
}
