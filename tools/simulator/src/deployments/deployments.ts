import type { InstanceReport, Version } from "@dister/deploy/internal/browser";
import { planLocalRollback } from "@dister/deploy/internal/instance";
import { deployKeys, instanceReportKey, serviceOfProcess } from "@dister/model/deploys";
import { isHealthy } from "@dister/model/services";
import { isDisterError } from "@dister/types";
import { drawHexId } from "@dister/types/internal";
import { Application } from "../applications/application.ts";
import type { Machine } from "../applications/faults.ts";
import type { Rule } from "../applications/rules.ts";
import type { Workload } from "../applications/workload.ts";
import type { World } from "../applications/world.ts";
import type { Random } from "../simulation/random.ts";
import { Disk } from "./disk.ts";
import { isSound, Ledger } from "./ledger.ts";
import { Operator } from "./operator.ts";
import { BUSY_MS, DEFECTS, SERVICE } from "./process.ts";
import { Run, type RunParts, type Unit } from "./run.ts";
import { Thief } from "./thief.ts";
import { createRunTokens } from "./tokens.ts";
import { VersionRules } from "./version-rules.ts";
import { Visitors } from "./visitors.ts";

/** An instance can use the cluster when that has been reachable for this long. */
const REACHABLE_MS = 10_000;
const CUT_MS = 35_000;
/** The share of the actions during a rollout that make a process busy, or let it exit as planned. */
const HARMLESS_SHARE = 0.15;
/** The pause between two attempts to repair the application after the faults. */
const REPAIR_MS = 2_000;
/** The first election is over before this time. */
const ELECTED_MS = 2_500;
/** An incident of the old version is correlated with those of a trial that are this much later. */
const CORRELATION_MS = 5_000;
/** So many incidents of old processes make the failures of any later trial count as correlated. */
const UNSTABLE_COUNT = 3;
const THIEF = "thief";

/** A workload that is one kind of run of `deployments`. */
export type Focus = (typeof FOCUSES)[number];
export const FOCUSES = ["bakes", "release-commands", "deploy-progress"] as const;

/** One process type on a machine. Its `dister run` is started again whenever it has ended. */
interface Site extends Unit {
  readonly machine: Machine;
  run?: Run;
  /** When `run` was started. */
  startedMs?: number;
  /** It is not started again before this time. */
  downUntilMs: number;
  /** When it last got a local rollback. */
  orderedMs: number;
}

/** One application under `dister run` on each machine. The simulated programs are its operators, and cause the faults of its processes. */
export class Deployments implements Workload {
  /** Long enough for several rollouts, and for a forced deploy to become the version to fall back on. */
  readonly faultsMs: number;
  /**
   * A rollout may begin its stages again after an outage, and one failed request can extend both of its comparisons by two minutes.
   * A version that has failed is tried again with a growing delay.
   */
  readonly extraRecoveryMs = 240_000;
  /** Whether only good releases are deployed, one after the other, and nothing fails but the servers. */
  readonly #isProgress: boolean;
  /** Whether the site is busy, and most releases do harm after their commit. */
  readonly #hasBakes: boolean;
  readonly #ledger: Ledger;
  readonly #world: World;
  readonly #machines: () => readonly Machine[];
  readonly #random: Random;
  readonly #operator: Operator;
  readonly #faultShare: number;
  /** How often the operators disturb a rollout, by another command or by killing it. */
  readonly #meddlingShare: number;
  /** How often the operators do nothing because a rollout is running. Without that, few rollouts would reach their late stages. */
  readonly #patience: number;
  readonly #intervalMs: number;
  #sites: readonly Site[] = [];
  /** The tokens of the machines, by their names. It is empty if the cluster has no tokens. */
  #tokens = new Map<string, string>();
  #thief: Thief | undefined;
  #isPreparing = false;
  #nextActionMs = 3_000;
  #runCount = 0;
  #nextRepairMs = 0;
  #isFinishing = false;

