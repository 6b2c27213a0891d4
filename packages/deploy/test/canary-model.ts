// Simulates whole rollouts on invented traffic. The split of the requests and the verdicts are the product's own code.

import { sumComparisons } from "@dister/supervisor/reports";
import { CanarySplit, type Draw } from "@dister/supervisor/testing";
import { SeededRng } from "@dister/testing";
import { isHarmful, judge } from "../src/judge/judge.ts";

/** The number of machines, and the requests per second of all of them together. */
export type Shape = readonly [machineCount: number, perSecond: number];

interface Request {
  readonly nowMs: number;
  readonly machine: number;
  readonly isAtCanary: boolean;
  /** The time since the canary of this machine began to get requests. */
  readonly ageMs: number;
}

/** What goes wrong in a rollout. `chances` is called once for each rollout, and returns the probability for each request. */
export interface Disturbance {
  readonly effect: 500 | 404 | "hang";
  readonly chances: (rng: SeededRng) => (request: Request) => number;
}

const [SHARE, SOAK_MS, REPLY_MS, HANG_MS, REPORT_MS] = [0.25, 30_000, 30, 10_000, 1_000];
/** Every service fails this part of its requests. */
const BASE_RATE = 0.001;

const always = (effect: Disturbance["effect"], chance: (request: Request) => number): Disturbance => ({
  effect,
  chances: () => chance,
});
const atCanary = (effect: Disturbance["effect"], rate: number) =>
  always(effect, ({ isAtCanary }) => (isAtCanary ? rate : 0));

function outage(effect: Disturbance["effect"], lengthMs: number): Disturbance {
  const chances: Disturbance["chances"] = (rng) => {
    const fromMs = rng.next() * 50_000;
    return ({ nowMs }) => Number(nowMs > fromMs && nowMs < fromMs + lengthMs);
  };
  return { effect, chances };
}

/** Each process fails completely from time to time, independently of all others. */
function bursts(everyMs: number, leastMs: number, mostMs: number): Disturbance {
  const chances: Disturbance["chances"] = (rng) => {
    const byProcess: { fromMs: number; untilMs: number }[] = [];
    const after = (ms: number) => {
      const fromMs = ms - everyMs * Math.log(1 - rng.next());
      return { fromMs, untilMs: fromMs + leastMs + rng.next() * (mostMs - leastMs) };
    };
    return ({ nowMs, machine, isAtCanary }) => {
      const process = 2 * machine + Number(isAtCanary);
      let burst = byProcess[process] ?? after(nowMs);
      while (burst.untilMs < nowMs) burst = after(burst.untilMs);
      byProcess[process] = burst;
      return Number(nowMs >= burst.fromMs);
    };
  };
  return { effect: 500, chances };
}

export const HARMLESS = {
  "a quiet service": always(500, () => 0),
  "2% errors everywhere": always(500, () => 0.02),
  "a dependency is down for 10 s": outage(500, 10_000),
  "requests hang everywhere for 10 s": outage("hang", 10_000),
  "short bursts in each process": bursts(60_000, 200, 2_000),
  "rare long bursts": bursts(3_600_000, 5_000, 15_000),
  "20% errors in the first second": always(500, ({ isAtCanary, ageMs }) => (isAtCanary && ageMs < 1_000 ? 0.2 : 0)),
  "one machine has 5% errors": always(500, ({ machine }) => (machine === 0 ? 0.05 : 0)),
  "35% of all requests get 404": always(404, () => 0.35),
};

export const HARMFUL = {
  "all requests fail": atCanary(500, 1),
  "all requests hang": atCanary("hang", 1),
  "all requests get 404": atCanary(404, 1),
  "5% more errors": atCanary(500, 0.05),
  "5% of the requests hang": atCanary("hang", 0.05),
  "1% more errors": atCanary(500, 0.01),
};

/** Returns the percentage of undone rollouts, and for those the median number of requests that were harmed at a canary. */
export function rates(disturbance: Disturbance, shape: Shape, rolloutCount: number) {
  const rng = new SeededRng(1);
  const harmed = Array.from({ length: rolloutCount }, () => rollOut(disturbance, shape, rng) ?? []).flat();
  return { undone: (100 * harmed.length) / rolloutCount, harmed: harmed.sort((a, b) => a - b)[harmed.length >> 1] };
}

