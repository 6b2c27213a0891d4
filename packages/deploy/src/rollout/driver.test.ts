import type { Operation, Transaction } from "@dister/client";
import { parse } from "@dister/model/shape";
import { DisterError } from "@dister/types";
import { sleep } from "@dister/types/internal/timers";
import { describe, expect, test, vi } from "vitest";
import { version } from "../../test/rollout-samples.ts";
import { SETTINGS, Site } from "../../test/site.ts";
import { listKey } from "../records/history.ts";
import type { Rollout } from "../records/rollout.ts";
import type { RolloutSettings } from "../settings/settings.ts";
import { RolloutDriver, type RolloutOptions, type RolloutProgress, type VerifiedStage } from "./driver.ts";
import { Context } from "./operation.ts";
import { rulesFor } from "./plan.ts";
import { NO_JOB } from "./writes.ts";

const HEAD = "@deploy/shop/now/head";
const TRIAL = "@deploy/shop/now/trial";
const recordKey = (number: number) => listKey("@deploy/shop/rollouts/", number);
const RECORD = recordKey(1);
const VERSION = version(2, { settings: SETTINGS, author: "bob", message: "why", variables: { A: "2" } });

const read = (site: Site, key: string) =>
  parse((record) => record as ReturnType<typeof JSON.parse>, site.cluster.records.get(key)?.value) ?? null;
const apply = (site: Site, operation: Operation) => site.client.txn({ then: [operation] });
const put = (site: Site, key: string, value: unknown) => apply(site, { op: "put", key, value: JSON.stringify(value) });
const changeRecord = (site: Site, fields: object) => put(site, RECORD, { ...read(site, RECORD), ...fields });
const writing = (text: string) => (transaction: Transaction) =>
  transaction.then!.some((one) => one.op === "put" && String(one.value).includes(text));
const isCommit = writing('"status":"done"');
const isSwitch = writing('":"switch"}');

/** Prepares a rollout of `v2`, by default without a soak. Its client is a copy whose calls a test can watch or replace. */
async function driving(site: Site, settings: RolloutSettings = {}, options: RolloutOptions = {}) {
  const stored = await site.read();
  const tried = { ...VERSION, settings: { ...VERSION.settings, ...settings } };
  const given = { soak: settings.soak ?? 0, hasVerification: options.verify !== undefined };
  const change = { stored, version: VERSION, rules: rulesFor({ version: tried }, given, stored.instances) };
  const client = site.cluster.connect();
  const txn = vi.spyOn(client, "txn");
  const lease = vi.spyOn(client, "lease");
  const onWait = vi.fn();
  const shown: RolloutProgress[] = [];
  const stop = new AbortController();
  const context = new Context(client, "shop", { ...site.parts, onWait, signal: stop.signal });
  const driver = new RolloutDriver(
    context,
    { ...change, job: NO_JOB },
    { onProgress: (now) => shown.push(now), ...options },
  );
  /** Runs `act` before each of the driver's writes that matches, or only before the first. */
  const before = (matches: (transaction: Transaction) => boolean, act: () => unknown, count = 1): void => {
    let left = count;
    txn.mockImplementation(async (transaction, call) => {
      if (matches(transaction) && left-- > 0) await act();
      return await site.client.txn(transaction, call);
    });
  };
  return { driver, client, txn, lease, onWait, stop, shown, before, run: () => site.finish(driver.run()) };
}

