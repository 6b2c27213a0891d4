import { isSealed, publicKeyKey } from "@dister/model/environment";
import { createPrivateKey, publicKeyOf } from "@dister/secrets";
import { DisterError } from "@dister/types";
import { describe, expect, test, vi } from "vitest";
import { Site } from "../../test/site.ts";
import {
  EARLIER,
  NEW_ID,
  record,
  refusal,
  rollout,
  SETTINGS,
  stalled,
  version,
  WrittenShop,
} from "../../test/written-shop.ts";
import type { InstanceReport } from "../records/report.ts";
import { changesBetween } from "../records/version.ts";
import type { RolloutProgress } from "../rollout/driver.ts";
import { type Change, type DeployOptions, deploy, RolloutError, readForChange, restart } from "./deploy.ts";

const V2 = { release: "v2" };
const BY_HAND = { installed: undefined };
const ABSENT = { state: "absent", lease: undefined };
const withV1 = () => new WrittenShop(version(1));

async function planOf(shop: WrittenShop, change: Omit<Change, "service">, options: DeployOptions = {}) {
  return (await shop.deploy(change, { ...options, dryRun: true })).plan;
}

describe("the plan of a deploy", () => {
  test("has the new version with all that the change leaves alone, and is announced before anything is written", async () => {
    const shop = withV1();
    const stamp = { author: "alice", at: shop.today, message: "why" };
    const drafted = version(1, {
      number: 2,
      release: "v2",
      runId: NEW_ID,
      fetchId: expect.stringMatching(/^[0-9A-F]{8}$/),
      ...stamp,
    });
    const onPlan = vi.fn(() => shop.writes.length);
    const { status, plan } = await shop.deploy(V2, { message: "why", onPlan });
    const changes = changesBetween(version(1), drafted);
    const expected = { service: "shop", before: version(1), version: drafted, changes };
    expect([status, plan]).toEqual([
      "stored",
      {
        ...expected,
        stages: [],
        soakMs: 0,
        isRecreate: false,
        replacements: { web: "canary" },
        runsReleaseCommand: false,
        warnings: [],
      },
    ]);
    expect(onPlan).toHaveBeenCalledExactlyOnceWith(plan);
    expect(onPlan).toHaveReturnedWith(0);
  });

  test.for([
    [V2, "deploy"],
    [{ settings: { ...SETTINGS, soak: 0 } }, "deploy"],
    [{ variables: { B: "1" }, prune: true }, "env"],
  ] as const)("for %j makes a version of the kind %s", async ([change, kind]) => {
    expect((await planOf(withV1(), change)).version).toMatchObject({ kind, number: 2 });
  });

  test("has the stages and the soak of the rollout, where an option that is undefined changes nothing", async () => {
    const shop = new WrittenShop(
      version(1, { settings: { ...SETTINGS, soak: 7_000, strategy: "rolling", stages: ["100%"] } }),
    );
    shop.list("vm1");
    const onPlan = vi.fn();
    const plan = await planOf(shop, V2, { soak: undefined, onPlan });
    const stages = ["fetch", "switch"].map((step) => ({ step, instances: ["vm1"] }));
    expect(plan).toMatchObject({ soakMs: 7_000, stages, version: V2 });
    expect(onPlan).toHaveBeenCalledWith(plan);
  });

  test("has no stages and keeps the current version if nothing changes", async () => {
    const shop = withV1();
    shop.list("vm1", { running: "run 1" });
    const { plan } = await shop.deploy({ settings: SETTINGS });
    expect([plan.version, plan.stages, shop.writes]).toEqual([version(1), [], []]);
  });

  test("warns only of the process types that run nowhere, and only if any instance runs", async () => {
    const shop = withV1();
    const process = { command: "x" };
    const settings = { ...SETTINGS, processes: { web: process, mailer: process, clock: process } };
    expect((await planOf(shop, { settings })).warnings).toEqual([]);
    shop.list("vm1");
    shop.list("vm1/mailer");
    expect((await planOf(shop, { settings })).warnings).toEqual([expect.stringMatching(/process type clock$/)]);
  });

  test("groups the instances by what they override, and names those that it cannot reach", async () => {
    const shop = withV1();
    shop.list("vm1", { overrides: ["count"] });
    shop.list("vm2", { overrides: ["count", "check"] });
    shop.list("vm3", { overrides: ["count"] });
    shop.list("vm4");
    shop.list("vm5", {}, ABSENT);
    shop.list("old", {}, BY_HAND);
    expect((await planOf(shop, V2)).warnings).toEqual([
      expect.stringMatching(/on vm1, vm3 overrides .*: count$/),
      expect.stringMatching(/on vm2 overrides .*: count, check$/),
      expect.stringContaining("does not reach old,"),
    ]);
  });

  test.for([
    { change: V2, overrides: ["count"], isWarned: true },
    { change: V2, overrides: ["cwd"], isWarned: false },
    { change: { variables: { A: "2" } }, overrides: [], isWarned: false },
  ])("warns of a directory without the release only if a new release would stay there (%#)", async (row) => {
    const shop = new WrittenShop(version(1, { settings: { processes: SETTINGS.processes } }));
    shop.list("vm1", { overrides: row.overrides });
    shop.list("vm2/mailer", { overrides: ["check"] });
    const { warnings } = await planOf(shop, row.change);
    expect(warnings.some((one) => one.includes("$RELEASE"))).toBe(row.isWarned);
  });

  test("seals a variable that the newest versions had sealed, and passes on the warning about its plain baseline", async () => {
    const history = [{}, { DB: "sealed:0123abcd:AAAA" }, { DB: "password" }, {}];
    const shop = new WrittenShop(...history.map((variables, at) => version(at + 1, { variables })));
    // The list can be ahead of the head, because it is read later.
    shop.store(version(3, { variables: { DB: "password" } }));
    const key = publicKeyKey("shop");
    shop.cluster.records.set(key, record("", {}, { key, value: await publicKeyOf(await createPrivateKey()) }));
    const change = { service: "shop", variables: { DB: "password" } };
    const { plan } = await deploy(shop.client, change, { ...shop.parts, dryRun: true });
    expect(isSealed(plan.version.variables["DB"]!)).toBe(true);
    expect(plan.warnings).toEqual([expect.stringContaining("Change that password")]);
  });
});

