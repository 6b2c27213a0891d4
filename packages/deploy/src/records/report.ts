// What an instance of `dister run` says about itself. The report is a key that ends with the instance's lease.

import { REPORTED_PROBLEMS, type ReportedProblem } from "@dister/model/deploys";
import { boolean, integer, list, matching, object, oneOf, optional, orNothing, parse, text } from "@dister/model/shape";
import {
  FETCH_OUTPUT,
  type FetchOutput,
  OUTPUT,
  PROCESSES,
  type ProcessReport,
  START_HINT,
  type StartHint,
  type Strategy,
  TRAFFIC,
  type TrafficReport,
  type TrialStep,
} from "@dister/supervisor/internal/reports";
import type { TypedCounts } from "../judge/sums.ts";
import { PROCESS_TYPE } from "../settings/settings.ts";
import { STEP } from "./rollout.ts";
import { COUNTS, type Counts, HEAD, type Head } from "./version.ts";

export interface InstanceReport {
  /** A random id for this start of `dister run`. Unlike the id of the instance, it is never used again. */
  readonly startId: string;
  /** The process type. */
  readonly type: string;
  /** The `modifyIndex` of the last head that the instance has seen; 0 if there is no head, and absent before it has looked. */
  readonly headIndex?: number | undefined;
  /** The `runId` of the version that the instance takes for current. */
  readonly wanted?: string | undefined;
  /** The `runId` of the version that the processes run, or are being replaced with. It can be that of a trial. */
  readonly running?: string | undefined;
  /** The count that `scale` has set, as far as the instance knows. */
  readonly scale?: number | undefined;
  /** How many processes `running` is to have, and how many of them pass their check. */
  readonly count: number;
  readonly readyCount: number;
  /** The processes, sorted by number and then by age, oldest first. */
  readonly processes: readonly ProcessReport[];
  /** True if any process passes its check. */
  readonly isHealthy: boolean;
  /** True while processes are being replaced or removed. */
  readonly isChanging: boolean;
  readonly isFetching: boolean;
  /** True if the program speaks HTTP, and two copies of it may run at once. */
  readonly canCompare: boolean;
  /** The strategy from its command line, or else that of the current version. */
  readonly strategy: Strategy;
  /** True if its processes must stop before others start. */
  readonly isExclusive?: true | undefined;
  /**
   * It reaches the generation of the current version only when no other code runs, and a reboot could start no older code. It is
   * `unknown` while the processes of a killed `dister run` may be left. Default: 0.
   */
  readonly generation?: number | "unknown" | undefined;
  /** True while it starts no process, because old code or the release command of a deploy with `recreate` has not ended. */
  readonly isPaused?: true | undefined;
  /** Milliseconds that the instance needs to notice that a process has failed. */
  readonly detectionMs: number;
  /** The settings that the command line of `dister run` replaces, such as `command`. */
  readonly overrides: readonly string[];
  /** At most one of each type. Each text completes a sentence that starts with the instance, such as "keeps crashing". */
  readonly problems: readonly { readonly type: ReportedProblem; readonly text: string }[];
  /** Present while a starting process listens at the wrong address, or while the stored version is refused and nothing serves. */
  readonly hint?: StartHint | undefined;
  /** The output of the fetch for the trial, or else for the current version, until a few seconds after its end. */
  readonly fetch?: FetchOutput | undefined;
  /** What its proxy has counted. Absent unless the program speaks HTTP. */
  readonly traffic?: TrafficReport | undefined;
  /** Present while a rollout has chosen this instance. */
  readonly trial?: TrialReport | undefined;
  /** Present while the machine has drifted from the cluster: what it keeps instead, so that a person can choose that. */
  readonly kept?: { readonly head: Head; readonly counts: Counts } | undefined;
}

/** What an instance has observed while it tried a version. */
export interface TrialReport {
  /** The `runId` of the version. */
  readonly id: string;
  /** Grows about once a second, which shows that the rest of the report is still true. */
  readonly beat: number;
  /** The last step that is complete; absent while the code is being fetched. */
  readonly step?: TrialStep | undefined;
  /** Why the instance has given up the version. */
  readonly refusal?: string | undefined;
  /** A second port of the proxy, which reaches only the new version. It is open only if the rollout asks for it. */
  readonly previewPort?: number | undefined;
  /** After a failure: the last lines of the process or the fetch, with the values of the variables masked. */
  readonly output?: readonly string[] | undefined;
}

/** The id of the `ttl` check with which `dister run` reports the health of its processes. */
export const PROCESSES_CHECK = "processes";

const OVERRIDES_MAX = 50;

const TRIAL = object<TrialReport>({
  id: text,
  beat: integer(),
  step: optional(STEP),
  refusal: optional(text),
  previewPort: optional(integer(1, 65_535)),
  output: optional(OUTPUT),
});

const REPORT = object<InstanceReport>({
  startId: text,
  type: matching(PROCESS_TYPE),
  headIndex: optional(integer()),
  wanted: optional(text),
  running: optional(text),
  scale: optional(integer()),
  count: integer(),
  readyCount: integer(),
  processes: PROCESSES,
  isHealthy: boolean,
  isChanging: boolean,
  isFetching: boolean,
  canCompare: boolean,
  strategy: oneOf("canary", "rolling", "recreate"),
  isExclusive: optional(oneOf(true)),
  generation: optional((value) => (value === "unknown" ? value : integer()(value))),
  isPaused: optional(oneOf(true)),
  detectionMs: integer(),
  overrides: list(text, OVERRIDES_MAX),
  problems: list(object({ type: oneOf(...REPORTED_PROBLEMS), text }), REPORTED_PROBLEMS.length),
  hint: orNothing(START_HINT),
  fetch: orNothing(FETCH_OUTPUT),
  traffic: orNothing(TRAFFIC),
  trial: orNothing(TRIAL),
  kept: orNothing(object({ head: HEAD, counts: COUNTS })),
});

/** Returns a report with bounded texts and lists, or undefined if it is malformed. A compromised program can write anything. */
export function parseReport(json: unknown): InstanceReport | undefined {
  return parse(REPORT, json);
}

/** Returns what the proxies of some instances have counted for the version with this `runId`. */
export function judgedCounts(
  instances: readonly { readonly report: InstanceReport | undefined }[],
  runId: string,
): TypedCounts[] {
  return instances.flatMap(({ report }) => {
    const counts = report?.traffic?.judged;
    return counts?.id === runId ? { type: report!.type, counts } : [];
  });
}

/** Returns the text of a reported problem, if the report has it. */
export function problemText(report: InstanceReport | undefined, type: ReportedProblem): string | undefined {
  return report?.problems.find((problem) => problem.type === type)?.text;
}
