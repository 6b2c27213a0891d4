// The command that a dialog shows has the effect of that dialog.

import { connect } from "@dister/client";
import { beforeAll, describe, expect, test } from "vitest";
import { AWKWARD_TEXTS, paste } from "../pasted.ts";
import { startCluster } from "./console-stage.mjs";
import { button, hasBrowser, open, page, see, WAIT } from "./console-tab.ts";

let url: string;
let secret: string;
let client: ReturnType<typeof connect>;

beforeAll(async () => {
  if (!hasBrowser) return undefined;
  const cluster = await startCluster(1);
  url = cluster.url(0);
  ({ secret } = await connect({ urls: url }).tokens.bootstrap());
  client = connect({ urls: url, token: secret, timeoutMs: WAIT.timeout });
  return async () => {
    await client.close();
    await cluster.end();
  };
});

/** Closes the dialog, and runs its command instead. */
async function pasteCommand(code = 0): Promise<void> {
  const command = await page.locator("dialog .copyable pre").textContent();
  await page.keyboard.press("Escape");
  await page.locator("dialog").waitFor({ state: "detached" });
  expect(await paste(command!, { DISTER_URL: url, DISTER_TOKEN: secret }), command!).toMatchObject({ code });
}

const currentOf = async (key: string) => (await client.kv.history(key)).current;
const instancesOf = async (name: string) => (await client.services.get(name))?.instances ?? [];

describe.runIf(hasBrowser).each(AWKWARD_TEXTS)("with %j, the console's command", (text) => {
  const line = text.replace(/[\r\n]/g, "");

  test("saves, rolls back, and deletes a key", async () => {
    await client.kv.set(text, text);
    await open(url, `#/keys?key=${encodeURIComponent(text)}`, secret);
    await button("Edit").click();
    await page.getByRole("textbox", { name: "Value", exact: true }).press("ControlOrMeta+End");
    await page.keyboard.insertText("+");
    await button("Review").click();
    await page.getByLabel("Message").fill(line);
    await pasteCommand();
    expect(await currentOf(text)).toMatchObject({ value: `${text}+`, message: line });

    await button("Roll back").click();
    await page.getByLabel("Message").fill(line);
    await pasteCommand();
    expect(await currentOf(text)).toMatchObject({ value: text, message: expect.stringContaining(line) });

    await see("Version 3 ·");
    await button("Delete").click();
    await pasteCommand();
    expect(await currentOf(text)).toBeNull();
  });

  test("deletes a folder, releases a lock, and creates a token", async () => {
    await client.kv.set(`${text}/a`, "");
    await open(url, `#/keys?prefix=${encodeURIComponent(`${text}/`)}`, secret);
    await button("Delete folder").click();
    await pasteCommand();
    expect(await currentOf(`${text}/a`)).toBeNull();

    await client.lock(text, { delayMs: 0 });
    await page.goto(`${url}/ui/#/locks`);
    await button("Release").click();
    await pasteCommand();
    expect(await client.holder(text)).toBeNull();

    await page.goto(`${url}/ui/#/access`);
    await button("Create token").click();
    await page.getByLabel("Name").fill("-team");
    await page.getByLabel("Rules").fill(`kv:read ${line}`);
    await pasteCommand();
    expect((await client.tokens.list()).map(({ rules }) => rules)).toContainEqual([`kv:read ${line}`]);
  });

  test("changes, drains, and removes an instance", async () => {
    const instance = { id: `-${text.replace(/[^!-~]/g, "")}`, tags: [text], meta: { note: text }, checks: [] };
    await client.services.replace({ name: "-web", instances: [instance] });
    await open(url, "#/services/-web", secret);
    await button("Change weight").click();
    await page.getByRole("textbox", { name: "Weight" }).fill("5");
    await pasteCommand();
    await button("Drain").click();
    await pasteCommand();
    expect(await instancesOf("-web")).toMatchObject([{ ...instance, weight: 5, state: "draining" }]);
    await button("Remove").click();
    await pasteCommand();
    expect(await instancesOf("-web")).toEqual([]);
  });
});

test.runIf(hasBrowser)("the console's command for a weight does not undo a later change", async () => {
  const instance = { id: "one", checks: [] };
  await client.services.register({ name: "api", instances: [instance] });
  await open(url, "#/services/api", secret);
  await button("Change weight").click();
  await page.getByRole("textbox", { name: "Weight" }).fill("5");
  await client.services.register({ name: "api", instances: [{ ...instance, tags: ["newer"] }] });
  await pasteCommand(8);
  expect(await instancesOf("api")).toMatchObject([{ weight: 100, tags: ["newer"] }]);
});
