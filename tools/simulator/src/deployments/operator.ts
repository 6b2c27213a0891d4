import type { RolloutChange } from "@dister/client";
import { parseTrial, restartKey, trialKey } from "@dister/model";
import type { SavedVersion } from "@dister/supervisor";
import { isDisterError } from "@dister/types";
import type { Application } from "../applications/application.ts";
import type { World } from "../applications/world.ts";
import type { Random } from "../simulation/random.ts";
import { DEFECTS, type Environment, TIMING } from "./process.ts";

export const SERVICE = "shop";
const [ENV_KEY, RESTART_KEY] = [`${SERVICE}/env`, restartKey(SERVICE)];
const MALFORMED = "this is no variable";
/** A defect that shows within this time must fail a rollout. */
const EARLY_MS = 1_000;
/** A rollout must succeed if there was no fault since this long before its start. */
const CALM_MS = 3_000;
const SOAK_MS = EARLY_MS + TIMING.checkIntervalMs + TIMING.checkTimeoutMs + 500;

/** Changes the environment and the code of the service, by rollouts and plain writes, and remembers what the cluster has stored. */
export class Operator {
  /** Whether this seed has `service restart`. */
  readonly hasRestarts: boolean;
  /** The link `current` on all machines. Each release has a higher number than the last. */
  folder = "1";
  readonly #world: World;
  readonly #random: Random;
  readonly #brokenShare: number;
  /** The values of the environment that have been tried or written, by their text. */
  readonly #environments = new Map<string, Environment>();
  /** The release that each restart is for, by the id of its rollout. */
  readonly #releases = new Map<string, number>();
  readonly #storedNumbers = new Set<string | undefined>([undefined]);
  readonly #storedRestarts = new Set<string | undefined>([undefined]);
  /** The values that a rollout has tried, by `NUMBER`. */
  readonly #triedNumbers = new Set<string | undefined>();
  /** When the trial of each value was deleted, by `NUMBER`. The value on trial has no entry. */
  readonly #trialEndsMs = new Map<string | undefined, number>();
  #trialNumber: string | undefined;
  readonly #isCalmSince: (sinceMs: number) => boolean;
  /** The application that runs a rollout. */
  #roller: Application | undefined;

  /** @param isCalmSince - returns whether no instance has had a fault since a time. */
  constructor(world: World, isCalmSince: (sinceMs: number) => boolean) {
    this.#isCalmSince = isCalmSince;
    this.#world = world;
    this.#random = world.simulation.random("operator");
    this.hasRestarts = this.#random.chance(0.4);
    this.#brokenShare = this.#random.pick([0, 0.3, 0.6]);
    world.cluster.listeners.add((event) => {
      if (event.type === "kv" && event.key === trialKey(ENV_KEY)) this.#noteTrial(event.record?.value);
      if (event.type !== "kv" || event.record === null) return;
      if (event.key === RESTART_KEY) this.#storedRestarts.add(event.record.value);
      if (event.key === ENV_KEY) this.#storedNumbers.add(this.#environments.get(event.record.value)?.NUMBER);
    });
  }

  /** The application that runs a rollout now. */
  get roller(): Application | undefined {
    return this.#roller?.host.isAlive ? this.#roller : undefined;
  }

  /** What the cluster stores now. `release` is the oldest one that the last restart allows. */
  get stored(): { readonly variables: Partial<Environment>; readonly isBroken: boolean; readonly release: number } {
    const { state } = this.#world.cluster.history;
    const text = state.kv(ENV_KEY)?.value ?? "";
    const variables: Partial<Environment> = this.#environments.get(text) ?? {};
    const release = this.#releases.get(state.kv(RESTART_KEY)?.value ?? "") ?? 0;
    // A restore can remove the key, and the instances then keep their last version.
    const isLost = text === "" && this.#storedNumbers.size > 1;
    return { variables, isBroken: isLost || text === MALFORMED || variables.DEFECT !== undefined, release };
  }

  /** Returns when the trial of a value has ended, unless that value was ever stored. */
  undoneAtMs(number: string | undefined): number | undefined {
    // A restore can bring a trial back, or remove it, without an event.
    this.#noteTrial(this.#world.cluster.history.state.kv(trialKey(ENV_KEY))?.value);
    return this.#storedNumbers.has(number) ? undefined : this.#trialEndsMs.get(number);
  }

  wasStored({ variables, restarts }: SavedVersion): boolean {
    return this.#storedNumbers.has(variables["NUMBER"]) && this.#storedRestarts.has(restarts?.[0]);
  }

  /** Whether a version has a defect that shows within seconds, and no rollout or restart can have vouched for it. */
  isUnfit({ variables }: SavedVersion): boolean {
    return variables["DEFECT"] !== undefined && !this.hasRestarts && !this.#triedNumbers.has(variables["NUMBER"]);
  }

  /** Writes the key without a rollout. */
  async write(application: Application, mayBeBroken: boolean): Promise<void> {
    const isBroken = mayBeBroken && this.#random.chance(this.#brokenShare);
    const value = isBroken && this.#random.chance(0.15) ? MALFORMED : this.#chooseValue(isBroken);
    this.#world.log(`${application.name} writes ${JSON.stringify(value)}`);
    this.#world.count(isBroken ? "plain writes of broken values" : "plain writes");
    await application.await("a write", "time-limits", application.client.kv.set(ENV_KEY, value));
  }

