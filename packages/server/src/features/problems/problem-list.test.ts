import { LIMITS, type Member, ROLE } from "@dister/types";
import { byResource, type PublicMachine } from "@dister/types/internal";
import { expect, test } from "vitest";
import { serviceOf } from "../../../test/service-of.ts";
import type { HostStats } from "../../metrics/host-stats.ts";
import { type ClusterFacts, clusterProblems } from "./cluster-problems.ts";
import { diskProblems, hostProblems, memberProblems } from "./node-problems.ts";
import { boundedReport, problemList, problemsOf } from "./problem-list.ts";

const address = { host: "10.0.0.2", ports: { raft: 4166, repl: 4167, api: 4168 } };
const LEARNER: Member = { id: "B", name: "b", role: ROLE.server, voter: false, address };
const PROGRESS = { id: "B", match: 1, next: 2, state: "probe", silentMs: 0, damaged: false, lostData: false } as const;
const RAFT = { leader: "A", lastIndex: 1_001, progress: [PROGRESS] };
const HEALTHY: ClusterFacts = {
  others: [],
  members: [LEARNER],
  isUp: () => true,
  raft: RAFT,
  stateBytes: 1,
  stateBytesMax: 1,
  owners: [],
  services: [],
  machines: [],
};

const typesOf = (problems: Iterable<{ type: string }>): string => Array.from(problems, ({ type }) => type).join();
const using = (used: number) => ({
  owners: [{ owner: "o", used: byResource(() => used), quota: byResource(() => 10) }],
});
const web = (state: Parameters<typeof serviceOf>[1], weight = 1) => ({
  services: [serviceOf({ name: "web", instances: [{ host: "h", port: 1, weight }] }, { health: "passing", ...state })],
});

const MACHINE = {
  name: "web1",
  address: "10.0.0.5",
  aliases: [],
  meta: {},
  mode: "active",
  modifyIndex: 1,
  agent: "A",
} as const;
const away = (fields: Partial<PublicMachine> = {}) => ({ machines: [{ ...MACHINE, awaySinceMs: 1, ...fields }] });
const diskCheck = (state: Parameters<typeof serviceOf>[1]) => {
  const instances = [{ host: "h", port: 1, machine: "web1", checks: [{ id: "disk", type: "tcp" }] }];
  return { services: [serviceOf({ name: "consul.checks", instances }, state)] };
};

test.each<[string, Partial<ClusterFacts>, string]>([
  ["a member that lags", { raft: { ...RAFT, lastIndex: 1_002 } }, "lag"],
  ["a member that has lost data", { raft: { ...RAFT, progress: [{ ...PROGRESS, lostData: true }] } }, "lostData"],
  ["a quota at 70 percent", using(7), ""],
  ["a quota at 80 percent", using(8), "quota"],
  ["a passing instance", web({}), ""],
  ["an instance with a warning", web({ health: "warning" }), "serviceDegraded"],
  ["only a critical instance", web({ health: "critical" }), "serviceDown"],
  ["only a draining instance", web({ mode: "draining" }), "serviceDown"],
  ["only an instance without weight", web({}, 0), "serviceDown"],
  ["only a last resort", web({ health: "unreachable" }), "serviceDown"],
  ["only an instance on a failing machine", web({ machineChecks: "critical" }), "serviceDown"],
  ["a machine that is present", { machines: [{ ...MACHINE, lease: 1 }] }, ""],
  ["a machine that is away", away(), "machineAway"],
  ["a machine that was shut down", away({ stopped: true }), "machineStopped"],
  ["a drained machine that is away", away({ mode: "draining" }), ""],
  ["a member that is away", { ...away({ name: "B" }), isUp: () => false }, "memberDown"],
  ["a machine's check that passes", diskCheck({ health: "passing" }), ""],
  ["a machine's check without a result", diskCheck({}), ""],
  ["a machine's check whose agent is away", diskCheck({ health: "critical", away: true }), ""],
])("the list has the right problem for %s", (_what, facts, type) => {
  expect(typesOf(clusterProblems({ ...HEALTHY, ...facts }))).toBe(type);
});

test("the advice for an unreachable learner is `node rm` with its id, but only while there is a leader", () => {
  const adviceWith = (leader: string | null) =>
    clusterProblems({ ...HEALTHY, isUp: () => false, raft: { ...RAFT, leader } })[0]!.advice;
  expect(adviceWith("A")).toContain("`dister node rm B`");
  expect(adviceWith(null)).not.toContain("node rm");
});

