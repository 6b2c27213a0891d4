// Chromium uses Next.js through a deploy, on two instances behind an nginx that caches.

import { setTimeout as sleep } from "node:timers/promises";
import { startTestCluster } from "@dister/daemon/testing";
import { until } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { launchBrowser } from "../console/console-stage.mjs";
import { BROWSER, isInstalled } from "../programs.ts";
import { Site } from "./site.ts";

const BUILD =
  'cp -r ../../source/app ../../package.json ../../next.config.mjs . && sed -i "s/THE_RELEASE/$RELEASE/g" app/*.* && npm run build';
const FRONT = `proxy_set_header Host $http_host; proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
  proxy_cache site; add_header X-Cache $upstream_cache_status;`;
/** Each instance builds the release itself, and both must make the same ids of actions. */
const VARIABLES = `NEXT_SERVER_ACTIONS_ENCRYPTION_KEY=${Buffer.alloc(32, 7).toString("base64")}`;

async function startSite() {
  const cluster = await startTestCluster(1);
  onTestFinished(() => cluster.stop());
  const site = new Site(cluster, "next", VARIABLES);
  await site.installNext();
  site.copy("next-route.js", "source/app/[name]/route.js");
  site.copy("next-page.js", "source/app/page.js");
  site.copy("next-actions.js", "source/app/actions.js");
  site.write("source/app/page.css", ".THE_RELEASE { color: green }");
  site.write("source/app/layout.js", "export default ({ children }) => <html><body>{children}</body></html>;");
  site.front = FRONT;
  await site.storeRelease("first");
  const run = [
    "--cwd",
    "releases/$RELEASE",
    "--fetch",
    BUILD,
    "--writable",
    ".next",
    "--check",
    "/up",
    "--",
    "npm",
    "start",
  ];
  return { site, url: await site.serve(run, 2) };
}

test.skipIf(!isInstalled("nginx") || BROWSER === undefined)(
  "no page, asset, or server action of Next.js fails through a deploy, and the cache shares assets but no cookie",
  async () => {
    const { site, url } = await startSite();
    const browser = await launchBrowser();
    onTestFinished(() => browser.close());
    const failures: string[] = [];
    const cookies: string[] = [];
    const assets = { cached: 0, fetched: new Set<string>(), again: [] as string[] };

    /** Opens the page as a new visitor. Each query is a page of its own for the cache. */
    const open = async (query: string) => {
      const page = await browser.newPage();
      page.on("requestfailed", (request) => {
        const { errorText } = request.failure()!;
        // The page itself sometimes aborts an action whose result it has read. `buy` waits for that result.
        if (request.method() !== "POST" || errorText !== "net::ERR_ABORTED")
          failures.push(`${errorText} ${request.url()}`);
      });
      page.on("pageerror", (error) => failures.push(error.message));
      page.on("response", (reply) => {
        if (!reply.ok()) failures.push(`${reply.status()} ${reply.url()}`);
        if (!reply.url().includes("/_next/static/")) return;
        if (reply.headers()["x-cache"] === "HIT") assets.cached++;
        else if (assets.fetched.has(reply.url())) assets.again.push(reply.url());
        assets.fetched.add(reply.url());
      });
      await page.goto(`${url}/?${query}`, { timeout: 0 });
      const awaitText = async (pattern: RegExp): Promise<string> => {
        const text = async () => (await page.locator("h1").textContent())!;
        await until(async () => failures.length > 0 || pattern.test(await text()));
        expect(failures).toEqual([]);
        return await text();
      };
      await awaitText(/ runs/);
      cookies.push(...(await page.context().cookies()).map(({ value }) => value));
      return {
        buy: () =>
          page
            .getByRole("button")
            .click()
            .then(() => awaitText(/ got /)),
        [Symbol.asyncDispose]: () => page.close(),
      };
    };
    const visit = async (query: string): Promise<string> => {
      await using tab = await open(query);
      return await tab.buy();
    };

    await using idleTab = await open("cached");
    const results: string[] = [];
    const deploy = site.dister(["deploy", "next", "second"]);
    while (deploy.process.exitCode === null) {
      results.push(await visit(`page${results.length}`), await visit("cached"));
      // The build runs at a low priority, and needs some of the time.
      await sleep(200);
    }
    expect((await deploy.ended).code, deploy.output).toBe(0);

    expect(await idleTab.buy(), "a tab from before the deploy").toBe("first got first");
    expect([await visit("late"), await visit("late")]).toEqual(["second got second", "second got second"]);
    expect(new Set(results)).toEqual(new Set(["first got first", "second got second"]));
    expect(cookies.length).toBeGreaterThan(2);
    expect(new Set(cookies).size, "each visitor has a cookie of their own").toBe(cookies.length);
    expect([assets.again, assets.cached > results.length]).toEqual([[], true]);
    process.stdout.write(
      `Next.js: ${results.length} visitors, ${cookies.length} cookies, ${assets.cached} cached assets\n`,
    );
  },
);
