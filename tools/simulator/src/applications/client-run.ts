import { Deployments, FOCUSES, type Focus } from "../deployments/deployments.ts";
import { HealthRun } from "../health/health-run.ts";
import { MACHINE_RUN_MS, MachineRun } from "../machines/machine-run.ts";
import { Simulation } from "../simulation/simulation.ts";
import { Trace } from "../simulation/trace.ts";
import { Violation } from "../simulation/violation.ts";
import { Application } from "./application.ts";
import { Calls } from "./calls.ts";
import { Cluster } from "./cluster.ts";
import { Configs } from "./configs.ts";
import { Route } from "./connection.ts";
import { type Machine, runFaults, runServerFaults } from "./faults.ts";
import { Locks } from "./locks.ts";
import { Registrations } from "./registrations.ts";
import { Requests } from "./requests.ts";
import type { Rule } from "./rules.ts";
import { Services } from "./services.ts";
import { Watches } from "./watches.ts";
import type { Workload } from "./workload.ts";
import { textOf, World } from "./world.ts";

const FAULTS_MS = 30_000;
/** Time without faults in which everything must recover: waits over HTTP, leases of crashed processes, and queues of locks. */
const RECOVERY_MS = 90_000;
/** Longer than the faults, the recovery, and the end of any workload. */
const RUN_MS_MAX = 720_000;
const CHECK_MS = 100;
const MACHINES = 3;

/** The last five run only alone. `bakes` and `release-commands` are kinds of `deployments`, and the other three have their own faults. */
export const WORKLOADS = [
  "calls",
  "watches",
  "locks",
  "services",
  "registrations",
  "configs",
  "deployments",
  "bakes",
  "release-commands",
  "deploy-progress",
  "machines",
  "health",
] as const;
export type WorkloadName = (typeof WORKLOADS)[number];

export interface ClientRunOptions {
  /** The only workload; default: some, by the seed. */
  readonly workload?: WorkloadName | undefined;
  /** Numbers of the faults that happen; default: all. */
  readonly faults?: readonly number[] | undefined;
  readonly trace?: boolean;
  /** A rule that is not checked. */
  readonly without?: string | undefined;
}

export interface ClientRunResult {
  readonly violation: { readonly invariant: string; readonly message: string } | null;
  readonly counts: Readonly<Record<string, number>>;
  readonly trace: Trace;
}

/** Simulates applications that use the real client with a cluster of real nodes. */
export async function runClients(seed: number, options: ClientRunOptions = {}): Promise<ClientRunResult> {
  const simulation = new Simulation(seed, new Trace(options.trace ?? false));
  const cluster = new Cluster(simulation, simulation.random("size").pick([1, 3, 3, 3]));
  const world = new World(simulation, cluster, options.without);
  const { trace } = simulation;
  const onUnhandled = (error: unknown): void => world.fail("background-errors", `unhandled: ${textOf(error)}`);
  let isOver = false;
  process.on("unhandledRejection", onUnhandled).on("uncaughtException", onUnhandled);
  try {
    await cluster.create();
    simulation.after(0, "start", () => {
      const run = runOf(world, options.workload);
      run.run(options.faults).then(
        () => (isOver = true),
        (error: unknown) => simulation.fail(error as Error),
      );
    });
    await simulation.run(options.workload === "machines" ? MACHINE_RUN_MS : RUN_MS_MAX, () => isOver);
    if (!isOver) throw new Error("the run does not end");
    return { violation: null, counts: world.counts, trace };
  } catch (error) {
    const isViolation = error instanceof Violation;
    const message = isViolation ? error.message : String((error as Error).stack);
    return {
      violation: { invariant: isViolation ? error.invariant : "exception", message },
      counts: world.counts,
      trace,
    };
  } finally {
    world.counts["simulated seconds"] = Math.round(simulation.nowMs / 1_000);
    await cluster.close();
    await new Promise(setImmediate);
    process.off("unhandledRejection", onUnhandled).off("uncaughtException", onUnhandled);
  }
}

function runOf(world: World, workload: WorkloadName | undefined): Pick<ClientRun, "run"> {
  if (workload === "health") return new HealthRun(world);
  return workload === "machines" ? new MachineRun(world) : new ClientRun(world, workload);
}

/** Faults, recovery, an idle time, and the close of all clients. */
class ClientRun {
  readonly #world: World;
  readonly #workloads: readonly Workload[];
  readonly #isProgress: boolean;
  readonly #requests: Requests;
  readonly #machines: readonly Machine[];
  readonly #applications: Application[] = [];

