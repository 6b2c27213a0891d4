import type { ProcessSettings, Settings } from "@dister/deploy/internal/browser";
import type { Protocol } from "@dister/deploy/internal/instance";
import type { Random } from "../simulation/random.ts";
import { type Behavior, commandOf, DEFECTS, TIMING } from "./process.ts";

/** A defect that shows within this time must fail a rollout. */
export const EARLY_MS = 1_000;
const SOAK_MS = EARLY_MS + TIMING.checkIntervalMs + TIMING.checkTimeoutMs + 500;

/** What is wrong with a release. */
export type Flaw = "defect" | Behavior["harm"];

/** Makes the releases of one application. Each has its own command, and may change the other settings too. */
export class Releases {
  /** The protocol of the process type `web`. */
  readonly protocol: Protocol;
  /** Whether the machines also run the process type `mailer`. Some releases lack it. */
  readonly hasMailer: boolean;
  readonly #random: Random;
  readonly #exclusiveShare: number;
  readonly #changeShare: number;
  /** Whether no release has a slow fetch or a slow start. */
  readonly #isQuick: boolean;
  readonly #releaseCommand: Pick<Settings, "releaseCommand">;
  #web: Partial<ProcessSettings>;
  #count = 0;

  /** With `hasBakes`, nearly every release has canaries, and therefore a bake. */
  constructor(random: Random, { hasBakes, hasJobs }: Record<"hasBakes" | "hasJobs", boolean>) {
    this.#releaseCommand = hasJobs ? { releaseCommand: "migrate" } : {};
    this.#random = random;
    this.#isQuick = hasBakes;
    this.protocol = hasBakes ? "http" : random.pick(["http", "http", "http", "tcp", "none"] as const);
    this.hasMailer = random.chance(0.3);
    this.#exclusiveShare = hasBakes ? 0 : random.pick([0, 0, 0.4, 1]);
    this.#changeShare = random.pick([0, 0.5]);
    this.#web = this.#chooseProcesses();
  }

  next(flaw: Flaw): { readonly release: string; readonly settings: Settings } {
    const random = this.#random;
    if (random.chance(this.#changeShare)) this.#web = this.#chooseProcesses();
    const shared = {
      command: commandOf(this.#chooseBehavior(flaw)),
      checkInterval: TIMING.checkIntervalMs,
      checkTimeout: TIMING.checkTimeoutMs,
      startTimeout: TIMING.startTimeoutMs,
      hangTimeout: TIMING.hangTimeoutMs,
      drainTimeout: TIMING.drainTimeoutMs,
      stopTimeout: random.pick([2_000, 2_000, 7_000]),
    };
    const processes: Record<string, ProcessSettings> = { web: { ...shared, ...this.#web, protocol: this.protocol } };
    if (this.hasMailer && random.chance(0.8)) processes["mailer"] = { ...shared, protocol: "none" };
    const rollout = { soak: SOAK_MS, responseTimeout: 15_000, stageTimeout: 40_000, fetchTimeout: 40_000 };
    const bake = random.pick([
      undefined,
      undefined,
      undefined,
      undefined,
      undefined,
      "rollback",
      "warn",
      "off",
    ] as const);
    const settings = { cwd: "/srv/$RELEASE", fetch: "fetch", notify: "notify", ...rollout, bake, processes };
    return { release: `r${++this.#count}`, settings: { ...settings, ...this.#releaseCommand } };
  }

  #chooseProcesses(): Partial<ProcessSettings> {
    const random = this.#random;
    if (random.chance(this.#exclusiveShare)) return this.protocol === "none" ? { maxSurge: 0 } : { port: 8_000 };
    return { count: 1 + random.below(4), maxSurge: random.pick([undefined, undefined, 1, 3]) };
  }

  #chooseBehavior(flaw: Flaw): Behavior {
    const random = this.#random;
    const hasFetch = flaw === "fetch" || random.chance(0.3);
    const sound = {
      startMs: random.pick(this.#isQuick ? [100, 100, 1_000] : [100, 100, 1_000, 5_000]),
      ignoresStop: random.chance(this.#isQuick ? 0.05 : 0.2),
      fetchMs: hasFetch ? random.pick(this.#isQuick ? [500] : [500, 5_000, 30_000]) : undefined,
    };
    if (flaw !== "defect") return { ...sound, harm: flaw };
    const worksMs = random.chance(0.5) ? random.pick([200, EARLY_MS, 6_000]) : undefined;
    return { ...sound, defect: random.pick(DEFECTS), worksMs };
  }
}
