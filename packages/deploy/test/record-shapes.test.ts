// Whoever has a token for an application can write anything into its records, so each reader checks every field.

import { describe, expect, test } from "vitest";
import { summaryOf } from "../src/judge/summary.ts";
import { parseBake, parseVerdict } from "../src/records/bake.ts";
import { parseReport } from "../src/records/report.ts";
import { parseRollout, parseTrial } from "../src/records/rollout.ts";
import { parseCounts, parseHead, parseVersion } from "../src/records/version.ts";
import { counts, SUSPECT_ROWS, sample, traffic } from "./rollout-samples.ts";
import { head, report, rollout, version } from "./written-shop.ts";

const ANOMALY = {
  id: 1,
  type: "web",
  route: "GET /",
  unit: "visitors",
  symptom: "failure",
  isUnconfirmed: true,
} as const;
const STREAK = { way: "ended", count: 1 } as const;
const OPEN = {
  ...ANOMALY,
  raised: { hits: 2, callers: 2 },
  ageMs: 0,
  freshHits: 0,
  idleMs: 0,
  requestsAtHit: 0,
  last: STREAK,
};
const FAILURE = { instance: "vm1", reason: "crashed", route: "GET /", isInconclusive: true, output: ["line"] } as const;
const POLICY = { responseTimeoutMs: 1, failOn: ["429"], expect: ["/old"], hasCookies: true, pages: "most" } as const;
const VERSION = version(2, { message: "why", restores: 1, isAutoRollback: true, isPurged: true });
const supersedes = [{ history: "old", revision: 0 }];
const HEAD = head(VERSION, {
  supersedes,
  previous: version(1),
  isRolledBack: true,
  purgedBelow: 2,
  bake: { ...POLICY, mode: "rollback", formerId: "run 1", notify: "page-me" },
});
const judging = { ...POLICY, hasPreview: true, anomalies: [ANOMALY] };
const evidence = [{ id: 1, fresh: sample(1, 1), new: sample(1, 1), old: sample(0, 1) }];

/** Each record with all of its fields. */
const RECORDS = {
  version: { read: parseVersion, full: VERSION },
  head: { read: parseHead, full: HEAD },
  counts: { read: parseCounts, full: { web: 0, mailer: 256 } },
  trial: { read: parseTrial, full: { version: VERSION, headIndex: 0, steps: { a: "fetch", b: "compare" }, judging } },
  rollout: {
    read: parseRollout,
    full: rollout(2, {
      message: "why",
      changes: {
        release: { before: "v1", after: "v2" },
        variables: { added: ["A"], changed: ["B"], removed: ["C"] },
        settings: [{ name: "cwd", before: "/a", after: "/b" }],
      },
      stages: [{ step: "start", size: "999999", instances: ["vm1"] }],
      failure: FAILURE,
      traffic: summaryOf([{ type: "web", counts: counts({ rows: SUSPECT_ROWS }) }], { open: [OPEN] }),
      warnings: ["few requests"],
    }),
  },
  bake: {
    read: parseBake,
    full: {
      runId: "run 2",
      elapsedMs: 0,
      requests: 0,
      formerUntilMs: 0,
      analysis: { count: 1, open: [OPEN], dismissed: [{ ...ANOMALY, ...STREAK, ageMs: 0 }] },
      isFormerBroken: true,
      alerts: [FAILURE],
    },
  },
  verdict: {
    read: parseVerdict,
    full: { runId: "run 2", status: "rejected", at: VERSION.at, failure: FAILURE, alerts: [FAILURE] },
  },
  report: {
    read: parseReport,
    full: report({
      wanted: "run 1",
      running: "run 2",
      type: "web",
      traffic: traffic({
        rows: [{ route: "GET /", unit: "visitors", baseline: { callers: 1 }, recent: { callers: 1 } }],
        evidence,
        output: ["line"],
      }),
      scale: 0,
      overrides: ["count"],
      problems: [{ type: "outdated", text: "cannot fetch" }],
      trial: { id: "run 2", beat: 0, step: "switch", refusal: "no", previewPort: 65_535, output: ["line"] },
      kept: { head: HEAD, counts: { web: 1 } },
    }),
  },
};
type Name = keyof typeof RECORDS;

/** Reads the full record with another value at a path such as `stages.0.size`. */
function readWith(name: Name, path: string, value: unknown): { written: unknown; found: unknown } {
  const written: unknown = JSON.parse(JSON.stringify(RECORDS[name].full));
  const parts = path.split(".");
  Reflect.set(valueAt(written, parts.slice(0, -1)) as object, parts.at(-1)!, value);
  return { written, found: RECORDS[name].read(JSON.stringify(written)) };
}

function valueAt(value: unknown, parts: readonly string[]): unknown {
  return parts.reduce((parent, part) => parent && Reflect.get(parent as object, part), value);
}

/** Returns the paths of all fields, apart from the insides of those that have their own tests. */
function pathsOf(value: unknown): string[] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([name, field]) => {
    const isClosed = ["settings", "processes"].includes(name) && !field[0]?.name;
    return [name, ...(isClosed ? [] : pathsOf(field).map((path) => `${name}.${path}`))];
  });
}