  /** Rolls out a value, or restarts the service with a new release. */
  async rollOut(application: Application): Promise<void> {
    const isBroken = this.#random.chance(this.#brokenShare);
    if (this.hasRestarts && this.#random.chance(0.5)) {
      this.#release(isBroken);
      // After a failure, the operator repairs the link, even if the command was killed.
      if (isBroken) this.#world.simulation.after(10_000, "the link is repaired", () => this.#release(false));
      return await this.#run(application, { service: SERVICE }, false);
    }
    const harm =
      !isBroken && this.#random.chance(0.3) ? this.#random.pick(["requests", "requests", "fetch"] as const) : undefined;
    const value = this.#chooseValue(isBroken, harm);
    const { NUMBER, WORKS_MS = 0 } = this.#environments.get(value)!;
    this.#triedNumbers.add(NUMBER);
    await this.#run(
      application,
      { service: SERVICE, key: ENV_KEY, value },
      harm === "fetch" || (isBroken && Number(WORKS_MS) <= EARLY_MS),
    );
  }

  async #run(application: Application, change: RolloutChange, mustFail: boolean): Promise<void> {
    const [world, random, release] = [this.#world, this.#random, Number.parseInt(this.folder, 10)];
    const what = change.key === undefined ? "restarts" : "rollouts";
    world.log(`${application.name} rolls out ${JSON.stringify(change.value ?? this.folder)}`);
    this.#roller = application;
    const [startMs, isUndisturbed] = [world.nowMs, application.undisturbed()];
    const [harm, storedHarm] = [this.#environments.get(change.value ?? "")?.HARM, this.stored.variables.HARM];
    const restartsBroken = change.key === undefined && this.stored.isBroken;
    const failsAfterSwitch = random.chance(0.25);
    const running = application.client.rollouts.run(change, {
      stages: random.pick([[1, "100%"], ["100%"], undefined]),
      soakMs: SOAK_MS,
      // Without requests, a change passes with a warning.
      ...(harm === "requests" ? { minRequests: 1 } : { canary: random.chance(0.7) }),
      verify: failsAfterSwitch ? ({ instances }) => !instances.some(({ report }) => report?.trial) : undefined,
      replyTimeoutMs: 15_000,
      stageTimeoutMs: 20_000,
      ttlMs: random.pick([3_000, 10_000]),
      signal: random.chance(0.15) ? application.signal() : undefined,
      onProgress: ({ rollout }) => this.#releases.set(String(rollout.id), release),
    });
    const result = await application.await("a rollout", "time-limits", running);
    if (this.#roller === application) this.#roller = undefined;
    world.count("value" in result ? `completed ${what}` : `failed ${what}`);
    const isCalm = isUndisturbed() && this.#isCalmSince(startMs - CALM_MS);
    // Failures of the old version can hide those of a canary.
    const isOldSound = "value" in result && storedHarm === undefined && !result.value.comparison?.old.failures;
    if ("value" in result && (mustFail || (harm !== undefined && isOldSound)))
      world.fail("broken-rollouts", `a rollout has stored ${JSON.stringify(change.value)}`);
    if ("value" in result || !isDisterError(result.error, "DISTER_ERR_ROLLOUT")) return;
    if (result.error.message.includes("requests failed with the change")) world.count("rollouts undone by requests");
    if (
      result.error.details["status"] !== "conflict" &&
      harm === undefined &&
      !failsAfterSwitch &&
      !restartsBroken &&
      isCalm
    )
      world.fail("good-rollouts", `without any fault, ${result.error.message}`);
  }

  #noteTrial(text: string | undefined): void {
    this.#trialEndsMs.set(this.#trialNumber, this.#world.nowMs);
    this.#trialNumber = this.#environments.get(parseTrial(text)?.value ?? "")?.NUMBER;
    this.#trialEndsMs.delete(this.#trialNumber);
  }

  #release(isBroken: boolean): void {
    this.folder = `${Number.parseInt(this.folder, 10) + 1}${isBroken ? "-broken" : ""}`;
  }

  /** Returns a new value, or sometimes an earlier one, as a rollback would. */
  #chooseValue(isBroken: boolean, harm?: Environment["HARM"]): string {
    const random = this.#random;
    const earlier = [...this.#environments].filter(
      ([, { DEFECT, HARM }]) => HARM === harm && (DEFECT !== undefined) === isBroken,
    );
    if (earlier.length > 0 && random.chance(0.2)) return random.pick(earlier)[0];
    const environment: Environment = {
      NUMBER: String(this.#environments.size + 1),
      START_MS: String(random.pick([100, 100, 1_000, 5_000])),
      ...(random.chance(0.2) && { IGNORES_STOP: "1" }),
      ...((harm === "fetch" || random.chance(0.3)) && { FETCH_MS: String(random.pick([500, 5_000, 30_000])) }),
      ...(harm && { HARM: harm }),
      ...(isBroken && { DEFECT: random.pick(DEFECTS) }),
      ...(isBroken && random.chance(0.5) && { WORKS_MS: String(random.pick([200, EARLY_MS, 6_000])) }),
    };
    const text = Object.entries(environment)
      .map(([name, value]) => `${name}=${value}\n`)
      .join("");
    this.#environments.set(text, environment);
    return text;
  }
}
