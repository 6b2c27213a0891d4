// Decides what one `dister run` should run, from its memory, the cluster's head, and the orders of `dister rollback --local`.

import type { Client, KvRecord } from "@dister/client";
import { deployKeys } from "@dister/model";
import type { Judging, Proposal, Wanted } from "@dister/supervisor";
import type { Clock, Rng, Timer } from "@dister/types/internal";
import { sleep } from "@dister/types/internal";
import { NO_INQUIRY } from "../judge/inquiry.ts";
import { type Now, nowOf, readApplication } from "../records/application.ts";
import { OLD_PAGES_MS } from "../records/probation.ts";
import { disagreementText } from "../records/problems.ts";
import { NO_VERSION, scaledCount, type Version, versionText } from "../records/version.ts";
import { isOutage } from "../rollout/operation.ts";
import { probationJudging, trialJudging } from "./judging.ts";
import { afterFollowing, afterOrder, afterWorking, type Memory, relationTo } from "./memory.ts";
import { type Protocol, proposalOf, protocolOf, type Role } from "./proposals.ts";
import { DONE, type StateKeeper } from "./state-keeper.ts";

/** The dependencies of the components that connect `dister run` to the cluster. */
export interface ClusterParts {
  readonly client: Client;
  readonly clock: Clock;
  readonly rng: Pick<Rng, "next">;
  readonly log: (line: string) => void;
}

export interface FollowerOptions extends Role {
  readonly service: string;
  /** A random id for this start of `dister run`. */
  readonly startId: string;
  /** What the instance's port speaks. */
  readonly protocol: Protocol;
  readonly signal: AbortSignal;
  /** Called whenever {@link Follower.wanted}, or anything else that is reported, may have changed. */
  readonly onChange: () => void;
  /** Called for an error that waiting does not cure, such as a refused token. The cluster is still asked again later. */
  readonly onRefusal: (error: Error) => void;
}

/** How long a start waits for the cluster before it uses the saved version, in milliseconds. A running node answers sooner. */
const START_MS = 500;
const ORDER_POLL_MS = 500;
/** Milliseconds between two looks of a fresh machine that must not start yet. */
const FRESH_POLL_MS = 1_000;
/** Milliseconds between two attempts after a refusal. The token may be replaced, or get further rights. */
const REFUSED_RETRY_MS = 30_000;

/**
 * Follows the head of an application. A machine with a memory starts from it, and changes it only as `relationTo` allows. A
 * *fresh* machine has none, and starts nothing until it has seen that no other machine disagrees with the cluster.
 */
export class Follower {
  readonly #parts: ClusterParts;
  readonly #keeper: StateKeeper;
  readonly #options: FollowerOptions;
  /** The versions that were proposed, by their `runId`, as long as the supervisor may still name them. */
  readonly #proposed = new Map<string, { readonly version: Version; readonly proposal: Proposal }>();
  /** The `runId` of the version that did not work when `dister run` last ended. */
  readonly #failedBefore: string | undefined;
  #now: Now | undefined;
  /** False until the first order has been looked for, and the cluster has answered or has had its time. */
  #hasStarted = false;
  #isFresh: boolean;
  #isCutOff = false;
  /** Present while the probation has been written recently. Without a judge, old processes and cookies must not stay for ever. */
  #probationTimer: Timer | undefined;

