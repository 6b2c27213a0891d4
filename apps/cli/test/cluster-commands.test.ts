import { byResource } from "@dister/types/internal";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";
import { FakeApi } from "./fake-api.ts";

let api: FakeApi;
let io: Capture;

beforeEach(async () => {
  api = await FakeApi.start();
  io = new Capture({ DISTER_URL: api.url });
});
afterEach(() => api.close());

const dister = (...argv: string[]): Promise<number> => run(argv, io);
const document = (): unknown => JSON.parse(io.out);

const A = "00000000000000AA";
const B = "00000000000000BB";
const C = "00000000000000CC";
const PORTS = { raft: 4166, repl: 4167, api: 4168 };
const shown = (id: string, name: string, more: object = {}) => ({
  id,
  name,
  ip: "10.0.0.1",
  ports: PORTS,
  role: "server",
  raftRole: "follower",
  status: "alive",
  voter: true,
  version: "1.2.3",
  group: "g",
  logId: 200_001,
  lag: 0,
  silentMs: 40,
  mark: null,
  stateVersion: 1,
  ...more,
});
const MEMBERS = [
  shown(A!, "alpha", { raftRole: "leader", silentMs: 0 }),
  shown(B!, "beta", { lag: 3 }),
  shown(C!, "gamma", { role: "monitor", voter: false, status: "dead", lag: 20, silentMs: 75_000 }),
];
const LED = { name: "alpha", leader: A, term: 7, since: "2026-11-22T10:00:00.000Z", reason: "silence of the leader" };
const FORMER = {
  name: "beta",
  leader: B,
  term: 6,
  since: "2026-11-21T10:00:00.000Z",
  reason: "only voter",
  ended: { until: "2026-11-22T09:59:59.000Z", reason: "higher term" },
};
const STATUS = {
  node: { id: A, name: "alpha", version: "1.2.3" },
  cluster: "0000000000000C00",
  waitingFor: null,
  nodeProblems: [],
  quorum: { voters: 2, working: 2, needed: 2, failureTolerance: 0 },
  memberEvents: [{ time: "2026-11-22T10:01:00.000Z", id: C, name: "gamma", type: "down" }],
  raft: {
    role: "leader",
    term: 7,
    leader: A,
    lastIndex: 20,
    commitIndex: 19,
    appliedIndex: 18,
    stateVersion: 1,
    scoreCount: 2,
    score: 1_500,
    comparison: null,
  },
  leadership: { ...LED, ended: null, forMs: 12_345 },
  leaderless: null,
  leaders: [{ ...LED, ended: null }, FORMER],
  members: [...MEMBERS.slice(0, 2), shown(C!, "gamma")],
  appliedLogId: 180_042,
  keys: 3,
  services: 1,
  owners: [],
  callers: [],
  disk: {
    directory: "/d/dister.db",
    logBytes: 8_388_608,
    stateBytes: 4_096,
    freeBytes: 3 * 2 ** 30,
    totalBytes: 2 ** 33,
  },
};
const TABLE = [
  "Name   Id                Api            Role    Status  Lag    Contact  Version",
  "alpha  00000000000000AA  10.0.0.1:4168  leader  alive     0    0 s ago  1.2.3",
  "beta   00000000000000BB  10.0.0.1:4168  voter   alive     3  40 ms ago  1.2.3",
  "gamma  00000000000000CC  10.0.0.1:4168  voter   alive     0  40 ms ago  1.2.3",
];
const TABLE_WITH_DEAD = [
  "Name   Id                Api            Role     Status  Lag         Contact  Version",
  "alpha  00000000000000AA  10.0.0.1:4168  leader   alive     0         0 s ago  1.2.3",
  "beta   00000000000000BB  10.0.0.1:4168  voter    alive     3       40 ms ago  1.2.3",
  "gamma  00000000000000CC  10.0.0.1:4168  monitor  dead     20  1 min 15 s ago  1.2.3",
];

