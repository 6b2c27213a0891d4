// Small records and stand-ins for the tests of rollouts and instances. Each is ordinary, except for the fields that a test gives.

import type { JudgedCounts, Sample, TrafficReport } from "@dister/supervisor/internal/reports";
import { ManualClock, SeededRng } from "@dister/testing";
import type { Order } from "../src/instance/local-state.ts";
import type { StateDisk } from "../src/instance/state-keeper.ts";
import type { RunningInstance } from "../src/records/application.ts";
import type { InstanceReport } from "../src/records/report.ts";
import { type Head, NO_VERSION, type Version } from "../src/records/version.ts";
import type { Stored } from "../src/rollout/writes.ts";

/** Version 2 has the run id `run2`, the release `v2`, and the process types `web` and `api`. */
export function version(number: number, fields: Partial<Version> = {}): Version {
  return {
    ...NO_VERSION,
    number,
    runId: `run${number}`,
    release: `v${number}`,
    at: new Date(number).toISOString(),
    variables: { KEY: "secret" },
    settings: { processes: { web: { command: "server" }, api: { command: "api" } } },
    ...fields,
  };
}

/** The head of the history `main` whose revision and current version have this number. */
export function head(number: number, fields: Partial<Head> = {}): Head {
  return { history: "main", revision: number, supersedes: [], current: version(number), ...fields };
}

/** A healthy instance of the type `web` with one process, on a machine of its own. Its start id is its name. */
export function instance(
  name: string,
  fields: Partial<RunningInstance> = {},
  reported: Partial<InstanceReport> = {},
): RunningInstance {
  const report: InstanceReport = {
    startId: name,
    type: "web",
    count: 1,
    readyCount: 1,
    processes: [],
    isHealthy: true,
    isChanging: false,
    isFetching: false,
    canCompare: true,
    strategy: "canary",
    detectionMs: 1_000,
    overrides: [],
    problems: [],
    ...reported,
  };
  return { type: "web", id: name, name, host: name, state: "passing", report, ...fields };
}

/** The application `shop`, of which nothing is stored. */
export function stored(fields: Partial<Stored> = {}): Stored {
  const now = { head: undefined, headIndex: 0, isRestored: false, counts: {}, scaleIndex: 0, trialIndex: 0 };
  const unjudged = { bake: undefined, bakeIndex: 0, verdict: undefined, verdictIndex: 0 };
  const noJob = { jobRecord: undefined, jobIndex: 0, isHeld: false };
  const lists = { versions: [], rollouts: [], keys: [] };
  return {
    service: "shop",
    trial: undefined,
    instances: [],
    others: [],
    ...now,
    ...unjudged,
    ...noJob,
    ...lists,
    ...fields,
  };
}

/** The counts of a proxy for `run2`, in which each version has answered 500 requests. */
export function counts(fields: Partial<JudgedCounts> = {}): JudgedCounts {
  const totals = { requests: 500, errors: 0 };
  const others = { repeated: 0, overdue: 0, pageVisitors: 0, callingVisitors: 0 };
  return { id: "run2", rows: [], evidence: [], new: totals, old: totals, ...others, ...fields };
}

export function traffic(judged: Partial<JudgedCounts> = {}): TrafficReport {
  const totals = { requests: 1_000, errors: 0 };
  return { total: totals, lately: totals, isFailing: false, lacksAddresses: false, judged: counts(judged) };
}

/** Visitors from different addresses, of whom the first have met a symptom, each in another second. */
export function sample(hits: number, callers: number, firstAddress = 1): Sample {
  const voters = Array.from({ length: callers }, (_, at) => 4 * (firstAddress + at));
  return { callers, voters, hits: voters.slice(0, hits).map((voter, second) => ({ voter, second })) };
}

export const CHECKOUT = { route: "POST /checkout", unit: "visitors" } as const;
/** A table in which the checkout has failed for its three latest visitors, and never before. */
export const SUSPECT_ROWS = [{ ...CHECKOUT, baseline: { callers: 100 }, recent: { callers: 3, failure: 3 } }];

/** A manual clock, random numbers, and a log that is kept in `lines`. */
export function surroundings() {
  const lines: string[] = [];
  return { clock: new ManualClock(), rng: new SeededRng(1), lines, log: (line: string) => void lines.push(line) };
}

export class MemoryDisk implements StateDisk {
  readonly written: string[] = [];
  order: Order | undefined;
  isFull = false;

  async write(text: string): Promise<void> {
    if (this.isFull) throw new Error("no space left");
    this.written.push(text);
  }

  async readOrder(): Promise<Order | undefined> {
    return this.order;
  }

  async removeOrder(id: string): Promise<void> {
    if (this.order?.id === id) this.order = undefined;
  }
}

/** A watch that yields what the test gives to `push`, and throws it if that is an error. */
export class Feed<Item> {
  readonly #items: (Item | Error)[] = [];
  #wake = (): void => {};

  push(item: Item | Error): void {
    this.#items.push(item);
    this.#wake();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Item> {
    for (;;) {
      if (this.#items.length === 0) await new Promise<void>((resolve) => (this.#wake = resolve));
      const item = this.#items.shift()!;
      if (item instanceof Error) throw item;
      yield item;
    }
  }
}
