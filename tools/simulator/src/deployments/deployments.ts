import { isDeepStrictEqual } from "node:util";
import { configReports, SOAK_EXTENSION_MS } from "@dister/model";
import { Application } from "../applications/application.ts";
import type { Machine } from "../applications/faults.ts";
import type { Rule } from "../applications/rules.ts";
import type { Workload } from "../applications/workload.ts";
import type { World } from "../applications/world.ts";
import type { Random } from "../simulation/random.ts";
import { Operator, SERVICE } from "./operator.ts";
import { DEFECTS } from "./process.ts";
import { Run, type RunParts, type Unit } from "./run.ts";

/** An instance can use the cluster when that has been reachable for this long. */
const REACHABLE_MS = 10_000;
const CUT_MS = 35_000;

/** A machine with `dister run`, which is started again whenever it has ended. */
interface Site extends Unit {
  readonly machine: Machine;
  run?: Run;
  /** When `run` was started. */
  startedMs?: number;
}

/** One service under `dister run` on each machine. The applications are its operators, and cause the faults of its processes. */
export class Deployments implements Workload {
  /** Long enough for several rollouts, and for a plain write to become the version to fall back on. */
  readonly faultsMs = 90_000;
  readonly #world: World;
  readonly #machines: () => readonly Machine[];
  readonly #random: Random;
  readonly #operator: Operator;
  readonly #faultShare: number;
  /** How often the operators disturb a rollout, by a write or by killing it. */
  readonly #meddlingShare: number;
  /** How often the operators do nothing because a rollout is running. Without that, few rollouts would reach their late stages. */
  readonly #patience: number;
  readonly #intervalMs: number;
  #sites: readonly Site[] = [];
  #nextActionMs = 3_000;
  #runCount = 0;
  #isRepairing = false;
  #isFinishing = false;

  constructor(world: World, machines: () => readonly Machine[]) {
    this.#world = world;
    this.#machines = machines;
    this.#random = world.simulation.random("deployments");
    this.#operator = new Operator(world, (sinceMs) => this.#isCalmSince(sinceMs));
    this.#faultShare = this.#random.pick([0, 0.3, 0.7]);
    this.#meddlingShare = this.#random.pick([0, 0.1]);
    this.#patience = this.#random.pick([0, 0.9, 0.9]);
    this.#intervalMs = this.#random.pick([2_000, 6_000, 6_000, 20_000]);
  }