test("a rollout first offers its version to nobody, and its record tells all but the values of variables", async () => {
  const site = await Site.running(1);
  const { run, txn, lease, shown, driver, stop } = await driving(site, {
    soak: 6_000,
    failOn: ["429"],
    responseTimeout: 900,
  });
  const rollout = (await run())!;
  const offer = txn.mock.calls[0]![0].then![0] as Operation & { value: string };
  expect(offer).toMatchObject({ key: TRIAL, autoPurge: true, lease: expect.any(Number) });
  expect(JSON.parse(offer.value)).toEqual({
    version: VERSION,
    headIndex: expect.any(Number),
    steps: {},
    judging: {
      responseTimeoutMs: 900,
      failOn: ["429"],
      expect: [],
      hasCookies: true,
      pages: "none",
      hasPreview: false,
      anomalies: [],
    },
  });
  expect(rollout).toMatchObject({
    ...{ number: 2, kind: "deploy", runId: "run2", release: "v2", author: "bob", message: "why" },
    ...{ status: "done", startedAt: VERSION.at, soakMs: 6_000, traffic: { repeated: 0 } },
    changes: { release: { before: "v1", after: "v2" }, variables: { changed: ["A"] } },
  });
  expect([read(site, RECORD), shown.at(-1)!.rollout]).toEqual([rollout, rollout]);
  expect(shown.at(-1)!.instances[0]!.report?.running).toBe("run2");
  expect(site.clock.wallMs() - Date.parse(rollout.updatedAt)).toBeLessThan(1_000);
  expect([read(site, HEAD).current.at, driver.involved]).toEqual([rollout.updatedAt, ["vm1"]]);
  expect(txn.mock.calls.filter(([one]) => writing('"phase":"soaking"')(one)).length).toBeGreaterThan(1);
  expect(txn.mock.calls.length).toBeLessThan(15);
  expect(txn.mock.calls.at(-1)![0].then).toContainEqual({ op: "delete", key: TRIAL });
  expect(lease.mock.calls).toEqual([[{ ttlMs: 10_000, signal: stop.signal }]]);
  expect(lease.mock.settledResults[0]!.value.signal.aborted).toBe(true);
});

test.for([HEAD, TRIAL, RECORD])("a rollout does not begin if %s has been written since it was read", async (key) => {
  const site = await Site.running(0);
  const { run } = await driving(site);
  await put(site, key, "changed");
  expect([await run(), read(site, key)]).toEqual([undefined, "changed"]);
});

test("the progress shows the present phase and the time of the soak", async () => {
  const { run, shown } = await driving(await Site.running(1), { soak: 6_000, strategy: "rolling" as const });
  await run();
  const soaking = shown.filter(({ rollout }) => rollout.status === "running" && rollout.phase === "soaking");
  expect(Math.max(...soaking.map(({ soakedMs }) => soakedMs))).toBeGreaterThanOrEqual(6_000);
  expect(shown.at(-1)!.rollout).toMatchObject({
    status: "done",
    warnings: [expect.stringContaining("got no requests")],
  });
});

test("a rollout that is aborted between two looks ends with the reason, and does not begin again", async () => {
  const site = await Site.running(1);
  const { driver, onWait } = await driving(site);
  const running = driver.run();
  await site.pass(0.3);
  await changeRecord(site, { status: "aborted", failure: { reason: "by alice" } });
  await apply(site, { op: "delete", key: TRIAL });
  expect(await site.finish(running)).toMatchObject({
    runId: "run2",
    status: "aborted",
    failure: { reason: "by alice" },
  });
  expect(onWait).not.toHaveBeenCalled();
});

test("a rollout that its caller aborts stores that, and ends its trial", async () => {
  const site = await Site.running(1);
  const { run, before, stop } = await driving(site);
  before(isSwitch, () => stop.abort());
  await run();
  expect(read(site, RECORD)).toMatchObject({
    status: "aborted",
    failure: { reason: expect.stringContaining("caller") },
  });
  expect(read(site, TRIAL)).toBeNull();
});

test("the first version can be rolled out to an instance that waits for it, and starts a history", async () => {
  const site = new Site();
  site.add({ id: "vm1" });
  await site.pass(1);
  const { run, client, stop } = await driving(site);
  const get = vi.spyOn(client.services, "get");
  expect((await run())?.changes.variables.added).toEqual(["A"]);
  expect((await site.read()).head).toMatchObject({ history: expect.any(String), revision: 1 });
  expect(get.mock.lastCall![1]?.signal).toBe(stop.signal);
});

test("a rollout closes the record of a dead one, and removes the oldest beyond 50", async () => {
  const site = await Site.running(1);
  site.script("v2", { fetchFails: true });
  const first = await driving(site);
  const failed = await first.run();
  expect([failed?.status, first.driver.involved]).toEqual(["failed", []]);
  expect(first.txn.mock.calls.some(([one]) => writing('"judging"')(one))).toBe(false);
  expect(first.txn.mock.calls.at(-1)![0].then).toContainEqual({ op: "delete", key: TRIAL });
  for (let number = 2; number <= 50; number++) await put(site, recordKey(number), { ...failed, status: "running" });
  await (await driving(site)).run();
  expect([1, 2, 50].map((number) => read(site, recordKey(number))?.status)).toEqual([
    undefined,
    "running",
    "interrupted",
  ]);
});

