// What the commands say about a bake and about an inconclusive rollout, with records that the test writes in place of the judge.

import { startTestNode } from "@dister/daemon/testing";
import { changesBetween, type RolloutFailure, readApplication } from "@dister/deploy/internal/browser";
import { deployKeys } from "@dister/model/deploys";
import { afterAll, expect, test } from "vitest";
import { repeatedCommand } from "../src/deploy/changes/change.ts";
import { retryLines } from "../src/deploy/text/failure-text.ts";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";

const node = await startTestNode();
const { client } = node;
afterAll(() => node.stop());

const HARM = { reason: "POST /checkout failed for 9 of 9 visitors", route: "POST /checkout", output: ["no coupon"] };

function start(...argv: string[]) {
  const io = new Capture({ DISTER_URL: node.url });
  return Object.assign(io, { ended: run(argv, io) });
}

async function outputOf(...argv: string[]): Promise<string> {
  const io = start(...argv);
  return `exit ${await io.ended}\n${io.out}${io.err}`;
}

/** Stores r1 and r2 of a service, and starts the bake of r2. */
async function onBake(service: string, rolloutFields: object = {}) {
  await outputOf("env", "set", service, "A=1");
  for (const release of ["r1", "r2"]) await outputOf("deploy", service, release);
  const head = (await readApplication(client, service)).head!;
  const { current, previous } = head;
  const { runId, at } = current;
  const keys = deployKeys(service);
  const policy = {
    responseTimeoutMs: 1,
    failOn: [],
    expect: [],
    pages: "none",
    mode: "rollback",
    formerId: previous!.runId,
  };
  const analysis = { count: 0, open: [], dismissed: [] };
  const progress = { runId, elapsedMs: 120_000, requests: 1_234, formerUntilMs: 0, analysis, alerts: [] };
  await client.kv.delete(keys.head);
  await client.kv.setJson(keys.head, { ...head, bake: policy });
  await client.kv.setJson(keys.bake, progress);
  await client.kv.setJson(`${keys.rollouts}000000001`, {
    ...current,
    startedAt: at,
    updatedAt: at,
    status: "done",
    phase: "soaking",
    soakMs: 1,
    stages: [],
    changes: changesBetween(previous!, current),
    ...rolloutFields,
  });
  return {
    alert: (alert: RolloutFailure) => client.kv.setJson(keys.bake, { ...progress, alerts: [alert] }),
    end: (verdict: object) => client.kv.setJson(keys.verdict, { runId, at, alerts: [], ...verdict }),
    async wait(...options: string[]) {
      const io = start("env", "set", service, "A=1", "--wait", ...options);
      await expect.poll(() => io.out + io.err).toContain("unchanged");
      return io;
    },
  };
}