/** Runs the default stages. Returns the number of harmed requests if the change is undone. */
function rollOut(disturbance: Disturbance, shape: Shape, rng: SeededRng): number | undefined {
  const [machineCount] = shape;
  const fleet = new Fleet(disturbance, shape, rng);
  for (const count of new Set([1, machineCount])) {
    fleet.compareOn(count);
    for (let soakedMs = REPORT_MS; ; soakedMs += REPORT_MS) {
      const { kind } = judge(fleet.nextReport(), soakedMs - SOAK_MS);
      if (kind === "harmful") return fleet.harmedCount;
      if (kind === "harmless") break;
    }
  }
  // The canaries of the machines that have not switched yet can still undo the change.
  for (const count of [1, Math.ceil(machineCount / 2)].filter((one) => one < machineCount)) {
    fleet.switchedCount = count;
    for (let soakedMs = 0; soakedMs < SOAK_MS; soakedMs += REPORT_MS) {
      if (judge(fleet.nextReport(), -1).kind === "harmful") return fleet.harmedCount;
    }
  }
  return undefined;
}

/** The proxies of one rollout. Requests arrive at random, and all replies take the same time, so they end in their order. */
class Fleet {
  harmedCount = 0;
  switchedCount = 0;
  readonly #effect: Disturbance["effect"];
  readonly #chanceOf: (request: Request) => number;
  readonly #shape: Shape;
  readonly #rng: SeededRng;
  readonly #proxies: { split: CanarySplit; sinceMs: number }[] = [];
  readonly #replying: { split: CanarySplit; draw: Draw; status: number }[] = [];
  readonly #hanging: { split: CanarySplit; draw: Draw }[] = [];
  #nowMs = 0;

  constructor({ effect, chances }: Disturbance, shape: Shape, rng: SeededRng) {
    this.#effect = effect;
    this.#chanceOf = chances(rng);
    this.#shape = shape;
    this.#rng = rng;
  }

  compareOn(count: number): void {
    const sinceMs = this.#nowMs;
    while (this.#proxies.length < count)
      this.#proxies.push({ split: new CanarySplit(this.#rng, sinceMs, isHarmful), sinceMs });
  }

  nextReport() {
    const [machineCount, perSecond] = this.#shape;
    const gapMs = (): number => (-1_000 * Math.log(1 - this.#rng.next())) / perSecond;
    const endMs = this.#nowMs + REPORT_MS;
    for (let nowMs = this.#nowMs + gapMs(); nowMs < endMs; nowMs += gapMs()) {
      this.#finishUntil(nowMs);
      this.#request(Math.floor(this.#rng.next() * machineCount), nowMs);
    }
    this.#finishUntil(endMs);
    this.#nowMs = endMs;
    return sumComparisons(this.#proxies.map(({ split }) => split.comparison(endMs)));
  }

  #request(machine: number, nowMs: number): void {
    if (machine >= this.#proxies.length) return;
    const { split, sinceMs } = this.#proxies[machine]!;
    const draw = machine < this.switchedCount ? undefined : split.draw(SHARE, nowMs);
    const isAtCanary = draw?.side !== "old";
    const isHit = this.#rng.next() < this.#chanceOf({ nowMs, machine, isAtCanary, ageMs: nowMs - sinceMs });
    if (isHit && isAtCanary) this.harmedCount++;
    if (draw === undefined) return;
    const status = isHit ? this.#effect : this.#rng.next() < BASE_RATE ? 500 : 200;
    if (status === "hang") this.#hanging.push({ split, draw });
    else this.#replying.push({ split, draw, status });
  }

  #finishUntil(nowMs: number): void {
    while (this.#replying.length > 0 && this.#replying[0]!.draw.startMs + REPLY_MS <= nowMs) {
      const { split, draw, status } = this.#replying.shift()!;
      if (status === 500) split.failed(draw, "error", draw.startMs + REPLY_MS);
      else split.replied(draw, status, draw.startMs + REPLY_MS);
    }
    while (this.#hanging.length > 0 && this.#hanging[0]!.draw.startMs + HANG_MS <= nowMs) {
      const { split, draw } = this.#hanging.shift()!;
      split.failed(draw, "hang", draw.startMs + HANG_MS);
    }
  }
}
