import { expect, test, vi } from "vitest";
import {
  application,
  head,
  instance,
  NEW_ID,
  refusal,
  report,
  SETTINGS,
  stalled,
  version,
  WrittenShop,
} from "../../test/written-shop.ts";
import { NO_VERSION } from "../records/version.ts";
import { type Decision, differencesOf, reconcile } from "./reconcile.ts";

function decide(shop: WrittenShop, decision: Decision, options: Parameters<typeof reconcile>[3] = {}) {
  return shop.finish(reconcile(shop.client, "shop", decision, { ...shop.parts, ...options }));
}

test("the differences say what would change in the cluster, and who has been silent since a restore", () => {
  const instances = [
    instance("vm1", { report: report({ kept: { head: head(version(2)), counts: {} } }) }),
    instance("vm2/mailer", { report: undefined }),
    instance("vm3"),
  ];
  expect(differencesOf(application({ instances, isRestored: true }))).toMatchObject({
    summary: expect.stringContaining("the cluster's version on vm1"),
    cluster: version(1),
    machines: [{ name: "vm1", version: version(2), changes: { release: { before: "v1", after: "v2" } } }],
    silent: ["vm2/mailer"],
  });
  const [machine] = differencesOf(application({ instances, head: undefined })).machines;
  expect(machine?.changes.variables.added).toEqual(["A"]);
});

test("taking a machine's version stores it with its counts and its rollback target, and overrules all driftedInstances", async () => {
  const shop = new WrittenShop(version(1));
  const own = { previous: version(6), purgedBelow: 3 };
  shop.listDrifted("vm1", head(version(7), { history: "of vm1", revision: 8, ...own }), { web: 4 });
  shop.listDrifted("vm2", head(version(3), { history: "of vm2", revision: 4 }));
  const taken = version(7, {
    number: 8,
    kind: "reconcile",
    author: "alice",
    at: shop.today,
    message: "taken from vm1",
  });
  expect((await decide(shop, { machine: "vm1" })).version).toEqual(taken);
  expect(shop.get("now/head")).toEqual({
    history: NEW_ID,
    revision: 2,
    supersedes: [
      { history: "first", revision: 1 },
      { history: "of vm1", revision: 8 },
      { history: "of vm2", revision: 4 },
    ],
    current: taken,
    ...own,
  });
  expect(shop.get("now/scale")).toEqual({ web: 4 });
});

test("a machine's rollback stays a rollback, under a number that the cluster has not used, with the given message", async () => {
  const shop = new WrittenShop(version(5));
  shop.listDrifted("vm1", head(version(2, { kind: "rollback", restores: 1 })));
  const { version: taken } = await decide(shop, { machine: "vm1" }, { message: "checked" });
  expect(taken).toMatchObject({ number: 6, kind: "rollback", restores: 1, message: "checked" });
});

test.for([
  ["vm1", "v2"],
  ["vm1/mailer", "v3"],
  ["vm2", "v4"],
] as const)(
  "a name goes before an id, so a dry run for %s takes %s, and stores nothing",
  async ([machine, release]) => {
    const shop = new WrittenShop(version(1));
    shop.listDrifted("vm1", head(version(2)));
    shop.listDrifted("vm1/mailer", head(version(3)));
    shop.listDrifted("vm2/mailer", head(version(4)));
    const result = await decide(shop, { machine }, { dryRun: true });
    expect([result.version.release, result.following, shop.writes]).toEqual([release, undefined, []]);
  },
);

test("taking the version of a cluster that has none stores an empty version under a new number and id", async () => {
  const shop = new WrittenShop();
  shop.put("versions/000000003", version(3));
  shop.listDrifted("vm1");
  shop.loseInstancesAtWrite();
  const stamp = { author: "alice", at: shop.today, runId: NEW_ID };
  expect((await decide(shop, "cluster")).version).toEqual({ ...NO_VERSION, number: 4, kind: "reconcile", ...stamp });
});

test("a decision for the cluster keeps its counts, and ends a running rollout", async () => {
  const shop = new WrittenShop(version(1));
  shop.put("now/scale", { web: 2 });
  shop.startRollout(2);
  shop.listDrifted("vm1");
  const updatedAt = shop.today;
  await decide(shop, "cluster");
  expect(await shop.read()).toMatchObject({
    counts: { web: 2 },
    trialIndex: 0,
    rollouts: [{ rollout: { status: "aborted", updatedAt, failure: { reason: expect.stringContaining("alice") } } }],
  });
});

test("a decision is made again if the head changes meanwhile", async () => {
  const shop = new WrittenShop(version(1));
  shop.listDrifted("vm1");
  shop.beforeFirstWrite = () => {
    shop.store(version(2));
    shop.listDrifted("vm1");
  };
  expect((await decide(shop, "cluster")).version).toEqual(version(2));
  expect(shop.get("now/head")).toMatchObject({ revision: 2, current: version(2) });
});

test("a decision waits for the chosen version as long as its settings say, and shows its progress", async () => {
  const shop = new WrittenShop(version(1));
  shop.listDrifted("vm1", head(version(2, { settings: { ...SETTINGS, stageTimeout: 2_000 } })));
  shop.onTick = () => shop.writes.length > 0 && shop.list("vm1", { running: "run 1" });
  const onFollowing = vi.fn();
  expect((await decide(shop, { machine: "vm1" }, { onFollowing })).following?.behind).toEqual([stalled("vm1", 2)]);
  expect(onFollowing).toHaveBeenCalled();
});

test("a decision is refused if all agree, or if the named machine offers no version", async () => {
  const shop = new WrittenShop(version(1));
  shop.list("vm1");
  await expect(decide(shop, "cluster")).rejects.toMatchObject(refusal("NOTHING_TO_DO", "nothing to decide"));
  shop.put("now/head", head(version(1)), { createIndex: 1 });
  await expect(decide(shop, { machine: "vm1" })).rejects.toMatchObject(refusal("INVALID", "No machine has offered"));
  shop.listDrifted("vm2/mailer");
  await expect(decide(shop, { machine: "vm1" })).rejects.toThrow(/one of: vm2\/mailer$/);
});
