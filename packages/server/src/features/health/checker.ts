import type { SecureContext } from "node:tls";
import { CheckScheduler, type CheckTarget, type CustomChecks, type ProbeResult, sharedLookup } from "@dister/health";
import { allowChecks, type ProbeSettings, probeFor } from "@dister/health/internal";
import { countText } from "@dister/model/text";
import { type Clock, LIMITS, type Logger, type Rng, type Status } from "@dister/types";
import {
  CHECK_TIMING,
  CHECK_TYPE_NAMES,
  type Check,
  type CheckResults,
  type Finding,
  invariant,
} from "@dister/types/internal";
import { UnpausedClock } from "../../gateway/unpaused-clock.ts";
import type { AssignedCheck } from "../../peers/agent-messages.ts";
import type { ObserverReport } from "../../peers/member-messages.ts";

/** The time limit of {@link Checker.connect}, in milliseconds. TCP repeats a lost first packet after a second. */
const CONNECT_MS = 1_200;

/** Settings for the checks of this node. */
export interface CheckerOptions {
  /** Permission to run the scripts of `custom` checks on this node. */
  readonly custom: CustomChecks;
  /** Allowed networks, addresses and names for checks; empty: all. */
  readonly targets: readonly string[];
  /**
   * The names that the machine's hosts file maps to loopback, in lower case. Checks treat them like `localhost`.
   * @internal
   */
  readonly loopbackNames?: readonly string[];
  /** Trusted certificates; null: those of Node.js and of the system. */
  readonly secureContext: SecureContext | null;
  /** Maximum number of pending checks on this node: each holds a file descriptor. */
  readonly openMax: number;
  /** Maximum random delay of each check as a fraction of its interval, 0 to 0.5. An instance can override it. */
  readonly jitter: number;
  /**
   * A function that replaces all real probes, for simulations.
   * @internal
   */
  readonly probe?: (check: Check) => Promise<ProbeResult>;
}

export const CHECKER_DEFAULTS: CheckerOptions = Object.freeze({
  custom: "off",
  targets: [],
  secureContext: null,
  jitter: 0.1,
  openMax: LIMITS.checksOpenMax,
});

/**
 * Tells whether the script or the HTTP request of a check comes from this node's own service files. Such a script runs without
 * permission, and the output of such a check shows what the script has printed, or the start of the body.
 */
type IsOwnCheck = (check: AssignedCheck) => Promise<boolean> | undefined;

interface AssignedTarget extends CheckTarget {
  readonly known: AssignedCheck;
}

/** Runs the checks that are assigned to this node and keeps their results. */
export class Checker {
  readonly #settings: ProbeSettings;
  readonly #allowWithoutLoopback: ProbeSettings["allow"];
  readonly #scheduler: CheckScheduler<AssignedTarget>;
  readonly #probe: CheckerOptions["probe"];
  /** Times {@link connect}, where a single timeout counts. A pause of this process must not be taken for one. */
  readonly #unpausedClock: Clock;
  readonly #stopped = new AbortController();
  readonly #isOwnCheck: IsOwnCheck | undefined;
  readonly #targets = new Map<string, AssignedTarget>();
  /** For each check that could not run the last time, the reason. */
  readonly #notRun = new Map<string, string>();

