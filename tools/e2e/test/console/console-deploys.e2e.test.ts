// Deploys in the console, with a real `dister run` under load.
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "@dister/client";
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
  web = await startWeb({ ...cluster, secret }, ["vm1"]);
  return () => web.end().then(cluster.end);
});
beforeEach(async () => expect(await web.deploy("v1", { soakMs: 0 })).toBe("done"));

const dialog = () => page.locator("dialog");
const submit = () => dialog().locator("[type=submit]:visible");
const closed = () => dialog().waitFor({ state: "detached" });
const latest = () => client.rollouts.get("web");
const tabIsIdle = () => page.getByText("This tab runs a rollout").waitFor({ state: "detached" });
const warnsOfClosing = () => page.evaluate("!dispatchEvent(new Event('beforeunload', { cancelable: true }))");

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
      .waitFor();
    const recorded = (await latest())!.comparison?.canary.requests ?? 0;
    await expect.poll(async () => (await figures("Requests"))[0]).toBeGreaterThan(recorded + 50);
    expect(await figures("Failed")).toEqual([0, 0]);
    expect((await figures("Median latency")).map((ms) => ms > 0)).toEqual([true, true]);
    await expectAccessible();
    await act("Abort");
    expect(await ended).toBe("aborted");
  });

  test("of a harmful edit is undone, shows the counts and the last lines, and keeps the edit", async () => {
    await edit("v3");
    await submit().click();
    await see("Undone in stage 2 of 6");
    await see(/POST \/checkout: Cannot read/);
    const { canary, old } = (await latest())!.comparison!;
    expect(await figures("Requests")).toEqual([canary.requests, old.requests]);
    expect(await figures("Failed")).toEqual([canary.failures, 0]);
    await page.locator(".history li", { hasText: /undone.*release v3.*changes RELEASE.*requests failed/ }).waitFor();
    await button("Dismiss").waitFor();
    expect(await page.content()).not.toContain("hunter2");
    expect(await client.kv.get(KEY)).toBe(web.environmentOf("v1"));
    await expectAccessible();
    await page.setViewportSize({ width: 360, height: 720 });
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(360);
    await follow("Keys");
    await button("Continue").click();
    await dialog().getByText("RELEASE=v3").waitFor();
  });

  test("continues on another page and without the timers of the tab, and warns before the tab closes", async () => {
    await edit("v2");
    await page.getByLabel("Soak").fill("1ms");
    await submit().click();
    await see("the time that a health check needs to detect a failure");
    await page.getByLabel("Soak").fill("6s");
    await submit().click();
    await closed();
    await follow("Members");
    await see("This tab runs a rollout of web");
    expect(await warnsOfClosing()).toBe(true);
    // An automated browser never throttles a tab, so the test stops the timers itself.
    await page.evaluate("void (window.setTimeout = () => 0)");
    await expect.poll(async () => (await latest())!.status).not.toBe("running");
    expect(await latest()).toMatchObject({ status: "done", startedBy: "console" });
    expect(await web.price()).toBe("7.90 EUR");
    await tabIsIdle();
    expect(await warnsOfClosing()).toBe(false);
    await expect.poll(() => page.workers()).toEqual([]);
  });

  test("is undone when its tab closes", async () => {
    await edit("v2");
    await submit().click();
    await see(/soaking, /);
    await page.close();
    await expect.poll(async () => (await latest())!.status).toBe("interrupted");
    expect(await client.kv.get(KEY)).toBe(web.environmentOf("v1"));
  });

  test("does not start if someone has written the key since the edit began", async () => {
    await edit("v2");
    await client.kv.set(KEY, `${web.environmentOf("v1")}THEIRS=1\n`);
    await submit().click();
    await see("Their change");
  });

  test("is rolled back after a confirmation that names the variables, and shows warnings", async () => {
    const { version } = (await client.kv.record(KEY))!;
    await client.rollouts.run({ service: "web", key: KEY, value: "RELEASE=v2\nCURRENCY=EUR\nTAX=1" }, { soakMs: 0 });
    await client.services.registerInstances({
      name: "web",
      instances: [{ id: "spare", checks: [] }],
    });
    await client.services.setMode({ name: "web", id: "spare", mode: "maintenance" });
    onTestFinished(async () => void (await client.services.removeInstances({ name: "web", id: "spare" })));
    await open(url, "#/services/web", secret);
    await button("Roll back").click();
    await see(`Roll web back to version ${version} (release v1)?`);
    await see("The rollback changes RELEASE; adds DB_PASSWORD; removes TAX.");
    expect(await page.content()).not.toContain("hunter2");
    await submit().click();
    await page.locator(".history li", { hasText: new RegExp(`done.*rollback to v${version}.*current`) }).waitFor();
    expect(await web.price()).toBe("9.90 EUR");
    await see("Warning: skipped spare (maintenance)");
    await tabIsIdle();
  });

  test("shows command lines that do the same as its buttons", async () => {
    const runShown = async () => {
      const shown = await dialog().locator(".copyable pre").textContent();
      // The command line leaves out the environment, so the user has to supply it.
      const line = `printf %s "$EDITED" | ${shown!.replace("--file FILE", "--file -")}`;
      const env = { DISTER_URL: url, DISTER_TOKEN: secret, EDITED: web.environmentOf("v2") };
      const shell = start(["sh", "-c", `dister() { "${DISTER.join('" "')}" "$@"; }; ${line}`], { env });
      expect((await shell.ended).code, shell.output).toBe(0);
      await page.keyboard.press("Escape");
      return await web.price();
    };
    await edit("v2");
    await page.getByLabel("Soak").fill("0");
    expect(await runShown()).toBe("7.90 EUR");
    await follow("Services");
    await follow("web");
    await button("Roll back").click();
    await page.getByLabel("Message").fill("it's too cheap");
    expect(await runShown()).toBe("9.90 EUR");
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
    expect(found.toSorted()).toEqual(["compareAndSet(", "compareAndSet(", "kv.delete(", "kv.set(", "save("]);
  });

  test.each(Object.keys(WRITES))("is a rollout by default: %s", async (name) => {
    await WRITES[name]!();
    await page.getByLabel("Soak").fill("0");
    await page.getByLabel("Message").fill(name);
    await page.keyboard.press("Enter");
    await closed();
    await tabIsIdle();
    expect(await latest()).toMatchObject({ status: "done", message: name, release: "v2" });
  });

  test.each(Object.keys(WRITES))("says what happens if the rollout is skipped: %s", async (name) => {
    await WRITES[name]!();
    const before = await latest();
    await page.getByLabel("Skip the rollout").check();
    await see("This key is watched by web. All instances get the value at once");
    await submit().click();
    await closed();
    expect([await client.kv.get(KEY), await latest()]).toEqual([web.environmentOf("v2"), before]);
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
