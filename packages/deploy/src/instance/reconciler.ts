// Decides what one `dister run` should run, from its local state, the cluster's head, and the orders of `dister rollback --local`.

import type { Client, KvRecord } from "@dister/client";
import { deployKeys } from "@dister/model/deploys";
import { backoffMs } from "@dister/model/scheduling";
import type { DesiredState, Judging, Launcher, ProcessSpec } from "@dister/supervisor";
import type { Clock, Rng, Timer } from "@dister/types";
import { sleep } from "@dister/types/internal/timers";
import { NO_ANALYSIS } from "../judge/analysis.ts";
import {
  type Application,
  type DeployState,
  deployStateOf,
  hasCurrentFailed,
  readApplication,
  releaseJobOf,
  unstoppedInstances,
} from "../records/application.ts";
import { bakeTargetOf, OLD_PAGES_MS } from "../records/bake.ts";
import { driftText } from "../records/problems.ts";
import type { Trial } from "../records/rollout.ts";
import { isSameSource, NO_VERSION, scaledCount, type Version, versionText } from "../records/version.ts";
import { isOutage } from "../rollout/operation.ts";
import { bakeJudging, failedJudging, trialJudging } from "./judging.ts";
import { needsPin, pinned } from "./link-pin.ts";
import { afterFollowing, afterOrder, afterWorking, type LocalState, relationTo } from "./local-state.ts";
import { type Protocol, protocolOf, type Role, specOf } from "./process-spec.ts";
import { DONE, type StateKeeper } from "./state-keeper.ts";

/** The dependencies of the components that connect `dister run` to the cluster. */
export interface ClusterParts {
  readonly client: Client;
  readonly clock: Clock;
  readonly rng: Pick<Rng, "next">;
  readonly log: (line: string) => void;
}

export interface ReconcilerParts extends ClusterParts {
  /** Follows the links in a working directory. Default: there are none. */
  readonly links?: Pick<Launcher, "resolveDirectory">;
}

export interface ReconcilerOptions extends Role {
  readonly service: string;
  /** The id of the instance. */
  readonly id: string;
  /** A random id for this start of `dister run`. */
  readonly startId: string;
  /** What the instance's port speaks. */
  readonly protocol: Protocol;
  readonly signal: AbortSignal;
  /** Called whenever {@link Reconciler.wanted}, or anything else that is reported, may have changed. */
  readonly onChange: () => void;
  /** Called for an error that waiting does not cure, such as a refused token. The cluster is still asked again later. */
  readonly onRefusal: (error: Error) => void;
}

/** How long a start waits for the cluster before it uses the saved version, in milliseconds. A running node answers sooner. */
const START_MS = 500;
const ORDER_POLL_MS = 500;
/** The delays between the looks of a paused machine. Requests wait meanwhile. */
const STOP_POLL = { firstMs: 50, maxMs: 500 };
/** Milliseconds between two looks of a fresh machine that must not start yet. */
const FRESH_POLL_MS = 1_000;
/** Milliseconds between two attempts after a refusal. The token may be replaced, or get further rights. */
const REFUSED_RETRY_MS = 30_000;

/**
 * Follows the head of an application. A machine with a local state starts from it, and changes it only as `relationTo` allows. A
 * *fresh* machine has none, and starts nothing until it has seen that no other machine has drifted from the cluster.
 *
 * A head of another generation *pauses* the machine: it stops its processes, and starts none until all instances have done the same
 * and the release command has succeeded. The pause is saved, so it outlasts a reboot.
 */
export class Reconciler {
  readonly #parts: ReconcilerParts;
  readonly #keeper: StateKeeper;
  readonly #options: ReconcilerOptions;
  /** The versions that were proposed, by their `runId`, as long as the supervisor may still name them. */
  readonly #specs = new Map<string, { readonly version: Version; readonly spec: ProcessSpec }>();
  /** The `runId` of the version that did not work when `dister run` last ended. */
  readonly #failedBefore: string | undefined;
  #now: DeployState | undefined;
  /** During a pause: the index of the head for which this machine has seen that no old code runs, and whether it is looking. */
  #stoppedAt: number | undefined;
  #isAwaitingStop = false;
  /** False until the first order has been looked for, and the cluster has answered or has had its time. */
  #hasStarted = false;
  #isFresh: boolean;
  #isCutOff = false;
  /** Present while the bake has been written recently. Without a judge, old processes and cookies must not stay for ever. */
  #bakeTimer: Timer | undefined;

