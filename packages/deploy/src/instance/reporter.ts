// Sends the report and the health of one `dister run` to the cluster, whenever they change.

import { instanceReportKey, serviceOfProcess } from "@dister/model/deploys";
import { backoffMs } from "@dister/model/scheduling";
import { isDisterError, LIMITS, type LogId, type Timer } from "@dister/types";
import { sleep } from "@dister/types/internal/timers";
import { type InstanceReport, PROCESSES_CHECK } from "../records/report.ts";
import type { ClusterParts } from "./reconciler.ts";
import type { Registrar, RegistrarOptions, RegistrarParts } from "./registrar.ts";
import type { Health } from "./reports.ts";
import { REFRESH_MS } from "./traffic-reporter.ts";

/** What the cluster should know about an instance at one moment. */
export interface InstanceSnapshot {
  readonly report: InstanceReport;
  readonly health: Health;
  /** True while somebody waits for parts of the report that change without notice. It is then renewed at each beat. */
  readonly isWatched: boolean;
}

export interface ReporterParts extends ClusterParts, Pick<RegistrarParts, "ended" | "note"> {
  readonly registrar: Registrar;
  /** @param beat - a number that grows once a second. */
  readonly snapshot: (beat: number) => InstanceSnapshot;
  /** Called each time that the cluster is up to date. */
  readonly onSent: () => void;
  /** Called with true if the cluster has accepted no health for the TTL of the lease, and with false after each that it accepts. */
  readonly onCutOff: (isCutOff: boolean) => void;
  /** Called if the cluster refuses the first registration, which shows a mistake of the user. Default: the refusal is logged. */
  readonly onRefusal: ((error: Error) => void) | undefined;
}

/**
 * - `sending`: a round of calls is under way, or will be repeated after a backoff.
 * - `behind`: the same, but the instance has changed since the round began, so another round follows at once.
 * - `idle`: the cluster is up to date. The next round begins with a change, or when something is due again.
 */
type ReporterState = { readonly name: "sending" | "behind" } | { readonly name: "idle"; readonly wake: () => void };

/** What the cluster has last accepted from an instance. */
interface Sent {
  health: string;
  healthMs: number;
  /** The report without its traffic, which is large, and stays the same object until it changes. */
  report: string;
  traffic: InstanceReport["traffic"];
}

/** The time between two reports during a trial. A soak counts only time that a later report confirms. */
const BEAT_MS = REFRESH_MS.urgent;
/**
 * The retry delays after a refused call. They grow longer than usual, because each denied call adds an entry to the audit trail.
 */
const REFUSED_BACKOFF = { firstMs: 50, maxMs: 10_000 };

/** Runs one round at a time, so an older report never overwrites a newer report. A call with an unknown outcome is repeated. */
export class Reporter {
  /** Whether the cluster has accepted this instance once. */
  isAccepted = false;
  readonly #parts: ReporterParts;
  readonly #options: RegistrarOptions;
  readonly #sent: Sent = { health: "", healthMs: 0, report: "", traffic: undefined };
  #state: ReporterState = { name: "sending" };
  #cutOffTimer: Timer | undefined;

  constructor(parts: ReporterParts, options: RegistrarOptions) {
    this.#parts = parts;
    this.#options = options;
    parts.ended.addEventListener("abort", () => this.noteChange());
  }

  /** Keeps the cluster up to date, and resolves when the instance has ended. */
  async run(): Promise<void> {
    const { clock, rng, registrar, ended, onSent } = this.#parts;
    let failures = 0;
    while (!ended.aborted) {
      this.#state = { name: "sending" };
      try {
        const dueMs = await this.#send(await registrar.lease());
        this.isAccepted = true;
        onSent();
        failures = 0;
        await this.#idleUntil(dueMs);
      } catch (error) {
        if (ended.aborted || error === registrar.outdated.reason) continue;
        this.#explain(error);
        const backoff = isDisterError(error) && isRefusal(error) ? REFUSED_BACKOFF : undefined;
        await sleep(clock, backoffMs(failures++, rng, backoff), ended);
      }
    }
    this.#cutOffTimer?.cancel();
  }

