// A version is judged after its promotion: the real instances, supervisors, and routers, with visitors on a manual clock.

import { deployKeys } from "@dister/model/deploys";
import { describe, expect, test } from "vitest";
import { accept, awaitBake, BAKE, bakeSummary, type DeployOptions, purge, type Settings } from "../src/index.ts";
import { SETTINGS, Site } from "./site.ts";

const KEYS = deployKeys("shop");
const REASON = /^POST \/checkout failed for \d+ of \d+ visitors with v2, and for 0 of \d+ with v1$/;

/** The options of a deploy, and the settings that it changes. */
interface Variant extends DeployOptions {
  readonly settings?: Partial<Settings>;
}

/** A site at which a new visitor loads a page and pays twice a second, on different machines. */
class Shop {
  readonly site: Site;
  /** The releases whose checkout fails, and those that fail altogether. */
  badCheckouts: string[] = [];
  dead: string[] = [];
  isOpen = true;
  /** How many payments have reached another release than their page. */
  skewed = 0;
  #ticks = 0;

  constructor(site: Site) {
    this.site = site;
    site.onTick = () => this.isOpen && ++this.#ticks % 5 === 0 && this.#visit(this.#ticks / 5);
  }

  /** Returns a shop that has a baseline with v1, and has just stored v2. */
  static async onBake({ settings, ...options }: Variant = {}, machineCount = 2, count = 2): Promise<Shop> {
    const processes = { web: { command: "server", count } };
    const before = { ...SETTINGS, notify: "page-me", processes };
    const shop = new Shop(await Site.running(machineCount, before));
    await shop.site.pass(30);
    await shop.site.deploy({ release: "v2", settings: { ...before, ...settings } }, options);
    await shop.site.pass(1);
    return shop;
  }

  get notices(): string[] {
    return this.site.machines.flatMap(({ notified }) =>
      notified.map((one) => `${one["DISTER_EVENT"]} ${one["DISTER_ROUTE"]}`),
    );
  }

  /** Lets time pass without visitors, in large steps. */
  async idle(minutes: number): Promise<void> {
    await this.site.clock.pass(60_000 * minutes, 1_000);
  }

  async untilRejected(): Promise<void> {
    this.badCheckouts = ["v2"];
    await this.site.until(() => this.site.cluster.records.has(KEYS.verdict));
    await this.site.pass(10);
  }

  #visit(number: number): void {
    const { machines } = this.site;
    const address = number << 4;
    const isDead = (release?: string) => this.dead.includes(release!);
    const page = machines[number % machines.length]!.request({ address, isPageLoad: true }, isDead);
    const payment = { address, route: "POST /checkout", isFromPage: true, cookie: page.cookie };
    const { release } = machines[(number + 1) % machines.length]!.request(
      payment,
      (one) => isDead(one) || this.badCheckouts.includes(one!),
    );
    if (release !== page.release) this.skewed++;
  }
}