  constructor(parts: ClusterParts, keeper: StateKeeper, options: FollowerOptions) {
    const { head, worked } = keeper.memory;
    const { runId, result = DONE } = keeper.state.outcome ?? {};
    this.#failedBefore = result === DONE ? undefined : runId;
    this.#parts = parts;
    this.#keeper = keeper;
    this.#options = options;
    this.#isFresh = head === undefined && worked.length === 0;
    options.signal.addEventListener("abort", () => this.#probationTimer?.cancel());
    void this.#run();
  }

  get isFresh(): boolean {
    return this.#isFresh;
  }

  /** The version that this machine takes for current. */
  get current(): Version {
    return this.#keeper.memory.head?.current ?? NO_VERSION;
  }

  /** The version that has worked last, for a supervisor to fall back on. */
  get saved(): Proposal | undefined {
    const [last] = this.#keeper.memory.worked;
    const isUsable = last && !last.version.isPurged && this.#fits(last.version);
    return isUsable ? this.#propose(last.version) : undefined;
  }

  /** Undefined while nothing may start. */
  get wanted(): Wanted | undefined {
    if (!this.#hasStarted || this.#isFresh) return undefined;
    const { type, overrides, startId } = this.#options;
    const { counts, rejected } = this.#keeper.memory;
    // Without a version, a command on the command line would run, before the release command has prepared anything for it.
    const isWaiting = this.current === NO_VERSION && this.#now?.isHeld === true;
    const stored = {
      stored: isWaiting
        ? { ...proposalOf(NO_VERSION, { type, overrides: {} }), id: "held" }
        : this.#propose(this.current),
      count: overrides.count ?? scaledCount(counts, type),
      ...(this.current.runId === this.#failedBefore && { hasFailedBefore: true }),
    };
    const { trial } = this;
    if (trial === undefined) return { ...stored, ...this.#onProbation };
    const { version, steps } = trial;
    const proposal = this.#propose(version);
    const otherProtocol = this.#fits(version)
      ? undefined
      : "it changes the protocol, which only a deploy with --force can do";
    const problem =
      version.runId === rejected ? "it was rolled back on that machine" : (otherProtocol ?? proposal.problem);
    // Without the cluster, nobody can judge or stop a canary. An instance that has switched keeps the version.
    const step = this.#isCutOff && steps[startId] !== "switch" ? "fetch" : steps[startId]!;
    const judging = this.#options.protocol === "http" ? trialJudging(trial, step, type) : undefined;
    return { ...stored, trial: { ...proposal, problem }, step, judging: judging && this.#reachable(judging) };
  }

  /** What the cluster has last said. */
  get now(): Now | undefined {
    return this.#now;
  }

  /** Returns how this machine would run a version of the cluster, or undefined if it would run no process of it. */
  runnable(version: Version): Proposal | undefined {
    const isKnown = !this.#isFresh && this.followed !== undefined && version.runId !== this.#keeper.memory.rejected;
    const proposal = isKnown ? proposalOf(version, this.#options) : undefined;
    return proposal?.problem === undefined && proposal?.program.command.length ? proposal : undefined;
  }

  /** What the cluster says, if this machine follows it. */
  get followed(): Now | undefined {
    return this.#now && relationTo(this.#keeper.memory, this.#now) === "follow" ? this.#now : undefined;
  }

  get #onProbation(): Pick<Wanted, "judging" | "former"> {
    const { head, probation } = this.followed ?? {};
    if (probation === undefined || this.#options.protocol !== "http") return {};
    const { formerId } = head!.probation!;
    const progress =
      this.#probationTimer === undefined ? { ...probation, formerUntilMs: 0, inquiry: NO_INQUIRY } : probation;
    const { judging, need } = probationJudging(head!.probation!, progress, this.#options.type);
    const known = [head!.previous, ...this.#keeper.memory.worked.map(({ version }) => version)];
    const version = need && known.find((one) => one?.runId === formerId && this.#fits(one));
    const former = version && { proposal: this.#propose(version), isStarted: need === "comparison" && !this.#isCutOff };
    return { judging: this.#reachable(judging), former };
  }

  /** Without the cluster, nobody would read the result of a comparison. */
  #reachable(judging: Judging): Judging {
    return this.#isCutOff ? { ...judging, suspicions: [] } : judging;
  }

  /** The trial, if it has chosen this instance. */
  get trial(): Now["trial"] {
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
    return this.#now && relationTo(this.#keeper.memory, this.#now) !== "stale" ? this.#now.headIndex : undefined;
  }

  /** Says how this machine disagrees with the cluster, or returns undefined. */
  get disagreement(): string | undefined {
    const now = this.#now;
    if (now === undefined || relationTo(this.#keeper.memory, now) !== "disagree") return undefined;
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
  noteProven({ id, program, folder }: Proposal): void {
    const version = this.current.runId === id ? this.current : this.#proposed.get(id)?.version;
    if (version !== undefined) this.#remember(afterWorking(this.#keeper.memory, { version, cwd: program.cwd, folder }));
  }

  /** Forgets the proposals that are no longer in use, with their variables. */
  forgetExcept(ids: readonly (string | undefined)[]): void {
    for (const id of this.#proposed.keys()) if (!ids.includes(id)) this.#proposed.delete(id);
  }

  #fits(version: Version): boolean {
    return (protocolOf(version, this.#options) ?? this.#options.protocol) === this.#options.protocol;
  }

  /** Keeps the object with the variables, because a launcher remembers by it which sealed values it has opened. */
  #propose(version: Version): Proposal {
    const fresh = proposalOf(version, this.#options, this.#keeper.memory.worked);
    const proposal = { ...fresh, variables: (this.#proposed.get(version.runId)?.proposal ?? fresh).variables };
    this.#proposed.set(version.runId, { version, proposal });
    return proposal;
  }

  #remember(memory: Memory): void {
    this.#keeper.update({ memory });
  }

  async #run(): Promise<void> {
    const { clock, log } = this.#parts;
    const { signal } = this.#options;
    // An order goes first, so that a machine never starts the version that it was told to leave.
    let taken = await this.#takeOrder(undefined);
    void this.#watch();
    await sleep(clock, START_MS, signal);
    if (!this.#hasStarted && !signal.aborted) {
      log(
        this.#isFresh
          ? "waiting for the cluster, because no version is saved on this machine"
          : "starting with the saved version",
      );
      this.#hasStarted = true;
      this.#options.onChange();
    }
    for (; !signal.aborted; await sleep(clock, ORDER_POLL_MS, signal)) taken = await this.#takeOrder(taken);
  }

  /** Applies a new order, and removes an order once its effect is saved. Returns the id of the last order that was applied. */
  async #takeOrder(taken: string | undefined): Promise<string | undefined> {
    const { disk } = this.#keeper;
    const order = await disk.readOrder();
    if (order === undefined || this.#options.signal.aborted) return taken;
    if (order.id !== taken) {
      this.#parts.log(`a local rollback asks for ${versionText(order.version)}`);
      this.#keeper.update({ memory: afterOrder(this.#keeper.memory, order), outcome: undefined });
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
          this.#see(nowOf(service, recordAt));
        }
      } catch (error) {
        if (signal.aborted) return;
        log(`cannot read the versions of ${service}: ${(error as Error).message}`);
        this.#options.onRefusal(error as Error);
      }
      await sleep(clock, REFUSED_RETRY_MS, signal);
    }
  }

  #see(now: Now): void {
    const isFirst = this.#now === undefined;
    if (now.probationIndex !== this.#now?.probationIndex || now.trialIndex !== this.#now.trialIndex)
      this.#restartProbationTimer(now);
    this.#now = now;
    this.#hasStarted = true;
    if (this.#isFresh && isFirst) void this.#awaitAgreement();
    const { memory } = this.#keeper;
    // A version that is held is not saved, so that it cannot start without the cluster either.
    if (!this.#isFresh && relationTo(memory, now) === "follow")
      this.#remember(afterFollowing(memory, now.isHeld ? { ...now, head: memory.head } : now));
    this.#options.onChange();
  }

  #restartProbationTimer({ probation }: Now): void {
    this.#probationTimer?.cancel();
    const expire = (): void => {
      this.#probationTimer = undefined;
      this.#options.onChange();
    };
    this.#probationTimer = probation && this.#parts.clock.setTimer(OLD_PAGES_MS, expire);
  }

  async #awaitAgreement(): Promise<void> {
    const { client, clock, log } = this.#parts;
    const { service, signal } = this.#options;
    for (let last: string | undefined; !signal.aborted; await sleep(clock, FRESH_POLL_MS, signal)) {
      const obstacle = await readApplication(client, service, { signal, consistency: "local" }).then(
        disagreementText,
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