  start(application: Application): void {
    const [{ nowMs }, random, operator] = [this.#world, this.#random, this.#operator];
    if (this.#sites.length === 0) this.#install();
    if (nowMs < this.#nextActionMs) return;
    this.#nextActionMs = nowMs + random.next() * this.#intervalMs;
    const { roller } = operator;
    if (roller !== undefined && random.chance(this.#meddlingShare / 2)) return this.#cutOff(random.pick(this.#sites));
    if (roller !== undefined && random.chance(this.#patience)) return;
    if (random.chance(this.#faultShare)) this.#causeFault();
    else if (random.chance(roller ? this.#meddlingShare : 0.3))
      application.spawn(() => operator.write(application, true));
    else if (roller === undefined) application.spawn(() => operator.rollOut(application));
    else if (random.chance(this.#meddlingShare)) this.#kill(roller);
  }

  /** A rollout that is still running may extend its soak, if its verdict is doubtful. */
  get extraRecoveryMs(): number {
    return this.#operator.roller === undefined ? 0 : SOAK_EXTENSION_MS;
  }

  pending(): readonly [Rule, string] | undefined {
    const { roller, stored } = this.#operator;
    if (roller !== undefined) return ["time-limits", `the rollout of ${roller.name} does not end`];
    if (stored.isBroken && !this.#isRepairing) {
      const down = this.#sites.find((site) => !hasFallenBack(site));
      if (down !== undefined) return ["saved-version", `${down.options.id} does not return to a version that works`];
      const { application } = this.#machines()[0]!;
      this.#isRepairing = true;
      application.spawn(() => this.#operator.write(application, false).finally(() => (this.#isRepairing = false)));
    }
    if (stored.isBroken || this.#isRepairing) return ["time-limits", "the stored version cannot be repaired"];
    return this.#sites.map((site) => this.#pendingAt(site)).find(Boolean);
  }

  finish(): readonly [Rule, string] | undefined {
    this.#isFinishing = true;
    for (const { run } of this.#sites) run?.stop();
    const site = this.#sites.find(({ run }) => run !== undefined && run.state !== "ended");
    return site && ["no-process-left", `${site.run!.application.name} does not end`];
  }

  #pendingAt({ run, options }: Site): readonly [Rule, string] | undefined {
    if (run?.state !== "running") return ["stored-version", `dister run does not stay up as ${options.id}`];
    const { variables, release } = this.#operator.stored;
    const { remaining, application } = run;
    const serving = remaining.filter(
      ({ isPassing, isRetired, state, launch }) =>
        isPassing &&
        !isRetired &&
        state === "working" &&
        isDeepStrictEqual({ ...launch.variables }, variables) &&
        Number.parseInt(launch.folder, 10) >= release,
    );
    if (serving.length < options.count)
      return [
        "stored-version",
        `${application.name} has ${serving.length} of ${options.count} with the stored version`,
      ];
    if (remaining.length > options.count)
      return ["no-process-left", `${application.name} has ${remaining.length} processes, expected ${options.count}`];
    const instance = this.#world.cluster.history.state.instance({ service: SERVICE, id: options.id });
    const reports = configReports(instance?.meta);
    const isSettled = reports.every(
      ({ startId, trial, prepared, isChanging }) =>
        startId === application.name && trial === undefined && !prepared && !isChanging,
    );
    if (instance?.mode === "active" && instance.status === 1 && reports.length > 0 && isSettled) return undefined;
    return ["stored-version", `the cluster lists ${application.name} as ${JSON.stringify(instance)}`];
  }

  #install(): void {
    const [world, random, operator] = [this.#world, this.#random, this.#operator];
    const [isExclusive, isWorker, isLocal] = [random.chance(0.35), random.chance(0.2), random.chance(0.25)];
    const isHttp = !isWorker && random.chance(0.8);
    const machines = this.#machines().slice(0, random.pick([1, 2, 3, 3]));
    this.#sites = machines.map((machine, at) => {
      const address = `192.0.2.${at + 1}`;
      const where = isLocal && !isWorker ? { host: "127.0.0.1", local: address } : { host: address };
      const kind = { port: isWorker ? null : 3_000, count: isExclusive ? 1 : 1 + random.below(3), isExclusive, isHttp };
      return {
        machine,
        fetched: new Set(),
        opensSecrets: random.chance(0.4),
        options: { id: `vm${at + 1}`, ...where, ...kind, installed: random.chance(0.5) || undefined },
      };
    });
    const parts: RunParts = { world, operator, onGap: (run) => this.#checkTurns(run) };
    for (const site of this.#sites) {
      world.log(`installs ${JSON.stringify(site.options)}`);
      void this.#keepRunning(site, parts).catch((error: unknown) => world.simulation.fail(error as Error));
    }
  }

  /** Stands in for systemd. */
  async #keepRunning(site: Site, parts: RunParts): Promise<void> {
    const world = this.#world;
    while (!this.#isFinishing) {
      if (site.run === undefined || site.run.state === "ended") {
        const application = new Application(world, `run${++this.#runCount}`, site.machine.routes);
        world.log(`${application.name} starts as ${site.options.id}`);
        site.startedMs = world.nowMs;
        site.run = new Run(parts, site, application);
      }
      await world.simulation.sleep(this.#random.next() * this.#random.pick([1_000, 15_000]), "systemd");
    }
  }

  #causeFault(): void {
    const [world, random] = [this.#world, this.#random];
    const run = random.pick(this.#sites).run!;
    if (run.state === "ended") return;
    const fault = random.pick([...DEFECTS, "exited", "crash", "restart", "pause"] as const);
    const durationMs = random.next() * random.pick([2_000, 15_000]);
    world.log(`${fault} at ${run.application.name}, for ${durationMs.toFixed(0)} ms`);
    if (fault === "crash") run.crash(random.chance(0.5));
    else if (fault === "restart") run.stop();
    else if (fault === "pause") run.pause(durationMs, random.pick(["timers", "input"] as const));
    else {
      // A process with a defect of its own must not recover from it.
      const candidates = run.remaining.filter(({ environment }) => fault === "exited" || !environment.DEFECT);
      const victim = random.pick(candidates.filter(({ state }) => fault === "exited" || state === "working"));
      victim?.suffer(fault, durationMs);
    }
    world.count(`${fault} under dister run`);
  }

  /** Cuts a machine off from the cluster for several leases, which is longer than the other faults last. */
  #cutOff({ machine: { routes }, options }: Site): void {
    const world = this.#world;
    if (world.nowMs + CUT_MS > this.faultsMs) return;
    world.log(`${options.id} is cut off`);
    world.count("machines that were cut off");
    for (const route of routes) {
      route.disturbedMs = world.nowMs;
      route.faults.silent++;
      world.simulation.after(CUT_MS, "the cut heals", () => {
        route.faults.silent--;
        route.retransmit();
      });
    }
  }

  #kill(roller: Application): void {
    this.#world.log(`${roller.name} is killed during its rollout`);
    this.#world.count("killed rollouts");
    roller.crash(this.#random.chance(0.5));
    this.#machines()
      .find(({ application }) => application === roller)
      ?.restart();
  }

  #isCalmSince(sinceMs: number): boolean {
    return this.#sites.every(
      ({ run, startedMs }) =>
        run?.state === "running" &&
        startedMs! < sinceMs &&
        run.hasClusterSince(sinceMs - REACHABLE_MS) &&
        run.processes.every(({ defectEndMs }) => defectEndMs < sinceMs),
    );
  }

  /** Called when an exclusive instance has stopped its healthy process. */
  #checkTurns(run: Run): void {
    const other = this.#sites.find((site) => site.run !== run && site.run?.gapSinceMs !== undefined)?.run;
    if (other === undefined) return;
    const sinceMs = other.gapSinceMs! - REACHABLE_MS;
    if (!run.hasClusterSince(sinceMs) || !other.hasClusterSince(sinceMs)) return;
    const names = `${run.application.name} and ${other.application.name}`;
    this.#world.fail("exclusive-programs", `${names} have stopped their processes at the same time`);
  }
}

/** Whether all processes of a machine have come up although the stored version is broken, or it has nothing better to run. */
function hasFallenBack({ run, saved, options }: Site): boolean {
  if (saved === undefined || saved.variables["DEFECT"] !== undefined) return true;
  // A version whose check begins to fail is kept on purpose.
  const up = run!.remaining.filter(
    ({ hasPassed, state, isRetired }) => hasPassed && !isRetired && (state === "working" || state === "failing"),
  );
  return run!.state === "running" && up.length >= options.count;
}
