import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { connect } from "@dister/client";
import axe from "axe-core";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { launchBrowser, PAGES, startCluster, startShop } from "./console-stage.mjs";
import { isInstalled } from "./needs.mjs";

const WAIT = { timeout: 60_000 };
const hasBrowser = isInstalled("chromium");
let browser: Browser;
let page: Page;

beforeAll(async () => {
  if (hasBrowser) browser = await launchBrowser();
});
afterAll(() => browser?.close());

/** Opens a tab. Its test fails on an exception, a violation of the content security policy, or a request to another host. */
async function open(url: string, hash: string, token?: string): Promise<void> {
  page = await browser.newPage();
  page.setDefaultTimeout(WAIT.timeout);
  const faults: string[] = [];
  page.on("pageerror", (error) => faults.push(error.message));
  page.on("console", (line) => /Content.Security.Policy/.test(line.text()) && faults.push(line.text()));
  page.on("request", (request) => new URL(request.url()).origin === url || faults.push(request.url()));
  onTestFinished(async () => {
    await page.close();
    expect(faults).toEqual([]);
  });
  await page.goto(`${url}/ui/${hash}`);
  if (token !== undefined) await signIn(token);
}

async function signIn(token: string): Promise<void> {
  await page.getByLabel("Token", { exact: true }).fill(token);
  await page.keyboard.press("Enter");
}

const see = (text: string | RegExp) => page.getByText(text).filter({ visible: true }).first().waitFor();
const gone = (text: string) => page.getByText(text, { exact: true }).waitFor({ state: "detached" });
const follow = (name: string) => page.getByRole("link", { name }).first().press("Enter");
const button = (name: string) => page.getByRole("button", { name, exact: true }).first();
const confirm = () => page.locator("dialog [type=submit]").press("Enter");

/** Runs an action with the keyboard, and returns its command line. */
async function act(name: string, trigger = button(name)): Promise<string | null> {
  await trigger.press("Enter");
  const command = await page.locator(".copyable pre").textContent();
  await confirm();
  await page.locator("dialog").waitFor({ state: "detached" });
  return command;
}

async function expectAccessible(): Promise<void> {
  if (await page.evaluate("!window.axe")) await page.evaluate(axe.source);
  for (const colorScheme of ["light", "dark"] as const) {
    await page.emulateMedia({ colorScheme });
    const found = await page.evaluate<axe.Result[]>(
      "axe.run({ preload: false, resultTypes: ['violations'] }).then((all) => all.violations)",
    );
    expect
      .soft(
        found.flatMap(({ id, nodes }) => nodes.map(({ html }) => `${id}: ${html}`)),
        `${page.url()} ${colorScheme}`,
      )
      .toEqual([]);
  }
}

