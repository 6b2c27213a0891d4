import { connect } from "@dister/client";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { startCluster } from "./console-stage.mjs";
import {
  act,
  button,
  confirm,
  expectAccessible,
  follow,
  gone,
  hasBrowser,
  open,
  page,
  see,
  signIn,
  WAIT,
} from "./console-tab.ts";

let url: string;
let secret: string;
let client: ReturnType<typeof connect>;

beforeAll(async () => {
  if (!hasBrowser) return undefined;
  const cluster = await startCluster(1);
  url = cluster.url(0);
  ({ secret } = await connect({ urls: url }).tokens.bootstrap());
  client = connect({ urls: url, token: secret, name: "worker", timeoutMs: WAIT.timeout });
  return async () => {
    await client.close();
    await cluster.end();
  };
});

const editor = () => page.getByRole("textbox", { name: "Value", exact: true });
const click = (name: string) => page.locator("dialog").getByRole("button", { name, exact: true }).click();
const closed = () => page.locator("dialog").waitFor({ state: "detached" });
const line = (kind: "inserted" | "deleted", hasText: string) =>
  page.locator(`.cm-${kind}Line`, { hasText }).filter({ visible: true }).first().waitFor();

async function type(text: string): Promise<void> {
  await editor().press("ControlOrMeta+a");
  await page.keyboard.insertText(text);
}

async function edit(key: string, value: string | Uint8Array, text: string): Promise<void> {
  await client.kv.set(key, value);
  await open(url, `#/keys?key=${key}`, secret);
  await button("Edit").press("Enter");
  await type(text);
}

