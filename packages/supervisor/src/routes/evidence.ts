// Collects fresh counts for the anomalies that the judge has raised.

import { type Anomaly, CONTROLS, type Evidence, type Hit, SAMPLE_MAX, type Sample, type Unit } from "../core/counts.ts";
import type { Side } from "../core/traffic.ts";
import type { Vote } from "./counter.ts";

/** The time after an anomaly in which a burst of errors can end, or a cold process can become fast. */
const PAUSE_MS = { slow: 20_000, other: 3_000 };
/** The most callers that join a sample in a second, so that a sample of a busy site spans several seconds too. */
const CALLERS_PER_SECOND = 10;

/** A vote, with the rows in which it counts. */
export interface PlacedVote extends Vote {
  readonly unit: Unit;
  readonly routes: readonly string[];
  /** The version to which a fair draw has sent the caller, if there was such a draw. */
  readonly drawn: Side | undefined;
  /** When the request began. */
  readonly startMs: number;
}

interface File {
  readonly anomaly: Anomaly;
  /** Only requests that begin after this time count. */
  readonly fromMs: number;
  readonly samples: Readonly<Record<"fresh" | Side, Sampler>>;
}

/** Has a file for each open anomaly, and for the controls while there is any. */
export class EvidenceFiles {
  #files: readonly File[] = [];
  /** Names the present comparison: the id of the oldest confirmed anomaly, or 0 if there is none. */
  round = 0;
  #fromMs = Number.POSITIVE_INFINITY;

  /** Returns the anomalies that are no longer open. */
  update(anomalies: readonly Anomaly[], nowMs: number): Anomaly[] {
    const before = this.#files;
    const wanted = anomalies.length === 0 ? [] : [...anomalies, ...Object.values(CONTROLS)];
    this.#files = wanted.map((one) => before.find(({ anomaly }) => anomaly.id === one.id) ?? newFile(one, nowMs));
    const compared = anomalies.filter(({ isUnconfirmed }) => !isUnconfirmed).map(({ id }) => id);
    this.round = compared.length === 0 ? 0 : Math.min(...compared);
    this.#fromMs = Math.min(
      ...this.#files.flatMap(({ anomaly, fromMs }) => (compared.includes(anomaly.id) ? fromMs : [])),
    );
    const closed = before.filter((file) => file.anomaly.id > 0 && !this.#files.includes(file));
    return closed.map(({ anomaly }) => anomaly);
  }

  get isEmpty(): boolean {
    return this.#files.length === 0;
  }

  /** Whether an anomaly has had its pause, so that new callers are to be split between the versions. */
  isComparing(nowMs: number): boolean {
    return nowMs >= this.#fromMs;
  }

  /** Returns whether the new version has shown a suspected symptom. */
  add(vote: PlacedVote): boolean {
    let isHit = false;
    for (const { anomaly, fromMs, samples } of this.#files) {
      if (anomaly.unit !== vote.unit || vote.startMs < fromMs || !vote.routes.includes(anomaly.route)) continue;
      const second = Math.floor((vote.nowMs - fromMs) / 1_000);
      const hasSymptom = vote.symptom === anomaly.symptom;
      if (vote.isJudged && anomaly.id > 0) samples.fresh.add(vote.voter, hasSymptom, second);
      if (vote.drawn !== undefined) samples[vote.drawn].add(vote.voter, hasSymptom, second);
      isHit ||= hasSymptom && vote.isJudged;
    }
    return isHit;
  }

  report(): Evidence[] {
    return this.#files.map(({ anomaly, samples }) => ({
      id: anomaly.id,
      fresh: samples.fresh.report(),
      new: samples.new.report(),
      old: samples.old.report(),
    }));
  }
}

function newFile(anomaly: Anomaly, nowMs: number): File {
  const fromMs = nowMs + PAUSE_MS[anomaly.symptom === "slow" ? "slow" : "other"];
  return { anomaly, fromMs, samples: { fresh: new Sampler(), new: new Sampler(), old: new Sampler() } };
}

/** Takes callers in the order of their arrival, whatever their outcome, until it is full. */
class Sampler {
  /** For each voter, whether it has met the symptom. */
  readonly #voters = new Map<number, boolean>();
  readonly #hits: Hit[] = [];
  #callers = 0;
  #pace = { second: 0, callers: 0 };

  add(voter: number | undefined, hasSymptom: boolean, second: number): void {
    const wasHit = voter === undefined ? undefined : this.#voters.get(voter);
    if (this.#hits.length >= SAMPLE_MAX.hits) return;
    if (wasHit || (wasHit === undefined && !this.#admit(second))) return;
    if (voter !== undefined) this.#voters.set(voter, hasSymptom);
    if (hasSymptom) this.#hits.push({ second, voter });
  }

  report(): Sample {
    return { callers: this.#callers, voters: [...this.#voters.keys()], hits: [...this.#hits] };
  }

  #admit(second: number): boolean {
    if (second !== this.#pace.second) this.#pace = { second, callers: 0 };
    if (this.#voters.size >= SAMPLE_MAX.voters || this.#pace.callers >= CALLERS_PER_SECOND) return false;
    this.#pace.callers++;
    this.#callers++;
    return true;
  }
}
