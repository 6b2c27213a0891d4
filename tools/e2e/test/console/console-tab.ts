// The browser of the tests of the console, and the tab of the running test.

import { sampleOf } from "@dister/testing/internal";
import axe from "axe-core";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, expect, onTestFinished } from "vitest";
import { BROWSER } from "../programs.ts";
import { launchBrowser } from "./console-stage.mjs";

/** Shorter than the limit of a test, so that a failure names what the page does not show. */
export const WAIT = { timeout: 240_000 };
export const hasBrowser = BROWSER !== undefined;
let browser: Browser;
export let page: Page;

beforeAll(async () => {
  if (hasBrowser) browser = await launchBrowser();
});
afterAll(() => browser?.close());

/** Opens a tab. Its test fails on an exception, a violation of the content security policy, or a request to another host. */
export async function open(url: string, hash: string, token?: string): Promise<void> {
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

export async function signIn(token: string): Promise<void> {
  await page.getByLabel("Token", { exact: true }).fill(token);
  await page.keyboard.press("Enter");
}

export const see = (text: string | RegExp) => page.getByText(text).filter({ visible: true }).first().waitFor();
export const gone = (text: string) => page.getByText(text, { exact: true }).waitFor({ state: "detached" });
export const follow = (name: string) => page.getByRole("link", { name }).first().press("Enter");
export const button = (name: string) => page.getByRole("button", { name, exact: true }).first();
export const confirm = () => page.locator("dialog [type=submit]").press("Enter");

/** Runs an action with the keyboard, and returns its command line. */
export async function act(name: string, trigger = button(name)): Promise<string | null> {
  await trigger.press("Enter");
  const command = await page.locator("dialog .copyable pre").textContent();
  await confirm();
  await page.locator("dialog").waitFor({ state: "detached" });
  return command;
}

let auditCount = 0;

export async function expectAccessible(): Promise<void> {
  if (await page.evaluate("!window.axe")) await page.evaluate(axe.source);
  for (const colorScheme of sampleOf(["light", "dark"] as const, 1, ++auditCount)) {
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