describe("a good version", () => {
  test("gets no request from a page of the other version, and a page load gets it after the promotion", async () => {
    const shop = await Shop.onBake();
    const [machine] = shop.site.machines;
    expect([shop.skewed, shop.site.runs]).toEqual([0, "v1 v2 v2 | v1 v2 v2"]);
    expect(machine!.request({ isPageLoad: true, isFromPage: true }).release).toBe("v2");
    expect(machine!.request({ isFromPage: true }).release, "a tab from before the deploy").toBe("v1");
    expect(machine!.request({}).release, "an API").toBe("v2");
  });

  test("loses its old processes and its cookie after ten minutes, and passes only after enough requests", {
    tags: "slow",
  }, async () => {
    const shop = await Shop.onBake();
    const { site } = shop;
    await shop.idle(9);
    expect(site.runs).toBe("v1 v2 v2 | v1 v2 v2");
    await shop.idle(7);
    expect([site.runs, site.machines[0]!.request({ isPageLoad: true }).cookie]).toEqual(["v2 v2 | v2 v2", undefined]);
    expect(bakeSummary(await site.read())?.routes).toMatchObject([{ state: "works" }, { state: "works" }]);
    const waiting = awaitBake(site.client, { service: "shop", runId: (await site.read()).bake!.runId }, site.parts);
    site.machines[0]!.serve(BAKE.requests);
    expect(await site.finish(waiting)).toMatchObject({ bake: undefined, verdict: { status: "passed" } });
    expect([await site.problems(), shop.notices]).toEqual([[], []]);
  });

  test("passes after a day, however few requests it has had", async () => {
    const { site } = await Shop.onBake();
    site.clock.jumpWall(BAKE.maxMs);
    await site.pass(3);
    expect([(await site.read()).verdict?.status, site.runs]).toEqual(["passed", "v2 v2 | v2 v2"]);
  });

  test("does not pass early if the clock of the deploy was a day behind those of the machines", async () => {
    const site = await Site.running(1);
    const clock = {
      nowMs: () => site.clock.nowMs(),
      wallMs: () => site.clock.wallMs() - BAKE.maxMs,
      setTimer: site.clock.setTimer.bind(site.clock),
    };
    await site.deploy({ release: "v2" }, { clock });
    await site.pass(5);
    expect((await site.read()).bake).toBeDefined();
  });

  test("is not said to work at a route that has always failed", async () => {
    const shop = new Shop(await Site.running(1));
    shop.badCheckouts = ["v1", "v2"];
    await shop.site.pass(30);
    await shop.site.deploy({ release: "v2" });
    await shop.site.pass(20);
    const { routes } = bakeSummary(await shop.site.read())!;
    expect(routes.map(({ route, state }) => `${route} ${state}`).sort()).toEqual([
      "GET / works",
      "POST /checkout broken",
    ]);
  });

  test("is not rolled back by an outage, and raises no alert", { tags: "slow" }, async () => {
    const shop = await Shop.onBake();
    shop.dead = ["v1", "v2"];
    await shop.site.pass(200);
    expect((await shop.site.read()).bake).toMatchObject({
      analysis: { count: expect.toSatisfy((count) => count > 0) },
      alerts: [],
    });
  });

  test("keeps no old process if no browser was seen", async () => {
    const site = await Site.running(1);
    await site.deploy({ release: "v2" });
    await site.pass(1);
    expect([site.runs, (await site.read()).bake?.formerUntilMs]).toEqual(["v2 v2", 0]);
  });

  test("keeps no old process after a change of variables alone", async () => {
    const { site } = await Shop.onBake();
    await site.deploy({ variables: { A: "2" } });
    await site.pass(1);
    expect([site.runs, (await site.read()).bake?.formerUntilMs]).toEqual(["v2 v2 | v2 v2", 0]);
  });

  test("can be accepted, which stops the old processes at once", async () => {
    const { site } = await Shop.onBake();
    await expect(accept(site.client, "shop", { ...site.parts, runId: "other" })).rejects.toThrow("another version");
    expect(await accept(site.client, "shop", site.parts)).toMatchObject({ wasBaking: true });
    await site.pass(1);
    expect([site.runs, (await site.read()).bake]).toEqual(["v2 v2 | v2 v2", undefined]);
    await expect(accept(site.client, "shop", site.parts)).rejects.toMatchObject({ code: "DISTER_ERR_NOTHING_TO_DO" });
  });

  test.for<Variant>([{ force: true }, { settings: { strategy: "rolling" } }])(
    "has neither a bake nor an old process with %j",
    async (options) => {
      const { site } = await Shop.onBake(options);
      expect([site.runs, (await site.read()).bake]).toEqual(["v2 v2 | v2 v2", undefined]);
    },
  );
});

