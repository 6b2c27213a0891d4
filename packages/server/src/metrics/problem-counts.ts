import {
  deployKeys,
  instanceReportKey,
  processOfService,
  REPORTED_PROBLEMS,
  type ReportedProblem,
  reportedProblems,
} from "@dister/model";
import type { KvRecord, Service, StateReader } from "@dister/types";

export type ReportKeys = Pick<StateReader, "kv" | "kvHasMore">;

interface ParsedReport {
  readonly modifyIndex: number;
  readonly problems: ReadonlySet<ReportedProblem>;
}

/** Counts the problems that the instances of `dister run` report. It parses a report again only after the report has changed. */
export class ProblemCounts {
  readonly #keys: ReportKeys;
  /** The reports that the last count has read, by key. */
  #parsed = new Map<string, ParsedReport>();

  constructor(keys: ReportKeys) {
    this.#keys = keys;
  }

  /** Returns the number of instances with each type of problem, by service. Services without a report are left out. */
  of(services: readonly Service[]): Map<string, Map<ReportedProblem, number>> {
    const result = new Map<string, Map<ReportedProblem, number>>();
    const parsed = new Map<string, ParsedReport>();
    for (const service of services) {
      const records = this.#reportsOf(service);
      if (records.length === 0) continue;
      const counts = new Map(REPORTED_PROBLEMS.map((type) => [type, 0]));
      for (const { key, value, modifyIndex } of records) {
        const known = parsed.get(key) ?? this.#parsed.get(key);
        const report =
          known?.modifyIndex === modifyIndex ? known : { modifyIndex, problems: new Set(reportedProblems(value)) };
        parsed.set(key, report);
        for (const type of report.problems) counts.set(type, counts.get(type)! + 1);
      }
      result.set(service.name, counts);
    }
    this.#parsed = parsed;
    return result;
  }

  /** Returns the report of each instance that has one. A key counts only if it is attached to the lease of the instance. */
  #reportsOf({ name, node }: Service): KvRecord[] {
    const { application } = processOfService(name);
    if (!this.#keys.kvHasMore({ prefix: deployKeys(application).reports, after: "" })) return [];
    return node.flatMap(({ lease }) => {
      if (lease === undefined) return [];
      const record = this.#keys.kv(instanceReportKey(application, Number(lease)));
      return record?.lease === Number(lease) ? [record] : [];
    });
  }
}
