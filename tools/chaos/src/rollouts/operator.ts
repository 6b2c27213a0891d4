import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Client } from "@dister/client";
import { sleep } from "@dister/model";
import { systemClock } from "@dister/types/system";
import type { Chance } from "../chance.ts";
import { waitFor } from "../wait-for.ts";
import { type Child, type Children, CLI } from "./child.ts";
import { FAILS_AFTER_MS, type FinishedRollout, HARMS, type Setting } from "./evidence.ts";
import { SERVICE_KEYS, type Service } from "./fleet.ts";

/** The checks need 1,600 ms to fail. The second one is a margin for a busy machine. */
const [SOAK_MS, HARMFUL_SOAK_MS] = [1_600, FAILS_AFTER_MS + 1_600 + 1_000];
/** That of `dister rollout`. */
const LEASE_MS = 10_000;
/** Each stage adds one instance, so the bound for fixed ports is one. */
const FIXED_STAGES = "1,2,3";
const POLL_MS = 150;
const FAULTS = ["kill", "short pause", "long pause", "interrupt", "abort", "plain write", "second rollout"] as const;

export interface OperatorParts {
  readonly children: Children;
  readonly client: Client;
  /** Aborts when the faults are to end. */
  readonly signal: AbortSignal;
  readonly count: (act: string) => void;
}

/** Runs one rollout or restart after the other for a service, and disturbs most of them. */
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

  async run(): Promise<void> {
    const { client, signal } = this.#parts;
    const isIdle = async (): Promise<boolean> => {
      await sleep(systemClock, POLL_MS);
      return (await client.rollouts.get(this.#service, { signal }).catch(ignore))?.status !== "running";
    };
    for (let round = 0; !signal.aborted; round++) {
      // A sequence for each round, so that its choices do not depend on how far earlier rounds have come.
      const chance = this.#chance.fork(`round ${round}`);
      const key = chance.one<string>(SERVICE_KEYS[this.#service].slice(0, round + 1));
      // Even a short run is to have a harmful value with no fault of its rollout, and a good one.
      const isHarmful = round === 0 || (round > 1 && chance.is(0.4));
      const isRestart = round > 1 && !isHarmful && this.#service !== "library" && chance.is(0.3);
      const setting = isRestart ? undefined : this.#nextSetting(isHarmful ? chance.one(HARMS) : undefined);
      const { child, name } = this.#start(key, setting);
      const ended = new AbortController();
      void child.ended.then(() => ended.abort());
      const target = { child, name, key, stage: isHarmful ? 0 : chance.integer(0, 2) };
      if (round > 0 && chance.is(isHarmful ? 0.5 : 0.8))
        await this.#disturb(target, chance, AbortSignal.any([signal, ended.signal]));
      await child.ended;
      // One that was killed keeps its lock for a while.
      await waitFor(isIdle, Number.POSITIVE_INFINITY, signal);
    }
  }

  /** Waits for a stage, from 0, and causes a fault during its change, its soak, or its end. */
  async #disturb(
    { child, name, key, stage }: { child: Child; name: string; key: string; stage: number },
    chance: Chance,
    signal: AbortSignal,
  ): Promise<void> {
    const { client, children, count } = this.#parts;
    const [fault, delayMs, isSoaking] = [chance.one(FAULTS), chance.integer(0, SOAK_MS), chance.is(0.4)];
    const isReached = async (): Promise<boolean> => {
      await sleep(systemClock, POLL_MS);
      const rollout = await client.rollouts.get(this.#service, { signal }).catch(ignore);
      if (rollout?.message !== name || rollout.stages[stage]!.instances === undefined) return false;
      return !isSoaking || rollout.phase === "soaking";
    };
    await waitFor(isReached, Number.POSITIVE_INFINITY, signal);
    await sleep(systemClock, delayMs, signal);
    if (signal.aborted) return;
    count(fault);
    children.note(`${name}: ${fault}`);
    if (fault === "kill" || fault === "interrupt") child.signal(fault === "kill" ? "SIGKILL" : "SIGINT");
    else if (fault === "abort") await client.rollouts.abort(this.#service).catch(ignore);
    else if (fault === "plain write") await client.kv.setJson(key, this.#nextSetting(undefined)).catch(ignore);
    else if (fault === "second rollout") {
      await this.#start(chance.one<string>(SERVICE_KEYS[this.#service]), this.#nextSetting(undefined)).child.ended;
    } else {
      const pauseMs =
        fault === "long pause" ? LEASE_MS + chance.integer(0, 3_000) : chance.magnitude(300, LEASE_MS / 2);
      child.signal("SIGSTOP");
      await sleep(systemClock, pauseMs, signal);
      child.signal("SIGCONT");
    }
  }

  #nextSetting(harm: Setting["HARM"]): Setting {
    return { NAME: `${this.#service}-value-${++this.#changeCount}`, HARM: harm };
  }

  /** Without a setting, it starts a restart. */
  #start(key: string, setting: Setting | undefined): { child: Child; name: string } {
    const { children } = this.#parts;
    const service = this.#service;
    const name = setting?.NAME ?? `${service}-restart-${++this.#changeCount}`;
    const isHarmful = setting?.HARM !== undefined;
    const file = join(children.folder, `${name}.json`);
    if (setting !== undefined) writeFileSync(file, JSON.stringify(setting));
    const child = children.start(name, [
      ...[CLI, "--timeout=30s"],
      ...(setting ? ["rollout", key, `--file=${file}`, `--service=${service}`] : ["service", "restart", service]),
      ...[`--soak=${isHarmful ? HARMFUL_SOAK_MS : SOAK_MS}ms`, "--stage-timeout=30s", `--message=${name}`],
      ...(service === "fixed" ? [`--stages=${FIXED_STAGES}`] : []),
    ]);
    void child.ended.then((code) => this.finished.push({ service, name: setting?.NAME, isHarmful, code }));
    return { child, name };
  }
}

/** For calls that can fail because of other faults. */
function ignore(): undefined {
  return undefined;
}
