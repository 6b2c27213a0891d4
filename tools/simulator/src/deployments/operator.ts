import { type DeployOptions, type DeployResult, deploy, type Plan, RolloutError, restart } from "@dister/deploy";
import {
  accept,
  type Destination,
  differencesOf,
  purge,
  type RollbackPlan,
  readApplication,
  reconcile,
  rollback,
  type Settings,
  scale,
  type Version,
} from "@dister/deploy/internal/browser";
import { sealedText } from "@dister/model/environment";
import { isDisterError } from "@dister/types";
import type { Application } from "../applications/application.ts";
import { textOf, type World } from "../applications/world.ts";
import type { Random } from "../simulation/random.ts";
import { behaviorOfVersion, isSound, type Ledger } from "./ledger.ts";
import { JOB_FAILURE, SERVICE } from "./process.ts";
import { EARLY_MS, type Flaw, Releases } from "./releases.ts";

/** A rollout must succeed if there was no fault since this long before its start. */
const CALM_MS = 3_000;
/** How long an operator who repairs the application waits for the machines. */
const REPAIR_WAIT_MS = 5_000;

/** So many failed requests of a canary raise an anomaly, even if the old version has no baseline. */
const TELLING_REQUESTS = 10;

/** What the operator's checks need to know about the machines. */
export interface Surroundings {
  /** Whether the run is about bakes. */
  readonly hasBakes: boolean;
  /** Whether no instance has had a fault since a time. */
  isCalmSince(sinceMs: number): boolean;
  /** Whether a process of another version has had trouble that is correlated with the failures of a trial which began at a time. */
  hasCorrelatedFailure(runId: string, sinceMs: number): boolean;
}

type Outcome<T> = { readonly value: T } | { readonly error: unknown };

/** Runs the operations of `@dister/deploy`, and checks their results. */
export class Operator {
  readonly releases: Releases;
  readonly #world: World;
  readonly #ledger: Ledger;
  readonly #random: Random;
  readonly #brokenShare: number;
  readonly #surroundings: Surroundings;
  readonly #commands = new Set<{ readonly what: string; readonly application: Application }>();
  #reconcileCount = 0;
  #passwordCount = 0;

  constructor(world: World, ledger: Ledger, surroundings: Surroundings) {
    this.#surroundings = surroundings;
    this.#world = world;
    this.#ledger = ledger;
    this.#random = world.simulation.random("operator");
    this.releases = new Releases(this.#random, { ...surroundings, hasJobs: ledger.jobs !== undefined });
    this.#brokenShare = this.#random.pick(surroundings.hasBakes ? [0, 0.1] : [0, 0.3, 0.6]);
  }

  /** The commands that are running. */
  get commands(): { readonly what: string; readonly application: Application }[] {
    return [...this.#commands].filter(({ application }) => application.host.isAlive);
  }

  /** The application that runs a rollout now. */
  get roller(): Application | undefined {
    return this.commands.find(({ what }) => what.endsWith("rollouts"))?.application;
  }

  /** Stores a release without trying it. */
  async force(application: Application, mayBeBroken: boolean): Promise<void> {
    const isBroken = mayBeBroken && this.#random.chance(this.#brokenShare);
    const change = { service: SERVICE, ...this.releases.next(isBroken ? "defect" : undefined) };
    const options = { ...partsOf(application), force: true, signal: briefSignal(application) };
    this.#world.log(`${application.name} forces ${JSON.stringify(change)}`);
    const what = isBroken ? "forced deploys of broken releases" : "forced deploys";
    await this.#run(
      application,
      what,
      this.#deciding(options, (given) => deploy(application.client, change, given)),
    );
  }

  /** Deploys a good release with the default stages. */
  async deployGood(application: Application): Promise<void> {
    const change = { service: SERVICE, ...this.releases.next(undefined) };
    this.#world.log(`${application.name} rolls out ${JSON.stringify(change)}`);
    const outcome = await this.#run(
      application,
      "good rollouts",
      deploy(application.client, change, partsOf(application)),
    );
    // A command that reaches no node when it starts takes the address for wrong, and changes nothing.
    if ("error" in outcome && isDisterError(outcome.error, "DISTER_ERR_PEER_UNREACHABLE"))
      this.#world.count("good rollouts that found no node");
  }