describe.runIf(hasBrowser)("the console of a cluster with tokens", () => {
  let shop: Awaited<ReturnType<typeof startShop>>;
  beforeAll(async () => {
    shop = await startShop();
    return shop.end;
  });
  const openAsAdmin = (hash: string, node = 0) => open(shop.url(node), hash, shop.secret);

  test("has no finding of axe-core on any page, fits all screens, and uses one WebSocket", async () => {
    await open(shop.url(0), "");
    await see("Sign in to dister");
    await expectAccessible();
    const more: string[] = [];
    page.on("websocket", (socket) => more.push(socket.url()));
    page.on("request", (request) => request.resourceType() === "fetch" && more.push(request.url()));
    await signIn(shop.secret);
    for (const { hash, text } of PAGES) {
      await page.goto(`${shop.url(0)}/ui/${hash}`);
      await see(text);
      await expectAccessible();
      for (const width of [360, 820, 2_000, 1_280]) {
        await page.setViewportSize({ width, height: 720 });
        expect(await page.evaluate("document.documentElement.scrollWidth"), hash).toBe(width);
      }
    }
    await button("Create token").click();
    await see("On the command line");
    await expectAccessible();
    expect(more).toEqual([]);
  });

  test("leads from the overview to the output of a failing check in one click", async () => {
    await openAsAdmin("");
    await page.getByText("checkout has 1 critical instance").click();
    expect(await page.locator("samp.critical").textContent()).toContain("503");
    await see(/critical · \d+ checks? by node\d/);
    await see("excluded: critical");
  });

  test("drains an instance and puts it back", async () => {
    await openAsAdmin("#/services/search");
    await follow("search-1");
    await page.getByRole("heading", { name: "search-1" }).waitFor();
    expect(await act("Drain")).toBe("dister service drain search search-1");
    expect((await shop.client.services.get("search"))!.instances[0]!.state).toBe("draining");
    await act("Resume");
    expect((await shop.client.services.get("search"))!.instances[0]!.state).toBe("passing");
  });

  test("registers, filters, and removes services", async () => {
    await openAsAdmin("#/services");
    await button("Register").click();
    await page
      .getByLabel("Definition")
      .fill(
        JSON.stringify({ name: "mail", instances: ["m1", "m2"].map((id) => ({ id, tags: ["smtp"], checks: [] })) }),
      );
    await confirm();
    await page.getByLabel("tag", { exact: true }).selectOption("smtp");
    await gone("checkout");
    await page.getByRole("link", { name: "mail" }).click();
    await act("Remove");
    await see("1 of 1 instance in use");
    await act("Remove service");
    await see("This service does not exist");
  });

  test("shows a bad change of a key, and undoes it", async () => {
    const hostile = "<img src=x onerror=alert(1)>";
    await openAsAdmin("#/keys");
    await follow("shop/");
    await follow("currency");
    await see("No earlier versions");
    await shop.client.kv.set("shop/currency", hostile);
    await see(`+ ${hostile}`);
    await act("Roll back");
    expect(await shop.client.kv.get("shop/currency")).toBe("EUR");
  });

  test("shows bytes, creates a key, and copies its command", async () => {
    await openAsAdmin("#/keys?prefix=shop/&key=shop/logo");
    await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
    await see("89 50 4e 47");
    await button("Create key").click();
    await page.getByLabel("Key", { exact: true }).fill("shop/new key");
    await page.locator("textarea").fill("1");
    await button("Copy").click();
    await see("Copied");
    expect(await page.evaluate("navigator.clipboard.readText()")).toBe("dister kv put --if-absent 'shop/new key' 1");
    await confirm();
    await page.getByRole("heading", { name: "shop/new key" }).waitFor();
  });

  test("does not overwrite a key that has changed during an edit", async () => {
    await openAsAdmin("#/keys?key=shop/banner");
    await button("Edit").click();
    await page.locator("textarea").fill("mine");
    await shop.client.kv.set("shop/banner", "theirs");
    await see("+ theirs");
    await confirm();
    await page.locator("dialog [role=alert]").waitFor();
    expect(await page.locator("textarea").inputValue()).toBe("mine");
    expect(await shop.client.kv.get("shop/banner")).toBe("theirs");
    await page.keyboard.press("Escape");
    await page.locator("dialog").waitFor({ state: "detached" });
    expect(await act("Edit")).toBe("dister kv put --if-version 2 shop/banner theirs");
    await act("Delete");
    await see("This key does not exist");
  });

  test("asks for a token, and keeps it for the tab until sign-out", async () => {
    await open(shop.url(0), "#/locks", "wrong");
    await page.getByRole("alert").waitFor();
    await signIn(shop.secret);
    await see("worker-2");
    await page.reload();
    await see("worker-2");
    expect(await page.context().storageState()).toEqual({ cookies: [], origins: [] });
    await button("Sign out").click();
    await see("Sign in to dister");
    expect(await page.evaluate("sessionStorage.length")).toBe(0);
  });

  test("shows a limited token its prefixes without a refused call, until it is revoked", async () => {
    const { id, secret } = await shop.client.tokens.create({
      name: "team",
      rules: ["kv:read shop/", "service:read s"],
    });
    await open(shop.url(0), "#/services", secret);
    await see("2 services");
    await follow("storefront");
    expect(await button("Resume").isDisabled()).toBe(true);
    await button("Resume").press("Enter");
    await see("Needs the right service:write for storefront");
    await shop.client.services.setMode({ name: "storefront", id: "storefront-3", mode: "active" });
    await see("3 of 3 instances in use");
    await follow("Keys");
    await follow("shop/");
    await see("currency");
    for (const [name, text] of Object.entries({
      Locks: "shop/scheduler",
      Access: "right admin",
      Members: "right observe",
    })) {
      await follow(name);
      await see(text);
    }
    expect((await shop.client.audit()).filter(({ token }) => token === id)).toEqual([]);
    await shop.client.tokens.revoke([id]);
    await see("revoked token");
  });

  test("creates and revokes a token at a client node", async () => {
    await shop.start(3);
    await openAsAdmin("", 3);
    await see("checkout has 1 critical instance");
    await follow("Members");
    await see("Only servers record elections");
    await follow("Access");
    await button("Create token").click();
    await page.getByLabel("Name").fill("deploy");
    await page.getByLabel("Rules").fill("operate");
    await confirm();
    await see(/^dister_/);
    await button("Close").click();
    await act("Revoke", page.getByLabel("Tokens").getByRole("row", { name: "deploy" }).getByRole("button"));
    expect((await shop.client.tokens.list()).map(({ name }) => name)).not.toContain("deploy");
    await shop.stop(3);
  });

  test("saves a complete backup, and transfers leadership", async () => {
    await openAsAdmin("#/members");
    const [download] = await Promise.all([page.waitForEvent("download"), act("Save backup")]);
    const file = readFileSync(await download.path());
    expect(createHash("sha256").update(file.subarray(0, -32)).digest()).toEqual(file.subarray(-32));
    await act("Make leader");
    await see("Ended after");
  });

  test("reports a lost connection, and then shows the missed changes", async () => {
    await openAsAdmin("#/keys?prefix=shop/", 1);
    await see("currency");
    await shop.stop(1);
    await see("Connection lost");
    await shop.client.kv.set("shop/missed", "1");
    await shop.start(1);
    await see("missed");
    await see(/^Live$/);
  });

  test("reports a dead member, removes it, and remains useful without a leader", async () => {
    await openAsAdmin("");
    await see("3 of 3 members alive");
    await shop.releaseLocks();
    await shop.stop(2);
    await follow("node3 is dead");
    // It may have been the leader.
    await shop.client.kv.set("has-leader", "");
    await act("Remove", page.locator(".members .card", { hasText: "node3" }).getByRole("button", { name: "Remove" }));
    await see("2 voters");
    await shop.stop(1);
    await follow("Overview");
    await see(/^No leader$/);
    await page.reload();
    await follow("checkout has");
    await see("checkout-3");
    await follow("Keys");
    await follow("shop/");
    await see("EUR");
  });
});

