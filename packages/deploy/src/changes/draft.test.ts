import { expect, test } from "vitest";
import { PREFIX, SETTINGS, version, WrittenShop } from "../../test/written-shop.ts";
import { listKey } from "../records/history.ts";
import type { Version } from "../records/version.ts";
import { type Change, restart } from "./deploy.ts";
import { purge } from "./purge.ts";

const [A, B] = ["a".repeat(40), "b".repeat(40)];
const settings = { ...SETTINGS, fetch: 'get "$COMMIT"' };
const BY_NAME = { settings: { ...SETTINGS, fetch: 'get "$RELEASE"' } };
const MAIN = { release: "main", commit: A };

test.for<[string, string, Omit<Change, "service">, Partial<Version>?]>([
  ["the same commit", "nothing", MAIN],
  [
    "a hash that the fetch takes as the release",
    "nothing",
    { release: "aaaaaaa", commit: A },
    { ...BY_NAME, release: "aaaaaaa" },
  ],
  ["the same commit with another soak", "a fetch", { ...MAIN, settings: { ...settings, soak: 0 } }],
  ["the same commit with a release command", "a fetch", { ...MAIN, settings: { ...settings, releaseCommand: "x" } }],
  ["only a variable", "a version", { variables: { B: "1" } }],
  ["another commit", "a fetch", { ...MAIN, commit: B }],
  ["another name", "a fetch", { ...MAIN, release: "v1" }],
  ["an unknown commit", "a fetch", { release: "main" }, BY_NAME],
  ["a commit that was never known", "a fetch", { release: "main" }, { ...BY_NAME, commit: undefined }],
  ["a commit that the fetch ignores", "a fetch", MAIN, BY_NAME],
  ["the same commit with a variable", "a fetch", { ...MAIN, variables: { B: "1" } }],
  ["another fetch command", "a fetch", BY_NAME],
  ["another shared directory", "a fetch", { settings: { ...settings, shared: ["data"] } }],
  ["another writable directory", "a fetch", { settings: { ...settings, writable: ["tmp"] } }],
  ["another cwd", "a fetch", { ...MAIN, settings: { ...settings, cwd: "/opt/$RELEASE" } }],
])("a deploy of %s makes %s", async ([, expected, change, fields]) => {
  const current = version(1, { ...MAIN, settings, fetchId: "run 1", ...fields });
  const { plan } = await new WrittenShop(current).deploy(change, { dryRun: true });
  const { number, fetchId, commit } = plan.version;
  expect(number).toBe(expected === "nothing" ? 1 : 2);
  expect(fetchId !== current.fetchId).toBe(expected === "a fetch");
  expect(plan.changes.release !== undefined).toBe(expected === "a fetch");
  expect(commit).toBe(change.release === undefined ? A : change.commit);
});

test.for([
  [{ release: "shared" }, "cannot be named shared"],
  [{ release: "main", commit: "abcdef0" }, "full hash"],
  [{ commit: A }, "needs a release"],
] as const)("a deploy of %j is refused", async ([change, message]) => {
  await expect(new WrittenShop(version(1)).deploy(change)).rejects.toThrow(message);
});

test("a deploy of the current name restarts a directory that the user provides, unless a machine has its own fetch", async () => {
  const shop = new WrittenShop(version(1));
  const planned = async () => (await shop.deploy({ release: "v1" }, { dryRun: true })).plan.version;
  expect(await planned()).toMatchObject({ number: 2, kind: "restart", fetchId: version(1).fetchId });
  shop.list("vm1", { overrides: ["fetch"] });
  expect((await planned()).fetchId).not.toBe(version(1).fetchId);
});

type Step = (shop: WrittenShop) => Promise<unknown>;
const setTheme: Step = (shop) => shop.deploy({ variables: { THEME: "dark" } });
const deployOther: Step = (shop) => shop.deploy({ release: "v2", commit: B });
const rollBack: Step = (shop) => shop.rollback();
const forgetFirst: Step = async (shop) => shop.cluster.records.delete(listKey(`${PREFIX}versions/`, 1));

test.for<[string, "stored" | "unchanged", Step[]]>([
  ["a restart", "unchanged", [(shop) => shop.finish(restart(shop.client, "shop", { ...shop.parts, force: true }))]],
  ["a new sealed variable", "unchanged", [(shop) => shop.deploy({ variables: { DB: "sealed:0123abcd:AAAA" } })]],
  ["a rollback to it", "unchanged", [deployOther, rollBack]],
  ["a new variable", "stored", [setTheme]],
  ["a variable that a new machine may have built with", "stored", [setTheme, rollBack]],
  ["a rollback with later variables", "stored", [deployOther, setTheme, (shop) => shop.rollback({ release: "main" })]],
  ["a purge", "stored", [setTheme, rollBack, (shop) => shop.finish(purge(shop.client, "shop", shop.parts))]],
  ["the history has lost its fetch", "stored", [setTheme, forgetFirst]],
])("after %s, a deploy of the current commit is %s, and the next one is unchanged", async ([, expected, steps]) => {
  const shop = new WrittenShop();
  await shop.deploy({ ...MAIN, settings });
  for (const step of steps) await step(shop);
  const { status, plan } = await shop.deploy(MAIN);
  expect([status, plan.changes.release !== undefined]).toEqual([expected, expected === "stored"]);
  expect((await shop.deploy(MAIN)).status).toBe("unchanged");
});

test("a forced deploy fetches under a new id, and a forced change of variables does not fetch", async () => {
  const shop = new WrittenShop();
  const fetchIds: unknown[] = [];
  for (const change of [{ ...MAIN, settings }, MAIN, { variables: { B: "1" } }])
    fetchIds.push((await shop.deploy(change, { force: true })).plan.version.fetchId);
  expect(fetchIds.map((id) => fetchIds.indexOf(id))).toEqual([0, 1, 1]);
});
