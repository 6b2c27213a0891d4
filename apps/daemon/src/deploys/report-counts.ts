import {
  deployKeys,
  instanceReportKey,
  processOfService,
  REPORTED_PROBLEMS,
  type ReportedProblem,
} from "@dister/model/deploys";
import type { KvRecord, ServiceInstance, StateReader } from "@dister/types";
import { reportedFacts } from "./reported-facts.ts";

export type ReportKeys = Pick<StateReader, "kv" | "kvHasMore">;

export interface ReportingService {
  readonly name: string;
  readonly instances: readonly Pick<ServiceInstance, "lease">[];
}

interface Totals {
  readonly requests: number;
  readonly errors: number;
}

interface ParsedReport {
  readonly modifyIndex: number;
  readonly problems: ReadonlySet<ReportedProblem>;
  /** The last valid counts under this key. */
  readonly total: Totals | undefined;
}

/** What the instances of one service report. */
export interface ServiceCounts {
  /** The number of instances with each type of problem. */
  readonly problems: ReadonlyMap<ReportedProblem, number>;
  /** The requests and errors that this node has seen the instances add. Undefined if no instance has reported any. */
  readonly traffic: Totals | undefined;
}

/**
 * Sums up the reports of the instances of `dister run`. It parses a report again only after the report has changed.
 *
 * A plain sum of the instances' counts would fall when one of them leaves or restarts. Prometheus takes that for a reset, and counts
 * the whole remainder as new. So this class adds only what each report has gained since the last look. The first look at a report
 * adds nothing, because its counts may have been added under an earlier lease.
 */
export class ReportCounts {
  readonly #keys: ReportKeys;
  /** What the last count has read and returned, by service. The reports are listed by key. */
  #last = new Map<string, ServiceCounts & { readonly reports: ReadonlyMap<string, ParsedReport> }>();

  constructor(keys: ReportKeys) {
    this.#keys = keys;
  }

  /** Returns the counts by service. Services without a report are left out, and start from zero when they have one again. */
  of(services: readonly ReportingService[]): ReadonlyMap<string, ServiceCounts> {
    const last = this.#last;
    this.#last = new Map();
    for (const service of services) {
      const records = this.#reportsOf(service);
      if (records.length === 0) continue;
      const problems = new Map(REPORTED_PROBLEMS.map((type) => [type, 0]));
      const reports = new Map<string, ParsedReport>();
      let traffic = last.get(service.name)?.traffic;
      for (const record of records) {
        const known = reports.get(record.key) ?? last.get(service.name)?.reports.get(record.key);
        const report = known?.modifyIndex === record.modifyIndex ? known : parsed(record, known);
        reports.set(record.key, report);
        for (const type of report.problems) problems.set(type, problems.get(type)! + 1);
        if (report.total !== undefined) traffic = withGain(traffic, known?.total ?? report.total, report.total);
      }
      this.#last.set(service.name, { problems, traffic, reports });
    }
    return this.#last;
  }

  /** Returns the report of each instance that has one. A key counts only if it is attached to the lease of the instance. */
  #reportsOf({ name, instances }: ReportingService): KvRecord[] {
    const { application } = processOfService(name);
    if (!this.#keys.kvHasMore({ prefix: deployKeys(application).reports, after: "" })) return [];
    return instances.flatMap(({ lease }) => {
      if (lease === undefined) return [];
      const record = this.#keys.kv(instanceReportKey(application, lease));
      return record?.lease === lease ? [record] : [];
    });
  }
}

function parsed({ value, modifyIndex }: KvRecord, known: ParsedReport | undefined): ParsedReport {
  const { problems, traffic } = reportedFacts(value);
  return { modifyIndex, problems: new Set(problems.map(({ type }) => type)), total: traffic?.total ?? known?.total };
}

function withGain(sum: Totals | undefined, before: Totals, after: Totals): Totals {
  const next = (name: keyof Totals): number => (sum?.[name] ?? 0) + Math.max(0, after[name] - before[name]);
  return { requests: next("requests"), errors: next("errors") };
}
