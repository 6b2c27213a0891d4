import { describe, expect, test, vi } from "vitest";
import { counts } from "../../test/rollout-samples.ts";
import { refusal, rollout, SETTINGS, stalled, version, WrittenShop } from "../../test/written-shop.ts";
import { summaryOf } from "../judge/summary.ts";
import { changesBetween, NO_VERSION } from "../records/version.ts";
import type { OperationOptions } from "../rollout/operation.ts";
import { abortRollout } from "./rollback.ts";

const SLOWER = { ...SETTINGS, stageTimeout: 2_000 };
const twoVersions = () => new WrittenShop(version(1, { settings: SLOWER, message: "old" }), version(2));

describe("a rollback", () => {
  test("stores the content and the ids of the earlier version, with its own number and stamp", async () => {
    const shop = twoVersions();
    const stamp = { author: "alice", at: shop.today, message: "broken" };
    const restored = version(1, { number: 3, kind: "rollback", restores: 1, settings: SLOWER, ...stamp });
    const changes = changesBetween(version(2), restored);
    expect(await shop.rollback({ message: "broken", wait: false })).toEqual({
      plan: { service: "shop", before: version(2), version: restored, changes },
    });
    expect(shop.get("now/head")).toMatchObject({ current: restored, isRolledBack: true });
  });

  test("announces its plan before the write, and its acceptance after it, but a dry run only the plan", async () => {
    const shop = twoVersions();
    const events: string[] = [];
    const onPlan = () => events.push(`plan after ${shop.writes.length} writes`);
    const onStored = () => events.push(`stored after ${shop.writes.length} writes`);
    await shop.rollback({ onPlan, onStored, dryRun: true });
    await shop.rollback({ onPlan, onStored });
    expect(events).toEqual(["plan after 0 writes", "plan after 0 writes", "stored after 1 writes"]);
  });

  test.for([
    { kind: "deploy", number: 3, status: "failed", release: undefined },
    { kind: "restart", number: 3, status: "failed", release: "v1" },
    { kind: "deploy", number: 2, status: "failed", release: "v1" },
  ] as const)("after a $status $kind of #$number restores $release", async ({ release, ...attempt }) => {
    const shop = twoVersions();
    shop.putRollout(rollout(1, { status: "done" }));
    shop.putRollout(rollout(attempt.number, attempt));
    const { plan } = await shop.rollback();
    expect([plan.version?.release, plan.aborts, shop.writes.length]).toEqual([release, undefined, release ? 1 : 0]);
  });

  test.for(["deploy", "restart"] as const)(
    "during a %s only aborts it, even if a machine has drifted",
    async (kind) => {
      const shop = twoVersions();
      shop.putRollout(rollout(2, { status: "done" }));
      shop.startRollout(3, { kind });
      shop.listDrifted("vm1");
      const updatedAt = shop.today;
      const { plan } = await shop.rollback({ wait: false });
      const further = { version: { number: 1 } };
      expect(plan).toMatchObject({ service: "shop", before: version(2), aborts: { number: 3 }, further });
      expect(plan.version).toBeUndefined();
      expect(shop.get("rollouts/000000003")).toMatchObject({ updatedAt, failure: { reason: "rolled back by alice" } });
    },
  );

  test.for([{ to: 1 }, { release: "v1" }])(
    "with %j also aborts a rollout, unless a machine has drifted",
    async (way) => {
      const shop = twoVersions();
      shop.startRollout(3);
      shop.listDrifted("vm1");
      await expect(shop.rollback(way)).rejects.toMatchObject(refusal("DRIFTED"));
      shop.cluster.instances.clear();
      expect((await shop.rollback(way)).plan).toMatchObject({ aborts: { number: 3 }, version: { restores: 1 } });
    },
  );

  test("during the very first rollout aborts it, and waits only until the instances have left the trial", async () => {
    const shop = new WrittenShop();
    shop.startRollout(1);
    shop.list("vm1", { running: "run 1" });
    shop.list("vm2", { running: "other", isHealthy: false, readyCount: 0 });
    const seen: string[] = [];
    const { plan, following } = await shop.rollback({
      onFollowing({ waiting }) {
        seen.push(...waiting.map(({ name }) => name));
        shop.list("vm1");
      },
    });
    expect(plan).toEqual({ service: "shop", before: NO_VERSION, aborts: rollout(1) });
    expect([seen, following?.followed]).toEqual([["vm1"], ["vm1", "vm2"]]);
  });

  test("that aborts a later rollout waits until the stored version is healthy again", async () => {
    const shop = twoVersions();
    shop.startRollout(3);
    shop.list("vm1", { running: "run 2", readyCount: 0 });
    expect((await shop.rollback()).following?.behind).toEqual([stalled("vm1", 1)]);
  });

  test("does not count an instance as followed that has seen it, but still runs the later version", async () => {
    const shop = twoVersions();
    const onStored = () => shop.list("vm1", { running: "run 2" });
    expect((await shop.rollback({ onStored })).following?.behind).toEqual([stalled("vm1", 2)]);
  });

  test("waits as long as the restored settings say, and names an instance that has disappeared", async () => {
    const shop = twoVersions();
    shop.list("vm1");
    shop.list("vm2");
    shop.beforeFirstWrite = () => shop.cluster.instances.delete("shop/vm2");
    expect((await shop.rollback()).following?.behind).toMatchObject([{ name: "vm2" }, stalled("vm1", 2)]);
  });

  test("plans again if a version is stored meanwhile, and waits through an outage to do so", async () => {
    const shop = twoVersions();
    shop.beforeFirstWrite = () => {
      shop.store(version(3));
      queueMicrotask(() => (shop.link.isCut = true));
    };
    const onWait = vi.fn(() => (shop.link.isCut = false));
    expect((await shop.rollback({ onWait })).plan.version).toMatchObject({ number: 4, restores: 2 });
    expect(onWait).toHaveBeenCalledOnce();
  });

  test.for([
    [{ to: 0 }, "to"],
    [{ to: "1" }, "to"],
  ] as const)("refuses the option %j", async ([options, field]) => {
    await expect(twoVersions().rollback(options as never)).rejects.toMatchObject({ details: { field } });
  });

  test("is refused without a stored version", async () => {
    const expected = { ...refusal("SERVICE_NOT_FOUND", "no stored version"), details: { name: "shop" } };
    await expect(new WrittenShop().rollback()).rejects.toMatchObject(expected);
  });
});

