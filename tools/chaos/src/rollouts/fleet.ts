import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Settings } from "@dister/deploy/internal/browser";
import { sleep } from "@dister/types/internal/timers";
import { systemClock } from "@dister/types/system";
import type { Chance } from "../chance.ts";
import type { Cluster } from "../cluster.ts";
import type { ClusterNode } from "../cluster-node.ts";
import { PORTS } from "../network/peer-network.ts";
import { SmallDisk } from "../small-disk.ts";
import { waitFor } from "../wait-for.ts";
import { type Child, type Children, CLI, PROGRAM } from "./child.ts";
import {
  INSTANCE_LEASE_MS as LEASE_MS,
  NEVER_MS,
  type Outage,
  type ProgramEvent,
  readProgramEvents,
} from "./evidence.ts";

/** `released` has its settings in its versions. The others have them on the command line of `dister run`. */
export const SERVICES = ["free", "fixed", "released"] as const;
export type Service = (typeof SERVICES)[number];

/** A machine, which runs one member after the other. */
export interface Machine {
  readonly service: Service;
  /** All machines have the same host name, so each needs a `--name`. */
  readonly name: string;
  readonly count: number;
  readonly port?: number;
  /** It reaches the cluster only through the client node. */
  readonly usesAgent?: boolean;
}

interface Member {
  readonly name: string;
  readonly child: Child;
  /** Whether this tool has sent a signal that ends it. */
  isEnding: boolean;
  /** Its successor starts when this has resolved. */
  absence?: Promise<void>;
}

/** Writes a release in two halves. `mkdir` fails if an earlier fetch has left its half in the directory. */
const FETCH =
  'mkdir "$RELEASE.first" && sleep 1 && test "$HARM" != broken-fetch && test ! -e "$CHAOS_BLOCK" && mkdir "$RELEASE.second"';
export const RELEASED_SETTINGS: Settings = {
  cwd: "$RELEASE",
  fetch: FETCH,
  keepReleases: 2,
  processes: { web: { command: [process.execPath, PROGRAM], check: "/", checkInterval: 400, checkTimeout: 1_200 } },
};
/** The time until `dister run` tries a failed write of its state again, with a margin. */
const SAVE_AGAIN_MS = 2_000;
/** Milliseconds in which a member that was paused still acts on what it had read before. */
const CATCH_UP_MS = 5_000;
const STOP_MS = 60_000;

/** The processes of `dister run`. Each is started again when it ends, as by systemd. */
export class Fleet {
  readonly machines: readonly Machine[];
  readonly outages: Outage[] = [];
  readonly violations: string[] = [];
  /** The directory with the state files of all machines. */
  readonly stateDirectory: string;
  readonly #disk: SmallDisk;
  readonly #children: Children;
  /** A loopback address that only this run uses. */
  readonly #host: string;
  readonly #agent: ClusterNode;
  readonly #agentUrl: string;
  readonly #log: string;
  readonly #members = new Map<Machine, Member>();
  readonly #loops: readonly Promise<void>[];
  #startCount = 0;
  #isStopping = false;