describe("status", () => {
  beforeEach(
    () => void api.on("GET /api/v1/tokens/self", { rules: ["service:read"] }).onList("GET /api/v1/services", []),
  );

  test("shows the current and previous leaders, the log, the disk, and the members", async () => {
    api.on("GET /api/v1/cluster/status", STATUS);
    expect(await dister("status")).toBe(0);
    expect(io.out.split("\n")).toEqual([
      "cluster  0000000000000C00, 3 members",
      "leader   alpha (00000000000000AA), term 7, since 2026-11-22T10:00:00.000Z (12.3 s)",
      "previous beta, term 6, 2026-11-21T10:00:00.000Z to 2026-11-22T09:59:59.000Z; lost: higher term",
      "voters   2 of 2 voters working, 2 needed; the next failure stops the cluster",
      "event    2026-11-22T10:01:00.000Z: gamma went down",
      "node     alpha (00000000000000AA), leader",
      "log      last index 20, committed 19, applied 18 (log id 180042)",
      "data     3 keys, 1 service",
      "disk     log 8.0 MiB, database 4.0 KiB; 3.0 GiB of 8.0 GiB free (/d/dister.db)",
      "",
      ...TABLE,
      "",
    ]);
  });

  test.each([
    [{}, "upgrade  state version 1; version 2 needs the new release on beta\n"],
    [
      { stateVersion: 2, status: "dead" },
      "upgrade  state version 1; version 2 needs the new release on beta; if beta is gone for good, run `dister node rm 00000000000000BB`\n",
    ],
    [{ stateVersion: 2 }, "upgrade  state version 1; `dister upgrade finish` raises it to 2\n"],
  ])("shows the next step of an upgrade with a member %j", async (beta, line) => {
    const members = [shown(A!, "alpha", { stateVersion: 2 }), shown(B!, "beta", beta)];
    api.on("GET /api/v1/cluster/status", { ...STATUS, members });
    await dister("status");
    expect(io.out).toContain(line);
  });

  test.each([
    ["critical", 13, "critical"],
    ["warning", 13, "warning "],
    ["info", 0, "info    "],
  ])("for a problem of the severity %s, exits with %i", async (severity, code, label) => {
    api.on("GET /api/v1/cluster/status", {
      ...STATUS,
      nodeProblems: [{ severity, title: "It is wrong", advice: "Act." }],
    });
    expect(await dister("status")).toBe(code);
    expect(io.out).toContain(`\n${label} It is wrong. Act.\n`);
  });

  test("leaves the last poll of the voters to --json", async () => {
    const peers = [
      { id: B, responseUs: 850, last: { index: 20, term: 7 }, scoreCount: 2, score: 1_900 },
      { id: C, responseUs: null, last: null, scoreCount: null, score: null },
    ];
    const comparison = { decides: false, endedForMs: 4_000, peers };
    api.on("GET /api/v1/cluster/status", { ...STATUS, raft: { ...STATUS.raft, comparison } });
    expect(await dister("status")).toBe(0);
    expect(io.out.split("\n").slice(-TABLE.length - 1)).toEqual([...TABLE, ""]);
    io.out = "";
    await dister("status", "--json");
    expect(JSON.parse(io.out).data.raft.comparison).toEqual(comparison);
  });

  test("shows the fullest quotas, and the largest callers of the resources that are in use", async () => {
    const owners = [{ owner: "shop", used: { ...byResource(() => 0), leases: 9 }, quota: byResource(() => 10) }];
    const callers = [
      { caller: "(all)", resource: "waitBytes", used: 3_072, allowed: 8_192 },
      { caller: "bank", resource: "waitBytes", used: 1_024, allowed: 4_096 },
      { caller: "shop", resource: "waitBytes", used: 2_048, allowed: 4_096 },
      ...["(all)", "root"].map((caller) => ({ caller, resource: "connections", used: 1, allowed: 1_000 })),
    ];
    api.on("GET /api/v1/cluster/status", { ...STATUS, owners, callers });
    expect(await dister("status")).toBe(0);
    expect(io.out).toMatch(/\nshop +90 % +0 B \/ 10 B +9 \/ 10 /);
    expect(io.out).toMatch(/Its use\nWait bytes +3.0 KiB \/ 8.0 KiB +shop +2.0 KiB \/ 4.0 KiB\n$/);
  });

  test("marks members with a damaged log or lost data", async () => {
    const members = [MEMBERS[0], shown(B!, "beta", { mark: "damaged" }), shown(C!, "gamma", { mark: "lost data" })];
    api.on("GET /api/v1/cluster/status", { ...STATUS, members });
    expect(await dister("status")).toBe(0);
    expect(io.out).toMatch(/alpha .* alive .*\nbeta .* damaged .*\ngamma .* lost data /);
  });

  const nodeProblems = [
    { type: "otherCluster", severity: "critical", title: "The group has a second cluster", advice: "Choose one." },
  ];

  test("with a leader and a problem of the cluster, shows the problem and exits with 13", async () => {
    api.on("GET /api/v1/cluster/status", { ...STATUS, nodeProblems });
    expect(await dister("status")).toBe(13);
    expect(io.out).toContain("\ncritical The group has a second cluster. Choose one.");
  });

  test("without a leader, shows the duration and the reason, and exits with 6", async () => {
    const raft = { ...STATUS.raft, role: "follower", leader: null };
    const leaderless = { since: "2026-11-22T10:00:00.000Z", forMs: 400_000, reason: "lost touch with a majority" };
    const waitingFor = "no leader: 1 of 3 voters reachable, 2 needed; unreachable: beta, gamma";
    api.on("GET /api/v1/cluster/status", { ...STATUS, raft, leadership: null, leaderless, waitingFor, nodeProblems });
    expect(await dister("status")).toBe(6);
    expect(io.out).toContain(
      "\nleader   none since 2026-11-22T10:00:00.000Z (6 min 40 s): lost touch with a majority\n",
    );
    expect(io.out).toContain(`\nwaiting  ${waitingFor}\n`);
    expect(io.out).toContain("\ncritical The group has a second cluster. Choose one.");
    io.out = "";
    expect(await dister("status", "--json")).toBe(6);
    expect(document()).toMatchObject({ result: 1, data: { leaderless, waitingFor } });
  });

  test("of a node that has a leader but is not ready, shows the reason and exits with 6", async () => {
    api.on("GET /api/v1/cluster/status", { ...STATUS, waitingFor: "the state is 5000 ms old" });
    expect(await dister("status")).toBe(6);
    expect(io.out).toContain("\nwaiting  the state is 5000 ms old\n");
  });

  test("of a node without a cluster, shows the reason and exits with 6", async () => {
    api.on("GET /api/v1/cluster/status", {
      ...STATUS,
      cluster: null,
      raft: null,
      leadership: null,
      waitingFor: "2 more servers",
    });
    expect(await dister("status")).toBe(6);
    expect(io.out).toBe("alpha (00000000000000AA) belongs to no cluster yet: 2 more servers\n");
  });

  test("of a client node, shows its servers and the age of its cache, and exits with 6 without a leader", async () => {
    const servers = [{ id: A, name: "alpha" }];
    const asClient = { following: A, leader: A, ageMs: 250, servers, cache: { keys: 2, bytes: 2_048 } };
    const report = {
      node: { id: C, name: "app" },
      cluster: "0000000000000C00",
      waitingFor: null,
      nodeProblems: [],
      quorum: { voters: 5, working: 5, needed: 3, failureTolerance: 2 },
      memberEvents: [],
      raft: null,
      services: 3,
      callers: [],
    };
    api.on("GET /api/v1/cluster/status", { ...report, members: STATUS.members, client: asClient });
    expect(await dister("status")).toBe(0);
    expect(io.out.split("\n")).toEqual([
      "cluster  0000000000000C00",
      "leader   alpha (00000000000000AA)",
      "node     app (00000000000000CC), client",
      "servers  alpha",
      "source   alpha; up to date 250 ms ago",
      "cache    2 keys, 3 services (2.0 KiB)",
      "voters   5 of 5 voters working, 3 needed; the cluster survives 2 more failures",
      "",
      ...TABLE,
      "",
    ]);
    io.out = "";
    const lost = { ...asClient, following: null, leader: null, ageMs: null, servers: [] };
    api.on("GET /api/v1/cluster/status", { ...report, members: [], waitingFor: "no server", client: lost });
    expect(await dister("status")).toBe(6);
    expect(io.out).toContain("source   none; no data yet\n");
    expect(io.out).toContain("waiting  no server\n");
    for (const [hasAllNames, watches, text] of [
      [true, 1, "every name in DNS"],
      [false, 2, "only the names in its cache"],
      [false, 0, "nothing, because its cache is empty"],
    ] as const) {
      const client = { ...asClient, hasAllNames, cache: { ...asClient.cache, watches } };
      api.on("GET /api/v1/cluster/status", { ...report, members: [], client });
      await dister("status");
      expect(io.out).toContain(`offline  without a server, this node answers ${text}\n`);
    }
  });

  test.each([
    ["stale", undefined],
    ["up to date after an outage", true],
  ])("shows what the node has corrected while it is %s", async (state, isUpToDate) => {
    const corrections = { count: 3, instances: [{ service: "web", id: "a", reason: "checkFails" }], isUpToDate };
    api.on("GET /api/v1/cluster/status", { ...STATUS, corrections });
    await dister("status");
    expect(io.out).toContain(
      `answers  ${state}; this node has corrected 3 instances by what it can see itself\n` +
        "         web/a fails a check on this machine\n         2 more\n",
    );
  });

  test("--json prints the complete reply", async () => {
    api.on("GET /api/v1/cluster/status", STATUS);
    expect(await dister("status", "--json")).toBe(0);
    expect(document()).toEqual({ result: 1, message: "ok", data: { ...STATUS, problems: [] } });
  });

  test("says so if it cannot read the services, and still shows the cluster", async () => {
    api.on("GET /api/v1/cluster/status", STATUS).fail("GET /api/v1/services", 403, "DISTER_ERR_DENIED", "denied");
    expect(await dister("status")).toBe(0);
    expect(io.out).toMatch(/^cluster .*\nCould not check the services for problems: denied\n$/s);
  });
});

