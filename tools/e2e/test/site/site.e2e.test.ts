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

describe.skipIf(!isBuilt)("the search index of the site", () => {
  const QUESTIONS = "/docs/guides/questions.html";
  let firstThreeResults: (question: string) => string[];

  beforeAll(async () => {
    // The site has dependencies of its own, so its code can be imported only after a build.
    const { loadLocalSearchIndex } = await import(join(ROOT, "tools/site/src/search.ts"));
    const [chunk] = globSync("assets/chunks/*localSearchIndex*.js", { cwd: SITE });
    const index = loadLocalSearchIndex((await import(join(SITE, chunk!))).default);
    firstThreeResults = (question) =>
      index
        .search(question)
        .slice(0, 3)
        .map(({ id }: { id: string }) => id);
  });

  function headingsOf(path: string, level: number): { text: string; link: string }[] {
    const headings = read(path).matchAll(new RegExp(`<h${level} id="([^"]+)"[^>]*>([^<]+)`, "g"));
    return Array.from(headings, ([, id, text]) => ({ text: text!.trim(), link: `${path}#${id}` }));
  }

  test("each method is on the page of its class, and is found by the name with which a program calls it", () => {
    const pages = globSync("api/**/[A-Z]*.html", { cwd: SITE });
    const methods = pages.flatMap((path) => headingsOf(`/${path}`, 3)).filter(({ text }) => /^[\w.]+\(\)/.test(text));
    expect(methods).toContainEqual({ text: "kv.set()", link: "/api/@dister/client/KvClient.html#kvset" });
    expect(methods.filter(({ text, link }) => !firstThreeResults(text.split("(")[0]!).includes(link))).toEqual([]);
    expect(read("api/@dister/client.html")).not.toContain(' id="methods');
  });

  test("each common question finds its answer first", () => {
    const questions = headingsOf(QUESTIONS, 2);
    expect(questions.length).toBeGreaterThan(0);
    expect(questions.filter(({ text, link }) => firstThreeResults(text)[0] !== link)).toEqual([]);
  });

  // These are titles of public issues about Consul and etcd. A link is given by its start.
  test.each([
    ["API to LIST ALL Keys", `${QUESTIONS}#how-do-i-list`],
    ["Is there a way to return all keys", `${QUESTIONS}#how-do-i-list`],
    ["etcdctl recursive delete with wildcards", `${QUESTIONS}#how-do-i-delete`],
    ["Can't get access to UI on external IP", `${QUESTIONS}#how-do-i-access`],
    ["Can web ui be accessable from other nodes?", `${QUESTIONS}#how-do-i-access`],
    ["Unable to deregister a service", `${QUESTIONS}#why-does-a-service`],
    ["How to remove the failed node?", `${QUESTIONS}#how-do-i-remove`],
    ["Lost the anonymous acl token", `${QUESTIONS}#how-do-i-reset`],
    ["How do I enable acl functionality", "/docs/guides/securing.html#a-cluster-without-tokens"],
    ["Consul should handle nodes changing IP addresses", `${QUESTIONS}#can-a-node-change`],
    ["mvcc: database space exceeded", `${QUESTIONS}#how-many-keys`],
    ["How many keys can ETCD store at most", `${QUESTIONS}#how-many-keys`],
    ["Why is etcd db continuous growing?", `${QUESTIONS}#where-is-the-data`],
    ["Documentation for data size limit", "/docs/guides/keys.html#size-limits"],
    ['Document configuration reloaded with "consul reload"', `${QUESTIONS}#can-i-reload`],
  ])("%s finds %s", (title, link) => {
    expect(firstThreeResults(title)).toContainEqual(expect.stringContaining(link));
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
    ["multiple data centers", "/docs/guides/comparison.html#multi-datacenter-federation"],
    [
      "What should I do if I would like to have something such as the usual sticky sessions?",
      "/docs/guides/services.html#sticky-sessions",
    ],
    ["firewal", "/docs/guides/three-machines.html#firewall-ports"],
    ["getJson", "/api/@dister/client/KvClient.html#kvgetjson"],
    ["connect", "/api/@dister/client.html#connect"],
    ["withLock", "/api/@dister/client/Client.html#clientwithlock"],
    ["kv.set", "/api/@dister/client/KvClient.html#kvset"],
    ["dister.register()", "/api/@dister/client/Client.html#clientregister"],
  ])("%s finds %s, without an error or a request to another host", async (question, link) => {
    expect(await firstThreeResults(question)).toContain(link);
    expect(problems).toEqual([]);
  });
});