  /** @param fixedPorts - a free port of 127.0.0.1 for each machine of the service `fixed`. */
  constructor(children: Children, { network, agent, diskKind }: Cluster, fixedPorts: readonly number[]) {
    this.#disk = new SmallDisk(diskKind, join(children.directory, "disks", "machines"));
    this.#disk.mount();
    this.stateDirectory = join(this.#disk.path, "saved");
    this.#host = network.real(0);
    this.#agent = agent!;
    this.#agentUrl = `http://${network.real(agent!.position)}:${PORTS.api}`;
    this.#children = children;
    this.#log = join(children.directory, "programs.log");
    this.machines = [
      ...[2, 1, 1].map((count) => ({ service: "free", count }) as const),
      ...fixedPorts.map((port) => ({ service: "fixed", count: 1, port }) as const),
      ...[true, false].map((usesAgent) => ({ service: "released", count: 1, usesAgent }) as const),
    ].map((machine, at) => ({ ...machine, name: `machine${at + 1}` }));
    for (const { name } of this.machines) mkdirSync(join(children.directory, name));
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

  /** Ends or pauses one member, of any service by default, and returns what it has done. */
  async disturb(chance: Chance, signal: AbortSignal, service?: Service): Promise<string> {
    const machine = chance.one(this.machines.filter((one) => service === undefined || one.service === service));
    const act = chance.one(["kill", "stop", "absence", "short pause", "long pause"] as const);
    const pauseMs = act === "long pause" ? chance.integer(LEASE_MS, 2 * LEASE_MS) : chance.magnitude(200, LEASE_MS / 2);
    const member = this.#members.get(machine)!;
    if (act === "kill" || act === "stop") this.#end(member, act === "kill" ? "SIGKILL" : "SIGTERM");
    else if (act === "absence") {
      member.absence = sleep(systemClock, chance.integer(15_000, 40_000), signal);
      this.#end(member, "SIGKILL");
    } else {
      const outage = this.takeOut(member.name);
      member.child.signal("SIGSTOP");
      await sleep(systemClock, pauseMs, signal);
      member.child.signal("SIGCONT");
      outage.toMs = Date.now() + CATCH_UP_MS;
    }
    return `${act} of ${machine.service}`;
  }

  /** Kills or pauses the client node, and returns what it has done. Does nothing while the client node has another fault. */
  async disturbAgent(chance: Chance, signal: AbortSignal): Promise<string | undefined> {
    if (!this.#agent.claim()) return undefined;
    const act = chance.one(["kill", "pause"] as const);
    const outage = this.takeOut("agent");
    this.#children.note(`${act} of the agent begins`);
    if (act === "kill") await this.#agent.end("SIGKILL");
    else this.#agent.daemon?.signal("SIGSTOP");
    await sleep(systemClock, chance.magnitude(500, 4 * LEASE_MS), signal);
    this.#agent.start().signal("SIGCONT");
    this.#children.note(`${act} of the agent ends`);
    outage.toMs = Date.now();
    this.#agent.release();
    return `${act} of the agent`;
  }

  /** Fills the disk of the state files for a while, if it is a file system of its own. Returns what it has done. */
  async fillDisk(chance: Chance, signal: AbortSignal): Promise<string | undefined> {
    if (this.#disk.kind === "directory") return undefined;
    const outage = this.takeOut("disk");
    this.#children.note("the disk of the state files is full");
    this.#disk.fill();
    await sleep(systemClock, chance.integer(2_000, 20_000), signal);
    this.#disk.free();
    outage.toMs = Date.now() + SAVE_AGAIN_MS;
    return "full disk";
  }

  /** Makes each fetch of one machine fail for a while. Returns what it has done. */
  async blockFetches(chance: Chance, signal: AbortSignal): Promise<string> {
    const { name } = chance.one(this.machines.filter(({ service }) => service === "released"));
    this.#children.note(`the fetches of ${name} fail`);
    writeFileSync(this.#blockFile(name), "");
    await sleep(systemClock, chance.integer(5_000, 20_000), signal);
    rmSync(this.#blockFile(name));
    return "failing fetches";
  }

  /** Records the start of an outage. The caller sets its end. */
  takeOut(member: string): Outage {
    const outage = { member, fromMs: Date.now(), toMs: NEVER_MS };
    this.outages.push(outage);
    return outage;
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
    this.#disk.unmount();
  }

  #blockFile(machine: string): string {
    return join(this.#children.directory, `${machine}.blocked`);
  }

  #end(member: Member, signal: NodeJS.Signals): void {
    member.isEnding = true;
    this.takeOut(member.name);
    member.child.signal(signal);
  }

  async #supervise(machine: Machine): Promise<void> {
    const { service } = machine;
    while (!this.#isStopping) {
      const name = `${service}-${++this.#startCount}`;
      const member: Member = { name, child: this.#start(name, machine), isEnding: false };
      this.#members.set(machine, member);
      const code = await member.child.ended;
      if (!member.isEnding)
        this.violations.push(`${name} has ended by itself with code ${code}:\n${this.#children.lastOutput(name)}`);
      const left = () => this.running(this.events().filter((event) => event.member === name)).join(", ");
      if (!(await waitFor(() => left() === "", STOP_MS / 4))) this.violations.push(`${name} has left ${left()}`);
      await member.absence;
    }
  }

  #start(name: string, { service, name: machine, count, port, usesAgent }: Machine): Child {
    const variables = {
      CHAOS_LOG: this.#log,
      CHAOS_MEMBER: name,
      CHAOS_SERVICE: service,
      CHAOS_BLOCK: this.#blockFile(machine),
      ...(usesAgent && { DISTER_URL: this.#agentUrl }),
    };
    const args = [CLI, "run", service, `--host=${this.#host}`, "--min-wait=200ms", `--ttl=${LEASE_MS}ms`];
    args.push(`--name=${machine}`, `--tag=${name}`, `--state-dir=${this.stateDirectory}`);
    if (service === "released") args.push(`--base-dir=${join(this.#children.directory, machine)}`);
    else {
      args.push(port === undefined ? `--count=${count}` : `--port=${port}`);
      args.push("--check=/", "--check-interval=400ms", "--check-timeout=1200ms", "--", process.execPath, PROGRAM);
    }
    return this.#children.start(name, args, variables);
  }
}