  constructor(world: World, machines: () => readonly Machine[], focus: Focus | undefined) {
    this.#isProgress = focus === "deploy-progress";
    this.#ledger = new Ledger(world, focus === "release-commands");
    this.#world = world;
    this.#machines = machines;
    this.#random = world.simulation.random("deployments");
    this.#hasBakes = focus === undefined ? this.#random.chance(0.3) : focus === "bakes";
    this.faultsMs = this.#hasBakes ? 150_000 : 90_000;
    this.#operator = new Operator(world, this.#ledger, {
      hasBakes: this.#hasBakes,
      isCalmSince: (sinceMs) => this.#isCalmSince(sinceMs),
      hasCorrelatedFailure: (runId, sinceMs) => this.#hasCorrelatedFailure(runId, sinceMs),
    });
    this.#faultShare = this.#random.pick(this.#hasBakes ? [0, 0.2] : [0, 0.3, 0.7]);
    this.#meddlingShare = this.#hasBakes ? 0.01 : this.#random.pick([0, 0.1]);
    this.#patience = this.#hasBakes ? 0.97 : this.#random.pick([0, 0.9, 0.9]);
    this.#intervalMs = this.#hasBakes ? 4_000 : this.#random.pick([2_000, 6_000, 6_000, 20_000]);
  }

  /** Gives the machines tokens in most runs with bakes. One more such token is stolen. */
  async prepare(): Promise<void> {
    if (!this.#hasBakes || this.#random.chance(0.2)) return;
    const world = this.#world;
    const { routes } = this.#machines()[0]!;
    this.#isPreparing = true;
    await world.simulation.sleep(ELECTED_MS, "the first election");
    this.#tokens = await createRunTokens(world, routes, ["vm1", "vm2", "vm3", THIEF]);
    this.#thief = new Thief(world, this.#ledger, new Application(world, THIEF, routes, this.#tokens.get(THIEF)));
    this.#isPreparing = false;
    world.count("runs with tokens");
  }

  start(application: Application): void {
    const { nowMs } = this.#world;
    const random = this.#random;
    const operator = this.#operator;
    if (this.#isPreparing || nowMs < this.#nextActionMs) return;
    if (this.#sites.length === 0) this.#install();
    this.#nextActionMs = nowMs + random.next() * (this.#isProgress ? 2_000 : this.#intervalMs);
    const { roller, commands } = operator;
    if (
      this.#ledger.head === undefined &&
      commands.length === 0 &&
      (this.#isProgress || this.#hasBakes || random.chance(0.7))
    )
      return application.spawn(() => operator.force(application, false));
    if (this.#isProgress)
      return commands.length > 0 ? undefined : application.spawn(() => operator.deployGood(application));
    if (this.#hasBakes && roller === undefined && this.#actOnBake(application)) return;
    if (roller !== undefined && random.chance(this.#meddlingShare / 2)) return this.#cutOff(random.pick(this.#sites));
    if (roller !== undefined && !this.#hasBakes && random.chance(HARMLESS_SHARE)) return this.#disturbHarmlessly();
    if (roller !== undefined && random.chance(this.#patience)) return;
    if (random.chance(this.#faultShare)) this.#causeFault();
    else if (random.chance(roller ? 4 * this.#meddlingShare : 0.5)) this.#decide(application);
    else if (roller === undefined) application.spawn(() => operator.rollOut(application));
    else if (random.chance(this.#meddlingShare)) this.#kill(roller, "rollouts");
  }

  pending(): readonly [Rule, string] | undefined {
    const world = this.#world;
    const [command] = this.#operator.commands;
    if (command !== undefined && this.#nextRepairMs === 0)
      return ["time-limits", `one of the ${command.what} of ${command.application.name} does not end`];
    const down = this.#sites.find((site) => !hasFallenBack(site));
    if (down !== undefined) return ["saved-version", `${nameOf(down)} does not return to a version that works`];
    const current = this.#ledger.head?.current;
    const problem = !this.#needsRepair
      ? this.#sites.map((site) => this.#pendingAt(site, current!)).find(Boolean)
      : (["time-limits", "the stored version cannot be repaired"] as const);
    const { rejections } = this.#ledger;
    const isOpen = problem === undefined && rejections.isAcceptable;
    if ((problem !== undefined || isOpen) && command === undefined && world.nowMs >= this.#nextRepairMs) {
      const { application } = this.#machines()[0]!;
      this.#nextRepairMs = world.nowMs + REPAIR_MS;
      application.spawn(async () => {
        const hasDecided = await this.#operator.reconcile(application);
        if (hasDecided) return;
        if (this.#needsRepair) await this.#operator.force(application, false);
        else if (isOpen) await this.#operator.accept(application);
      });
    }
    if (isOpen) return ["time-limits", "the bake cannot be ended"];
    return problem ?? rejections.pending() ?? (command && ["time-limits", "the repair does not end"]);
  }

  get #needsRepair(): boolean {
    const { head, isHeld } = this.#ledger;
    return !isSound(head?.current) || isHeld;
  }

  finish(): readonly [Rule, string] | undefined {
    this.#isFinishing = true;
    for (const { run } of this.#sites) run?.stop();
    const site = this.#sites.find(({ run }) => run !== undefined && run.state !== "ended");
    return site && ["no-process-left", `${site.run!.application.name} does not end`];
  }

  #pendingAt(site: Site, { runId, settings }: Version): readonly [Rule, string] | undefined {
    const { run, options, disk } = site;
    if (run?.state !== "running") return ["stored-version", `dister run does not stay up as ${nameOf(site)}`];
    const { remaining, application } = run;
    const own = settings.processes[options.type];
    const scaled = this.#ledger.counts[options.type] ?? own?.count ?? 1;
    const count = own === undefined ? 0 : Math.min(scaled, own.port === undefined ? scaled : 1);
    const serving = remaining.filter(
      (one) => one.isPassing && !one.isRetired && one.state === "working" && one.runId === runId,
    );
    if (serving.length < count)
      return ["stored-version", `${application.name} has ${serving.length} of ${count} with the stored version`];
    const { rejections } = this.#ledger;
    const policy = rejections.onBake?.bake;
    const formerId = rejections.isComparing || policy?.pages !== "none" ? policy?.formerId : undefined;
    if (remaining.filter((one) => one.runId !== formerId).length > count)
      return ["no-process-left", `${application.name} has ${remaining.length} processes, expected ${count}`];
    if (disk.order !== undefined || disk.state.localState?.head?.current.runId !== runId)
      return ["saved-state", `the disk of ${application.name} does not have the stored version`];
    const { state } = this.#world.cluster.history;
    const instance = state.instance({ service: serviceOfProcess(SERVICE, options.type), id: options.id });
    const text =
      instance?.lease === undefined ? undefined : state.kv(instanceReportKey(SERVICE, Number(instance.lease)))?.value;
    const { startId, running, trial, isChanging, problems } = JSON.parse(text ?? "{}") as Partial<InstanceReport>;
    // An automatic rollback or an alert is a problem until the operator has dismissed it.
    const hasProblems = (problems?.length ?? 0) > (rejections.isAcceptable ? 1 : 0);
    const isSettled = startId === application.name && running === runId && !trial && !isChanging && !hasProblems;
    if (instance !== undefined && isHealthy(instance) && isSettled) return undefined;
    return ["stored-version", `the cluster lists ${application.name} as ${JSON.stringify(instance)}, with ${text}`];
  }

  #install(): void {
    const world = this.#world;
    const random = this.#random;
    const ledger = this.#ledger;
    const { protocol, hasMailer } = this.#operator.releases;
    const isLocal = random.chance(0.25) && protocol !== "none";
    const machines = this.#machines().slice(0, random.pick([1, 2, 3, 3]));
    ledger.watch();
    this.#sites = machines.flatMap((machine, at) => {
      const address = `192.0.2.${at + 1}`;
      const where = isLocal ? { host: "127.0.0.1", local: address } : { host: address };
      const web = { type: "web", protocol, port: protocol === "none" ? null : 3_000, ...where };
      const mailer = { type: "mailer", protocol: "none", port: null, host: address } as const;
      return (hasMailer ? [web, mailer] : [web]).map((role) => {
        const options = { id: `vm${at + 1}`, ...role, installed: random.chance(0.5) || undefined };
        return {
          machine,
          options,
          disk: new Disk(world),
          rules: new VersionRules(world, ledger, nameOf({ options })),
          opensSecrets: random.chance(0.4),
          fetchFailsUntilMs: 0,
          downUntilMs: 0,
          orderedMs: 0,
        };
      });
    });
    const parts: RunParts = {
      world,
      ledger,
      visitors: new Visitors(world.simulation.random("visitors"), this.#hasBakes),
      onGap: (run) => this.#checkTurns(run),
      onVerdict: (run) => this.#disturbVerdict(run),
    };
    for (const site of this.#sites) {
      world.log(`installs ${JSON.stringify(site.options)}`);
      void this.#keepRunning(site, parts).catch((error: unknown) => world.simulation.fail(error as Error));
    }
  }

  /** Stands in for systemd. */
  async #keepRunning(site: Site, parts: RunParts): Promise<void> {
    const world = this.#world;
    while (!this.#isFinishing) {
      if ((site.run?.state ?? "ended") === "ended" && world.nowMs >= site.downUntilMs) {
        const token = this.#tokens.get(site.options.id);
        const application = new Application(world, `run${++this.#runCount}`, site.machine.routes, token);
        world.log(`${application.name} starts as ${nameOf(site)}`);
        site.startedMs = world.nowMs;
        site.run = new Run(parts, site, application);
      }
      await world.simulation.sleep(this.#random.next() * this.#random.pick([1_000, 15_000]), "systemd");
    }
  }

  /** Lets a bake run for a while, disturbs it, or starts the next one. Returns false if any other action is to happen instead. */
  #actOnBake(application: Application): boolean {
    const random = this.#random;
    const thief = this.#thief;
    const operator = this.#operator;
    const { onBake } = this.#ledger.rejections;
    if (random.chance(onBake === undefined ? 0.3 : 0.02)) thief?.meddle();
    if (onBake === undefined) {
      if (random.chance(0.2)) return false;
      // Only a version that works can win a comparison.
      const isMended = !isSound(this.#ledger.head?.current) && random.chance(0.7);
      application.spawn(() => (isMended ? operator.force(application, false) : operator.rollOut(application)));
      return true;
    }
    const { bake, current } = onBake;
    if (random.chance(bake!.mode === "rollback" && !isSound(current) ? 0.95 : 0.4)) return true;
    const action = random.pick(["judge", "judge", "end", "race", "day", "thief", "thief", "rollout", "other"] as const);
    if (action === "judge") this.#disturbJudge(this.#judgeSite ?? random.pick(this.#sites));
    if (action === "end" || action === "race") this.#endBake(application);
    if (action === "race")
      this.#world.simulation.after(random.between(0, 20), "a race", () => thief?.reject(current.runId));
    if (action === "day") this.#judgeSite?.run?.skipDay();
    if (action === "thief") thief?.reject(random.pick([current, onBake.previous ?? current]).runId);
    if (action === "rollout") application.spawn(() => operator.rollOut(application));
    return action !== "other";
  }

  /** The site that holds the lock of the judge. */
  get #judgeSite(): Site | undefined {
    const holder = this.#world.cluster.history.state.lock(`${deployKeys(SERVICE).turns}@judge`)?.claims[0]?.value;
    return this.#sites.find(({ options }) => options.id === holder);
  }

  #endBake(application: Application): void {
    const operator = this.#operator;
    const accept = () => operator.accept(application);
    const force = () => operator.force(application, false);
    application.spawn(
      this.#random.pick([
        accept,
        accept,
        force,
        () => operator.purge(application),
        () => operator.rollBack(application),
      ]),
    );
  }

  #disturbJudge(site: Site): void {
    const random = this.#random;
    const run = site.run!;
    const fault = random.pick(["crash", "pause", "cut"] as const);
    if (run.state !== "running") return;
    this.#world.log(`${fault} at the judge ${run.application.name}`);
    this.#world.count(`${fault} of a judge`);
    if (fault === "crash") run.crash(random.chance(0.5));
    else if (fault === "pause") run.pause(random.next() * 15_000, random.pick(["timers", "input"] as const));
    else this.#cutOff(site);
  }

  /** Often lets a fault or a command happen while a verdict is on its way. */
  #disturbVerdict(run: Run): void {
    const world = this.#world;
    const random = this.#random;
    if (world.isRecovering || random.chance(0.5)) return;
    world.count("disturbed verdicts");
    if (random.chance(0.6)) this.#endBake(random.pick(this.#machines()).application);
    if (random.chance(0.6)) {
      const site = this.#sites.find((one) => one.run === run)!;
      world.simulation.after(random.between(0, 30), "a fault of the judge", () => this.#disturbJudge(site));
    }
  }

  /** Runs a command that changes the application without a rollout. */
  #decide(application: Application): void {
    const random = this.#random;
    const operator = this.#operator;
    const rollBack = () => operator.rollBack(application);
    const rollBackAndDie = (): Promise<void> => {
      application.host.clock.setTimer(random.pick([10, 30, 1_000]) * random.next(), () => {
        if (!this.#world.isRecovering) this.#kill(application, "rollbacks");
      });
      return rollBack();
    };
    const force = () => operator.force(application, true);
    const scale = () => operator.scale(application);
    const reconcile = async () => void (await operator.reconcile(application));
    const purge = () => operator.purge(application);
    const rare = random.pick([rollBackAndDie, purge, async () => this.#rollBackLocally(random.pick(this.#sites))]);
    application.spawn(random.pick([force, force, force, rollBack, rollBack, scale, reconcile, rare, rare]));
  }

  /** As `dister rollback --local` does, often while the machine has no cluster. */
  #rollBackLocally(chosen: Site): void {
    const world = this.#world;
    const { localState } = chosen.disk.state;
    if (localState === undefined || chosen.disk.order !== undefined) return;
    const stamp = { id: drawHexId(this.#random), author: "root", at: new Date(world.nowMs).toISOString() };
    try {
      const { plan, order } = planLocalRollback(SERVICE, localState, this.#operator.chooseDestination(), stamp);
      world.log(`${chosen.options.id} is rolled back locally to ${order.version.runId}`);
      world.count(plan.version === undefined ? "local rollbacks that keep the version" : "local rollbacks");
      for (const site of this.#sites.filter(({ machine }) => machine === chosen.machine)) {
        site.rules.noteOrder(order.id, order.version);
        site.disk.order = order;
        site.orderedMs = world.nowMs;
      }
      if (this.#random.chance(0.5)) this.#cutOff(chosen);
    } catch (error) {
      if (isDisterError(error, "DISTER_ERR_CONFLICT")) world.count("local rollbacks refused during a migration");
      else if (!isDisterError(error, "DISTER_ERR_NO_ROLLBACK_TARGET")) throw error;
    }
  }

  #causeFault(): void {
    const world = this.#world;
    const random = this.#random;
    const site = random.pick(this.#sites);
    const run = site.run!;
    if (run.state === "ended") return;
    const ofMachine = ["crash", "restart", "pause", "absence", "failing fetch", "full disk"] as const;
    const fault = random.pick([...DEFECTS, "exited", ...ofMachine] as const);
    const durationMs = random.next() * random.pick([2_000, 15_000]);
    const longUntilMs = Math.min(world.nowMs + 10_000 + 3 * durationMs, this.faultsMs);
    world.log(`${fault} at ${run.application.name}, for ${durationMs.toFixed(0)} ms`);
    if (fault === "absence") site.downUntilMs = longUntilMs;
    if (fault === "crash" || fault === "absence") run.crash(random.chance(0.5));
    else if (fault === "failing fetch") site.fetchFailsUntilMs = longUntilMs;
    else if (fault === "full disk") site.disk.fullUntilMs = longUntilMs;
    else if (fault === "restart") run.stop();
    else if (fault === "pause") run.pause(durationMs, random.pick(["timers", "input"] as const));
    else {
      // A process with a defect of its own must not recover from it.
      const candidates = run.remaining.filter(({ behavior }) => fault === "exited" || !behavior.defect);
      const victim = random.pick(candidates.filter(({ state }) => fault === "exited" || state === "working"));
      victim?.suffer(fault, durationMs);
    }
    world.count(`${fault} under dister run`);
  }

  /** Lets a process of a trial be busy, or exit as planned. Neither may count against the trial. */
  #disturbHarmlessly(): void {
    const random = this.#random;
    const { run } = random.pick(this.#sites);
    const process = random.pick(run!.onTrial.filter((one) => one.isPassing && one.state === "working"));
    if (run!.state !== "running" || process === undefined || process.isRetired || process.behavior.defect) return;
    if (random.chance(0.5)) process.finish();
    else process.suffer("hanging", BUSY_MS);
    this.#world.count("harmless disturbances");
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

  #kill(roller: Application, what: string): void {
    if (roller.isClosing) return;
    this.#world.log(`${roller.name} is killed during one of its ${what}`);
    this.#world.count(`killed ${what}`);
    roller.crash(this.#random.chance(0.5));
    this.#machines()
      .find(({ application }) => application === roller)
      ?.restart();
  }

  #hasCorrelatedFailure(runId: string, sinceMs: number): boolean {
    return this.#sites.some(({ run }) => {
      const troubled = run!.processes.filter((one) => one.runId !== runId && one.defectEndMs > 0);
      return (
        troubled.length >= UNSTABLE_COUNT || troubled.some(({ defectEndMs }) => defectEndMs > sinceMs - CORRELATION_MS)
      );
    });
  }

  #isCalmSince(sinceMs: number): boolean {
    if (this.#thief !== undefined && this.#thief.activeUntilMs >= sinceMs) return false;
    return this.#sites.every(
      ({ run, startedMs, orderedMs, fetchFailsUntilMs }) =>
        run?.state === "running" &&
        Math.max(startedMs!, orderedMs, fetchFailsUntilMs) < sinceMs &&
        run.hasClusterSince(sinceMs - REACHABLE_MS) &&
        run.processes.every(({ defectEndMs }) => defectEndMs < sinceMs),
    );
  }

  /** Called when an exclusive instance has stopped its healthy process. */
  #checkTurns(run: Run): void {
    const { type } = this.#sites.find((site) => site.run === run)!.options;
    const siblings = this.#sites.filter((site) => site.run !== run && site.options.type === type);
    const other = siblings.find((site) => site.run?.gapSinceMs !== undefined)?.run;
    if (other === undefined) return;
    const sinceMs = other.gapSinceMs! - REACHABLE_MS;
    if (!run.hasClusterSince(sinceMs) || !other.hasClusterSince(sinceMs)) return;
    const names = `${run.application.name} and ${other.application.name}`;
    this.#world.fail("exclusive-programs", `${names} have stopped their processes at the same time`);
  }
}

function nameOf({ options }: Pick<Site, "options">): string {
  return `${options.id}/${options.type}`;
}

/** Whether a process of a machine has come up although its current version is broken, or it has nothing better to run. */
function hasFallenBack({ run, options }: Site): boolean {
  const { head, worked, counts } = run!.localState;
  const saved = worked[0]?.version;
  if (isSound(head?.current) || !run!.hasFallback || !isSound(saved) || counts[options.type] === 0) return true;
  if ([saved, head?.current].some((version) => version?.settings.processes[options.type] === undefined)) return true;
  // A version whose check begins to fail is kept on purpose.
  const isUp = run!.remaining.some(
    ({ hasPassed, state, isRetired }) => hasPassed && !isRetired && (state === "working" || state === "failing"),
  );
  return run!.state === "running" && isUp;
}