  /** Rolls out a release or a variable, or restarts the application. */
  async rollOut(application: Application): Promise<void> {
    const random = this.#random;
    const { client, name } = application;
    const { hasBakes } = this.#surroundings;
    const kind = random.chance(hasBakes ? 0.85 : 0.67) ? "release" : random.pick(["variable", "restart"] as const);
    const flaw = kind === "release" ? this.#chooseFlaw() : undefined;
    const variables = kind !== "release" || random.chance(0.4) ? this.#nextVariables() : undefined;
    const next = kind === "release" ? this.releases.next(flaw) : undefined;
    const failsAtTheEnd = random.chance(hasBakes ? 0.05 : 0.25);
    const rolloutSettings = this.#chooseRollout(flaw);
    const change = { ...next, settings: next && { ...next.settings, ...rolloutSettings }, variables };
    const startMs = this.#world.nowMs;
    const isUndisturbed = application.undisturbed();
    let isGood = false;
    let hasSwitched = false;
    const options: DeployOptions = {
      ...partsOf(application),
      verify: failsAtTheEnd ? () => !hasSwitched : undefined,
      signal: random.chance(hasBakes ? 0.03 : 0.15) ? application.signal() : undefined,
      onPlan: ({ version, before }) => (isGood = isSound(version) && isSound(before)),
      onProgress: ({ rollout }) => (hasSwitched = rollout.stages.some((one) => one.step === "switch" && one.instances)),
    };
    this.#world.log(`${name} rolls out a ${kind}: ${JSON.stringify(change)}`);
    const running = this.#deciding(options, (given) =>
      kind === "restart" ? restart(client, SERVICE, given) : deploy(client, { service: SERVICE, ...change }, given),
    );
    const outcome = await this.#run(application, kind === "restart" ? "restarting rollouts" : "rollouts", running);
    if ("value" in outcome) return this.#checkStored(outcome.value, flaw, startMs);
    if (!(outcome.error instanceof RolloutError) || outcome.error.rollout.status === "aborted") return;
    if (outcome.error.rollout.failure?.reason === `the release command ${JOB_FAILURE}`) return;
    if (isGood && !failsAtTheEnd && isUndisturbed() && this.#surroundings.isCalmSince(startMs - CALM_MS))
      this.#world.fail("good-rollouts", `without any fault, ${outcome.error.message}`);
  }