  constructor(parts: ReconcilerParts, keeper: StateKeeper, options: ReconcilerOptions) {
    const { head, worked } = keeper.localState;
    const { runId, result = DONE } = keeper.state.outcome ?? {};
    this.#failedBefore = result === DONE ? undefined : runId;
    this.#parts = parts;
    this.#keeper = keeper;
    this.#options = options;
    this.#isFresh = head === undefined && worked.length === 0;
    options.signal.addEventListener("abort", () => this.#bakeTimer?.cancel());
    void this.#run();
  }

  get isFresh(): boolean {
    return this.#isFresh;
  }

  /** The version that this machine takes for current. */
  get current(): Version {
    return this.#keeper.localState.head?.current ?? NO_VERSION;
  }

  /** The version that has worked last, for a supervisor to fall back on. */
  get saved(): ProcessSpec | undefined {
    const [last] = this.#keeper.localState.worked;
    const isUsable = last && !last.version.isPurged && this.#fits(last.version);
    return isUsable ? this.#specFor(last.version) : undefined;
  }

  /** Undefined while nothing may start. */
  get wanted(): DesiredState | undefined {
    if (!this.#hasStarted || this.#isFresh) return undefined;
    const { type, overrides } = this.#options;
    const { counts, isPaused } = this.#keeper.localState;
    // Without a version, a command on the command line would run, before the release command has prepared anything for it.
    const isWaiting = this.current === NO_VERSION && this.#now?.isHeld === true;
    const hasJobFailed = this.#now?.isHeld && this.#now.jobRecord?.status === "failed";
    const stored = {
      stored: isWaiting ? { ...specOf(NO_VERSION, { type, overrides: {} }), id: "held" } : this.#specFor(this.current),
      ...(isPaused && { pause: hasJobFailed ? ("refuse" as const) : ("hold" as const) }),
      count: overrides.count ?? scaledCount(counts, type),
      ...(this.current.runId === this.#failedBefore && { hasFailedBefore: true }),
    };
    const { trial } = this;
    return { ...stored, ...(trial === undefined ? this.#onBake : this.#onTrial(trial)) };
  }

  #onTrial(trial: Trial): Pick<DesiredState, "trial" | "step" | "judging"> {
    const { type, startId } = this.#options;
    const { rolledBack } = this.#keeper.localState;
    const { version, steps } = trial;
    const spec = this.#specFor(version);
    const otherProtocol =
      trial.isForced || this.#fits(version)
        ? undefined
        : "it changes the protocol, which only a deploy with --force can do";
    const problem =
      version.runId === rolledBack ? "it was rolled back on that machine" : (otherProtocol ?? spec.problem);
    const asked = version.runId === this.current.runId ? "switch" : steps[startId]!;
    // Without the cluster, nobody can judge or stop a canary. An instance that has switched keeps the version.
    const step = this.#isCutOff && asked !== "switch" ? "fetch" : asked;
    const judging = this.#options.protocol === "http" ? trialJudging(trial, step, type) : undefined;
    const { head, bake } = this.#now!;
    const isReleaseBaking = bake !== undefined && isSameSource(version, head!.current);
    const keepsBaseline = isReleaseBaking || hasCurrentFailed(this.#now!);
    return {
      trial: { ...spec, problem },
      step,
      judging: judging && this.#reachable({ ...judging, keepsBaseline }),
    };
  }

  /** What the cluster has last said. */
  get now(): DeployState | undefined {
    return this.#now;
  }

  /** Returns how this machine would run a version of the cluster, or undefined if it must run none of its code at present. */
  runnable(version: Version): ProcessSpec | undefined {
    const isKnown =
      !this.#isFresh && this.followed !== undefined && version.runId !== this.#keeper.localState.rolledBack;
    const { linkPin } = this.#keeper.localState;
    const spec = isKnown && !this.#mayOldCodeRun ? pinned(specOf(version, this.#options), linkPin) : undefined;
    return spec?.problem === undefined && spec?.program.command.length ? spec : undefined;
  }

  /** What the cluster says, if this machine follows it. */
  get followed(): DeployState | undefined {
    return this.#now && relationTo(this.#keeper.localState, this.#now) === "follow" ? this.#now : undefined;
  }

  get #onBake(): Pick<DesiredState, "judging" | "former"> {
    const { head, bake, alert } = this.followed ?? {};
    if (this.#options.protocol !== "http") return {};
    if (hasCurrentFailed({ head, alert })) return { judging: failedJudging(this.current.runId) };
    if (bake === undefined || head!.bake!.uncompared?.includes(this.#options.type)) return {};
    const { formerId } = head!.bake!;
    const progress = this.#bakeTimer === undefined ? { ...bake, formerUntilMs: 0, analysis: NO_ANALYSIS } : bake;
    const { judging, need } = bakeJudging(head!.bake!, progress, this.#options.type);
    const known = [bakeTargetOf(head!), ...this.#keeper.localState.worked.map(({ version }) => version)];
    const version = need && known.find((one) => one?.runId === formerId && this.#fits(one));
    const former = version && { spec: this.#specFor(version), isStarted: need === "comparison" && !this.#isCutOff };
    return { judging: this.#reachable(judging), former };
  }

  /** Without the cluster, nobody would read the result of a comparison. */
  #reachable(judging: Judging): Judging {
    return this.#isCutOff ? { ...judging, anomalies: [] } : judging;
  }

  /** The trial, if it has chosen this instance. */
  get trial(): DeployState["trial"] {
    const { trial } = this.followed ?? {};
    return trial !== undefined && Object.hasOwn(trial.steps, this.#options.startId) ? trial : undefined;
  }

  /** The protocol that the instance must be opened with instead, if its own does not fit. */
  get otherProtocol(): Protocol | undefined {
    const { trial } = this;
    const needed = protocolOf(this.current, this.#options) ?? (trial && protocolOf(trial.version, this.#options));
    return needed === this.#options.protocol ? undefined : needed;
  }

  /** The `modifyIndex` of the last head that this machine has considered. */
  get headIndex(): number | undefined {
    return this.#now && relationTo(this.#keeper.localState, this.#now) !== "stale" ? this.#now.headIndex : undefined;
  }

  /** Says how this machine has drifted from the cluster, or returns undefined. */
  get drift(): string | undefined {
    const now = this.#now;
    if (now === undefined || relationTo(this.#keeper.localState, now) !== "drift") return undefined;
    const cluster =
      now.head === undefined
        ? "has no version"
        : `${now.isRestored ? "was restored to" : "has"} ${versionText(now.head.current)}`;
    return `keeps ${versionText(this.current)}, but the cluster ${cluster}`;
  }

  set isCutOff(isCutOff: boolean) {
    if (isCutOff === this.#isCutOff) return;
    this.#isCutOff = isCutOff;
    this.#options.onChange();
  }

  /** Saves a version that has proved to work. */
  noteProven({ id, program, directory }: ProcessSpec): void {
    const version = this.current.runId === id ? this.current : this.#specs.get(id)?.version;
    if (version === undefined) return;
    this.#remember(afterWorking(this.#keeper.localState, { version, cwd: program.cwd, directory }));
  }

  /** Forgets the specs that are no longer in use, with their variables. */
  forgetExcept(ids: readonly (string | undefined)[]): void {
    for (const id of this.#specs.keys()) if (!ids.includes(id)) this.#specs.delete(id);
  }

  #fits(version: Version): boolean {
    return (protocolOf(version, this.#options) ?? this.#options.protocol) === this.#options.protocol;
  }

  /** Keeps the object with the variables, because a launcher remembers by it which sealed values it has opened. */
  #specFor(version: Version): ProcessSpec {
    const { worked, linkPin } = this.#keeper.localState;
    const fresh = pinned(specOf(version, this.#options, worked), linkPin);
    const spec = { ...fresh, variables: (this.#specs.get(version.runId)?.spec ?? fresh).variables };
    this.#specs.set(version.runId, { version, spec });
    return spec;
  }

  #remember(localState: LocalState): void {
    this.#keeper.update({ localState });
  }

  async #run(): Promise<void> {
    const { clock } = this.#parts;
    const { signal } = this.#options;
    // An order goes first, so that a machine never starts the version that it was told to leave.
    let taken = await this.#takeOrder(undefined);
    void this.#watch();
    // With `recreate`, the saved code may be too old for the data, so a node that is still booting gets time to say so.
    const { strategy, startTimeoutMs } = specOf(this.current, this.#options).program;
    const startsAtMs = clock.nowMs() + (strategy === "recreate" ? startTimeoutMs : 0);
    for (await sleep(clock, START_MS, signal); !signal.aborted; await sleep(clock, ORDER_POLL_MS, signal)) {
      if (!this.#hasStarted && (clock.nowMs() >= startsAtMs || taken !== undefined)) this.#startAlone();
      taken = await this.#takeOrder(taken);
    }
  }

  #startAlone(): void {
    this.#parts.log(
      this.#isFresh
        ? "waiting for the cluster, because no version is saved on this machine"
        : "starting with the saved version",
    );
    this.#hasStarted = true;
    this.#options.onChange();
  }

  /** Applies a new order, and removes an order once its effect is saved. Returns the id of the last order that was applied. */
  async #takeOrder(taken: string | undefined): Promise<string | undefined> {
    const { disk } = this.#keeper;
    const order = await disk.readOrder();
    if (order === undefined || this.#options.signal.aborted) return taken;
    if (order.id !== taken) {
      this.#parts.log(`a local rollback asks for ${versionText(order.version)}`);
      this.#keeper.update({ localState: afterOrder(this.#keeper.localState, order), outcome: undefined });
      this.#options.onChange();
    } else if (this.#keeper.isSaved) await disk.removeOrder(order.id).catch(() => undefined);
    return order.id;
  }

  async #watch(): Promise<void> {
    const { client, clock, log } = this.#parts;
    const { service, signal } = this.#options;
    while (!signal.aborted) {
      try {
        for await (const { entries } of client.watchState({ prefix: deployKeys(service).now }, { signal })) {
          const recordAt = (key: string) => entries.get(key) as KvRecord | undefined;
          this.#see(deployStateOf(service, recordAt));
        }
      } catch (error) {
        if (signal.aborted) return;
        log(`cannot read the versions of ${service}: ${(error as Error).message}`);
        this.#options.onRefusal(error as Error);
      }
      await sleep(clock, REFUSED_RETRY_MS, signal);
    }
  }

  #see(now: DeployState): void {
    const isFirst = this.#now === undefined;
    if (now.bakeIndex !== this.#now?.bakeIndex || now.trialIndex !== this.#now.trialIndex) this.#restartBakeTimer(now);
    this.#now = now;
    this.#hasStarted = true;
    if (this.#isFresh && isFirst) void this.#awaitAgreement();
    const { localState } = this.#keeper;
    if (!this.#isFresh && relationTo(localState, now) === "follow") {
      const next = this.#withLinkPin(afterFollowing(localState, now));
      const isPauseOver = this.#stoppedAt === now.headIndex && !now.isHeld;
      this.#remember(isPauseOver ? { ...next, isPaused: undefined, isMigrating: undefined } : next);
    }
    if (this.#mayOldCodeRun && !this.#isAwaitingStop) void this.#awaitStop();
    this.#options.onChange();
  }

  /** Pins the directory of a new generation. The pin is saved together with the pause, so before any new code runs. */
  #withLinkPin(localState: LocalState): LocalState {
    const { links } = this.#parts;
    const { head, isPaused, worked, linkPin } = localState;
    if (links === undefined || head === undefined || !isPaused) return localState;
    const spec = pinned(specOf(head.current, this.#options, worked), linkPin);
    if (!needsPin(spec)) return localState;
    try {
      const directory = links.resolveDirectory(spec);
      return { ...localState, linkPin: { generation: spec.generation ?? 0, cwd: spec.program.cwd, directory } };
    } catch {
      // No code can run without a directory, and the start of a process reports the reason.
      return localState;
    }
  }

  get #mayOldCodeRun(): boolean {
    return this.#keeper.localState.isPaused === true && this.#stoppedAt !== this.#now?.headIndex;
  }

  /** Reads the reports until all instances, including this one, have stopped their old code. */
  async #awaitStop(): Promise<void> {
    const { client, clock, rng, log } = this.#parts;
    const { service, startId, signal } = this.#options;
    log(`${versionText(this.current)} starts when all old processes have stopped, and after any release command`);
    this.#isAwaitingStop = true;
    for (let count = 0; this.#mayOldCodeRun && !signal.aborted; count++) {
      await sleep(clock, backoffMs(count, rng, STOP_POLL), signal);
      const application = await readApplication(client, service, { signal }).catch(() => undefined);
      if (application === undefined || !hasOldCodeStopped(application, startId)) continue;
      this.#stoppedAt = application.headIndex;
      this.#see(this.#now!);
    }
    this.#isAwaitingStop = false;
  }

  #restartBakeTimer({ bake }: DeployState): void {
    this.#bakeTimer?.cancel();
    const expire = (): void => {
      this.#bakeTimer = undefined;
      this.#options.onChange();
    };
    this.#bakeTimer = bake && this.#parts.clock.setTimer(OLD_PAGES_MS, expire);
  }

  async #awaitAgreement(): Promise<void> {
    const { client, clock, log } = this.#parts;
    const { service, signal } = this.#options;
    for (let last: string | undefined; !signal.aborted; await sleep(clock, FRESH_POLL_MS, signal)) {
      const obstacle = await readApplication(client, service, { signal, consistency: "local" }).then(
        driftText,
        (error: Error) => {
          if (!isOutage(error) && !signal.aborted) this.#options.onRefusal(error);
          return `it cannot read the other instances: ${error.message}`;
        },
      );
      if (signal.aborted) return;
      if (obstacle === undefined) {
        this.#isFresh = false;
        return this.#see(this.#now!);
      }
      if (obstacle !== last) log(`starting nothing yet, because ${obstacle}`);
      last = obstacle;
    }
  }
}

/** The release command of another version counts as old code, because a rollback does not end it. */
function hasOldCodeStopped(application: Application, ownStartId: string): boolean {
  const { head, instances } = application;
  const job = releaseJobOf(application);
  if (head === undefined || (job?.status === "running" && job.runId !== head.current.runId)) return false;
  const isListed = instances.some(({ report }) => report?.startId === ownStartId);
  return isListed && unstoppedInstances(instances, head.current).length === 0;
}
