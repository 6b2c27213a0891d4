// Deploys in the console, with a real `dister run` under load.
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "@dister/client";
import { configReports } from "@dister/model";
import { beforeAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { DISTER, ROOT, start } from "../programs.ts";
import { startCluster, startWeb } from "./console-stage.mjs";
import { act, button, expectAccessible, follow, hasBrowser, open, page, see, WAIT } from "./console-tab.ts";

const KEY = "web/env";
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
beforeEach(async () => expect(await web.deploy("v1", { soakMs: 0 })).toBe("done"));

const dialog = () => page.locator("dialog");
const submit = () => dialog().locator("[type=submit]:visible");
const closed = () => dialog().waitFor({ state: "detached" });
const latest = () => client.rollouts.get("web");
const historyShows = (hasText: RegExp) => page.locator(".history li", { hasText }).waitFor();

/** Runs a line of the shell in which `dister` reaches the cluster, and returns its output. */
async function shell(line: string, variables = {}): Promise<string> {
  const env = { DISTER_URL: url, DISTER_TOKEN: secret, ...variables };
  const started = start(["sh", "-c", `dister() { "${DISTER.join('" "')}" "$@"; }; ${line}`], { env });
  expect((await started.ended).code, started.output).toBe(0);
  return started.output;
}

/** Returns a row of the comparison: the numbers of the canary and of the old version. */
async function figures(name: string): Promise<number[]> {
  const cells = page.getByLabel("Canary and old version").getByRole("row", { name }).getByRole("cell");
  return (await cells.allTextContents()).map((text) => Number.parseFloat(text.replaceAll(",", "")));
}

async function review(text: string): Promise<void> {
  await page.getByRole("textbox", { name: "Value", exact: true }).press("ControlOrMeta+a");
  await page.keyboard.insertText(text);
  await button("Review").click();
}

async function openKey(): Promise<void> {
  await open(url, "#/services/web", secret);
  await follow(`Open ${KEY}`);
  await button("Edit").waitFor();
}

async function edit(release: string): Promise<void> {
  await openKey();
  await button("Edit").click();
  await review(web.environmentOf(release));
}

describe.runIf(hasBrowser)("a deploy in the console", () => {
  test("shows its stages, its canary, and counts that grow while the record of the rollout stays the same", async () => {
    await open(url, "#/services/web", secret);
    const ended = web.deploy("v2", { soakMs: 3_600_000, stages: ["100%"] });
    await see(/soaking, \d+ s of 1 h/);
    const titles = await page.locator(".stages h3").allTextContents();
    expect(titles).toEqual(["Prepare · all", "Compare · one", "Compare · all", "Switch · all"]);
    await page
      .getByLabel("Processes")
      .getByRole("row", { name: /canary v2 serving/ })
      .first()
      .waitFor();
    const recorded = (await latest())!.comparison?.canary.requests ?? 0;
    await expect.poll(async () => (await figures("Requests"))[0]).toBeGreaterThan(recorded + 50);
    expect(await figures("Failed")).toEqual([0, 0]);
    expect((await figures("Median latency")).map((ms) => ms > 0)).toEqual([true, true]);
    await expectAccessible();
    await act("Abort");
    expect(await ended).toBe("aborted");
  });

  test("of a harmful release is undone, and shows the counts and the last lines", async () => {
    await open(url, "#/services/web", secret);
    expect(await web.deploy("v3")).toBe("failed");
    await see("Undone in stage 2 of 6");
    await see(/POST \/checkout: Cannot read/);
    const { canary, old } = (await latest())!.comparison!;
    expect(await figures("Requests")).toEqual([canary.requests, old.requests]);
    expect(await figures("Failed")).toEqual([canary.failures, 0]);
    await page.locator(".history li", { hasText: /undone.*release v3.*changes RELEASE.*requests failed/ }).waitFor();
    expect(await page.content()).not.toContain("hunter2");
    expect(await client.kv.get(KEY)).toBe(web.environmentOf("v1"));
    await expectAccessible();
    await page.setViewportSize({ width: 360, height: 720 });
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(360);
  });

  test("shows its warnings", async () => {
    await client.services.registerInstances({ name: "web", instances: [{ id: "spare", checks: [] }] });
    await client.services.setMode({ name: "web", id: "spare", mode: "maintenance" });
    onTestFinished(async () => void (await client.services.removeInstances({ name: "web", id: "spare" })));
    await open(url, "#/services/web", secret);
    expect(await web.deploy("v2", { soakMs: 0 })).toBe("done");
    await see("Warning: skipped spare (maintenance)");
  });

  test("is started by the command lines that the dialogs show", async () => {
    const runShown = async () => {
      const shown = await dialog().locator(".copyable pre").first().textContent();
      // The command line leaves out the environment, so the user has to supply it.
      const line = `printf %s "$EDITED" | ${shown!.replace("--file FILE", "--soak 0 --file -")}`;
      const before = await latest();
      await shell(line, { EDITED: web.environmentOf("v2") });
      expect((await latest())!.id).not.toBe(before!.id);
      await page.keyboard.press("Escape");
      return await web.price();
    };
    await edit("v2");
    expect(await runShown()).toBe("7.90 EUR");
    await follow("Services");
    await follow("web");
    await button("Roll back").click();
    await page.getByLabel("Message").fill("it's too cheap");
    expect(await runShown()).toBe("9.90 EUR");
    await follow(`Open ${KEY}`);
    await button("Edit").waitFor();
    await button("Roll back").click();
    expect(await runShown()).toBe("7.90 EUR");
  });
});

describe.runIf(hasBrowser)("a rollback in the console", () => {
  /** Deploys a change on top of the release v1, and opens the service. Returns the version before the change. */
  async function openAfterChange(): Promise<number> {
    const { version } = (await client.kv.record(KEY))!;
    await client.rollouts.run({ service: "web", key: KEY, value: "RELEASE=v2\nCURRENCY=EUR\nTAX=1" }, { soakMs: 0 });
    await open(url, "#/services/web", secret);
    await historyShows(/Runs on 2 of 2 instances.*current/);
    return version;
  }

  /** Starts a rollout that does not end by itself, and waits until the page shows it. */
  async function startLongDeploy() {
    const ended = web.deploy("v3", { soakMs: 3_600_000, canary: false });
    await see(/soaking, \d+ s of 1 h/);
    return { ended };
  }

  test("names the variables, stores the version, and shows which instances have followed", async () => {
    const version = await openAfterChange();
    const before = await latest();
    await button("Roll back").click();
    await see(`Roll web back to version ${version} (release v1)?`);
    await see("The rollback changes RELEASE; adds DB_PASSWORD; removes TAX.");
    expect(await page.content()).not.toContain("hunter2");
    await expectAccessible();
    const resume = web.pause("vm2");
    onTestFinished(resume);
    await submit().click();
    await see(`Stored version ${version} in web/env again`);
    await historyShows(new RegExp(`written.*rollback to v${version}.*of 2 instances, but not on .*vm2.*current`));
    resume();
    await historyShows(new RegExp(`written.*rollback to v${version}.*Runs on 2 of 2 instances.*current`));
    await expect.poll(() => web.price()).toBe("9.90 EUR");
    expect([await client.kv.get(KEY), await latest()]).toEqual([web.environmentOf("v1"), before]);
  });

  test("aborts a running rollout, needs no open tab, and is a rollback for the command line", async () => {
    await client.rollouts.run({ service: "web", key: KEY, value: "RELEASE=v1\nCURRENCY=USD" }, { soakMs: 0 });
    const version = await openAfterChange();
    const { ended } = await startLongDeploy();
    await button("Roll back").click();
    await see("The running rollout is aborted first.");
    await page.getByLabel("Message").fill("too cheap");
    await submit().click();
    await closed();
    await page.close();
    expect(await ended).toBe("aborted");
    const versions = async () =>
      (await client.services.get("web"))!.instances.map(({ meta }) => configReports(meta)[0]?.version);
    await expect.poll(versions).toEqual([version + 2, version + 2]);
    await expect.poll(() => web.price()).toBe("9.90 USD");
    expect(await shell("dister history web")).toMatch(
      new RegExp(`v${version + 2} .* written +v1 .* rollback to v${version}: too cheap`),
    );
    expect(await shell("dister rollback web")).toContain(`rolling web/env back to v${version - 1}`);
    expect(await web.price()).toBe("9.90 EUR");
  });

  test("does not overwrite a change that was stored after its dialog opened", async () => {
    await openAfterChange();
    await button("Roll back").click();
    await submit().waitFor();
    await client.kv.set(KEY, web.environmentOf("v2"));
    await submit().click();
    await see("web/env has changed in the meantime, so nothing was stored");
    expect(await client.kv.get(KEY)).toBe(web.environmentOf("v2"));
  });

  test("does not abort a rollout that began after its dialog opened", async () => {
    const version = await openAfterChange();
    await button("Roll back").click();
    await submit().waitFor();
    const { ended } = await startLongDeploy();
    await submit().click();
    await see("Another rollout of web has begun, so nothing was stored");
    expect((await client.kv.record(KEY))!.version).toBe(version + 1);
    await client.rollouts.abort("web");
    expect(await ended).toBe("aborted");
  });
});

describe.runIf(hasBrowser)("a write of a key that a service follows", () => {
  /** Each way to write a key opens its confirmation, with the release v2 as the value. */
  const WRITES: Record<string, () => Promise<void>> = {
    "an edit": () => edit("v2"),
    async "a new key"() {
      await client.kv.delete(KEY);
      await open(url, "#/keys", secret);
      await button("Create key").click();
      await page.getByLabel("Key", { exact: true }).fill(KEY);
      await review(web.environmentOf("v2"));
    },
    async "an earlier version"() {
      for (const release of ["v2", "v1"]) await web.deploy(release, { soakMs: 0 });
      await openKey();
      await button("Roll back").click();
    },
  };

  test("happens only in the places that are tested here", () => {
    const cwd = join(ROOT, "apps/console/src");
    const writes = /\bkv\s*\.(?!get|history|page|record|list)\w+\(|\.txn\(|(?<!function )\b(?:compareAndSet|save)\(/g;
    const found = globSync("**/*.{ts,tsx}", { cwd, exclude: ["**/*.test.ts"] }).flatMap(
      (file) => readFileSync(join(cwd, file), "utf8").match(writes) ?? [],
    );
    expect(found.toSorted()).toEqual([
      "compareAndSet(",
      "compareAndSet(",
      "compareAndSet(",
      "kv.delete(",
      "kv.set(",
      "save(",
    ]);
  });

  test.each(Object.keys(WRITES))(
    "warns that it reaches all instances at once, and shows the command for a rollout: %s",
    async (name) => {
      await WRITES[name]!();
      const before = await latest();
      await see("This key is watched by web. All instances get the value at once");
      await dialog()
        .locator(".copyable", { hasText: /To roll it out instead.*dister (rollout start|rollback) .*web/ })
        .waitFor();
      await submit().click();
      await closed();
      expect([await client.kv.get(KEY), await latest()]).toEqual([web.environmentOf("v2"), before]);
    },
  );

  test("does not happen if someone has written the key since the edit began", async () => {
    await edit("v2");
    await client.kv.set(KEY, `${web.environmentOf("v1")}THEIRS=1\n`);
    await submit().click();
    await see("Their change");
  });

  test("says what a deletion does", async () => {
    await openKey();
    await button("Delete").click();
    await see("A deletion has no rollout");
  });

  test("warns a token that cannot see the service", async () => {
    const editor = await client.tokens.create({ name: "editor", rules: ["kv:read", "kv:write"] });
    await open(url, `#/keys?key=${KEY}`, editor.secret);
    await button("Edit").click();
    await review("A=1");
    await see("A service that you cannot see may be watching this key. All instances get the value at once");
  });
});