describe("an abort", () => {
  const abort = (shop: WrittenShop, options: OperationOptions = {}) =>
    shop.finish(abortRollout(shop.client, "shop", { ...shop.parts, ...options }));
  const ABORTED = { status: "aborted", failure: { reason: "aborted by alice" } } as const;

  test("leaves a rollout alone that is not the one which its caller has seen", async () => {
    const shop = twoVersions();
    shop.startRollout(3);
    const aborting = abortRollout(shop.client, "shop", { ...shop.parts, runId: "earlier" });
    await expect(aborting).rejects.toMatchObject({ code: "DISTER_ERR_NOTHING_TO_DO" });
    expect(await abort(shop)).toMatchObject(ABORTED);
  });

  test("ends the latest rollout without its stale counts, and a dry run only says so", async () => {
    const shop = twoVersions();
    shop.putRollout(rollout(2, { status: "done" }));
    shop.startRollout(3, { traffic: summaryOf([{ type: "web", counts: counts() }], { open: [] }) });
    expect([await abort(shop, { dryRun: true }), shop.writes]).toEqual([rollout(3, ABORTED), []]);
    const updatedAt = shop.today;
    await abort(shop);
    expect(shop.get("rollouts/000000003")).toEqual(rollout(3, { ...ABORTED, updatedAt }));
  });

  test("closes the record of a command that has died, which stays interrupted", async () => {
    const shop = twoVersions();
    shop.putRollout(rollout(3));
    expect(await abort(shop)).toMatchObject({ status: "interrupted" });
    expect(shop.get("rollouts/000000003")).toMatchObject({ status: "interrupted" });
  });

  test("is refused if there is no rollout, or it ends just before the abort arrives", async () => {
    const shop = twoVersions();
    await expect(abort(shop)).rejects.toMatchObject(refusal("NOTHING_TO_DO", "no rollout of shop"));
    shop.startRollout(3);
    shop.beforeFirstWrite = () => shop.putRollout(rollout(3, { status: "done" }));
    await expect(abort(shop)).rejects.toMatchObject(refusal("NOTHING_TO_DO"));
  });
});
