// Replaces each field of each report and record with hostile values, and shows the result to the commands and the console.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "@dister/client";
import { deploy } from "@dister/deploy";
import {
  type Bake,
  type InstanceReport,
  type ProcessReport,
  type Rollout,
  type RolloutFailure,
  readApplication,
  type Summary,
  type TrafficReport,
  type TrialReport,
  type Verdict,
  type Version,
} from "@dister/deploy/internal/browser";
import { deployKeys, instanceReportKey } from "@dister/model/deploys";
import { reservePort, sampleOf } from "@dister/testing/internal";
import { LIMITS } from "@dister/types";
import { afterAll, expect, test } from "vitest";
import { run } from "../../../../apps/cli/src/index.ts";
import { Capture } from "../../../../apps/cli/test/capture.ts";
import { api, DaemonCluster } from "../../../../apps/daemon/test/daemons.ts";
import { hasBrowser, open, page, see, WAIT } from "../console/console-tab.ts";

const ESCAPES = "\u001b[2J\u009b2J\u0007\r\u202e";
/** By the type of a field. All other fields become null. `Date.parse` accepts the text with the escapes. */
const HOSTILE: Readonly<Record<string, readonly unknown[]>> = {
  string: [{ toString: 0 }, `2026-01-01 (${ESCAPES})`, "x".repeat(100_000)],
  number: [{ toString: 0 }, 1e308],
};
const OUTPUT_CHARS_MAX = 50_000;

const at = new Date().toISOString();
// `Required` makes the compiler demand each new field here.
const PROCESS: Required<ProcessReport> = {
  number: 1,
  state: "failing",
  role: "canary",
  memoryBytes: 1,
  pid: 1,
  version: "#1",
  release: "r1",
  directory: "/srv",
  startedAt: at,
  output: "o",
  restarts: 1,
  lastEnd: { reason: "r", at },
};
const TRIAL: Required<TrialReport> = {
  id: "tried",
  beat: 1,
  step: "compare",
  refusal: "r",
  previewPort: 1,
  output: ["o"],
};
const VERSION: Required<Omit<Version, "isPurged" | "isAutoRollback">> = {
  number: 2,
  kind: "rollback",
  generation: undefined,
  isUnreleased: undefined,
  runId: "other",
  fetchId: "f",
  commit: "a".repeat(40),
  commitSubject: "subject",
  release: "r0",
  variables: { A: "1" },
  settings: { cwd: "/srv", processes: { web: { command: "c" } } },
  author: "a",
  at,
  message: "m",
  restores: 1,
};
const TOTALS = { requests: 2, errors: 1 };
const PROPORTION = { hits: 1, callers: 2 };
const CELL = { route: "POST /checkout", unit: "visitors" } as const;
const FAILURE: Required<RolloutFailure> = {
  instance: "vm1",
  reason: "r",
  route: CELL.route,
  isInconclusive: true,
  output: ["o"],
};
const SUMMARY: Required<Summary> = {
  new: TOTALS,
  old: TOTALS,
  repeated: 1,
  routes: [{ route: CELL.route, baseline: PROPORTION, recent: PROPORTION, state: "worse" }],
  anomalies: ["s"],
};
const SAMPLE = { callers: 1, voters: [], hits: [] };
/** `publish` puts the id of the version that is baking in place of this one. */
const JUDGED_ID = "on-bake";
const TRAFFIC: Required<TrafficReport> = {
  total: TOTALS,
  lately: TOTALS,
  isFailing: true,
  lacksAddresses: true,
  judged: {
    id: JUDGED_ID,
    rows: [{ ...CELL, baseline: { callers: 5 }, recent: { callers: 2, failure: 2 } }],
    evidence: [{ id: 1, fresh: SAMPLE, new: SAMPLE, old: SAMPLE }],
    new: TOTALS,
    old: TOTALS,
    repeated: 1,
    overdue: 1,
    pageVisitors: 1,
    callingVisitors: 1,
    output: ["o"],
  },
};
const ANOMALY = { ...CELL, id: 1, type: "api", symptom: "failure", ageMs: 1 } as const;
const BAKE: Required<Bake> = {
  runId: JUDGED_ID,
  elapsedMs: 1,
  requests: 1,
  formerUntilMs: 1,
  analysis: {
    count: 1,
    open: [
      { ...ANOMALY, raised: PROPORTION, freshHits: 1, idleMs: 1, requestsAtHit: 1, last: { way: "ended", count: 1 } },
    ],
    dismissed: [],
  },
  isFormerBroken: true,
  alerts: [FAILURE],
};
const VERDICT: Required<Verdict> = { runId: JUDGED_ID, status: "rejected", at, failure: FAILURE, alerts: [FAILURE] };
const ROLLOUT: Required<Rollout> = {
  isKept: undefined,
  oldPagesMs: undefined,
  commit: "a".repeat(40),
  commitSubject: "subject",
  number: 2,
  kind: "deploy",
  runId: "tried",
  message: "m",
  author: "b",
  startedAt: at,
  updatedAt: at,
  status: "failed",
  phase: "soaking",
  soakMs: 1,
  release: "r1",
  traffic: SUMMARY,
  warnings: ["w"],
  stages: [{ step: "compare", size: "1", instances: ["vm1"] }],
  failure: FAILURE,
  changes: {
    release: { before: "r0", after: "r1" },
    variables: { added: ["A"], changed: ["B"], removed: ["C"] },
    settings: [{ name: "cwd", before: "a", after: "b" }],
  },
};
/** It lacks the fields that depend on the stored head, `traffic`, which is tested apart, and `kept`, which makes the commands refuse all changes. */
const REPORT: Required<Omit<InstanceReport, "headIndex" | "kept" | "traffic">> = {
  type: "web",
  startId: "s",
  wanted: "w",
  running: "other",
  scale: 1,
  count: 1,
  readyCount: 1,
  processes: [PROCESS],
  isHealthy: true,
  isChanging: false,
  isFetching: false,
  canCompare: true,
  strategy: "canary",
  isExclusive: undefined,
  generation: 1,
  isPaused: true,
  detectionMs: 1,
  overrides: ["command"],
  problems: [{ type: "failing", text: "fails most" }],
  fetch: { pid: 1, isRunning: true, output: ["o"], lineCount: 1 },
  hint: { text: "t", output: ["o"] },
  trial: TRIAL,
};
const KEPT: InstanceReport["kept"] = {
  head: { history: "h", revision: 1, supersedes: [], current: VERSION },
  counts: { web: 1 },
};
const GOOD = {
  report: REPORT,
  traffic: TRAFFIC,
  bake: BAKE,
  verdict: VERDICT,
  kept: KEPT,
  rollout: ROLLOUT,
  version: VERSION,
  instance: { host: "127.0.0.1", port: 1, tags: ["t"], note: "n", output: "o" },
};
/** What is published while another part is tested. */
const BASE = { ...GOOD, kept: undefined as InstanceReport["kept"], verdict: undefined as Verdict | undefined };
const COMMANDS = [
  ...[
    "ps",
    "ps --json",
    "rollout status shop",
    "rollout status shop --json",
    "history shop",
    "env ls shop",
    "balance shop --explain",
    "status",
  ],
  ...["service get shop", "service get shop --table", "service checks shop", "deploy shop r2 --dry-run"],
  ...["reconcile shop", "rollback shop --to 2 --dry-run", "scale shop web=2 --dry-run"],
];