describe.for([
  ["the switch", isSwitch],
  ["the commit", isCommit],
] as const)("just before %s", ([, matches]) => {
  const ABORTED = { status: "aborted", failure: { reason: "by alice" } } as const;
  const INTERRUPTED = { status: "interrupted" } as const;

  test.for<[string, (site: Site) => unknown, Partial<Rollout>]>([
    ["another head", (site) => put(site, HEAD, read(site, HEAD)), INTERRUPTED],
    ["another trial", (site) => put(site, TRIAL, "foreign"), INTERRUPTED],
    ["an abort", (site) => changeRecord(site, ABORTED), ABORTED],
    ["a restored record", (site) => changeRecord(site, {}), INTERRUPTED],
    ["the record of another rollout", (site) => changeRecord(site, { runId: "other", status: "done" }), INTERRUPTED],
  ])("%s ends the rollout, and nothing is stored", async ([, intrude, expected]) => {
    const site = await Site.running(1);
    const { run, before, onWait } = await driving(site);
    before(matches, () => intrude(site));
    expect(await run()).toMatchObject(expected);
    expect([read(site, HEAD).current.number, onWait.mock.calls]).toEqual([1, []]);
  });
});

describe("an error", () => {
  const UNKNOWN = new DisterError("DISTER_ERR_UNKNOWN_OUTCOME");
  const DENIED = new DisterError("DISTER_ERR_FORBIDDEN", { reason: "no right" });

  test.for([
    ["that leaves the commit in doubt is thrown", isCommit, UNKNOWN, { code: UNKNOWN.code }],
    ["that leaves another write in doubt interrupts the rollout", isSwitch, UNKNOWN, { status: "interrupted" }],
    [
      "that refuses the commit fails the rollout",
      isCommit,
      DENIED,
      { status: "failed", failure: { reason: DENIED.message } },
    ],
    ["of the program is thrown", isSwitch, new Error("bug"), { message: "bug" }],
  ] as const)("%s", async ([, matches, error, expected]) => {
    const site = await Site.running(1);
    const { run, before } = await driving(site);
    before(matches, () => {
      // Skip the wait for the cluster.
      if (error === UNKNOWN) vi.spyOn(site.clock, "nowMs").mockReturnValueOnce(site.clock.nowMs() + 121_000);
      throw error;
    });
    expect(await run().catch((thrown: unknown) => thrown)).toMatchObject(expected);
  });

  test.for<[string, (site: Site) => unknown, string]>([
    ["cannot be stored is still returned", () => Promise.reject(DENIED), "failed"],
    ["comes after an abort leaves the abort", (site) => changeRecord(site, { status: "aborted" }), "aborted"],
  ])("of an instance that %s", async ([, act, status]) => {
    const site = await Site.running(1);
    site.script("v2", { fetchFails: true });
    const { run, before } = await driving(site);
    before(writing('"status":"failed"'), () => act(site));
    expect((await run())?.status).toBe(status);
  });
});

describe("a trial", () => {
  test("moves to a new lease if the cluster does not know its lease", async () => {
    const { run, before, lease } = await driving(await Site.running(1));
    before(isSwitch, () => Promise.reject(new DisterError("DISTER_ERR_LEASE_NOT_FOUND", { id: 0 })), 1);
    expect((await run())?.status).toBe("done");
    expect(lease.mock.calls.length).toBeGreaterThan(1);
  });

  test("moves to a new lease at once when the client gives its lease up", async () => {
    const site = await Site.running(1);
    site.script("v2", { fetchMs: 60_000 });
    const { driver, lease } = await driving(site);
    const lost = new AbortController();
    lease.mockImplementationOnce(async (options) => ({ ...(await site.client.lease(options)), signal: lost.signal }));
    void driver.run();
    await site.pass(2);
    lost.abort();
    await site.pass(0.5);
    expect(site.cluster.records.get(TRIAL)?.lease).toBe(lease.mock.settledResults[1]!.value.id);
  });

  test.for([
    [119, "done", 2],
    [121, "interrupted", 1],
  ] as const)(
    "that has ended while the command slept for %i s makes the rollout %s",
    async ([seconds, status, count]) => {
      const site = await Site.running(1);
      let sleptMs = 0;
      vi.spyOn(site.clock, "wallMs").mockImplementation(() => site.clock.nowMs() + sleptMs);
      const { driver, lease, onWait } = await driving(site);
      const running = driver.run();
      await site.pass(0.3);
      sleptMs += 100_000;
      await site.pass(0.3);
      sleptMs += seconds * 1_000;
      await apply(site, { op: "delete", key: TRIAL });
      await site.finish(running);
      expect([read(site, RECORD).status, lease.mock.calls.length, onWait.mock.calls.length]).toEqual([
        status,
        count,
        count - 1,
      ]);
    },
  );

  test("that begins again does not trust a verification from before", async () => {
    const site = await Site.running(1);
    const verify = vi
      .fn()
      .mockResolvedValueOnce(true)
      .mockImplementation(() => sleep(site.clock, 1_000).then(() => false));
    const { run, before } = await driving(site, {}, { verify });
    before(isCommit, () => apply(site, { op: "delete", key: TRIAL }));
    expect((await run())?.failure?.reason).toContain("returned false");
  });

  test("does not begin again over an abort that comes at the last moment", async () => {
    const site = await Site.running(1);
    const { run, before, onWait } = await driving(site);
    before(isCommit, () => apply(site, { op: "delete", key: TRIAL }));
    onWait.mockImplementation(() => before(writing('"steps":{}'), () => changeRecord(site, { status: "aborted" })));
    expect([(await run())?.status, read(site, TRIAL)]).toEqual(["aborted", null]);
  });

  test("drops an instance that is given up, while others still fetch", async () => {
    const site = await Site.running(2);
    site.script("v2", { fetchMs: 60_000 });
    void (await driving(site)).driver.run();
    await site.pass(1);
    site.machines[1]!.reboot();
    await site.pass(2);
    expect(Object.keys(read(site, TRIAL).steps)).toEqual([expect.stringMatching(/^vm1/)]);
  });
});