describe.runIf(hasBrowser)("the editor of the console", () => {
  test("is loaded compressed and on demand, and saves with a message after the difference, by keyboard", async () => {
    await client.kv.set("app/limits", '{"cart": 5}');
    await open(url, "#/keys?key=app/limits", secret);
    await see("No earlier versions");
    expect(await page.evaluate("performance.getEntries().some(({ name }) => /editor/.test(name))")).toBe(false);
    const [script] = await Promise.all([page.waitForResponse(/editor\.js/), button("Edit").press("Enter")]);
    expect(await script.headerValue("content-encoding")).toMatch(/^(br|gzip)$/);
    await type('{"cart": 50}');
    await expectAccessible();
    await page.keyboard.press("Tab");
    await page.keyboard.press("Tab");
    await page.keyboard.press("Enter");
    await line("deleted", '"cart": 5');
    await line("inserted", '"cart": 50');
    await expectAccessible();
    await page.keyboard.type("larger carts");
    await page.keyboard.press("Enter");
    await closed();
    const { current } = await client.kv.history("app/limits");
    expect(current).toMatchObject({ value: '{"cart": 50}', message: "larger carts" });
    await see("larger carts");
    await see(`by ${current!.author}`);
  });

  test.each([
    ["JSON", '{"a": 1}', '{\n"a": 1\n"b": 2}', 3],
    ["YAML", "a: 1", "a: 1\na: 2", 2],
    ["dotenv", "A=1", "A=1\nB 2", 2],
  ])("marks invalid %s, and saves it only after a further consent", async (format, valid, invalid, at) => {
    await edit(`broken/${format}`, valid, invalid);
    expect(await page.getByLabel("Format").inputValue()).toBe(format);
    await see(`Invalid ${format} in line ${at}`);
    await page.locator(".cm-lintRange-error").first().waitFor();
    await editor().press("ControlOrMeta+Enter");
    await click("Save");
    expect(await page.locator("input:invalid:focus").count()).toBe(1);
    expect(await client.kv.get(`broken/${format}`)).toBe(valid);
    await page.getByLabel("Save it anyway").check();
    await click("Save");
    await closed();
    expect(await client.kv.get(`broken/${format}`)).toBe(invalid);
  });

  test("checks the format that is chosen, and fits a phone", async () => {
    await edit("note", "Note: a", `Note: a: ${"b".repeat(200)}`);
    await page.setViewportSize({ width: 360, height: 640 });
    await see("Invalid YAML");
    await page.getByLabel("Format").selectOption("text");
    await page.locator(".cm-lintRange-error").first().waitFor({ state: "detached" });
    expect(await page.locator("dialog").evaluate((one) => one.scrollWidth - one.clientWidth)).toBe(0);
    await click("Review");
    await click("Save");
    await closed();
  });

  test("shows the other value after a conflict, and merges it", async () => {
    await edit("both", "A=1\nB=1\nC=1\nD=1\nE=1", "A=1\nB=1\nC=1\nD=1\nE=mine");
    await client.kv.set("both", "A=theirs\nB=1\nC=1\nD=1\nE=1", { message: "faster" });
    await click("Review");
    await click("Save");
    await see("has saved version 2 (“faster”)");
    await line("inserted", "A=theirs");
    await expectAccessible();
    await button("Use theirs").click();
    await click("Review");
    await click("Replace version 2");
    await closed();
    expect(await client.kv.get("both")).toBe("A=theirs\nB=1\nC=1\nD=1\nE=mine");
  });

  test("keeps an edit through Escape, another page, and the deletion of its key", async () => {
    await edit("kept", "old", "mine");
    await button("Review").press("Escape");
    await follow("Locks");
    await client.kv.delete("kept");
    await follow("Keys");
    await button("Continue").click();
    await click("Review");
    await click("Save");
    await see("This key was deleted meanwhile");
    await click("Review");
    await click("Save");
    await closed();
    expect(await client.kv.get("kept")).toBe("mine");
  });

  test.each([
    ["bytes", Uint8Array.of(0, 255), "/wA=", Uint8Array.of(255, 0)],
    ["line-ends", "a\r\nb", "a\nc", "a\r\nc"],
  ])("preserves %s", async (key, before, text, after) => {
    await edit(key, before, text);
    await click("Review");
    await click("Save");
    await closed();
    expect((await client.kv.history(key)).current?.value).toEqual(after);
  });

  test.each([
    ["nothing", "", "a\r\nb\nc\rd\r\n"],
    ["one line", "!", "a\r\nb!\nc\rd\r\n"],
  ])("keeps mixed line ends and a lone CR when the user changes %s", async (_, typed, after) => {
    await client.kv.set("mixed", "a\r\nb\nc\rd\r\n");
    await open(url, "#/keys?key=mixed", secret);
    await button("Edit").press("Enter");
    await editor().press("ArrowDown");
    await editor().press("End");
    await page.keyboard.type(typed);
    await click("Review");
    await click("Save");
    await closed();
    expect(await client.kv.get("mixed")).toBe(after);
  });

  test.each([
    ["bytes in place of text", "old", Uint8Array.of(0, 255)],
    ["text in place of bytes", Uint8Array.of(0, 255), "text"],
    ["bytes in place of bytes", Uint8Array.of(0, 255), Uint8Array.of(0, 254)],
    ["other line ends", "old\n", "a\r\nb\nc\r"],
  ])("stores exactly their value after Use theirs, for %s", async (_, before, theirs) => {
    await edit("theirs", before, "mine");
    await client.kv.set("theirs", theirs);
    await click("Review");
    await click("Save");
    await button("Use theirs").click();
    await click("Review");
    await click(await page.locator("dialog [type=submit]:visible").innerText());
    await closed();
    expect((await client.kv.history("theirs")).current?.value).toEqual(theirs);
  });

  test("keeps the lease and the flags of a key through an edit and a rollback", async () => {
    await using lease = await client.lease({ ttlMs: 3_600_000 });
    const attributes = { lease: lease.id, flags: "7" };
    await client.kv.set("leased", "old", attributes);
    await open(url, "#/keys?key=leased", secret);
    await button("Edit").press("Enter");
    await type("new");
    await click("Review");
    await click("Save");
    await closed();
    expect((await client.kv.history("leased")).current).toMatchObject({ value: "new", ...attributes });
    await see("Version 2 ·");
    await act("Roll back");
    expect((await client.kv.history("leased")).current).toMatchObject({ value: "old", ...attributes });
  });

  test("shows the next token nothing of a revoked token's draft", async () => {
    const first = await client.tokens.create({ name: "first", rules: ["kv:read", "kv:write"] });
    const next = await client.tokens.create({ name: "next", rules: ["kv:read other/"] });
    await client.kv.set("payroll", "old");
    await open(url, "#/keys?key=payroll", first.secret);
    await button("Edit").press("Enter");
    await type("confidential");
    await client.tokens.revoke([first.id]);
    await see("was revoked");
    await signIn(next.secret);
    await see("Signed in as next");
    await follow("Keys");
    await see("other/");
    expect(await page.content()).not.toContain("payroll");
  });

  test("creates a key, copies its command, and deletes it", async () => {
    await open(url, "#/keys?prefix=app/", secret);
    await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
    await button("Create key").click();
    await page.getByLabel("Key", { exact: true }).fill("app/new key");
    await type("1");
    await click("Review");
    await click("Copy");
    await see("Copied");
    expect(await page.evaluate("navigator.clipboard.readText()")).toBe("dister kv put --if-absent 'app/new key' 1");
    await click("Save");
    await page.getByRole("heading", { name: "app/new key", exact: true }).waitFor();
    await act("Delete");
    await see("This key does not exist");
  });
});

