import { BLAME, type Incident } from "./blame.ts";
import type { Child } from "./child.ts";
import type { Judging, Traffic } from "./traffic.ts";
import type { Refusal } from "./version-state.ts";

/** Collects what the judge learns about processes: the counts of their checks and incidents, and the output that explains a failure. */
export class JudgeFeed {
  readonly #traffic: Traffic | undefined;
  #judging: Judging | undefined;
  /** The latest crash of the version that is being judged, or its latest other incident if it has not crashed. */
  #incident: { readonly isCrash: boolean; readonly output: Refusal["output"] } | undefined;

  constructor(traffic: Traffic | undefined) {
    this.#traffic = traffic;
  }

  update(judging: Judging | undefined): void {
    if (judging?.id !== this.#judging?.id) this.#incident = undefined;
    this.#judging = judging;
  }

  /** Gives a check or an incident to the proxy, which counts it. */
  count({ version, state, process }: Child, incident: Incident | undefined): void {
    const isJudged = version.spec.id === this.#judging?.id;
    const hasIncident = incident !== undefined && BLAME[incident.kind].blames !== "nobody";
    const isCrash = incident?.kind === "crash" || incident?.kind === "freeze";
    if (hasIncident && isJudged && (isCrash || !this.#incident?.isCrash)) {
      this.#incident = { isCrash, output: process?.lastLines?.() };
    }
    const isCounted = hasIncident || state === "serving" || state === "failing";
    if (isCounted && (isJudged || !version.isTrial)) this.#traffic?.checked(isJudged, hasIncident, isCrash);
  }

  /**
   * While all anomalies are about requests, returns the last lines of the process that has last failed such a request. Otherwise,
   * or if that process has ended, returns those of the process that has had the incident.
   */
  suspectOutput(processes: readonly Child[]): Refusal["output"] {
    const anomalies = this.#judging?.anomalies ?? [];
    const isAboutRequests = anomalies.length > 0 && anomalies.every(({ unit }) => unit !== "checks");
    const port = isAboutRequests ? this.#traffic?.observed().suspectPort : undefined;
    const suspect = port === undefined ? undefined : processes.find(({ process }) => process?.port === port);
    return suspect?.process?.lastLines?.() ?? this.#incident?.output;
  }
}
