import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Client } from "@dister/client";
import { currentStage, sleep } from "@dister/model";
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
  type Setting,
} from "./evidence.ts";
import { type Fleet, SERVICE_KEYS, type Service } from "./fleet.ts";

/** The checks need 1,600 ms to fail. The second one is a margin for a busy machine. */
const [SOAK_MS, HARMFUL_SOAK_MS] = [1_600, FAILS_AFTER_MS + 1_600 + 1_000];
/** A canary without requests would pass. This many requests include enough failures after the warm-up of all canaries. */
const MIN_REQUESTS = 90;
/** The service `sharing` has no operator, because it takes part in the rollouts of `free`. */
export const OPERATED_SERVICES = ["free", "fixed", "released"] as const;
type OperatedService = (typeof OPERATED_SERVICES)[number];
/** The first round uses one of the first two harms of its list. */
const SERVICE_HARMS: Readonly<Record<OperatedService, readonly Harm[]>> = {
  free: [...REQUEST_HARMS, ...HARMS],
  fixed: HARMS,
  released: ["broken-fetch", "broken-fetch", ...REQUEST_HARMS, ...HARMS],
};
/** Each stage adds one instance, so the bound for fixed ports is one. */
const FIXED_STAGES = "1,2,3";
const POLL_MS = 150;
const FAULTS = ["kill", "short pause", "long pause", "interrupt", "abort", "plain write", "second rollout"] as const;

type Step = "prepare" | "compare" | "switch";

/** A running rollout. Its name is also its message. */
interface Started {
  readonly child: Child;
  readonly name: string;
  readonly key: string;
}

export interface OperatorParts {
  readonly fleet: Fleet;
  readonly children: Children;
  readonly client: Client;
  /** Aborts when the faults are to end. */
  readonly signal: AbortSignal;
  readonly count: (act: string) => void;
}

/** Runs one rollout or restart after the other for a service, and disturbs most of them. */
export class Operator {
  readonly finished: FinishedRollout[] = [];
  readonly #service: OperatedService;
  readonly #chance: Chance;
  readonly #parts: OperatorParts;
  #changeCount = 0;

  constructor(service: OperatedService, chance: Chance, parts: OperatorParts) {
    this.#service = service;
    this.#chance = chance;
    this.#parts = parts;
  }

  async run(): Promise<void> {
    const { client, signal } = this.#parts;
    const isIdle = async (): Promise<boolean> => {
      await sleep(systemClock, POLL_MS);
      return (await client.rollouts.get(this.#service, { signal }).catch(ignore))?.status !== "running";
    };
    const harms = SERVICE_HARMS[this.#service];
    let failedRelease: string | undefined;
    for (let round = 0; !signal.aborted; round++) {
      // A sequence for each round, so that its choices do not depend on how far earlier rounds have come.
      const chance = this.#chance.fork(`round ${round}`);
      const key = SERVICE_KEYS[this.#service];
      // Even a short run is to have a harmful value with no fault of its rollout, and a good one.
      const isHarmful = round === 0 || (round > 1 && chance.is(0.5));
      const isRestart = round > 1 && !isHarmful && chance.is(0.3);
      const harm = isHarmful ? chance.one(round === 0 ? harms.slice(0, 2) : harms) : undefined;
      // A release is deployed again after a failure, so that its fetch meets whatever the last fetch has left.
      const release = harm === "broken-fetch" ? undefined : failedRelease;
      const setting = isRestart ? undefined : this.#nextSetting(harm, release);
      const started = this.#start(key, setting);
      const { child } = started;
      const ended = new AbortController();
      void child.ended.then(() => ended.abort());
      const step = chance.one(this.#stepsWith(harm));
      if (round > 0 && chance.is(0.7))
        await this.#disturb(started, step, chance, AbortSignal.any([signal, ended.signal]));
      const code = await child.ended;
      failedRelease = code === 0 || release !== undefined ? undefined : setting?.RELEASE;
      // One that was killed keeps its lock for a while.
      await waitFor(isIdle, Number.POSITIVE_INFINITY, signal);
    }
  }

  /** Returns the steps that a rollout is likely to stay in for long enough to meet a fault. */
  #stepsWith(harm: Harm | undefined): Step[] {
    if (!CANARY_SERVICES.includes(this.#service)) return ["switch"];
    if (harm === undefined) return ["prepare", "compare", "switch"];
    return isRequestHarm(harm) ? ["prepare", "compare", "compare"] : ["prepare"];
  }

  /** Waits for a step, and causes a fault in one of its stages: to the rollout, to an instance, or to the agent. */
  async #disturb({ child, name, key }: Started, step: Step, chance: Chance, signal: AbortSignal): Promise<void> {
    const { client, children, fleet, count } = this.#parts;
    const others = this.#service === "released" ? (["instance", "agent"] as const) : (["instance"] as const);
    const fault = chance.is(0.2 * others.length) ? chance.one(others) : chance.one(FAULTS);
    const delayMs = chance.integer(0, { prepare: 700, compare: 2 * SOAK_MS, switch: 4 * SOAK_MS }[step]);
    let present: Step | undefined;
    let dueMs: number | undefined;
    const isDue = async (): Promise<boolean> => {
      await sleep(systemClock, POLL_MS);
      const rollout = await client.rollouts.get(this.#service, { signal }).catch(ignore);
      if (rollout?.message !== name || currentStage(rollout) < 0) return false;
      present = rollout.stages[currentStage(rollout)]!.step ?? "switch";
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
    else if (fault === "abort") await client.rollouts.abort(this.#service).catch(ignore);
    else if (fault === "plain write") await client.kv.setJson(key, this.#nextSetting(undefined)).catch(ignore);
    else if (fault === "second rollout") {
      // A rollout of the same key for another service takes another lock.
      const service = chance.one<Service>(this.#service === "free" ? ["free", "sharing"] : [this.#service]);
      await this.#start(key, this.#nextSetting(undefined), service).child.ended;
    } else {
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
  #commandFor(key: string, setting: Setting | undefined, service: Service): string[] {
    if (setting === undefined) return ["service", "restart", service];
    const { NAME, HARM, RELEASE } = setting;
    if (RELEASE !== undefined) return ["deploy", service, RELEASE, `NAME=${NAME}`, ...(HARM ? [`HARM=${HARM}`] : [])];
    const file = join(this.#parts.children.folder, `${NAME}.json`);
    writeFileSync(file, JSON.stringify(setting));
    return ["rollout", key, `--file=${file}`, `--service=${service}`];
  }

  /** Without a setting, it starts a restart. */
  #start(key: string, setting: Setting | undefined, service: Service = this.#service): Started {
    const { children } = this.#parts;
    const name = setting?.NAME ?? `${service}-restart-${++this.#changeCount}`;
    const harm = setting?.HARM;
    const child = children.start(name, [
      ...[CLI, "--timeout=30s"],
      ...this.#commandFor(key, setting, service),
      ...(isRequestHarm(harm) ? [`--min-requests=${MIN_REQUESTS}`] : []),
      ...[`--soak=${harm ? HARMFUL_SOAK_MS : SOAK_MS}ms`, "--stage-timeout=30s", `--message=${name}`],
      ...(service === "fixed" ? [`--stages=${FIXED_STAGES}`] : []),
    ]);
    void child.ended.then((code) =>
      this.finished.push({ service, name: setting?.NAME, harm, code, endMs: Date.now() }),
    );
    return { child, name, key };
  }
}

/** For calls that can fail because of other faults. */
function ignore(): undefined {
  return undefined;
}