test.for([
  [0, 200],
  [300, 600],
  [900, 1_400],
] as const)("if a look at the cluster takes %i ms, there is one every %i ms", async ([lookMs, periodMs]) => {
  const site = await Site.running(0);
  const { driver, client } = await driving(site);
  const startsMs: number[] = [];
  vi.spyOn(client.services, "list").mockImplementation(async () => {
    startsMs.push(site.clock.nowMs());
    if (lookMs > 0) await new Promise<void>((resolve) => site.clock.setTimer(lookMs, resolve));
    return [];
  });
  void driver.run();
  await site.until(() => startsMs.length > 1);
  expect(startsMs[1]! - startsMs[0]!).toBe(periodMs);
});

describe("the verification", () => {
  /** Makes the cluster list an instance with other fields, whenever the driver looks. */
  const listedWith = async (site: Site, fields: object, verify: RolloutOptions["verify"]) => {
    const rollout = await driving(site, {}, { verify });
    vi.spyOn(rollout.client.services, "get").mockImplementation(async (name) => {
      const service = (await site.client.services.get(name))!;
      return { ...service, instances: service.instances.map((one) => ({ ...one, ...fields })) };
    });
    return await rollout.run();
  };

  test("gets only the instances that run the version, and a signal that ends with the rollout", async () => {
    const stages: VerifiedStage[] = [];
    await listedWith(await Site.running(2), { host: "::1", local: "10.0.0.1" }, (stage) => stages.push(stage));
    expect(stages.map(({ stage, signal }) => [stage, signal.aborted])).toEqual([
      [2, true],
      [4, true],
    ]);
    expect(stages[0]!.instances).toEqual([{ name: "vm1", address: "[::1]:3000", local: "10.0.0.1" }]);
  });

  test("gets the port that reaches only the new version, if the instance has one", async () => {
    const site = await Site.running(1);
    const verify = vi.fn();
    const { run, txn } = await driving(site, { soak: 6_000 }, { verify });
    vi.spyOn(site.machines[0]!.router, "observed").mockReturnValue({ previewPort: 4_000 });
    await run();
    expect(verify.mock.calls[0]![0].instances).toEqual([{ name: "vm1", address: "vm1.invalid:4000" }]);
    expect(writing('"hasPreview":true')(txn.mock.calls[0]![0])).toBe(true);
  });

  test.for<[string, object, RolloutOptions["verify"], string]>([
    ["gets no worker", { port: undefined }, ({ instances }) => instances.length > 0, "returned false"],
    ["never gets a host that could be taken for code", { host: "$(reboot)" }, () => true, "invalid host"],
    ["fails if it throws any value", {}, () => Promise.reject(undefined), "no error"],
  ])("%s", async ([, fields, verify, reason]) => {
    expect((await listedWith(await Site.running(1), fields, verify))?.failure?.reason).toContain(reason);
  });
});