test("a node finds a damaged log, an overdue backup, an expiring certificate, and a full disk", () => {
  expect(typesOf(memberProblems({ self: LEARNER, members: [], silentPeers: [], isLogDamaged: true }))).toBe(
    "damagedLog",
  );
  const ofHost = (ageMs: number, days: number) =>
    typesOf(
      hostProblems(
        { backups: () => ({ ageMs, everyMs: 10 }), certificateEndMs: () => days * 86_400_000 } as HostStats,
        0,
      ),
    );
  expect([ofHost(15, 14), ofHost(16, 13)]).toEqual(["", "backup,certificate"]);
  const ofDisk = (freeBytes: number, totalBytes: number) =>
    typesOf(diskProblems({ directory: "/d", logBytes: 0, stateBytes: 0, freeBytes, totalBytes }));
  expect([ofDisk(2e9, 1e12), ofDisk(5e8, 1e9), ofDisk(5e8, 1e10)]).toEqual(["", "", "disk"]);
});

test("the full quotas of more than five owners are one problem", () => {
  const problemsWith = (count: number) =>
    clusterProblems({ ...HEALTHY, owners: Array(count).fill(using(8).owners[0]) });
  expect(problemsWith(5)).toHaveLength(5);
  expect(problemsWith(5_000)).toMatchObject([
    { count: 5_000, title: "5,000 owners use at least 80 % of a quota: o, o, o, o, o, and 4,995 more" },
  ]);
});

test("a client node can report only a few short warnings, and only about itself", () => {
  const types = ["serviceDown", "constructor", ...Array<string>(20).fill("check")];
  const report = boundedReport(types.map((type) => ({ type, node: "other", title: "x", advice: "y".repeat(999) })));
  expect(report).toHaveLength(10);
  expect(problemList(problemsOf(report, "c"))).toEqual([
    { type: "check", severity: "warning", node: "c", title: "c: x", advice: "y".repeat(400) },
  ]);
});

test.each([
  ["critical", "out of use"],
  ["unreachable", "at most a last resort"],
] as const)("a machine's check that is %s is one problem, which names the machine and the check", (health, effect) => {
  expect(clusterProblems({ ...HEALTHY, ...diskCheck({ health }) })).toMatchObject([
    {
      type: "machineCheck",
      node: "web1",
      title: `The check disk of the machine fails, so its instances are ${effect}`,
    },
  ]);
});

test.each([
  ["web1", "agent"],
  ["web2", "machineAway,agent"],
])("if web1 is away and the agent of %s is refused, the problems are: %s", (node, types) => {
  const ofCluster = problemsOf(clusterProblems({ ...HEALTHY, ...away() }), "a");
  const refusal = problemsOf([{ type: "agent", title: "refused", advice: "" }], node);
  expect(typesOf(problemList([...ofCluster, ...refusal]))).toBe(types);
});

test("of very many services, only as many get a problem as the list shows, and those that are down come first", () => {
  const degraded = Array(LIMITS.metricServicesMax).fill(web({ health: "warning" }).services[0]);
  const problems = clusterProblems({ ...HEALTHY, services: [...degraded, ...web({ health: "critical" }).services] });
  expect([problems.length, problems[0]!.type]).toEqual([LIMITS.metricServicesMax, "serviceDown"]);
});

test.each([
  [13, undefined, /^The certificate is valid only until 1970-01-14.* Renew it/],
  [13, "CN=root in Tls.ca", /^The CA certificate CN=root in Tls.ca is valid only until .* on every node/],
  [-1, "CN=root in Tls.ca", /^The CA certificate CN=root in Tls.ca expired on 1969-12-31.* do not restart/],
])("with %i days left of %s, the problem names that certificate", (days, issuer, text) => {
  const host = { certificateEndMs: () => days * 86_400_000, expiringIssuer: () => issuer } as HostStats;
  expect(Array.from(hostProblems(host, 0), ({ title, advice }) => `${title}. ${advice}`)).toEqual([
    expect.stringMatching(text),
  ]);
});

test("a member that has not yet answered a new leader does not lag by the whole log", () => {
  const typesWith = (state: "probe" | "snapshot") =>
    typesOf(
      clusterProblems({
        ...HEALTHY,
        raft: { ...RAFT, lastIndex: 50_000, progress: [{ ...PROGRESS, match: 0, state }] },
      }),
    );
  expect([typesWith("probe"), typesWith("snapshot")]).toEqual(["", "lag"]);
});