  /**
   * @param parts.onState - called when the result of a check has changed.
   */
  constructor(
    parts: {
      clock: Clock;
      rng: Rng;
      logger: Logger;
      onState: (key: string) => void;
      isOwnCheck?: IsOwnCheck;
    },
    { custom, targets, loopbackNames, secureContext, openMax, jitter, probe }: CheckerOptions,
  ) {
    const { clock, rng, logger, onState } = parts;
    this.#probe = probe;
    this.#unpausedClock = new UnpausedClock(clock);
    this.#isOwnCheck = parts.isOwnCheck;
    this.#allowWithoutLoopback = allowChecks(targets);
    this.#settings = {
      clock,
      custom,
      lookup: sharedLookup(),
      allow: allowChecks(targets, loopbackNames),
      secureContext: secureContext ?? undefined,
    };
    const prober = async (target: AssignedTarget, signal: AbortSignal): Promise<ProbeResult> => {
      const result = await (probe?.(target.known.definition) ?? this.#check(target, signal));
      if (result.failure === "notRun" && !signal.aborted) this.#notRun.set(target.key, result.output);
      else this.#notRun.delete(target.key);
      return result;
    };
    this.#scheduler = new CheckScheduler<AssignedTarget>({
      clock,
      rng,
      logger,
      prober,
      onState,
      jitter,
      checksOpenMax: openMax,
    });
  }

  /**
   * Starts running a check, or updates its definition. If the definition is unchanged, the check keeps its counts of consecutive
   * successes and failures.
   */
  set(known: AssignedCheck): void {
    const target = targetOf(known);
    this.#targets.set(known.key, target);
    this.#scheduler.update([target], []);
    // Until the check has a result of its own, it continues from the published status.
    this.#scheduler.setCurrentStatus(known.key, target.status);
  }

  /** One problem for each reason that keeps checks from running on this node. */
  get problems(): Finding[] {
    return Array.from(
      Map.groupBy(this.#notRun, ([, reason]) => reason),
      ([reason, checks]) => {
        const [key] = checks[0]!;
        const [service] = key.split("/", 1);
        return {
          type: "check",
          title: `${countText(checks.length, "check")} cannot run, the first in the service ${service} (${reason})`,
          advice:
            "That node does not vote on them, and an instance that nobody checks is critical. Correct the check, or the cause on that node. A script must be in Checks.custom, and an address in Checks.targets unless that list is empty; both need a restart. A name that means loopback must be in /etc/hosts when the node starts, and be registered with the right checks.",
        };
      },
    );
  }

  delete(key: string): void {
    this.#notRun.delete(key);
    if (this.#targets.delete(key)) this.#scheduler.update([], [key]);
  }

  /** Keys of the checks that this node runs. */
  keys(): IterableIterator<string> {
    return this.#targets.keys();
  }

  /** This node's report about a check; undefined before its first run or if it does not run here. */
  vote(key: string): ObserverReport | undefined {
    const target = this.#targets.get(key);
    const report = this.#scheduler.report(key);
    if (target === undefined || report === undefined || report.checks === 0) return undefined;
    const { state, output = "", cause, latencyMs = null, checks } = report;
    const status = state === "unknown" ? null : state === "dead" ? 0 : 1;
    const warning = state === "warning" && { warning: true };
    return { key, definedIndex: target.definedIndex, status, ...warning, output, cause, latencyMs, checks };
  }

  /**
   * Finds out once whether a port accepts connections, as a `tcp` check does. The result is `notRun` for an address that checks may not
   * use, for a name that means this machine, and after {@link stop}.
   */
  connect({ host, port }: Pick<Check, "host" | "port">): Promise<ProbeResult> {
    const check: Check = { ...CHECK_TIMING, id: "port", type: "tcp", host, port, timeoutMs: CONNECT_MS };
    return this.#probe?.(check) ?? this.#tryPort(check);
  }

  /** Number of started and late checks, and the largest delay in milliseconds. */
  stats() {
    return { ...this.#scheduler.counts(), ...this.#scheduler.lateness() };
  }

  stop(): void {
    this.#stopped.abort();
    this.#scheduler.stop();
  }

  async #tryPort(check: Check): Promise<ProbeResult> {
    const settings = { ...this.#settings, clock: this.#unpausedClock, allow: this.#allowWithoutLoopback };
    const signal = AbortSignal.any([this.#stopped.signal]);
    const result = await probeFor("tcp", check, settings)(signal);
    return signal.aborted ? { ...result, ok: false, failure: "notRun" } : result;
  }

  async #check({ known }: AssignedTarget, signal: AbortSignal): Promise<ProbeResult> {
    const { type, definition } = known;
    invariant(type !== "ttl", "a ttl check has no observers");
    if (!CHECK_TYPE_NAMES.includes(type)) {
      return { ok: false, answered: false, failure: "notRun", latencyMs: 0, output: "this type needs a newer release" };
    }
    const isOwn = await this.#isOwnCheck?.(known);
    const allow = definition.loopback === false ? this.#allowWithoutLoopback : this.#settings.allow;
    return probeFor(type, definition, { ...this.#settings, allow, isTrusted: isOwn === true })(signal);
  }
}

export function resultState(result: ObserverReport): CheckResults["state"] {
  if (result.status === null) return "unknown";
  if (result.warning) return "warning";
  return result.status === 0 ? "critical" : "passing";
}

function targetOf(known: AssignedCheck): AssignedTarget {
  const { key, instance, definition } = known;
  return {
    key,
    definedIndex: instance.definedIndex,
    intervalMs: definition.intervalMs,
    timeoutMs: definition.timeoutMs,
    rise: definition.rise,
    fall: definition.fall,
    jitter: definition.jitter === undefined ? undefined : definition.jitter / 100,
    isProcess: known.type === "custom",
    status: publishedStatus(known),
    known,
  };
}

function publishedStatus({ published: { status } }: AssignedCheck): Status | null {
  if (status === "unknown") return null;
  return status === "critical" ? 0 : 1;
}
