// Follows a caller that runs on a machine of a site.

import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { fetchJson, type LanMachine } from "../../../chaos/src/lan.ts";

export const CALLER_PORT = 8081;
export const CALLER_SOURCES = ["dns", "balance", "library", "consul"] as const;
export type CallerSource = (typeof CALLER_SOURCES)[number];
const POLL_MS = 100;
/** Answers count as right once they have stayed right for this long. */
const STABLE_MS = 1_500;

export interface CallerReport {
  readonly answers: Readonly<Record<Exclude<CallerSource, "library">, readonly string[]>>;
  /** The address of each attempt of the library since the last report, and null for each request that has failed for good. */
  readonly requests: (string | null)[];
}

/** What each source has given at one moment. The library gives the addresses to which it has sent requests since the sample before. */
export type Sample = Readonly<Record<CallerSource, readonly string[]>> & { readonly atMs: number };

export class Caller {
  /** The requests of the library that have failed. */
  lostCount = 0;
  readonly #url: string;

  private constructor(machine: LanMachine) {
    this.#url = `http://${machine.address}:${CALLER_PORT}/`;
  }

  static async start(machine: LanMachine): Promise<Caller> {
    const program = join(import.meta.dirname, "caller-program.ts");
    await machine.run([process.execPath, ...process.execArgv, program]).prints(/ready/);
    return new Caller(machine);
  }

  async sample(): Promise<Sample> {
    const { answers, requests } = await fetchJson<CallerReport>(this.#url);
    const library = requests.filter((address) => address !== null);
    this.lostCount += requests.length - library.length;
    return { ...answers, library, atMs: performance.now() };
  }

  /** Takes samples for some time, or until `isDone` says that they are enough. */
  async observe(limitMs: number, isDone: (samples: Sample[]) => boolean = () => false): Promise<Sample[]> {
    await this.sample();
    const samples: Sample[] = [];
    for (const endMs = performance.now() + limitMs; performance.now() < endMs && !isDone(samples);) {
      await delay(POLL_MS);
      samples.push(await this.sample());
    }
    return samples;
  }

  /**
   * Returns the seconds from now until each source gives only the wanted addresses, and at least one; Infinity after the limit.
   * The library and the balancer may leave some of them out.
   */
  async secondsUntil(wanted: readonly string[], limitMs: number): Promise<Record<CallerSource, number>> {
    const startMs = performance.now();
    const rightMs = (samples: Sample[], source: CallerSource): number => {
      const lastWrong = samples.findLastIndex((one) => one[source].some((address) => !wanted.includes(address)));
      const first = samples.slice(lastWrong + 1).find((one) => one[source].length > 0);
      return first !== undefined && samples.at(-1)!.atMs - first.atMs >= STABLE_MS ? first.atMs : Infinity;
    };
    const samples = await this.observe(limitMs, (all) => CALLER_SOURCES.every((one) => rightMs(all, one) < Infinity));
    return bySource((source) => (rightMs(samples, source) - startMs) / 1_000);
  }
}

function bySource<T>(of: (source: CallerSource) => T): Record<CallerSource, T> {
  return Object.fromEntries(CALLER_SOURCES.map((source) => [source, of(source)])) as Record<CallerSource, T>;
}
