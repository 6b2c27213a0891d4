import type { ProbeResult } from "@dister/health";
import { isHealthy } from "@dister/model/services";
import { ManualClock, SeededRng } from "@dister/testing";
import { LIMITS, NO_LOGGER, type Service } from "@dister/types";
import type { Check } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import { Corrections } from "../src/features/corrections/corrections.ts";
import type { SavedOutage } from "../src/features/corrections/outage-store.ts";
import { hasTtl } from "../src/features/health/instances.ts";
import type { ObserverReport } from "../src/peers/member-messages.ts";
import { serviceOf } from "./service-of.ts";

export const OPEN: ProbeResult = { ok: true, answered: true, latencyMs: 1, output: "" };
export const REFUSED: ProbeResult = { ...OPEN, ok: false, failure: "refused" };
export const SILENT: ProbeResult = { ...OPEN, ok: false, answered: false, failure: "timeout" };

export function serviceAt(ports: readonly number[], more: (port: number) => object = () => ({})): Service {
  const instances = ports.map((port) => ({ id: `p${port}`, host: "192.0.2.1", port, checks: [], ...more(port) }));
  return serviceOf({ name: "web", instances }, { health: "passing" });
}

/** A node that has lost its leader at the time at which it is created. */
export class Node {
  readonly connections: { host: string; port: number; atMs: number }[] = [];
  /** By port; all others are open. */
  readonly results = new Map<number, ProbeResult>();
  /** How long a connection takes on the network, and for how long the process gets no CPU during one. */
  connectMs = 0;
  pauseMs = 0;
  /** How much longer a connection takes that gets no answer. */
  silentMs = 0;
  readonly corrections: Corrections;
  vote: ObserverReport | undefined;
  isFresh = false;
  isLeaderWaiting = false;
  /** The ids of the instances that the leader has heard, if this node can tell. */
  readonly heard = new Set<string>();
  /** The age of the state while it is fresh. */
  ageMs = 0;
  readonly logged: unknown[] = [];
  readonly clock = new ManualClock();
  service: Service;
  saved: SavedOutage | undefined;

  /** What the leader replies to the question about the last outage. */
  askForOutage = async (): Promise<number | undefined> => undefined;

  constructor(
    service: Service,
    { seed = 1, machineCount = 3, isMember = false, downMs = 0 } = {},
    saved?: SavedOutage,
  ) {
    this.saved = saved;
    const { clock } = this;
    const startMs = clock.nowMs();
    this.service = service;
    const connect = async ({ host, port }: Pick<Check, "host" | "port">): Promise<ProbeResult> => {
      this.connections.push({ host: host!, port: port!, atMs: clock.nowMs() - startMs });
      clock.pause(this.pauseMs);
      const ms = this.connectMs + (this.results.get(port!) === SILENT ? this.silentMs : 0);
      if (ms > 0) await sleep(clock, ms);
      return this.results.get(port!) ?? OPEN;
    };
    this.corrections = new Corrections({
      checker: { connect, vote: () => this.vote, keys: () => (this.vote ? [this.vote.key] : []).values() },
      zone: () => "here",
      machineCount: () => machineCount,
      isOneOfFew: () => isMember || machineCount <= LIMITS.smallClusterMachinesMax,
      isAwaited: (_service, instance) =>
        (instance.agent !== undefined || hasTtl(instance)) && !this.heard.has(instance.id),
      askForOutage: () => this.askForOutage(),
      serviceNames: () => new Set([this.service.name]),
      ageMs: () => (this.isFresh ? this.ageMs : Number.POSITIVE_INFINITY),
      isLeaderWaiting: () => this.isLeaderWaiting,
      service: () => this.service,
      outageStore: {
        saved,
        downMs,
        save: (outage) => {
          this.saved = outage;
        },
      },
      clock,
      rng: new SeededRng(seed),
      logger: { ...NO_LOGGER, info: (_message, fields) => void this.logged.push(fields) },
    });
    this.corrections.start();
  }

  ask(): (number | undefined)[] {
    const { instances } = this.corrections.corrected(this.service);
    return instances.filter(isHealthy).map(({ port }) => port);
  }

  /** Asks as DNS and balancing do, and lets time pass until the answer. */
  async answer(): Promise<{ ports: (number | undefined)[]; waitedMs: number }> {
    const startMs = this.clock.nowMs();
    let isReady = false;
    void Promise.resolve(this.corrections.untilCorrected(this.service)).then(() => (isReady = true));
    for (await new Promise(setImmediate); !isReady; await new Promise(setImmediate)) this.clock.advance(10);
    return { ports: this.ask(), waitedMs: this.clock.nowMs() - startMs };
  }

  async pass(ms: number): Promise<void> {
    for (let passedMs = 0; passedMs < ms; passedMs += 500) {
      this.clock.advance(500);
      // Delivers the results of the connections.
      await Promise.resolve();
    }
  }
}