describe.runIf(hasBrowser)("the keys and locks of the console", () => {
  test("show a bad change of a key as text, and undo it", async () => {
    await client.kv.set("currency", "EUR");
    await open(url, "#/keys?key=currency", secret);
    await see("No earlier versions");
    await client.kv.set("currency", "<img src=x onerror=alert(1)>\u202E");
    await line("inserted", "<img src=x onerror=alert(1)>‹U+202E›");
    await act("Roll back");
    expect(await client.kv.get("currency")).toBe("EUR");
  });

  test("list the deleted keys for a token with a prefix, and roll one back", async () => {
    await client.kv.set({ "bin/lost": "precious", "bin/back": "", "bin/kept": "", hidden: "" });
    await client.kv.delete(["bin/lost", "bin/back", "hidden"]);
    await client.kv.set("bin/back", "");
    const team = await client.tokens.create({ name: "bin", rules: ["kv:read bin/", "kv:write bin/"] });
    await open(url, "#/keys", team.secret);
    await button("Show deleted keys").click();
    await expect.poll(() => page.getByLabel("Deleted keys").getByRole("link").allTextContents()).toEqual(["bin/lost"]);
    await page.getByRole("searchbox").fill("bin/lost");
    await follow("Open the history of bin/lost");
    await expectAccessible();
    await act("Roll back");
    await see("No recently deleted key matches");
    expect(await client.kv.get("bin/lost")).toBe("precious");
  });

  test("show the subscribers of a key", async () => {
    for (const value of ["A=1", "A=2"]) await client.kv.set("web/env", value);
    const events = client.watch({ prefix: "web/" });
    onTestFinished(async () => void (await events.return()));
    await events.next();
    await open(url, "#/keys?key=web/env", secret);
    await page.getByRole("cell", { name: "worker" }).waitFor();
  });

  test("are found by parts of their names, and are live, for a token with prefixes", async () => {
    await client.kv.set({ "a/x/Mailer": "", "b/mail": "", "c/email": "", "c/other": "" });
    const team = await client.tokens.create({ name: "team", rules: ["kv:read a/", "kv:read c/"] });
    await open(url, "#/keys", team.secret);
    await page.getByRole("searchbox").fill("mail");
    await see("c/email");
    expect(await page.locator("td a").allTextContents()).toEqual(["a/x/Mailer", "c/email"]);
    await follow("Locks");
    await see("No lock is in use");
    const locks = [await client.lock("a/nightly-job"), await client.lock("c/export")];
    await see("a/nightly-job");
    await see("c/export");
    await page.getByRole("searchbox").fill("NIGHT");
    await gone("c/export");
    await Promise.all(locks.map((lock) => lock.release()));
    await see("No lock matches");
    expect((await client.audit()).filter(({ token }) => token === team.id)).toEqual([]);
  });

  test("release a stuck lock, but only from the holder that was confirmed", async () => {
    const first = await client.lock("stuck", { value: "batch-1", delayMs: 0 });
    await open(url, "#/locks", secret);
    await button("Release").click();
    await see("Take the lock stuck from batch-1?");
    await first.release();
    await client.lock("stuck", { value: "batch-2", delayMs: 0 });
    await click("Release");
    await see("is not held with token");
    await click("Cancel");
    await page.getByRole("cell", { name: "batch-2" }).waitFor();
    await act("Release");
    await see("none, blocked for a while");
    expect(await client.holder("stuck")).toBeNull();
  });
});

