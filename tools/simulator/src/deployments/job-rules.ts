import type { Plan } from "@dister/deploy";
import type { Application } from "../applications/application.ts";
import type { World } from "../applications/world.ts";

/** One run of a release command. */
interface Job {
  readonly runId: string;
  readonly owner: Application;
  readonly startedMs: number;
  readonly historyCount: number;
  hasEnded: boolean;
}

/** The rules for release commands. They see only what the machines start, and what the operators decide. */
export class JobRules {
  readonly #world: World;
  readonly #jobs: Job[] = [];
  /** The releases whose command has succeeded, or that a person has chosen to run without it. */
  readonly #released = new Set<string | undefined>();
  /** When each command with `rerun` or `skip` has ended; infinite while it runs. */
  readonly #decisions: { endMs: number }[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  get isAnyRunning(): boolean {
    return this.#jobs.some(isRunning);
  }

  /** Returns a function that notes the end of the command. */
  noteStart(owner: Application, runId: string, release: string | undefined): (hasSucceeded: boolean) => void {
    const world = this.#world;
    const historyCount = world.cluster.histories.length;
    if (this.#jobs.some((job) => job.runId === runId))
      world.fail("single-release-commands", `${owner.name} runs the release command of ${release} again`);
    // A backup can lack the record of a running command, and a person can be wrong that none runs.
    const isExcused = (job: Job): boolean =>
      job.historyCount !== historyCount || this.#decisions.some(({ endMs }) => endMs >= job.startedMs);
    const other = this.#jobs.find((job) => isRunning(job) && !isExcused(job));
    if (other !== undefined)
      world.fail("single-release-commands", `${owner.name} and ${other.owner.name} run release commands at once`);
    const job = { runId, owner, startedMs: world.nowMs, historyCount, hasEnded: false };
    this.#jobs.push(job);
    return (hasSucceeded) => {
      job.hasEnded = true;
      if (hasSucceeded) this.#released.add(release);
      world.count(`release commands that ${hasSucceeded ? "succeeded" : "failed"}`);
    };
  }

  /** Notes that a person decides about an unknown outcome. Returns a function that notes the end of that command. */
  noteDecision(): () => void {
    const decision = { endMs: Number.POSITIVE_INFINITY };
    this.#decisions.push(decision);
    this.#world.count("decisions about a release command");
    return () => (decision.endMs = this.#world.nowMs);
  }

  /** Notes a version that is to run without a release command, after a rollback or with `skip`. */
  exempt({ release }: Pick<Plan["version"], "release">): void {
    this.#released.add(release);
  }

  checkProcess(name: string, release: string | undefined): void {
    if (!this.#released.has(release))
      this.#world.fail("released-code", `${name} starts ${release} before its release command has succeeded`);
  }

  checkStop(owner: Application): void {
    if (this.#jobs.some((job) => job.owner === owner && isRunning(job)))
      this.#world.fail("no-process-left", `${owner.name} ends while its release command runs`);
  }
}

function isRunning({ hasEnded, owner }: Job): boolean {
  return !hasEnded && owner.host.isAlive;
}