test("rollout status and ps show a bake, and rollout accept ends it and the waiting", async () => {
  const waiting = await (await onBake("accepted")).wait();
  const line = "r2 (#3) of accepted is baking (rollback): judged for 2 min and 1,234 requests";
  expect(await outputOf("rollout", "status", "accepted")).toContain(line);
  expect(await outputOf("ps", "accepted")).toContain(line);
  expect(await outputOf("rollout", "dismiss", "accepted")).toMatch(/^exit 8\n.*still baking/);
  expect(await outputOf("rollout", "accept", "accepted")).toMatch(/^exit 0\naccepted r2 \(#3\)/);
  expect([await waiting.ended, waiting.out]).toEqual([0, expect.stringContaining("stays, and is not baking")]);
  expect(await outputOf("rollout", "accept", "accepted")).toMatch(/^exit 8\n.*no version of accepted is baking/);
});

test("--wait exits with 0 after a bake without an alert", async () => {
  const bake = await onBake("passing");
  const waiting = await bake.wait();
  await bake.end({ status: "passed" });
  expect([await waiting.ended, waiting.out]).toEqual([0, expect.stringContaining("\npassed: r2 (#3)")]);
});

test.for([
  ["changes nothing", "same", ["A=1"]],
  ["is stored untried", "forced", ["A=2", "--force"]],
] as const)("--wait says that it waits for the running bake after a change that %s", async ([, service, words]) => {
  await onBake(service);
  const waiting = start("env", "set", service, ...words, "--wait");
  await expect.poll(() => waiting.err).toContain("waiting until the bake of r2");
  await outputOf("rollback", service, "r1");
  expect(await waiting.ended).toBe(11);
});

test("--wait prints an alert at once, and exits with 13 at the end", async () => {
  const bake = await onBake("alarming");
  const waiting = await bake.wait();
  await bake.alert(HARM);
  await expect.poll(() => waiting.err).toContain(`alert: ${HARM.reason}\n`);
  expect(await outputOf("ps", "alarming")).toContain(`alarming may be broken in r2 (#3): ${HARM.reason}`);
  expect(await outputOf("rollout", "status", "alarming")).toMatch(/\nalert: .*\| no coupon.*dister rollback alarming/s);
  await bake.end({ status: "passed", alerts: [HARM] });
  expect([await waiting.ended, waiting.out]).toEqual([13, expect.stringContaining("has raised 1 alert")]);
});

test("--wait --json prints one document with the rejection, and no variable", async () => {
  const bake = await onBake("harmful");
  const waiting = await bake.wait("--json");
  await bake.end({ status: "rejected", failure: HARM });
  expect(await waiting.ended).toBe(10);
  const rejection = { bake: { status: "rolled back", failure: HARM } };
  expect(JSON.parse(waiting.out)).toMatchObject({ result: 0, code: "DISTER_ERR_ROLLOUT", data: rejection });
  const status = start("rollout", "status", "harmful", "--json");
  await status.ended;
  expect(JSON.parse(status.out).data).toMatchObject(rejection);
  expect(waiting.out + status.out).not.toContain('"A"');
});

test("rollout status does not say that a version that was rolled back runs", async () => {
  await (await onBake("rejected")).end({ status: "rejected", failure: HARM });
  const status = await outputOf("rollout", "status", "rejected");
  expect(status).toContain(`rolled back: ${HARM.reason}`);
  expect(status).not.toContain("done: ");
});

test("Ctrl-C ends only the waiting, and a rollback ends the bake; both exit with 11", async () => {
  const bake = await onBake("left");
  const interrupted = await bake.wait();
  interrupted.signal();
  expect([await interrupted.ended, interrupted.out]).toEqual([11, expect.stringContaining("stopped waiting")]);
  expect((await readApplication(client, "left")).bake).toBeDefined();
  const waiting = await bake.wait();
  await outputOf("rollback", "left");
  expect([await waiting.ended, waiting.out]).toEqual([11, expect.stringContaining("has rolled r2 (#3) of left back")]);
});

test("a rollout that was inconclusive is shown as not deployed, with the ways to deploy it", async () => {
  await onBake("doubted", { runId: "later", status: "failed", failure: { ...HARM, isInconclusive: true } });
  expect(await outputOf("rollout", "status", "doubted")).toMatch(
    /\nnot deployed: POST \/checkout .*not shown to be harmful.*\n {2}dister deploy doubted r2 --expect 'POST \/checkout'\n.*--force.*is baking/s,
  );
  expect(await outputOf("history", "doubted")).toMatch(/ not deployed +deploy/);
});

test("the command with --expect keeps the options and the expected routes, and quotes them for a shell", () => {
  const flags = { file: "my app.yaml", soak: 60_000, wait: true };
  const command = repeatedCommand(["deploy", "shop", "v2"], flags);
  expect(retryLines({ reason: "", route: "GET /it's/*" }, { command, expect: ["/old"] })[1]).toBe(
    "  dister deploy shop v2 --file 'my app.yaml' --soak 1m --wait --expect /old --expect 'GET /it'\\''s/*'",
  );
});

test("no command is offered that contains a shell command, or a route that --expect would refuse", () => {
  expect(repeatedCommand(["restart", "shop"], { verify: "curl -u password" })).toBeUndefined();
  expect(retryLines({ reason: "", route: "; rm -r /" }, {}).join()).not.toContain("--expect");
});
