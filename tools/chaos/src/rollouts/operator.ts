import type { Client } from "@dister/client";
import { abortRollout, type Settings } from "@dister/deploy/internal/browser";
import { sleep } from "@dister/types/internal/timers";
import { systemClock } from "@dister/types/system";
import type { Chance } from "../chance.ts";
import { waitFor } from "../wait-for.ts";
import { type Child, type Children, CLI } from "./child.ts";
import {
  CANARY_SERVICES,
  FAILS_AFTER_MS,
  type FinishedRollout,
  HARMS,
  type Harm,
  isRequestHarm,
  ROLLOUT_LEASE_MS as LEASE_MS,
  REQUEST_HARMS,
  type SeenTrial,
  type Setting,
} from "./evidence.ts";
import type { Fleet, Service } from "./fleet.ts";

/** The checks need this long to fail, so it is the shortest soak. */
const SOAK_MS = 1_600;
/** How long the first stage that runs a harmful value must soak. One second is a margin for a busy machine. */
const HARMFUL_STAGE_MS = FAILS_AFTER_MS + SOAK_MS + 1_000;
/** A canary without requests would pass. This many requests include enough failures to raise an anomaly. */
const MIN_REQUESTS = 90;
/** The first round uses one of the first two harms of its list. */
const SERVICE_HARMS: Readonly<Record<Service, readonly Harm[]>> = {
  free: [...REQUEST_HARMS, ...HARMS],
  fixed: HARMS,
  released: ["broken-fetch", "broken-fetch", ...REQUEST_HARMS, ...HARMS],
};
const STAGE_TIMEOUT_MS = 30_000;
/** The stored settings with which the changes of each service are tried. */
export const ROLLOUTS: Readonly<Record<Service, Partial<Settings>>> = {
  free: { stageTimeout: STAGE_TIMEOUT_MS, minRequests: MIN_REQUESTS },
  // Each stage adds one instance, so the bound for fixed ports is one.
  fixed: { stageTimeout: STAGE_TIMEOUT_MS, stages: ["1", "2", "3"] },
  released: { stageTimeout: STAGE_TIMEOUT_MS, minRequests: MIN_REQUESTS },
};
const POLL_MS = 150;
const FAULTS = ["kill", "short pause", "long pause", "interrupt", "abort", "rollback", "second rollout"] as const;

type Step = "prepare" | "compare" | "switch";

/** A running rollout. Its name is also its message. */
interface Started {
  readonly child: Child;
  readonly name: string;
}

export interface OperatorParts {
  readonly fleet: Fleet;
  readonly children: Children;
  readonly client: Client;
  /** The trials that a watch has shown so far. */
  readonly trials: readonly SeenTrial[];
  /** Aborts when the faults are to end. */
  readonly signal: AbortSignal;
  readonly count: (act: string) => void;
}

/** Runs one rollout, restart, or rollback after the other for a service, and disturbs most of them. */
export class Operator {
  readonly finished: FinishedRollout[] = [];
  readonly #service: Service;
  readonly #chance: Chance;
  readonly #parts: OperatorParts;
  #changeCount = 0;

  constructor(service: Service, chance: Chance, parts: OperatorParts) {
    this.#service = service;
    this.#chance = chance;
    this.#parts = parts;
  }