describe.runIf(hasBrowser)("the console of a cluster without tokens", () => {
  let cluster: Awaited<ReturnType<typeof startCluster>>;
  let client: ReturnType<typeof connect>;
  beforeAll(async () => {
    cluster = await startCluster(1);
    client = connect({ urls: cluster.url(0), timeoutMs: WAIT.timeout });
    return cluster.end;
  });
  const numbers = Array.from({ length: 10_000 }, (_, n) => String(n).padStart(4, "0"));

  async function scrollTo(lastRow: string): Promise<void> {
    await page.evaluate("document.querySelector('.table').scrollTop = 1e9");
    await page.getByRole("link", { name: lastRow }).waitFor();
    expect(await page.locator("*").count()).toBeLessThan(1_000);
  }

  test("renders a bounded part of 10,000 instances", async () => {
    await client.services.register({ name: "big", instances: numbers.map((n) => ({ id: `i-${n}`, checks: [] })) });
    await open(cluster.url(0), "#/services/big");
    await see("i-0000");
    await scrollTo("i-9999");
    await page.keyboard.press("/");
    await page.keyboard.type("i-5678");
    await page.getByRole("heading", { name: "i-5678" }).waitFor();
    await client.services.remove("big");
  });

  test("renders and downloads a bounded part of 100,000 keys", async () => {
    for (let part = 0; part < 10; part++) await client.kv.set(numbers.map((n) => [`many/k${part}${n}`, "v"] as const));
    await open(cluster.url(0), "#/keys");
    let bytes = 0;
    page.on("websocket", (socket) => socket.on("framereceived", ({ payload }) => (bytes += payload.length)));
    await page.reload();
    await follow("many/");
    await see("k00000");
    await scrollTo("k00999");
    await follow("Next page");
    await see("k01000");
    await page.getByRole("searchbox").fill("many/k9999");
    await see("k99999");
    expect(bytes).toBeLessThan(1_000_000);
  });

  test("shows the cached services of a client node without a server", async () => {
    await client.services.register({ name: "cached", instances: [{ id: "one", checks: [] }] });
    await cluster.start(1);
    await open(cluster.url(1), "#/services");
    await see("cached");
    await cluster.stop(0);
    await see("This node is not ready");
    await page.reload();
    await see("1 passing");
  });
});