describe("a version that breaks a page after its promotion", () => {
  test("is rejected, which is a rollback by one step that people learn of", async () => {
    const shop = await Shop.onBake();
    const { site } = shop;
    await shop.untilRejected();
    expect([site.runs, shop.notices]).toEqual(["v1 v1 | v1 v1", ["rolledBack POST /checkout"]]);
    expect((await site.read()).verdict?.failure).toMatchObject({
      reason: expect.stringMatching(REASON),
      output: ["last line of v2"],
    });
    expect(await site.history()).toEqual([
      "v1 #3 rollback current",
      "v2 #2 deploy rolled back",
      "v1 #1 deploy replaced",
    ]);
    expect(await site.problems()).toEqual([expect.stringContaining("shop has rolled back v2 (#2): POST /checkout")]);
    expect((await site.rollback()).plan.version, "a rollback in the same incident").toBeUndefined();
  });

  test.for([
    ["a deploy", (site: Site) => site.deploy({ release: "v3" })],
    ["a purge", (site: Site) => purge(site.client, "shop", site.parts)],
    ["accept", (site: Site) => accept(site.client, "shop", site.parts)],
  ] as const)("stays rejected in the history after %s, which ends the problem", async ([, change]) => {
    const shop = await Shop.onBake();
    await shop.untilRejected();
    await change(shop.site);
    expect((await shop.site.history()).slice(-3)).toEqual([
      expect.stringMatching(/^v1 #3 rollback/),
      "v2 #2 deploy rolled back",
      "v1 #1 deploy replaced",
    ]);
    expect(await shop.site.problems()).toEqual([]);
  });

  test("is compared with an old process that is started again, and never with the number 1", async () => {
    const shop = await Shop.onBake({}, 1, 1);
    const { launcher } = shop.site.machines[0]!;
    await shop.idle(11);
    await shop.untilRejected();
    const starts = launcher.started.map(({ release, launch }) => `${release} ${launch.number}`);
    expect([starts, shop.site.runs]).toEqual([["v1 1", "v2 1", "v1 2", "v1 1"], "v1"]);
  });

  test("is rejected by another instance after the judge has died, from a baseline that has survived a restart", async () => {
    const shop = await Shop.onBake();
    await shop.site.pass(70);
    for (const machine of shop.site.machines) machine.reboot();
    await shop.site.pass(20);
    expect(bakeSummary(await shop.site.read())?.routes[0]?.baseline.callers).toBeGreaterThan(60);
    await shop.untilRejected();
    expect(shop.site.runs).toBe("v1 v1 | v1 v1");
  });

  test("is not rejected without the cluster", { tags: "slow" }, async () => {
    const shop = await Shop.onBake();
    shop.site.cluster.isDown = true;
    shop.badCheckouts = ["v2"];
    await shop.site.pass(120);
    await shop.idle(10);
    expect(shop.site.runs).toBe("v2 v2 | v2 v2");
    shop.site.cluster.isDown = false;
    await shop.untilRejected();
    expect(shop.site.runs).toBe("v1 v1 | v1 v1");
  });

  test("is announced even if the judge misses the reply, and a later version has come before it is back", async () => {
    const shop = await Shop.onBake({}, 1);
    const { site } = shop;
    const machine = site.machines[0]!;
    const apply = site.cluster.records.set.bind(site.cluster.records);
    site.cluster.records.set = (key, record) => {
      if (key === KEYS.verdict) Object.assign(machine.link, { isCut: true, losesReply: true });
      return apply(key, record);
    };
    await shop.untilRejected();
    await site.deploy({ release: "v3" }, { force: true }).catch(() => undefined);
    expect([(await site.read()).head?.current.release, shop.notices]).toEqual(["v3", []]);
    machine.link.isCut = false;
    await site.pass(10);
    expect(shop.notices).toEqual(["rolledBack POST /checkout"]);
  });

  test("is still judged after a later deploy has failed", async () => {
    const shop = await Shop.onBake();
    shop.site.script("v3", { behavior: "exits" });
    await expect(shop.site.deploy({ release: "v3" })).rejects.toMatchObject({ code: "DISTER_ERR_ROLLOUT" });
    await shop.untilRejected();
    expect(shop.site.runs).toBe("v1 v1 | v1 v1");
  });

  test.for<[string, Variant, (shop: Shop) => unknown, RegExp]>([
    ["with warn", { settings: { bake: "warn" } }, () => {}, / before$/],
    [
      "if the old version no longer starts",
      {},
      ({ site }) => site.script("v1", { behavior: "exits" }),
      /No visitor has reached v1/,
    ],
    ["if the old version fails its requests", {}, (shop) => shop.dead.push("v1"), /v1 no longer works/],
  ])("only raises an alert %s", { tags: "slow" }, async ([, options, prepare, cause]) => {
    const shop = await Shop.onBake(options);
    const { site } = shop;
    await shop.idle(11);
    const startCount = site.machines[0]!.launcher.started.length;
    prepare(shop);
    shop.badCheckouts = ["v2"];
    await site.pass(200);
    expect([site.runs, shop.notices]).toEqual(["v2 v2 | v2 v2", ["alert POST /checkout"]]);
    expect(await site.problems()).toContainEqual(
      expect.stringMatching(/^shop may be broken in v2 \(#2\): .*POST \/checkout/),
    );
    expect((await site.read()).bake!.alerts[0]!.reason).toMatch(cause);
    expect(site.machines[0]!.launcher.started.length - startCount).toBe(options.settings?.bake ? 0 : 1);
  });

  test.for<Variant>([{ expect: ["/checkout"] }, { expect: ["POST /checkout"] }, { settings: { bake: "off" } }])(
    "is left alone with %j",
    { tags: "slow" },
    async (options) => {
      const shop = await Shop.onBake(options);
      shop.badCheckouts = ["v2"];
      await shop.site.pass(200);
      expect([(await shop.site.read()).bake?.analysis.count, shop.notices]).toEqual([0, []]);
    },
  );
});

describe("a verdict that a stolen token has written", () => {
  const reject = async (site: Site, runId?: string): Promise<void> => {
    const verdict = {
      runId: runId ?? (await site.read()).head!.current.runId,
      status: "rejected",
      at: new Date(0),
      alerts: [],
    };
    await site.client.txn({
      then: [
        { op: "delete", key: KEYS.bake },
        { op: "put", key: KEYS.verdict, value: JSON.stringify(verdict) },
      ],
    });
    await site.pass(5);
  };

  test("brings back no earlier sealed value", async () => {
    const site = await Site.running(1);
    await site.deploy({ variables: { KEY: "sealed:abcd1234:old" } }, { force: true });
    expect((await site.deploy({ variables: { KEY: "sealed:abcd1234:new" } })).plan.bake?.mode).toBe("warn");
    await reject(site);
    expect((await site.read()).head?.current.variables["KEY"]).toBe("sealed:abcd1234:new");
  });

  test("does nothing to a newer version, or after a restore", async () => {
    const { site } = await Shop.onBake();
    const { runId } = (await site.read()).head!.current;
    await site.deploy({ release: "v3" });
    await reject(site, runId);
    expect((await site.read()).head?.current.release).toBe("v3");
    await site.deploy({ release: "v4" });
    site.cluster.backUp()();
    expect((await site.read()).bake).toBeUndefined();
    await reject(site);
    expect((await site.read()).head?.current.release).toBe("v4");
  });
});

test("a site that fails most of its requests is a problem, also outside of a deploy", async () => {
  const shop = new Shop(await Site.running(1));
  shop.dead = ["v1"];
  await shop.site.pass(20);
  expect(await shop.site.problems()).toEqual([expect.stringMatching(/^shop on vm1 fails most of its latest requests/)]);
  shop.dead = [];
  await shop.site.pass(40);
  expect(await shop.site.problems()).toEqual([]);
});

test("outside of a deploy, an instance with steady traffic writes its report four times a minute", async () => {
  const { site } = new Shop(await Site.running(1));
  const indexes = new Set<number>();
  await site.pass(20);
  for (let second = 0; second < 60; second++, await site.pass(1))
    for (const { key, modifyIndex } of site.cluster.records.values())
      if (key.startsWith(KEYS.reports)) indexes.add(modifyIndex);
  expect(indexes.size).toBe(5);
});

test.for(["succeeds", "is dismissed"])("a notify command that fails is a problem until it %s", async (end) => {
  const shop = await Shop.onBake({}, 1);
  const { site } = shop;
  site.script("v2", { taskFails: true });
  await shop.untilRejected();
  expect(await site.problems()).toContain("shop on vm1 cannot notify: its command exited with code 1");
  if (end === "succeeds") site.script("v2", {});
  else await site.finish(accept(site.client, "shop", site.parts));
  await shop.idle(2);
  expect((await site.problems()).join()).not.toContain("notify");
});