  constructor(world: World, only: WorkloadName | undefined) {
    const random = world.simulation.random("workloads");
    this.#isProgress = only === "deploy-progress";
    const focus = FOCUSES.find((name) => name === only);
    this.#requests = new Requests(world);
    const workloads = Object.entries({
      calls: new Calls(world),
      watches: new Watches(world),
      locks: new Locks(world),
      services: new Services(world, this.#requests),
      registrations: new Registrations(world),
      configs: new Configs(world),
      deployments: new Deployments(world, () => this.#machines, focus),
    } satisfies Record<Exclude<WorkloadName, Focus | "machines" | "health">, Workload>);
    const [first] = random.pick(workloads);
    const isChosen = (name: string): boolean =>
      only === undefined ? name === first || random.chance(0.2) : name === (focus === undefined ? only : "deployments");
    this.#world = world;
    this.#workloads = workloads.filter(([name]) => isChosen(name)).map(([, workload]) => workload);
    this.#machines = Array.from({ length: MACHINES }, (_, at) => this.#newMachine(`machine${at + 1}`));
  }

  async run(faults: readonly number[] | undefined): Promise<void> {
    const world = this.#world;
    const { cluster, simulation } = this.#world;
    this.#check();
    for (const server of cluster.servers) await server.start();
    if (this.#workloads.length === 1) await this.#workloads[0]!.prepare?.();
    const faultsMs = Math.max(...this.#workloads.map((workload) => workload.faultsMs ?? FAULTS_MS));
    if (this.#isProgress) await runServerFaults(world, this.#machines, faultsMs);
    else await runFaults(world, this.#machines, faultsMs, faults);
    world.isRecovering = true;
    const extraMs = Math.max(...this.#workloads.map((workload) => workload.extraRecoveryMs ?? 0));
    await this.#until(() => this.#workloads.map((workload) => workload.pending?.()).find(Boolean), extraMs);

    world.log("the applications end their activities");
    await this.#until(() => this.#workloads.map((one) => one.finish?.()).find(Boolean) ?? this.#unfinished());
    // Stands in for the pings and time limits of the nodes.
    for (const { connections } of this.#machines.flatMap(({ routes }) => routes)) {
      for (const connection of connections)
        if (connection.client.isLost || connection.node.isLost) connection.node.close();
    }
    await simulation.sleep(3_000, "the clients are idle");
    for (const { application } of this.#machines) application.checkIdle();
    for (const { transport, member } of cluster.servers) {
      // A client follows a service for some minutes after its last use.
      const isFollowing = (name: string): boolean => this.#hasServices && /^(watch|subscriber)\./.test(name);
      const open = transport!.operations.filter((name) => !isFollowing(name));
      if (open.length > 0) world.fail("canceled-calls", `${member.name} has calls of idle clients: ${open.join(", ")}`);
    }
    await Promise.all(this.#machines.map(({ application }) => application.close()));
  }

  get #hasServices(): boolean {
    return this.#workloads.some((one) => one instanceof Services);
  }

  #newMachine(name: string): Machine {
    const { simulation, cluster } = this.#world;
    const routes = cluster.servers.map(({ member }) => new Route(simulation, `${name}-${member.name}`));
    const machine = {
      routes,
      application: this.#newApplication(routes),
      restart: () => {
        machine.application = this.#newApplication(routes);
      },
    };
    return machine;
  }

  #newApplication(routes: readonly Route[]): Application {
    const application = new Application(this.#world, `app${this.#applications.length + 1}`, routes);
    const { random, host } = application;
    const intervalMs = random.pick([400, 1_000, 4_000]);
    this.#applications.push(application);
    application.spawn(async () => {
      while (!this.#world.isRecovering && !application.isClosing) {
        random.pick(this.#workloads).start(application);
        await host.sleep(random.next() * (random.chance(0.3) ? 5 : intervalMs));
      }
    });
    return application;
  }

  #unfinished(): readonly [Rule, string] | undefined {
    for (const { name, host, awaited, leases, endings } of this.#applications) {
      for (const end of endings) host.defer(end);
      if (host.isAlive && (host.isPaused || endings.size > 0)) return ["time-limits", `${name} is still active`];
      const [first] = awaited;
      if (host.isAlive && first !== undefined) return [first.rule, `${first.what} of ${name} does not end`];
      if (host.isAlive && leases.size > 0) return ["time-limits", `${name} still has a lease`];
    }
    const fetching = this.#requests.findUnfinished();
    return fetching && ["time-limits", `a fetch of ${fetching.name} does not end`];
  }

  async #until(pending: () => readonly [Rule, string] | undefined, extraMs = 0): Promise<void> {
    const world = this.#world;
    for (const endMs = world.nowMs + RECOVERY_MS + extraMs; ;) {
      await world.simulation.sleep(CHECK_MS, "recovery");
      const problem = pending();
      if (problem === undefined) return;
      if (world.nowMs >= endMs) return world.fail(...problem);
    }
  }

  #check(): void {
    const { cluster, simulation, nowMs } = this.#world;
    for (const { routes } of this.#machines) {
      for (const [at, route] of routes.entries())
        if (route.hasFault || !cluster.isUsable(at)) route.disturbedMs = nowMs + CHECK_MS;
    }
    for (const application of this.#applications) application.check();
    this.#requests.check(this.#applications);
    simulation.after(CHECK_MS, "check", () => this.#check());
  }
}