  /** Rolls out only good values, and leaves the rollouts alone. */
  async runUndisturbed(): Promise<void> {
    while (!this.#parts.signal.aborted) await this.#start(this.#nextSetting(undefined)).child.ended;
  }

  async run(): Promise<void> {
    const { signal } = this.#parts;
    const harms = SERVICE_HARMS[this.#service];
    let failedRelease: string | undefined;
    for (let round = 0; !signal.aborted; round++) {
      // A sequence for each round, so that its choices do not depend on how far earlier rounds have come.
      const chance = this.#chance.fork(`round ${round}`);
      // Even a short run is to have a harmful value, and a good one with its rollback, without a fault of their rollouts.
      const isHarmful = round === 0 || (round > 1 && chance.is(0.5));
      const isRestart = round > 1 && !isHarmful && chance.is(0.3);
      const harm = isHarmful ? chance.one(round === 0 ? harms.slice(0, 2) : harms) : undefined;
      // A release is deployed again after a failure, so that its fetch meets whatever the last fetch has left.
      const release = harm === "broken-fetch" ? undefined : failedRelease;
      const setting = isRestart ? undefined : this.#nextSetting(harm, release);
      const started = this.#start(setting);
      const { child } = started;
      const ended = new AbortController();
      void child.ended.then(() => ended.abort());
      const step = chance.one(this.#stepsWith(harm));
      if (round > 1 && chance.is(0.7))
        await this.#disturb(started, step, chance, AbortSignal.any([signal, ended.signal]));
      const code = await child.ended;
      failedRelease = code === 0 || release !== undefined ? undefined : setting?.RELEASE;
      if (code === 0 && !isRestart && (round === 1 || chance.is(0.5))) await this.#rollBack(chance);
    }
  }

  /** Rolls back twice, as people do in an incident. The first command may be ended halfway. */
  async #rollBack(chance: Chance): Promise<void> {
    const { children, count } = this.#parts;
    for (const signal of [chance.one([undefined, "SIGKILL", "SIGHUP"] as const), undefined]) {
      const child = children.start(`${this.#service}-rollback-${++this.#changeCount}`, this.#rollbackArguments);
      const timer = signal && systemClock.setTimer(chance.integer(300, 2_000), () => child.signal(signal));
      const code = await child.ended;
      timer?.cancel();
      count(`rollback, ${code === null ? "killed" : `code ${code}`}`);
    }
  }

  get #rollbackArguments(): string[] {
    return [CLI, "--timeout=30s", "rollback", this.#service];
  }

  /** Returns the steps that a rollout is likely to stay in for long enough to meet a fault. */
  #stepsWith(harm: Harm | undefined): Step[] {
    if (!CANARY_SERVICES.includes(this.#service)) return ["switch"];
    if (harm === undefined) return ["prepare", "compare", "switch"];
    return isRequestHarm(harm) ? ["prepare", "compare", "compare"] : ["prepare"];
  }

  /** Waits for a step, and causes a fault in one of its stages: to the rollout, to an instance, or to the agent. */
  async #disturb({ child, name }: Started, step: Step, chance: Chance, signal: AbortSignal): Promise<void> {
    const { client, children, fleet, count, trials } = this.#parts;
    const others = this.#service === "released" ? (["instance", "agent"] as const) : (["instance"] as const);
    const fault = chance.is(0.2 * others.length) ? chance.one(others) : chance.one(FAULTS);
    const delayMs = chance.integer(0, { prepare: 700, compare: 2 * SOAK_MS, switch: 4 * SOAK_MS }[step]);
    let present: Step | undefined;
    let dueMs: number | undefined;
    const isDue = async (): Promise<boolean> => {
      await sleep(systemClock, POLL_MS);
      const trial = trials.findLast((one) => one.name === name);
      if (trial === undefined) return false;
      present = trial.hasSwitched ? "switch" : trial.hasCompared ? "compare" : "prepare";
      if (present === step) dueMs ??= Date.now() + delayMs;
      return dueMs !== undefined && Date.now() >= dueMs;
    };
    await waitFor(isDue, Number.POSITIVE_INFINITY, signal);
    if (signal.aborted) return;
    children.note(`${name}, in ${present}: ${fault}`);
    if (fault === "instance" || fault === "agent") {
      // These faults may outlast the rollout.
      const done = await (fault === "agent"
        ? fleet.disturbAgent(chance, this.#parts.signal)
        : fleet.disturb(chance, this.#parts.signal, this.#service));
      if (done !== undefined) count(`in ${present}: ${done}`);
      return;
    }
    count(`in ${present}: ${fault}`);
    if (fault === "kill" || fault === "interrupt") child.signal(fault === "kill" ? "SIGKILL" : "SIGINT");
    else if (fault === "abort") await abortRollout(client, this.#service).catch(ignore);
    else if (fault === "rollback") await children.start(`${name}-rollback`, this.#rollbackArguments).ended;
    else if (fault === "second rollout") await this.#start(this.#nextSetting(undefined)).child.ended;
    else {
      const pauseMs =
        fault === "long pause" ? LEASE_MS + chance.integer(0, 3_000) : chance.magnitude(300, LEASE_MS / 2);
      child.signal("SIGSTOP");
      await sleep(systemClock, pauseMs, signal);
      child.signal("SIGCONT");
    }
  }

  #nextSetting(harm: Harm | undefined, release?: string): Setting {
    const name = `${this.#service}-value-${++this.#changeCount}`;
    return { NAME: name, HARM: harm, RELEASE: this.#service === "released" ? (release ?? name) : undefined };
  }

  /** Returns the arguments of `dister` that make a change. */
  #commandFor(setting: Setting | undefined): string[] {
    const service = this.#service;
    if (setting === undefined) return ["restart", service];
    const { NAME, HARM = "", RELEASE } = setting;
    const command = RELEASE === undefined ? ["env", "set", service] : ["deploy", service, RELEASE];
    return [...command, `NAME=${NAME}`, `HARM=${HARM}`];
  }

  /** Without a setting, it starts a restart. */
  #start(setting: Setting | undefined): Started {
    const { children } = this.#parts;
    const service = this.#service;
    const name = setting?.NAME ?? `${service}-restart-${++this.#changeCount}`;
    const harm = setting?.HARM;
    // The canaries have a soak of their own, but the stages of the switch share one.
    const stageCount = CANARY_SERVICES.includes(service) ? 1 : ROLLOUTS[service].stages!.length;
    const child = children.start(name, [
      ...[CLI, "--timeout=30s"],
      ...this.#commandFor(setting),
      ...[`--soak=${harm ? stageCount * HARMFUL_STAGE_MS : SOAK_MS}ms`, `--message=${name}`],
    ]);
    void child.ended.then((code) =>
      this.finished.push({ service, name: setting?.NAME, harm, code, endMs: Date.now() }),
    );
    return { child, name };
  }
}

/** For calls that can fail because of other faults. */
function ignore(): undefined {
  return undefined;
}