describe("a deploy is refused", () => {
  test.for([
    [{ service: "shop:mailer", ...V2 }, "the name of the service"],
    [{ variables: { A: "x".repeat(131_072) } }, "at most 131072"],
  ] as const)("for wrong input %#", async ([change, text]) => {
    await expect(withV1().deploy(change)).rejects.toMatchObject(refusal("INVALID", text));
  });

  test("if its only instances are not under dister run, or not in use", async () => {
    const shop = withV1();
    shop.list("old", {}, BY_HAND);
    await expect(shop.deploy(V2)).rejects.toThrow("change: old is not under dister run");
    shop.list("vm1", {}, { state: "maintenance" });
    await expect(shop.deploy(V2)).rejects.toThrow("change: vm1 is maintenance, old is not");
  });

  test("for an unknown name, but not once an instance has that name", async () => {
    const shop = new WrittenShop();
    const unknown = { ...refusal("SERVICE_NOT_FOUND", "Check the name"), details: { name: "shop" } };
    await expect(shop.finish(restart(shop.client, "shop", shop.parts))).rejects.toMatchObject(unknown);
    shop.list("vm1");
    expect(await planOf(shop, V2)).toMatchObject({ before: undefined, version: { number: 1 } });
  });

  test.for(["DISTER_ERR_PEER_UNREACHABLE", "DISTER_ERR_CLOSED"] as const)("at once for %s", async (code) => {
    const shop = withV1();
    vi.spyOn(shop.client.services, "get").mockRejectedValueOnce(new DisterError(code, {} as never));
    await expect(shop.deploy(V2)).rejects.toMatchObject({ code });
  });
});