  /** Rolls back, and often does so again at once, as people do in an incident. */
  async rollBack(application: Application): Promise<void> {
    const destination = this.chooseDestination();
    const isBare = (destination.release ?? destination.to) === undefined;
    const { histories } = this.#world.cluster;
    const historyCount = histories.length;
    const attempt = async (what: string, mustStay: Version | undefined): Promise<RollbackPlan | undefined> => {
      let stored: RollbackPlan | undefined;
      const onStored = (plan: RollbackPlan): void => {
        stored = plan;
        if (plan.aborts !== undefined) this.#world.count("rollbacks during a deploy");
        if (isBare && plan.version && plan.before.number === mustStay?.number && histories.length === historyCount)
          this.#world.fail(
            "repeated-rollbacks",
            `a rollback undoes #${mustStay.number}, although the last change was rolled back`,
          );
      };
      const options = { ...partsOf(application), ...destination, onStored, wait: this.#random.chance(0.5) };
      this.#world.log(`${application.name} rolls back ${JSON.stringify(destination)}`);
      await this.#run(application, what, rollback(application.client, SERVICE, options));
      return stored;
    };
    const what = isBare ? "bare rollbacks" : `rollbacks to a ${destination.to === undefined ? "release" : "number"}`;
    const first = await attempt(what, this.#ledger.attemptedAfter);
    if (isBare && first !== undefined && this.#random.chance(0.6))
      await attempt("repeated rollbacks", first.version ?? first.before);
  }

  chooseDestination(): Destination {
    const random = this.#random;
    const number = 1 + random.below(this.#ledger.head?.current.number ?? 1);
    return random.pick([{}, {}, { to: number }, { release: `r${number}` }]);
  }

  async scale(application: Application): Promise<void> {
    const random = this.#random;
    const isMailer = this.releases.hasMailer && random.chance(0.5);
    const counts = isMailer ? { mailer: random.below(3) } : { web: random.pick([1, 2, 3, 5, undefined]) };
    this.#world.log(`${application.name} scales ${JSON.stringify(counts)}`);
    await this.#run(application, "scalings", scale(application.client, SERVICE, counts, partsOf(application)));
  }

  async accept(application: Application): Promise<void> {
    this.#world.log(`${application.name} accepts`);
    await this.#run(application, "acceptances", accept(application.client, SERVICE, partsOf(application)));
  }

  async purge(application: Application): Promise<void> {
    await this.#run(application, "purges", purge(application.client, SERVICE, partsOf(application)));
  }

  /** Decides drift between the machines and the cluster. Returns false if there is none. */
  async reconcile(application: Application): Promise<boolean> {
    const { client, name } = application;
    const read = await this.#run(application, "looks at the differences", readApplication(client, SERVICE));
    if ("error" in read) return true;
    const { summary, machines } = differencesOf(read.value);
    if (summary === undefined) return false;
    const decision = this.#random.pick(["cluster" as const, ...machines.map(({ name: machine }) => ({ machine }))]);
    const options = { ...partsOf(application), signal: briefSignal(application) };
    this.#world.log(`${name} decides for ${JSON.stringify(decision)}, because ${summary}`);
    this.#reconcileCount++;
    this.#ledger.decidedMs = Number.POSITIVE_INFINITY;
    const outcome = await this.#run(application, "decisions", reconcile(client, SERVICE, decision, options));
    // A write with an unknown outcome can still be applied.
    if ("error" in outcome && isDisterError(outcome.error) && outcome.error.effect === "unknown") return true;
    if (--this.#reconcileCount === 0) this.#ledger.decidedMs = this.#world.nowMs;
    return true;
  }

  /** Makes a change, and repeats it with a decision if it is refused for the unknown outcome of a release command that has ended. */
  #deciding(options: DeployOptions, change: (options: DeployOptions) => Promise<DeployResult>): Promise<DeployResult> {
    const { jobs } = this.#ledger;
    if (jobs === undefined) return change(options);
    return change(options).catch((error: Error) => {
      if (!error.message.includes("--rerun-release-command") || jobs.isAnyRunning) throw error;
      const releaseCommand = this.#random.pick(["rerun", "skip"] as const);
      const onPlan = (plan: Plan): void => {
        if (releaseCommand === "skip") jobs.exempt(plan.version);
        options.onPlan?.(plan);
      };
      return change({ ...options, releaseCommand, onPlan }).finally(jobs.noteDecision());
    });
  }

  /** The machines never open the sealed value, so it needs no key. */
  #nextVariables(): Record<string, string> {
    const value = `${++this.#passwordCount}`;
    return this.#random.chance(0.25)
      ? { SECRET: sealedText({ keyId: "00000000", ciphertext: value }) }
      : { PASSWORD: value };
  }

  /** Returns the settings with which a release is tried. They stay for later changes of variables, and for restarts. */
  #chooseRollout(flaw: Flaw): Partial<Settings> {
    const random = this.#random;
    const { hasBakes } = this.#surroundings;
    const stages = hasBakes && random.chance(0.7) ? ["100%"] : random.pick([["1", "100%"], ["100%"], undefined]);
    // Without requests, a change passes with a warning.
    if (flaw === "requests") return { stages, minRequests: TELLING_REQUESTS };
    return { stages, strategy: hasBakes || random.chance(0.7) ? undefined : "rolling" };
  }

  #chooseFlaw(): Flaw {
    const random = this.#random;
    if (this.#surroundings.hasBakes && random.chance(isSound(this.#ledger.head?.current) ? 0.8 : 0.1))
      return "checkout";
    if (random.chance(this.#brokenShare)) return "defect";
    return random.chance(0.3) ? random.pick(["requests", "requests", "fetch"] as const) : undefined;
  }

  #checkStored({ status, plan, rollout }: DeployResult, flaw: Flaw, startMs: number): void {
    if (status !== "done" || flaw === undefined || flaw === "checkout") return;
    const { version, before, stages, replacements } = plan;
    const { worksMs = 0 } = behaviorOfVersion(version);
    // If only an instance without processes takes part, nothing can show a flaw.
    const hasRun = this.#ledger.started.has(version.runId);
    // Failures of the old version can hide those of a canary.
    const isOldSound = isSound(before) && !rollout?.traffic?.old.errors;
    // Requests are judged only over HTTP, and with the strategy canary only if an instance is healthy enough to run a canary.
    const hasCanaries = stages.some(({ step }) => step === "compare");
    const isJudged = this.releases.protocol === "http" && (hasCanaries || replacements["web"] !== "canary");
    const isShown =
      worksMs <= EARLY_MS && !(worksMs > 0 && this.#surroundings.hasCorrelatedFailure(version.runId, startMs));
    if (hasRun && { defect: isShown, fetch: true, requests: isJudged && isOldSound }[flaw])
      this.#world.fail("broken-rollouts", `a rollout has stored ${JSON.stringify(version)}`);
  }

  /** Awaits an operation. Its own timers keep a real program alive, so `Application.await` does not apply. */
  async #run<T>(application: Application, what: string, running: Promise<T>): Promise<Outcome<T>> {
    const world = this.#world;
    const command = { what, application };
    this.#commands.add(command);
    try {
      const value = await running;
      world.count(`completed ${what}`);
      world.count("results");
      return { value };
    } catch (error) {
      if (!isDisterError(error) && (error as Error).name !== "AbortError") throw error;
      world.log(`${application.name} fails in ${what}: ${textOf(error)}`);
      world.count(`failed ${what}`);
      return { error };
    } finally {
      this.#commands.delete(command);
    }
  }
}

function partsOf({ host, random, name }: Application) {
  return { clock: host.clock, rng: random, author: name };
}

function briefSignal({ host }: Application): AbortSignal {
  const controller = new AbortController();
  host.clock.setTimer(REPAIR_WAIT_MS, () => controller.abort());
  return controller.signal;
}
