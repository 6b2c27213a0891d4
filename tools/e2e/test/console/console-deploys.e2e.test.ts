// Deploys in the console, with a real `dister run` under load.
import { connect } from "@dister/client";
import { deploy } from "@dister/deploy";
import { abortRollout, changesBetween, purge, readWithLists } from "@dister/deploy/internal/browser";
import { deployKeys, instanceReportKey } from "@dister/model/deploys";
import { beforeAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { DISTER, start } from "../programs.ts";
import { IDLE_REPORT } from "../reports.ts";
import { startCluster, startWeb } from "./console-stage.mjs";
import { act, button, expectAccessible, follow, hasBrowser, open, page, see, WAIT } from "./console-tab.ts";

const HOUR_MS = 3_600_000;
/** If few buyers are drawn for the old version, the visitors of the whole site prove the harm before those of the route. */
const VERDICT = /^(POST \/checkout|the site(?=.*most often POST \/checkout)) failed for \d+ of \d+ visitors with v3/;
let url: string;
let secret: string;
let client: ReturnType<typeof connect>;
let web: Awaited<ReturnType<typeof startWeb>>;

beforeAll(async () => {
  if (!hasBrowser) return undefined;
  const cluster = await startCluster(1);
  url = cluster.url(0);
  ({ secret } = await connect({ urls: url }).tokens.bootstrap());
  client = connect({ urls: url, token: secret, timeoutMs: WAIT.timeout });
  web = await startWeb({ ...cluster, secret }, ["vm1", "vm2"]);
  return () => web.end().then(cluster.end);
});
beforeEach(async () => expect(await web.deploy("v1", { soak: 0 })).toMatch(/^(done|unchanged)$/));

const dialog = () => page.locator("dialog");
const submit = () => dialog().locator("[type=submit]:visible");
const closed = () => dialog().waitFor({ state: "detached" });
const latest = async () => (await readWithLists(client, "web")).rollouts.at(-1)?.rollout;
const current = async () => (await readWithLists(client, "web")).head!.current;
const stage = (number: number, hasText: string | RegExp) =>
  page.locator(`.stages > li:nth-child(${number})`, { hasText }).waitFor();
const route = (name: RegExp) => page.getByLabel("Routes").getByRole("row", { name }).waitFor();
const historyShows = (hasText: RegExp) => page.locator(".history li", { hasText }).waitFor();

/** Nobody checks out until the test ends. */
function stopBuying(): void {
  web.customers.areBuying = false;
  onTestFinished(() => {
    web.customers.areBuying = true;
  });
}

/** Runs a line of the shell in which `dister` reaches the cluster, and returns its output. */
async function shell(line: string): Promise<string> {
  const env = { DISTER_URL: url, DISTER_TOKEN: secret };
  const started = start(["sh", "-c", `dister() { "${DISTER.join('" "')}" "$@"; }; ${line}`], { env });
  expect((await started.ended).code, started.output).toBe(0);
  return started.output;
}

/** Returns a row of the comparison: the requests and the errors of a version. */
async function figures(name: string): Promise<number[]> {
  const cells = page.getByLabel("New and old version").getByRole("row", { name }).getByRole("cell");
  return (await cells.allTextContents()).map((text) => Number.parseFloat(text.replaceAll(",", "")));
}

describe.runIf(hasBrowser)("a deploy in the console", () => {
  test("shows its stages, its canary, and counts that grow while the record of the rollout stays the same", async () => {
    const { number } = await current();
    await open(url, "", secret);
    await see("No problems");
    const ended = web.deploy("v2", { message: "Lower the price", soak: HOUR_MS });
    await see("Stage 4 of 5 (compare): soaking");
    await follow("Services");
    await follow("web: Lower the price");
    await see("Started by ada@ci");
    await stage(4, /soaking, .+ of 1 h.*vm\dcanary/);
    await stage(5, "waiting");
    const titles = await page.locator(".stages h3").allTextContents();
    expect(titles).toEqual(["Fetch · all", "Start · one", "Start · all", "Compare · all", "Switch · all"]);
    await page
      .getByLabel("Processes")
      .getByRole("row", { name: /v2 #\d+ canary serving/ })
      .first()
      .waitFor();
    const recorded = (await latest())!.traffic?.new.requests ?? 0;
    await expect.poll(async () => (await figures("New"))[0]).toBeGreaterThan(recorded + 50);
    expect([(await figures("New"))[1], (await figures("Old"))[1]]).toEqual([0, 0]);
    await route(/POST \/checkout works 0 of/);
    await expectAccessible();
    // What concerns only the registry is left out.
    expect(await page.getByLabel("Callers").count()).toBe(0);
    expect(await act("Abort")).toBe("dister rollout abort web");
    expect(await ended).toBe("aborted");
    await see("Aborted in stage 4 of 5");
    await stage(4, `v1 (#${number})`);
  });

  test("is on the first page, with the release, the machines, the requests, and the bake", async () => {
    await web.deploy("v2", { soak: 6_000 });
    await open(url, "", secret);
    const name = /web v2 \(#\d+\) 2 machines [1-9][\d,]* .*Deploy of v2 by ada@ci/;
    await page.getByLabel("Applications").getByRole("row", { name }).getByText("bake").waitFor();
    await expectAccessible();
  });

  test("of a harmful release is rolled back, and shows the counts and the last lines in a tab that is opened later", async () => {
    expect(await web.deploy("v3")).toBe("failed");
    await open(url, "", secret);
    await follow("web: Deploy of v3");
    await see("Rolled back in stage 4 of 5");
    await Promise.all([stage(3, "passed"), stage(4, "failed"), stage(5, "not reached")]);
    await see(/POST \/checkout: Cannot read/);
    await see("dister deploy web v3 --expect 'POST /checkout'");
    await route(/POST \/checkout worse/);
    const { new: fresh, old } = (await latest())!.traffic!;
    expect(await figures("New")).toEqual([fresh.requests, fresh.errors]);
    expect(await figures("Old")).toEqual([old.requests, 0]);
    const { reason } = (await latest())!.failure!;
    expect(reason).toMatch(VERDICT);
    await page
      .locator(".history li", { hasText: /rolled back.*Deploy of v3/ })
      .getByText(reason)
      .waitFor();
    expect(await page.content()).not.toContain("hunter2");
    expect((await current()).release).toBe("v1");
    await expectAccessible();
    await page.setViewportSize({ width: 360, height: 720 });
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(360);
  });

  test("shows its warnings", async () => {
    const { id } = (await readWithLists(client, "web")).instances[1]!;
    const setMode = (mode: "maintenance" | "active") => client.services.setMode({ name: "web", id, mode });
    await setMode("maintenance");
    onTestFinished(async () => void (await setMode("active")));
    await open(url, "#/services/web", secret);
    expect(await web.deploy("v2", { soak: 0 })).toBe("done");
    await see(`Warning: skipped ${id} (maintenance)`);
  });

  test("is interrupted when its trial ends, and shows the process types, their problems, and who is returning", async () => {
    const processes = { web: { command: "web" }, mailer: { command: "mailer" }, clock: { command: "clock" } };
    await deploy(client, { service: "stuck", release: "r1", settings: { processes } });
    const { head, headIndex } = await readWithLists(client, "stuck");
    const version = { ...head!.current, number: 2, release: "r2", runId: "tried" };
    const register = async (name: string, report: object) => {
      const lease = await client.lease({ ttlMs: HOUR_MS });
      onTestFinished(() => lease.release());
      const checks = [{ id: "processes", type: "ttl", ttlMs: HOUR_MS }] as const;
      await client.services.replace({
        name,
        instances: [{ id: "s1", host: "127.0.0.1", port: 3000, checks, lease: lease.id }],
      });
      await client.kv.setJson(instanceReportKey("stuck", lease.id), { ...IDLE_REPORT, ...report }, { lease: lease.id });
    };
    await register("stuck", { running: "tried" });
    await register("stuck:mailer", { running: head!.current.runId, problems: [{ type: "outdated", text: "is late" }] });
    const trial = await client.lease({ ttlMs: HOUR_MS });
    const keys = deployKeys("stuck");
    await client.kv.setJson(keys.trial, { version, headIndex, steps: {} }, { lease: trial.id });
    await client.kv.setJson(`${keys.rollouts}000000001`, {
      ...version,
      startedAt: version.at,
      updatedAt: version.at,
      changes: changesBetween(head!.current, version),
      soakMs: 1,
      status: "running",
      phase: "verifying",
      stages: [{ step: "switch", size: "100%", instances: ["s1"] }],
    });

    await open(url, "#/services/stuck:mailer", secret);
    await stage(1, /verifying.*s1on trial/);
    await page.locator(".others", { hasText: "Not chosen yets1/mailerr1 (#1)" }).waitFor();
    await page.getByLabel("Processes").getByRole("cell", { name: "s1/mailer" }).waitFor();
    await see("stuck on s1/mailer is late");
    await see("the process type clock of stuck runs nowhere");
    await trial.release();
    await see("Interrupted in stage 1 of 1");
    await see("still returning: 1 instance");
  });

  test.each([
    { rule: "service:read web", showsVersions: false },
    { rule: "run web", showsVersions: true },
  ] as const)("shows a token with $rule what it can read, without a refused call", async ({ rule, showsVersions }) => {
    const token = await client.tokens.create({ name: rule.replace(/\W/g, "-"), rules: [rule] });
    for (const release of ["v2", "v1"]) await web.deploy(release, { soak: 0 });
    await open(url, "#/services", token.secret);
    await follow("web");
    await page.getByLabel("Instances", { exact: true }).getByRole("link").first().click();
    await see("Last changes");
    await see(showsVersions ? "Runs on 2 of 2 instances" : "Needs the right kv:read for @deploy/web/");
    expect(await page.getByRole("heading", { name: "Deploy of v1" }).count()).toBe(Number(showsVersions));
    if (showsVersions) expect(await button("Roll back").getAttribute("title")).toBe("Needs the right deploy for web");
    expect((await client.audit()).filter((record) => record.token === token.id)).toEqual([]);
  });
});

describe.runIf(hasBrowser)("a bake in the console", () => {
  const QUICK = { soak: 6_000 };

  test("shows its routes beside the requests of each instance, and ends when the version is accepted", async () => {
    await open(url, "#/services/web", secret);
    await page
      .getByLabel("Instances", { exact: true })
      .getByRole("row", { name: /vm1.*\(#\d+\) [1-9][\d,]* \d/ })
      .waitFor();
    expect(await web.deploy("v2", QUICK)).toBe("done");
    await see("The version is rolled back if it harms its visitors.");
    await route(/GET \/price works/);
    await expectAccessible();
    expect(await act("Accept")).toBe("dister rollout accept web");
    await page.getByRole("heading", { name: "Bake of" }).waitFor({ state: "detached" });
    expect(await readWithLists(client, "web")).toMatchObject({
      bake: undefined,
      head: { current: { release: "v2" } },
    });
  });

  test("shows a rejection with its route, the last lines, and the command, until it is dismissed", async () => {
    stopBuying();
    expect(await web.deploy("v3", QUICK)).toBe("done");
    await open(url, "#/services/web", secret);
    await route(/POST \/checkout still to come/);
    web.customers.areBuying = true;
    await see(VERDICT);
    await see(/POST \/checkout: Cannot read/);
    await see("dister deploy web v3 --expect 'POST /checkout'");
    await historyShows(/^rolled backv3/);
    await expectAccessible();
    expect(await act("Dismiss")).toBe("dister rollout dismiss web");
    await page.getByRole("heading", { name: "Bake of" }).waitFor({ state: "detached" });
    expect((await current()).release).toBe("v1");
  });
});

describe.runIf(hasBrowser)("a rollback in the console", () => {
  /** Deploys a change on top of the release v1, and opens the service. Returns the number of the version before the change. */
  async function openAfterChange(token = secret): Promise<number> {
    const { number } = await current();
    await web.deploy("v2", { variables: { CURRENCY: "EUR", TAX: "1" }, soak: 0 });
    await open(url, "#/services/web", token);
    await historyShows(/^currentv2 \(#\d+\).*Runs on 2 of 2 instances/);
    return number;
  }

  /** Starts a rollout that does not end by itself, and waits until the page shows it. */
  async function startLongDeploy() {
    // v3 fails every checkout, and that would end its rollout.
    stopBuying();
    const ended = web.deploy("v3", { soak: HOUR_MS, strategy: "rolling" as const });
    await see(/soaking, .+ of 1 h/);
    return { ended };
  }

  test("names the variables, stores the version, and shows who has followed, for a token with only deploy", async () => {
    const pipeline = await client.tokens.create({ name: "pipeline", rules: ["deploy web"] });
    const number = await openAfterChange(pipeline.secret);
    const before = await latest();
    await button("Roll back").click();
    await see(`Roll web back to v1 (#${number})?`);
    await see("The rollback adds DB_PASSWORD; removes TAX.");
    expect(await page.content()).not.toContain("hunter2");
    await expectAccessible();
    const resume = web.pause("vm2");
    onTestFinished(resume);
    await submit().click();
    await see(`Stored the rollback of web to v1 (#${number})`);
    await historyShows(new RegExp(`^current.*rollback to #${number}.*pipeline@console.*but not on .*vm2`));
    resume();
    await historyShows(new RegExp(`^current.*rollback to #${number}.*Runs on 2 of 2 instances`));
    await historyShows(new RegExp(`^rolled backv2 .#${number + 1}`));
    await expect.poll(() => web.price()).toBe("9.90 EUR");
    expect(await latest()).toEqual(before);
  });

  test("aborts a running rollout, needs no open tab, and is a rollback for the command line", async () => {
    await web.deploy("v1", { variables: { CURRENCY: "USD" }, soak: 0 });
    const number = await openAfterChange();
    const { ended } = await startLongDeploy();
    await button("Roll back").click();
    await see("The running rollout is aborted first.");
    await page.getByLabel("Message").fill("too cheap");
    await submit().click();
    await closed();
    await page.close();
    expect(await ended).toBe("aborted");
    expect(await shell("dister rollback web; test $? = 15")).toContain(
      `stays at v1 (#${number + 2}); 2 of 2 instances followed`,
    );
    expect(await web.price()).toBe("9.90 USD");
    expect(await shell("dister history web")).toMatch(new RegExp(`current +rollback to #${number} .*too cheap`));
  });

  test("is also made by the command line that its dialog shows", async () => {
    const number = await openAfterChange();
    await button("Roll back").click();
    await page.getByLabel("Message").fill("it's too cheap");
    await shell((await dialog().locator(".copyable pre").textContent())!);
    expect(await current()).toMatchObject({ restores: number, message: "it's too cheap" });
  });

  test("does not overwrite a change that was stored after its dialog opened", async () => {
    await openAfterChange();
    await button("Roll back").click();
    await submit().waitFor();
    await web.deploy("v2", { force: true });
    const stored = await current();
    await submit().click();
    await see("web has changed in the meantime, so nothing was stored");
    expect(await current()).toEqual(stored);
  });

  test("does not abort a rollout that began after its dialog opened", async () => {
    const number = await openAfterChange();
    await button("Roll back").click();
    await submit().waitFor();
    const { ended } = await startLongDeploy();
    await submit().click();
    await see("Another rollout of web has begun, so nothing was stored");
    expect((await current()).number).toBe(number + 1);
    await abortRollout(client, "web");
    expect(await ended).toBe("aborted");
  });

  test("to a purged version restores its release, and keeps today's variables", async () => {
    await openAfterChange();
    await purge(client, "web");
    await see("variables erased");
    await button("Roll back").click();
    await see("with today's variables");
    await submit().click();
    await closed();
    const { release, variables } = await current();
    expect({ release, variables }).toEqual({ release: "v1", variables: { CURRENCY: "EUR", TAX: "1" } });
  });
});