describe("before it plans, a deploy", () => {
  /** Returns after how many whole seconds the deploy has made its plan, or has failed. */
  async function waitOf(shop: WrittenShop, options: DeployOptions = {}): Promise<{ seconds: number; error: unknown }> {
    const startMs = shop.clock.nowMs();
    const onPlan = (): never => {
      throw "planned";
    };
    const error = await shop.deploy(V2, { ...options, onPlan }).catch((thrown: unknown) => thrown);
    return { seconds: Math.floor((shop.clock.nowMs() - startMs) / 1_000), error };
  }
  const SERVING = { number: 1, state: "serving", restarts: 0 } as const;
  const STARTING = { ...SERVING, state: "starting" } as const;
  const CHANGING = { isChanging: true };

  test.each<[string, number, Partial<InstanceReport>, DeployOptions?, object?]>([
    ["an instance at rest", 0, {}],
    ["a healthy instance that is changing", 1, CHANGING],
    ["the same without a soak", 0, CHANGING, { soak: 0 }],
    ["the same with force", 0, CHANGING, { force: true }],
    ["the same in a dry run", 0, CHANGING, { dryRun: true }],
    ["a broken instance that is changing", 0, { isChanging: true, isHealthy: false }],
    ["a process that starts for the first time", 1, { processes: [SERVING, STARTING] }],
    [
      "a process that starts after a crash",
      0,
      { processes: [{ ...STARTING, lastEnd: { reason: "exited", at: EARLIER } }] },
    ],
    ["an instance that has not seen the head", 5, { headIndex: 1 }],
    ["an absent instance", 0, {}, {}, ABSENT],
  ])("waits for %s: %d s", async (...[_name, seconds, fields, options, listing]) => {
    const shop = withV1();
    shop.list("vm1");
    shop.list("vm2", fields, listing);
    expect(await waitOf(shop, options)).toEqual({ seconds, error: "planned" });
  });

  test("waits longer for a healthy instance that is changing, if the stored stage timeout is longer", async () => {
    const shop = new WrittenShop(version(1, { settings: { ...SETTINGS, stageTimeout: 7_000 } }));
    shop.list("vm1", CHANGING);
    expect(await waitOf(shop)).toEqual({ seconds: 7, error: "planned" });
  });

  test("waits 25 s for another trial to end, even with force, and says so once", async () => {
    const shop = withV1();
    shop.startRollout(2);
    const onWait = vi.fn();
    const error = { ...refusal("LOCK_HELD", "by bob is running"), details: { name: "shop" } };
    expect(await waitOf(shop, { onWait, force: true })).toMatchObject({ seconds: 25, error });
    expect(onWait).toHaveBeenCalledExactlyOnceWith(expect.stringContaining("by bob"));
  });

  test("gives up at once if the other trial is written again, even if it cannot be read", async () => {
    const shop = withV1();
    shop.onTick = () => shop.put("now/trial", {});
    expect(await waitOf(shop)).toMatchObject({ seconds: 0, error: refusal("LOCK_HELD", "by another command") });
  });

  test("waits through an outage", async () => {
    const shop = withV1();
    shop.link.isCut = true;
    expect(await waitOf(shop, { onWait: () => (shop.link.isCut = false) })).toMatchObject({ error: "planned" });
  });

  test("lets its caller read through an outage", async () => {
    const shop = withV1();
    const timeout = new DisterError("DISTER_ERR_TIMEOUT");
    vi.spyOn(shop.client.services, "get").mockRejectedValueOnce(timeout).mockRejectedValueOnce(timeout);
    const { head } = await shop.finish(readForChange(shop.client, "shop", shop.parts));
    expect(head?.current.number).toBe(1);
  });

  test("waits through an outage that begins just before it reads the public key", async () => {
    const shop = withV1();
    vi.spyOn(shop.client.kv, "record").mockRejectedValueOnce(new DisterError("DISTER_ERR_NO_LEADER"));
    await expect(shop.deploy({ variables: { DB: "password" }, secret: ["DB"] })).rejects.toThrow("no key pair");
  });

  test("counts a pause of its own program as a short wait", async () => {
    const shop = withV1();
    shop.startRollout(2);
    const { clock } = shop;
    const lateClock = {
      nowMs: () => 1_000 * clock.nowMs(),
      wallMs: () => clock.wallMs(),
      setTimer: clock.setTimer.bind(clock),
    };
    expect(await waitOf(shop, { clock: lateClock })).toMatchObject({ seconds: 12 });
  });
});