  /** Asks for a new round, because the snapshot or the registration may have changed. */
  noteChange(): void {
    if (this.#state.name === "idle") this.#state.wake();
    this.#state = { name: "behind" };
  }

  /** Starts the time limit of `onCutOff`, if no accepted health has started it yet. */
  expectContact(): void {
    if (this.#cutOffTimer === undefined) this.#restartCutOffTimer();
  }

  #restartCutOffTimer(): void {
    const { clock, onCutOff } = this.#parts;
    this.#cutOffTimer?.cancel();
    this.#cutOffTimer = clock.setTimer(this.#options.ttlMs, () => onCutOff(true));
    onCutOff(false);
  }

  #idleUntil(dueMs: number): Promise<void> {
    const { clock } = this.#parts;
    if (this.#state.name === "behind") return sleep(clock, 0);
    return new Promise((resolve) => {
      const timer = clock.setTimer(Math.max(0, dueMs - clock.nowMs()), resolve);
      const wake = (): void => {
        timer.cancel();
        resolve();
      };
      this.#state = { name: "idle", wake };
    });
  }

  /** Tells the user why a round has failed, unless the cause is an outage. */
  #explain(error: unknown): void {
    const { registrar, note, onRefusal } = this.#parts;
    if (isRemoval(error)) return note("listing", "the cluster no longer lists this instance, so it registers again");
    if (!isRefusal(error)) return;
    if (onRefusal !== undefined && registrar.state === "new" && isDisterError(error)) onRefusal(error);
    else note("publish", (error as Error).message);
  }

  /** Returns the time at which something must be sent again. */
  async #send(lease: LogId): Promise<number> {
    const { clock, snapshot } = this.#parts;
    const beat = Math.floor(clock.nowMs() / BEAT_MS);
    const { report, health, isWatched } = snapshot(beat);
    await this.#sendReport(report, lease);
    await this.#sendHealth(health, lease);
    return isWatched ? Math.min(this.#healthDueMs, (beat + 1) * BEAT_MS) : this.#healthDueMs;
  }

  /** The health is repeated even without a change, so that its check does not expire. */
  get #healthDueMs(): number {
    return this.#sent.healthMs + this.#options.ttlMs / 3;
  }

  async #sendHealth(health: Health, lease: LogId): Promise<void> {
    const { client, clock, registrar } = this.#parts;
    const { service, type, id } = this.#options;
    const text = `${lease} ${health.output}`;
    if (this.#sent.health === text && clock.nowMs() < this.#healthDueMs) return;
    this.#sent.health = "";
    this.#sent.healthMs = clock.nowMs();
    const output = health.output.slice(0, LIMITS.reportOutputCharsMax);
    const result = { name: serviceOfProcess(service, type), id, check: PROCESSES_CHECK, status: health.status, output };
    await client.services.report(result, { signal: registrar.outdated });
    this.#sent.health = text;
    this.#restartCutOffTimer();
  }

  /** If the cluster refuses the report, that is logged and the instance keeps running. No rollout counts on it then. */
  async #sendReport(report: InstanceReport, lease: LogId): Promise<void> {
    const { client, ended, note } = this.#parts;
    const sent = this.#sent;
    const text = `${lease} ${JSON.stringify({ ...report, traffic: undefined })}`;
    if (sent.report === text && sent.traffic === report.traffic) return;
    sent.report = "";
    const value = JSON.stringify(report);
    const key = instanceReportKey(this.#options.service, lease);
    // A report with a version contains its variables, which must not stay in the history of the key.
    const put = { op: "put", key, value, lease, ...(report.kept && { autoPurge: true as const }) } as const;
    await client.txn({ then: [put] }, { signal: ended }).catch((error: unknown) => {
      if (!isDisterError(error) || !isRefusal(error) || isRemoval(error)) throw error;
      note("report", `this instance cannot report to deploys and to "dister ps": ${error.message}`);
    });
    sent.report = text;
    sent.traffic = report.traffic;
  }
}

const MISSING = [
  "DISTER_ERR_SERVICE_NOT_FOUND",
  "DISTER_ERR_INSTANCE_NOT_FOUND",
  "DISTER_ERR_LEASE_NOT_FOUND",
] as const;

/**
 * Whether an error says that the lease has expired, or that an operator has removed the service. If the instance is absent,
 * the cluster refuses its id in the report of the health.
 */
function isRemoval(error: unknown): boolean {
  if (isDisterError(error, "DISTER_ERR_INVALID")) return error.details["field"] === "id";
  return MISSING.some((code) => isDisterError(error, code));
}

/** Whether repeating the call soon would only meet the same error. */
function isRefusal(error: unknown): boolean {
  return !isDisterError(error) || !(error.retryable || error.effect === "unknown");
}