describe.runIf(hasBrowser)("the forms of the console", () => {
  test("refuse two rules on one line", async () => {
    await open(url, "#/access", secret);
    await button("Create token").click();
    await page.getByLabel("Name").fill("joined");
    await page.getByLabel("Rules").fill("kv:read shop/ kv:write shop/");
    await click("Create token");
    await page
      .locator("dialog")
      .getByText(/^dister_|one rule/)
      .waitFor();
    expect((await client.tokens.list()).map(({ name }) => name)).not.toContain("joined");
  });

  test.each([
    ["service:write orders", "orders"],
    ["service:write shop-", "shop-web"],
  ] as const)("propose a service that a token with %s can register", async (rule, name) => {
    const token = await client.tokens.create({ name: "registrar", rules: [rule] });
    await open(url, "#/services", token.secret);
    await button("Register").click();
    expect(await page.getByRole("textbox", { name: "Service", exact: true }).inputValue()).toBe(name);
  });

  const field = (name: string) => page.locator("dialog").getByRole("textbox", { name });

  /** Enters each wrong value in turn, and returns the errors. The node must refuse each, and the form must mark its field. */
  async function errorsOf(wrong: readonly (readonly [label: string, value: string])[]): Promise<string[]> {
    const errors: string[] = [];
    for (const [label, value] of wrong) {
      const right = await field(label).inputValue();
      await field(label).fill(value);
      await confirm();
      await field(label).and(page.locator("[aria-invalid=true]:focus")).waitFor();
      errors.push(await page.locator("dialog [role=alert]").innerText());
      await field(label).fill(right);
    }
    return errors;
  }

  test("register an instance, and name each wrong field by its label", async () => {
    await open(url, "#/services", secret);
    await button("Register").click();
    await field("Host").fill("127.0.0.1");
    await field("Port").fill("1");
    await page.getByLabel("Health check").selectOption("Send an HTTP request");
    await field("Tags").fill("eu, v2");
    const wrong = [
      ["Service", "my shop"],
      ["Host", "http://shop"],
      ["Port", "99999"],
      ["Path", "a b"],
      ["Port", "http"],
      ["Tags", "t".repeat(20_000)],
    ] as const;
    expect(await errorsOf(wrong)).toEqual(wrong.map(([label]) => expect.stringMatching(`^${label}: got `)));
    await expectAccessible();
    await confirm();
    await see("Registered 1 instance");
    expect((await client.services.get("web"))!.instances).toMatchObject([
      { host: "127.0.0.1", port: 1, tags: ["eu", "v2"], checks: [{ type: "http" }] },
    ]);
    await follow("web");
    await button("Change weight").click();
    expect(await errorsOf([["Weight", "-1"]])).toEqual([expect.stringMatching(/^Weight: got "-1", expected a weight/)]);
  });

  test("continue a registration as JSON, and name the place of a mistake in it", async () => {
    await open(url, "#/services", secret);
    await button("Register").click();
    await field("Host").fill("127.0.0.1");
    await field("Port").fill("99999");
    await click("Edit as JSON");
    await field("Definition").waitFor();
    await confirm();
    await see('Instance 1, "port": got 99999');
    await field("Definition").fill("{\n name");
    await confirm();
    await see("invalid JSON in line 2");
  });

  test("name each wrong field of a token, and explain its expiry in days", async () => {
    await open(url, "#/access", secret);
    await button("Create token").click();
    await field("Name").fill("expiring");
    await field("Rules").fill("observe");
    const wrong = [
      ["Days", "0"],
      ["Name", "my token"],
      ["Days", "3651"],
      ["Rules", "read"],
      ["Days", "a week"],
    ] as const;
    const days = expect.stringMatching(/^Days until it expires: Enter a number above 0 and up to 3650/);
    const [name, rules] = ["Name", "Rules"].map((label) => expect.stringMatching(`^${label}: got `));
    expect(await errorsOf(wrong)).toEqual([days, name, days, rules, days]);
    await field("Days").fill("3650");
    await confirm();
    await see(/^dister_/);
  });

  test("say that a new key already exists, or that its name is too long", async () => {
    await client.kv.set("taken", "old");
    await open(url, "#/keys", secret);
    await button("Create key").click();
    await page.getByLabel("Key", { exact: true }).fill("k".repeat(2_000));
    await click("Review");
    await click("Save");
    await see(/^Key: /);
    await click("Back");
    await page.getByLabel("Key", { exact: true }).fill("taken");
    await click("Review");
    await click("Save");
    await see("The key taken already exists");
  });

  test("let only a token that can also read create a key", async () => {
    const writer = await client.tokens.create({ name: "writer", rules: ["kv:write"] });
    await open(url, "#/keys", writer.secret);
    expect(await button("Create key").getAttribute("title")).toBe("Needs the right kv:read");
    const mixed = await client.tokens.create({ name: "mixed", rules: ["kv:write", "kv:read a/"] });
    await button("Sign out").click();
    await signIn(mixed.secret);
    await see("Signed in as mixed");
    await follow("Keys");
    await button("Create key").click();
    await page.getByLabel("Key", { exact: true }).fill("b/new");
    await click("Review");
    await see("Needs the right kv:read for b/new");
  });
});

test.runIf(hasBrowser)("the console counts the keys of a folder, and deletes only those", async () => {
  await client.kv.set(Array.from({ length: 10_000 }, (_, n) => [`old/${n % 3}/${n}`, "v"] as const));
  await client.kv.set("older", "v");
  await open(url, "#/keys?prefix=old/", secret);
  await button("Delete folder").click();
  await see("Delete 10,000 keys in old/?");
  await see("dister kv rm --prefix old/");
  await client.kv.set("old/late", "v");
  await click("Delete");
  await see("Deleted 10,000 keys");
  expect((await client.kv.page("old")).items.map(({ key }) => key)).toEqual(["old/late", "older"]);
});

test.runIf(hasBrowser)("the console deletes a folder whose names do not fit into one request", async () => {
  const pairs = Array.from({ length: 4_500 }, (_, n) => [`long/${"k".repeat(1_000)}${n}`, ""] as const);
  for (const part of [pairs.slice(0, 2_000), pairs.slice(2_000)]) await client.kv.set(part);
  await open(url, "#/keys?prefix=long/", secret);
  await button("Delete folder").click();
  await see("too long for one write, so this takes 2");
  await click("Delete");
  await see("Deleted 4,500 keys");
  expect((await client.kv.page("long/")).items).toEqual([]);
});