const consul = await reservePort();
const cluster = new DaemonCluster();
await cluster.bootstrap(1, () => ({ Consul: { port: consul.port } }));
const url = cluster.url(0);
const { secret } = await connect({ urls: url }).tokens.bootstrap();
const client = connect({ urls: url, token: secret, timeoutMs: WAIT.timeout });
const machine = await client.tokens.create({ name: "machine", rules: ["run shop", "service:write shop"] });
const headers = { authorization: `Bearer ${machine.secret}` };
await deploy(client, { service: "shop", release: "r1", settings: { processes: { web: { command: "true" } } } });
const keys = deployKeys("shop");
const first = (await readApplication(client, "shop")).head!;
const previous = { ...first.current, release: "r0", runId: "former" };
const policy = {
  responseTimeoutMs: 1,
  failOn: [],
  expect: [],
  pages: "none",
  mode: "rollback",
  formerId: previous.runId,
};
await client.kv.delete(keys.head);
await client.kv.setJson(keys.head, { ...first, previous, bake: policy });
const { headIndex } = await readApplication(client, "shop");
const machineClient = connect({ urls: url, token: machine.secret, timeoutMs: WAIT.timeout });
const lease = await machineClient.lease({ ttlMs: 3_600_000 });
afterAll(async () => {
  await machineClient.close();
  await client.close();
  await cluster.close();
  consul.release();
});

async function dister(line: string): Promise<string> {
  const io = new Capture({ DISTER_URL: url, DISTER_TOKEN: secret });
  await run(line.split(" "), io);
  return io.out + io.err;
}

/** Yields a copy of a value for each of its fields, at any depth, and each hostile value. */
function* mutations<T>(value: T): Generator<[path: string, mutated: T]> {
  if (typeof value !== "object" || value === null) return;
  for (const [name, field] of Object.entries(value)) {
    const withField = (other: unknown): T => Object.assign(structuredClone(value), { [name]: other });
    for (const other of HOSTILE[typeof field] ?? [null])
      yield [`${name} = ${JSON.stringify(other)?.slice(0, 30)}`, withField(other)];
    for (const [path, other] of mutations(field)) yield [`${name}.${path}`, withField(other)];
  }
}

