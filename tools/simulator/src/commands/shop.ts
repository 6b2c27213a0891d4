import type { Settings } from "@dister/deploy/internal/browser";
import type { ScriptedProcess } from "@dister/supervisor/internal/testing";
import type { Machine, Site } from "../../../../packages/deploy/test/site.ts";
import { Violation } from "../simulation/violation.ts";

/** A `bad` release passes its check, and fails every checkout. */
export const FLAWS = ["good", "good", "bad", "bad", "crashing", "unfetchable"] as const;
export type Flaw = (typeof FLAWS)[number];

/** What a process runs: its release, and the one variable of the shop. */
export interface Content {
  readonly release: string;
  readonly variable: string;
}

/** The longest time for which `rolling` may run two versions on a machine, in ticks of 100 ms. */
const OVERLAP_TICKS_MAX = 50;

/** A shop as its visitors and its machines see it. It reads no record of the cluster. */
export class Shop {
  readonly site: Site;
  readonly settings: Settings;
  /** Without buyers, visitors only load pages. */
  hasBuyers = true;
  #ticks = 0;
  readonly #overlapTicks = new Map<Machine, number>();

  constructor(site: Site, settings: Settings) {
    this.site = site;
    this.settings = settings;
    site.onTick = () => {
      if (++this.#ticks % 5 === 0) this.#visit(this.#ticks / 5);
      for (const machine of site.machines) this.#checkOverlap(machine);
    };
  }

  /** For each machine, the processes that serve a new visitor. Canaries and standbys do not count. */
  get serving(): ScriptedProcess[][] {
    return this.site.machines.map(({ instance, launcher }) =>
      instance.supervisor.status.processes
        .filter(({ state, role }) => state === "serving" && role === undefined)
        .map(({ pid }) => launcher.started[pid! - 1]!),
    );
  }

  /** The contents that serve, such as `bad2 A=1`. It has several entries if the machines or the processes differ. */
  get contents(): string[] {
    return [...new Set(this.serving.flat().map((process) => contentText(contentOf(process))))].sort();
  }

  get hasCanaries(): boolean {
    return this.settings.strategy === "canary" && !this.#isExclusive;
  }

  get #isExclusive(): boolean {
    return this.settings.processes["web"]!.maxSurge === 0;
  }

  get noticeCount(): number {
    return this.site.machines.flatMap(({ notified }) => notified).length;
  }

  /** Returns the name of a new release, which starts with its flaw. */
  publish(flaw: Flaw, number: number): string {
    const release = `${flaw}${number}`;
    this.site.script(release, {
      behavior: flaw === "crashing" ? "exits" : "works",
      fetchFails: flaw === "unfetchable",
    });
    return release;
  }

  #visit(number: number): void {
    const machine = this.site.machines[number % this.site.machines.length]!;
    const address = number << 4;
    const { cookie } = machine.request({ address, isPageLoad: true });
    if (this.hasBuyers) machine.request({ address, route: "POST /checkout", isFromPage: true, cookie }, isBad);
  }

  #checkOverlap(machine: Machine): void {
    const { running } = machine.launcher;
    const isMixed = new Set(running.map(({ launch }) => launch.spec.id)).size > 1;
    const ticks = isMixed ? (this.#overlapTicks.get(machine) ?? 0) + 1 : 0;
    this.#overlapTicks.set(machine, ticks);
    const { strategy } = this.settings;
    if ((this.#isExclusive && isMixed) || (strategy === "rolling" && ticks > OVERLAP_TICKS_MAX))
      throw new Violation("strategies-limit-overlap", `with ${strategy}, a machine runs ${machine.runs}`);
  }
}

export function isBad(release = ""): boolean {
  return release.startsWith("bad");
}

export function contentOf({ release, launch }: ScriptedProcess): Content {
  return { release: release!, variable: launch.spec.variables["A"]! };
}

export function contentText({ release, variable }: Content): string {
  return `${release} A=${variable}`;
}
