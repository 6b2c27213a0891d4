// Tests the site that `npm run docs:build` has built. Without a build, the tests are skipped.

import { existsSync, globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { beforeAll, describe, expect, test } from "vitest";
import { launchBrowser } from "../console/console-stage.mjs";
import { BROWSER, ROOT, start } from "../programs.ts";

const SITE = join(ROOT, "tools/site/dist/site");
const isBuilt = existsSync(SITE);
const read = (path: string): string => readFileSync(join(SITE, path), "utf8");

describe.skipIf(!isBuilt)("the files of the site", () => {
  test("every link leads to a file, and to an anchor in that file", () => {
    const pages = new Map(globSync("**/*.html", { cwd: SITE }).map((path) => [`/${path}`, read(path)]));
    const isDead = ({ protocol, pathname, hash }: URL): boolean => {
      if (protocol !== "file:") return false;
      const path = pathname.replace(/\/$/, "/index.html");
      if (hash === "") return !existsSync(join(SITE, path));
      return !pages.get(path)?.includes(` id="${decodeURIComponent(hash.slice(1))}"`);
    };
    const dead = [...pages].flatMap(([path, html]) => {
      const links = new Set(Array.from(html.matchAll(/ href="([^"]+)"/g), ([, href]) => href!));
      return [...links].filter((href) => isDead(new URL(href, `file://${path}`))).map((href) => `${path}: ${href}`);
    });
    expect(pages.has("/docs/guides/tutorial.html")).toBe(true);
    expect(dead).toEqual([]);
  });
});

describe.skipIf(!isBuilt || BROWSER === undefined)("the search of the site", () => {
  let page: Page;
  const problems: string[] = [];

  beforeAll(async () => {
    const server = start([process.execPath, join(ROOT, "tools/site/src/serve.ts")], { env: { PORT: "0" } });
    const [url] = await server.prints(/http:\/\/127\.0\.0\.1:\d+\//);
    const browser = await launchBrowser();
    page = await browser.newPage();
    page.setDefaultTimeout(0);
    page.on("pageerror", (error) => problems.push(error.message));
    page.on("request", (request) => {
      if (!request.url().startsWith(url)) problems.push(`a request to ${request.url()}`);
    });
    await page.goto(url);
    // The button works only after Vue has mounted the page.
    await page.waitForFunction("document.querySelector('#app').__vue_app__ !== undefined");
    await page.getByRole("button", { name: "Search" }).click();
    return async () => {
      await browser.close();
      await server.signal("SIGTERM");
    };
  });

  async function firstThreeResults(question: string): Promise<(string | null)[]> {
    const finishedResult = page.locator('.results[aria-busy="false"] > li').first();
    await page.getByRole("searchbox").clear();
    await finishedResult.waitFor({ state: "detached" });
    await page.keyboard.insertText(question);
    await finishedResult.waitFor();
    const results = await page.locator("a.result").all();
    return Promise.all(results.slice(0, 3).map((result) => result.getAttribute("href")));
  }

  test.each([
    ["split brain", "/docs/guides/availability.html#network-partitions-and-split-brain"],
    ["quota", "/docs/guides/securing.html#quotas-and-rate-limits"],
    ["mTLS", "/docs/guides/securing.html#mutual-tls-mtls-between-nodes"],
    ["rotating certificates", "/docs/guides/securing.html#certificate-rotation"],
    ["multiple data centers", "/docs/guides/non-goals.html#multi-datacenter-federation"],
    [
      "What should I do if I would like to have something such as the usual sticky sessions?",
      "/docs/guides/services.html#sticky-sessions",
    ],
    ["firewal", "/docs/guides/three-machines.html#firewall-ports"],
    ["getJson", "/api/@dister/client.html#getjson"],
  ])("%s finds %s, without an error or a request to another host", async (question, link) => {
    expect(await firstThreeResults(question)).toContain(link);
    expect(problems).toEqual([]);
  });
});