describe("a version that is stored untried", () => {
  test("closes the record of a dead rollout, so that its command cannot come back", async () => {
    const shop = withV1();
    shop.putRollout(rollout(2));
    await shop.deploy(V2);
    expect(shop.get("rollouts/000000002")).toMatchObject({ status: "interrupted" });
  });

  test("is not stored if it is as empty as no version at all", async () => {
    const shop = new WrittenShop();
    await expect(shop.deploy({ variables: {} })).rejects.toMatchObject(refusal("SERVICE_NOT_FOUND"));
    expect(shop.writes).toEqual([]);
  });

  test.for([2, 3])(
    "is awaited for its stage timeout of %d s, and an instance that has disappeared is named",
    async (seconds) => {
      const shop = withV1();
      shop.list("vm2");
      shop.onTick = () => shop.writes.length > 0 && shop.list("vm1", { running: "run 1" });
      shop.list("vm1");
      shop.beforeFirstWrite = () => shop.cluster.instances.delete("shop/vm2");
      const onFollowing = vi.fn();
      const change = { settings: { ...SETTINGS, stageTimeout: seconds * 1_000 } };
      const { following } = await shop.deploy(change, { force: true, onFollowing });
      expect(following?.behind).toMatchObject([{ name: "vm2" }, stalled("vm1", seconds)]);
      expect(onFollowing).toHaveBeenCalled();
    },
  );
});

describe("a rollout", () => {
  test("that passes returns its plan and its record", async () => {
    const site = await Site.running(1);
    const expected = { status: "done", plan: { version: V2 }, rollout: { ...V2, status: "done" } };
    expect(await site.deploy(V2, { soak: 0 })).toMatchObject(expected);
  });

  test("opens a preview port at its canaries only if it has a verification", async () => {
    for (const verify of [undefined, () => true]) {
      const shop = withV1();
      shop.list("vm1");
      const caller = new AbortController();
      shop.beforeFirstWrite = () => caller.abort();
      await expect(shop.deploy(V2, { verify, signal: caller.signal })).rejects.toBeInstanceOf(RolloutError);
      const trial = { value: expect.stringContaining(`"hasPreview":${verify !== undefined}`) };
      expect(shop.writes[0]!.then).toContainEqual(expect.objectContaining(trial));
    }
  });

  test("that loses the race for its first write begins again from the newer version", async () => {
    const shop = withV1();
    shop.list("vm1");
    shop.beforeFirstWrite = () => {
      shop.store(version(2, { release: "other" }));
      shop.cluster.instances.clear();
    };
    expect((await shop.deploy(V2)).plan.version).toMatchObject({ number: 3, release: "v2", variables: { A: "2" } });
  });

  test.for([
    ["its caller", "was still on its way"],
    ["a failure", "no progress for 9 s"],
    ["a failure and then its caller", "was still on its way"],
    ["an interruption", "was still on its way"],
  ] as const)("that is ended by %s reports an instance that does not return: %s", async ([cause, reason]) => {
    const shop = withV1();
    shop.list("vm1", { running: "run 1" });
    const caller = new AbortController();
    const onFollowing = vi.fn();
    const abortAtSixthLook = () => onFollowing.mock.calls.length === 6 && caller.abort();
    const end = {
      "its caller": () => caller.abort(),
      "a failure": () => {},
      "a failure and then its caller": () => onFollowing.mockImplementation(abortAtSixthLook),
      "an interruption": () => {
        shop.putRollout(rollout(1));
        shop.put("now/trial", {});
      },
    }[cause];
    // The instance fetches, takes the version when it is asked to, and then never reports again.
    let hasSwitched = false;
    const onProgress = ({ rollout: { runId, stages } }: RolloutProgress): void => {
      if (hasSwitched) return;
      hasSwitched = stages[1]!.instances !== undefined;
      if (hasSwitched) end();
      shop.list("vm1", { running: hasSwitched ? runId : "run 1", trial: { id: runId, beat: 1, step: "fetch" } });
    };
    const options = { soak: 0, signal: caller.signal, onProgress, onFollowing };
    const behind = [{ name: "vm1", reason: expect.stringContaining(reason) }];
    const change = { ...V2, settings: { ...SETTINGS, stageTimeout: 9_000 } };
    await expect(shop.deploy(change, options)).rejects.toMatchObject({ following: { behind } });
    expect(onFollowing.mock.calls.length).toBeGreaterThan(5);
  });

  test.for([
    [{ instance: "vm1", reason: "crashed" }, "vm1: crashed"],
    [{ reason: "too slow" }, "too slow"],
    [undefined, "no reason is known"],
  ] as const)("with the failure %j gives an error that says: %s", ([failure, reason]) => {
    const following = { followed: ["vm1"], waiting: [], behind: [] };
    const failed = rollout(2, { status: "failed", failure });
    const details = { service: "shop", status: "failed", reason };
    expect(new RolloutError("shop", failed, following)).toMatchObject({ details, rollout: failed, following });
  });
});