/** Returns false if the node refuses the instance. The console shows `mark` once it has the new state. */
async function publish(parts: typeof BASE, mark: string): Promise<boolean> {
  const json = JSON.stringify(parts).replaceAll(`"${JUDGED_ID}"`, `"${first.current.runId}"`);
  const { report, traffic, kept, rollout, version, instance, bake, verdict } = JSON.parse(json) as typeof BASE;
  const { note, output, ...fields } = instance;
  await (verdict ? client.kv.setJson(keys.verdict, verdict) : client.kv.delete(keys.verdict));
  await client.kv.set({
    [keys.bake]: JSON.stringify(bake),
    [`${keys.rollouts}000000001`]: JSON.stringify(rollout),
    [`${keys.versions}000000002`]: JSON.stringify(version),
  });
  await machineClient.kv.setJson(
    instanceReportKey("shop", lease.id),
    { ...report, headIndex, traffic, kept },
    { lease: lease.id },
  );
  const meta = { mark, note };
  const instances = [
    { id: "vm1", ...fields, meta, lease: lease.id, checks: [{ id: "processes", type: "ttl", ttlMs: 3_600_000 }] },
  ];
  const { status } = await api(
    url,
    "POST",
    "/api/v1/batch/set-services?replace=true",
    [{ name: "shop", instances }],
    headers,
  );
  const reported = await api(
    url,
    "POST",
    "/api/v1/services/shop/instances/vm1/report",
    { status: "passing", output },
    headers,
  );
  expect([200, 400]).toContain(status);
  expect(output.length > LIMITS.httpSmallBodyBytesMax ? [413] : [204, 400]).toContain(reported.status);
  return status === 200;
}

test("valid reports are shown, with the token that registered their instance", async () => {
  await publish(BASE, "good");
  expect(await dister("ps")).toContain("failing (canary)");
  expect(await dister("rollout status shop")).toMatch(
    /not deployed: vm1: r.*suspected: api: .*alert: r.*POST \/checkout +worse/s,
  );
  expect(await dister("status")).toMatch(/fails most.*may be broken in r1/s);
  expect(await dister("history shop")).toContain("rollback to #1");
  expect(await dister("deploy shop r2 --dry-run")).toContain("compare (100%)");
  expect(await dister("service checks shop")).toContain("vm1 was registered by the token machine");
  await publish({ ...BASE, verdict: VERDICT }, "good");
  expect(await dister("rollout status shop")).toContain("rolled back: r");
  await publish({ ...BASE, kept: KEPT }, "good");
  expect(await dister("reconcile shop")).toContain("On vm1: r0 (#2)");
});

test.each(Object.entries(GOOD))(
  "no field of the %s crashes a command, or controls or floods a terminal",
  async (part, good) => {
    const faults: string[] = [];
    for (const [path, mutated] of sampleOf([...mutations(good)])) {
      if (!(await publish({ ...BASE, [part]: mutated }, "command"))) continue;
      for (const command of COMMANDS) {
        const output = await dister(command);
        const [fault] = /internal error.*|\[object |NaN|(?!\n)[\p{Cc}\p{Bidi_Control}]/u.exec(output) ?? [];
        if (fault || output.length > OUTPUT_CHARS_MAX)
          faults.push(`${path}: ${command}: ${JSON.stringify(fault ?? "too long")}`);
      }
    }
    expect(faults).toEqual([]);
  },
);

test.runIf(hasBrowser).each(Object.entries(GOOD))("no field of the %s breaks the console", async (part, good) => {
  await publish(BASE, "good");
  await open(url, "#/services/shop?instance=vm1", secret);
  await see("Registered by");
  const crash = page.waitForEvent("pageerror", { timeout: 0 }).catch(() => undefined);
  for (const [number, [path, mutated]] of sampleOf([...mutations(good)]).entries()) {
    if (!(await publish({ ...BASE, [part]: mutated }, `case ${number}.`))) continue;
    expect(await Promise.race([see(`case ${number}.`), crash]), path).toBeUndefined();
  }
});

test.each(["-Kx", "$(id)", "`id`", "a;b", "a&b", "*", "{a,b}", "a'b"])(
  "every transport refuses the host %s",
  async (host) => {
    const instances = [
      { host, checks: [] },
      { checks: [{ type: "http", url: `http://${host}/` }] },
      { host: "127.0.0.1", checks: [{ type: "tcp", host, port: 1 }] },
    ];
    for (const instance of instances) {
      const reply = await api(
        url,
        "POST",
        "/api/v1/batch/set-services?replace=true",
        [{ name: "shop", instances: [instance] }],
        headers,
      );
      expect(reply.detail).toMatch(/expected .*a host/);
    }
    for (const instance of [...instances, { url: `http://${host}/` }]) {
      const original = await api(url, "POST", "/service", [{ name: "shop", type: "web", node: [instance] }], headers);
      expect(original).toMatchObject({ message: expect.stringMatching(/expected .*a host/) });
    }
    for (const [path, body] of [
      ["agent/service/register", { Name: "shop", Address: host }],
      ["catalog/register", { Node: "n", Address: host }],
      ["catalog/register", { Node: "n", Address: "127.0.0.1", Service: { Service: "shop", Address: host } }],
    ] as const) {
      const request = { method: "PUT", body: JSON.stringify(body), headers: { "x-consul-token": secret } };
      expect(await (await fetch(`http://127.0.0.1:${consul.port}/v1/${path}`, request)).text()).toContain(
        "expected a host",
      );
    }
    const file = join(cluster.directory, "service.json");
    writeFileSync(file, JSON.stringify({ service: { name: "shop", address: host } }));
    expect(await dister(`service import ${file}`)).toContain("expected a host");
  },
);