describe("node ls", () => {
  test("shows role, lag, and version; nodes prints the table of the original system", async () => {
    api.onList("GET /api/v1/members", MEMBERS);
    expect(await dister("node", "ls")).toBe(0);
    expect(io.out.split("\n")).toEqual([
      ...TABLE_WITH_DEAD,
      "",
      expect.stringMatching(/^Could not list the other machines/),
      "",
    ]);
    io.out = "";
    expect(await dister("nodes")).toBe(0);
    expect(io.out).toMatch(/^ *Id +Name +Group +Ip +Type +Role +Status\n/);
  });
});

test("upgrade finish shows the active state version", async () => {
  api.on("POST /api/v1/cluster/upgrade", { stateVersion: 2 });
  expect(await dister("upgrade", "finish")).toBe(0);
  expect(io.out).toBe("the state version is 2\n");
});

describe("leader transfer", () => {
  test("accepts an id, a name, or no argument", async () => {
    api.on("POST /api/v1/cluster/transfer", { to: B }).on("GET /health/ready", { ready: true, leader: B });
    api.onList("GET /api/v1/members", [
      { id: A, name: "alpha" },
      { id: B, name: "beta" },
    ]);
    expect(await dister("leader", "transfer")).toBe(0);
    expect(await dister("leader", "transfer", B!.toLowerCase())).toBe(0);
    expect(await dister("leader", "transfer", "beta")).toBe(0);
    expect(io.out).toBe([B, B!.toLowerCase(), "beta"].map((name) => `${name} is now the leader\n`).join(""));
    const bodies = api.requests.filter(({ method }) => method === "POST").map(({ body }) => body);
    expect(bodies).toEqual([{}, { to: B }, { to: B }]);
  });

  test("rejects an unknown or ambiguous name without a transfer request", async () => {
    api.onList("GET /api/v1/members", [
      { id: A, name: "twin" },
      { id: B, name: "twin" },
    ]);
    expect(await dister("leader", "transfer", "omega")).toBe(1);
    expect(await dister("leader", "transfer", "twin")).toBe(1);
    expect(io.err).toBe('ERROR: no member is named "omega"\nERROR: several members are named "twin"\n');
    expect(api.requests.every(({ method }) => method === "GET")).toBe(true);
  });
});
