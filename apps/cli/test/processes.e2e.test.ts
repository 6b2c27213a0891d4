// `dister ps` and the problems in `dister status`, with instances and reports that the test writes itself.

import { connect } from "@dister/client";
import { startTestNode, type TestNode } from "@dister/daemon/testing";
import type { InstanceReport } from "@dister/deploy/internal/browser";
import { instanceReportKey } from "@dister/model/deploys";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";

const NOW_MS = Date.parse("2026-12-01T12:00:00Z");
const minutesAgo = (minutes: number): string => new Date(NOW_MS - minutes * 60_000).toISOString();
const ABSENT =
  "shop is absent on vm3. Start it on that machine. If it is gone for good, run `dister service rm shop --instance vm3`.";
const CRASHING =
  "shop on vm2 keeps crashing. Run `dister ps shop` to see why, and `dister logs shop` for the program's output.";

const REPORTS: Readonly<Record<string, Pick<InstanceReport, "processes">>> = {
  vm1: { processes: [{ number: 1, state: "serving", pid: 41, version: "#7", startedAt: minutesAgo(90), restarts: 0 }] },
  vm2: {
    processes: [
      { number: 1, state: "failing", pid: 7, version: "#7", startedAt: minutesAgo(5), output: "503\n", restarts: 0 },
      { number: 2, state: "waiting", restarts: 4, lastEnd: { reason: "exited\u001b[2J", at: minutesAgo(1) } },
    ],
  },
};

const LATELY = { requests: 1_200, errors: 3 };
const TRAFFIC = { total: { requests: 9_000, errors: 9 }, lately: LATELY, isFailing: false, lacksAddresses: false };

let node: TestNode;
const secrets = { root: "", team: "", observer: "" };

beforeAll(async () => {
  node = await startTestNode();
  secrets.root = (await node.client.tokens.bootstrap()).secret;
  const client = connect({ urls: [node.url], token: secrets.root });
  const newLease = async () => (await client.lease({ ttlMs: 3_600_000 })).id;
  const leases = { vm1: await newLease(), vm2: await newLease(), mail: await newLease() };
  const checks = [{ id: "processes", type: "ttl", ttlMs: 3_600_000 }] as const;
  const supervised = { host: "127.0.0.1", installed: true, checks } as const;
  const shop = [
    { ...supervised, id: "vm1", lease: leases.vm1 },
    { ...supervised, id: "vm2", lease: leases.vm2 },
    { ...supervised, id: "vm3" },
  ];
  await client.services.replace([
    { name: "db", instances: [{ id: "other", checks: [] }] },
    { name: "mail", instances: [{ ...supervised, id: "vm1", lease: leases.mail, draining: true }] },
    { name: "shop", instances: shop },
  ]);
  for (const id of ["vm1", "vm2"]) await client.services.report({ name: "shop", id });
  const report = (service: string, lease: number, fields: object) => {
    const flags = { isHealthy: true, isChanging: false, isFetching: false, canCompare: true, strategy: "canary" };
    const rest = {
      startId: "1",
      type: "web",
      count: 1,
      readyCount: 1,
      detectionMs: 1,
      overrides: [],
      problems: [],
      ...flags,
    };
    return client.kv.set(instanceReportKey(service, lease), JSON.stringify({ ...rest, ...fields }), { lease });
  };
  await report("shop", leases.vm1, { ...REPORTS["vm1"], overrides: ["command"], traffic: TRAFFIC });
  await report("shop", leases.vm2, { ...REPORTS["vm2"], problems: [{ type: "crashLoop", text: "keeps crashing" }] });
  await report("mail", leases.mail, { processes: [{ number: { toString: 0 } }] });
  const teamRules = ["deploy mail", "service:read shop"] as const;
  secrets.team = (await client.tokens.create({ name: "team", rules: [...teamRules] })).secret;
  secrets.observer = (await client.tokens.create({ name: "observer", rules: ["observe"] })).secret;
  vi.spyOn(Date, "now").mockReturnValue(NOW_MS);
  return () => client.close();
});
afterAll(() => node.stop());

async function dister(token: keyof typeof secrets, ...argv: string[]) {
  const io = new Capture({ DISTER_URL: node.url, DISTER_TOKEN: secrets[token] });
  const code = await run(argv, io);
  return { code, out: io.out, err: io.err };
}

test("ps lists the processes of all machines, escapes their reports, and says what to do about problems", async () => {
  expect((await dister("root", "ps")).out.split("\n")).toEqual([
    "Service  Type  Instance  Health    Requests  Errors  Process  Pid  Release  Version  State           Age  Memory  Restarts  Last end",
    "mail     web   vm1       draining         -       -        -    -  -        -        -                 -       -         -  -",
    "shop     web   vm1       passing      1,200       3        1   41  -        #7       serving  1 h 30 min       -         0  -",
    "shop     web   vm2       passing          -       -        1    7  -        #7       failing       5 min       -         0  -",
    "shop     web   vm2       passing                           2    -  -        -        waiting           -       -         4  exited\\u001b[2J (1 min ago)",
    "shop     web   vm3       absent           -       -        -    -  -        -        -                 -       -         -  -",
    "",
    "Requests and errors are those of the last five minutes.",
    "shop (web) on vm1 takes these settings from its command line: command",
    "Process 1 of shop (web) on vm2 fails its check: 503\\n",
    CRASHING,
    ABSENT,
    "",
  ]);
});

test("ps --json has the report of each instance of the named service", async () => {
  expect(JSON.parse((await dister("root", "ps", "shop", "--json")).out).data).toMatchObject([
    { service: "shop", id: "vm1", state: "passing", lately: LATELY, ...REPORTS["vm1"] },
    { service: "shop", id: "vm2", state: "passing", ...REPORTS["vm2"] },
    { service: "shop", id: "vm3", state: "absent", since: expect.any(String), processes: [] },
  ]);
});

test("ps leaves out what the token cannot read, and fails only for a service that was named", async () => {
  expect(JSON.parse((await dister("team", "ps", "--json")).out).data).toMatchObject([{ service: "mail" }]);
  expect((await dister("team", "ps", "shop")).err).toContain("kv:read");
  expect((await dister("root", "ps", "shpo")).err).toContain("no service named");
  expect(await dister("root", "ps", "db")).toMatchObject({ code: 0, out: "no instances under dister run\n" });
});

test("status lists the problems that the token can see, and the command in the advice ends one", async () => {
  const { code, out } = await dister("root", "status");
  expect([code, out]).toEqual([13, expect.stringContaining(`\n\nwarning  ${CRASHING}\nwarning  ${ABSENT}\n`)]);
  const observed = (await dister("observer", "status")).out;
  expect(observed.match(/^(critical|warning) [^.]*/gm)).toEqual(["critical mail is down"]);
  expect((await dister("root", "service", "get", "shop", "--table")).out).toContain("shop: 2 of 3 eligible");

  await dister("root", ...ABSENT.split("`")[1]!.split(" ").slice(1));
  const { problems } = JSON.parse((await dister("root", "status", "--json")).out).data;
  expect(problems).toMatchObject([{ type: "crashLoop", service: "shop", id: "vm2" }]);
});