describe.for(Object.keys(RECORDS) as Name[])("the record of a %s", (name) => {
  const { read, full } = RECORDS[name];

  test("is read with all of its fields", () => {
    expect(read(JSON.stringify(full))).toEqual(full);
  });

  test("never passes on null in place of a field", () => {
    const passed = pathsOf(full).filter((path) => valueAt(readWith(name, path, null).found, path.split(".")) === null);
    expect(passed).toEqual([]);
  });
});

test.each<[Name, string]>([
  ["version", "fetchId release message restores isPurged"],
  ["head", "previous isRolledBack purgedBelow"],
  ["trial", "judging"],
  ["rollout", "release message failure failure.instance failure.output traffic warnings stages.0.instances"],
  ["rollout", "changes.release changes.release.before changes.release.after"],
  ["rollout", "changes.settings.0.before changes.settings.0.after"],
  ["report", "headIndex wanted running scale trial kept"],
  ["report", "trial.step trial.refusal trial.previewPort trial.output"],
])("a %s can do without each of: %s", (name, paths) => {
  for (const path of paths.split(" ")) {
    const { written, found } = readWith(name, path, undefined);
    expect(found, path).toEqual(written);
  }
});

test.each<[Name, string]>([
  ["version", "number kind runId variables settings author at"],
  ["head", "history revision supersedes current"],
  ["trial", "version headIndex steps"],
  ["rollout", "number kind runId author startedAt updatedAt status changes stages phase soakMs failure.reason"],
  [
    "report",
    "startId type count readyCount processes isHealthy isChanging isFetching canCompare strategy detectionMs problems",
  ],
])("a %s counts as missing without any of: %s", (name, paths) => {
  expect(paths.split(" ").filter((path) => readWith(name, path, undefined).found !== undefined)).toEqual([]);
});

test.each<[Name, string, unknown[]]>([
  ["version", "kind", ["deploy", "env", "restart", "rollback", "reconcile"]],
  ["rollout", "status", ["running", "done", "failed", "aborted", "interrupted"]],
  ["rollout", "phase", ["changing", "soaking", "verifying"]],
  ["report", "trial.previewPort", [1]],
])("a %s can have each %s of %j", (name, path, values) => {
  const results = values.map((value) => readWith(name, path, value));
  expect(results.map(({ found }) => found)).toEqual(results.map(({ written }) => written));
});

test.each<[Name, string, unknown]>([
  ["version", "kind", "other"],
  ["version", "at", "yesterday"],
  ["version", "isPurged", false],
  ["version", "restores", -1],
  ["version", "variables.B", "a\0b"],
  ["version", "variables.B", ["text"]],
  ["head", "previous.release", "-rf"],
  ["counts", "Web", 1],
  ["counts", "web", 257],
  ["trial", "steps.b", "other"],
  ["trial", "judging.responseTimeoutMs", 0],
  ["rollout", "kind", "other"],
  ["rollout", "status", "other"],
  ["rollout", "phase", "other"],
  ["rollout", "release", "-rf"],
  ["rollout", "changes.release.before", "-rf"],
  ["rollout", "changes.release.after", "-rf"],
  ["rollout", "startedAt", "yesterday"],
  ["rollout", "updatedAt", "yesterday"],
  ["rollout", "stages.0.step", "other"],
  ["rollout", "stages.0.size", "1234567"],
  ["rollout", "stages.0.size", "5%x"],
  ["rollout", "failure.output.0", "x".repeat(301)],
  ["report", "isHealthy", "true"],
  ["report", "scale", -1],
])("a %s with a wrong %s counts as missing (%#)", (name, path, value) => {
  expect(readWith(name, path, value).found).toBeUndefined();
});

test.each<[Name, string, unknown, string]>([
  ["rollout", "traffic.repeated", 1e99, "traffic"],
  ["report", "kept.head.revision", -1, "kept"],
  ["report", "kept.counts.web", 257, "kept"],
  ["report", "trial.previewPort", 0, "trial"],
  ["report", "trial.previewPort", 65_536, "trial"],
  ["report", "trial.step", "other", "trial"],
  ["report", "trial.beat", -1, "trial"],
  ["report", "traffic.judged.rows.0.recent.failure", 2, "traffic"],
])("a %s whose %s is %j only loses its %s", (name, path, value, lost) => {
  expect(readWith(name, path, value).found).toEqual({ ...RECORDS[name].full, [lost]: undefined });
});

test.each<[Name, string, number]>([
  ["head", "supersedes", 100],
  ["rollout", "stages", 1_000],
  ["rollout", "warnings", 1_000],
  ["rollout", "changes.settings", 1_000],
  ["report", "overrides", 50],
  ["report", "problems", 8],
])("in a %s, the list %s is cut after %d items", (name, path, countMax) => {
  const parts = path.split(".");
  const tooMany = Array.from({ length: countMax + 1 }, () => valueAt(RECORDS[name].full, [...parts, "0"]));
  expect(valueAt(readWith(name, path, tooMany).found, parts)).toHaveLength(countMax);
});
