import { createHash } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, get } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "@dister/client";
import { deploy } from "@dister/deploy";
import { instanceReportKey } from "@dister/model/deploys";
import type { WebSocket } from "playwright-core";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { DISTER, start } from "../programs.ts";
import { IDLE_REPORT } from "../reports.ts";
import { PAGES, startCluster, startShop } from "./console-stage.mjs";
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

describe.runIf(hasBrowser)("the console of a cluster with tokens", () => {
  let shop: Awaited<ReturnType<typeof startShop>>;
  beforeAll(async () => {
    shop = await startShop();
    return shop.end;
  });
  const openAsAdmin = (hash: string, node = 0) => open(shop.url(node), hash, shop.secret);

  test("gives no token to whoever takes the port of dister console, and asks for none", async () => {
    const bin = mkdtempSync(join(tmpdir(), "dister-ssh-"));
    onTestFinished(() => rmSync(bin, { recursive: true }));
    writeFileSync(join(bin, "ssh"), `#!/bin/sh\nexec ${DISTER.join(" ")} relay`, { mode: 0o755 });
    const env = { PATH: bin, DISTER_URL: shop.url(0), DISTER_TOKEN: shop.secret, DISTER_INSECURE: "true" };
    const command = start([...DISTER, "console", "--no-open", "--ssh", "host.invalid"], { env });
    const [, origin = "", key] = await command.prints(/(http:\S+)\/ui\/#token=(\S+)\n/);
    await open(origin, `#token=${key}`);
    for (const { hash, text } of PAGES) {
      await page.goto(`${origin}/ui/${hash}`);
      await see(text);
    }
    await command.signal("SIGKILL");

    const stolen = new Set<string | undefined>();
    const thief = createServer(({ url, headers }, response) => {
      if (headers.upgrade !== undefined) return void response.writeHead(404).end();
      if (headers.authorization !== undefined) stolen.add(headers.authorization);
      // The node's own refusal would make any other tab ask for a token.
      get(shop.url(0) + url, { headers: { authorization: `Bearer ${key}` } }, (reply) => {
        reply.pipe(response.writeHead(reply.statusCode!, reply.headers));
      }).on("error", () => response.destroy());
    }).listen(Number(new URL(origin).port), "127.0.0.1");
    onTestFinished(() => thief.close().closeAllConnections());
    await see("This session has ended");
    expect([...stolen]).toEqual([`Bearer ${key}`]);
  });

  test("has no finding of axe-core on any page, fits all screens, and uses one WebSocket", async () => {
    await open(shop.url(0), "");
    await see("Sign in to dister");
    await expectAccessible();
    await signIn(shop.secret);
    await button("Sign out").waitFor();
    const sockets: WebSocket[] = [];
    const fetched: string[] = [];
    page.on("websocket", (socket) => sockets.push(socket));
    page.on("request", (request) => request.resourceType() === "fetch" && fetched.push(request.url()));
    await page.reload();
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
    expect(fetched).toEqual([]);
    // On a busy machine, the client replaces a socket that is silent for seconds.
    await expect.poll(() => sockets.filter((socket) => !socket.isClosed()).length).toBe(1);
    expect(sockets.length).toBeLessThan(PAGES.length / 2);
  });

  test("leads from the overview to the output of a failing check in one click", async () => {
    await openAsAdmin("");
    await page.getByText("checkout has 1 failed instance").click();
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

  test("shows reports of processes as they change, and leads from a problem to its remedy", async () => {
    const { services, kv } = shop.client;
    await using first = await shop.client.lease({ ttlMs: 3_600_000 });
    await using second = await shop.client.lease({ ttlMs: 3_600_000 });
    const checks = [{ id: "processes", type: "ttl", ttlMs: 3_600_000 }] as const;
    const instances = [{ lease: first.id }, { lease: second.id }, {}].map((more, at) => ({
      id: `vm${at + 1}`,
      host: "127.0.0.1",
      port: 3000,
      local: `10.0.0.${at + 1}`,
      checks,
      ...more,
    }));
    await services.replace({ name: "blog", instances: instances.map((one) => ({ ...one, installed: true })) });
    onTestFinished(async () => void (await services.remove("blog")));
    for (const id of ["vm1", "vm2"]) await services.report({ name: "blog", id });
    const report = (lease: number, processes: object[], problems: object[] = []) =>
      kv.setJson(instanceReportKey("blog", lease), { ...IDLE_REPORT, processes, problems }, { lease });
    const startedAt = new Date(Date.now() - 5_400_000).toISOString();
    const serving = { number: 1, state: "serving", pid: 4_194_301, version: "#7", startedAt, restarts: 0 };
    const lastEnd = { reason: "exited with code 1\u202E", at: new Date().toISOString() };
    await report(first.id, [{ ...serving, version: { toString: 0 } }]);
    await report(
      second.id,
      [serving, { number: 2, state: "waiting", restarts: 12, lastEnd }],
      [{ type: "crashLoop", text: "keeps crashing" }],
    );

    await openAsAdmin("");
    await see("blog on vm2 keeps crashing");
    await page.getByText("blog is absent on vm3").click();
    await see("2 of 3 instances in use");
    await see("exited with code 1‹U+202E›");
    await report(first.id, [serving, { ...serving, number: 2, state: "failing", output: "status 500" }]);
    await see("status 500");
    await expectAccessible();
    await page.setViewportSize({ width: 360, height: 720 });
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(360);
    expect(await act("Remove")).toBe("dister service rm blog --instance vm3");
    await see("2 of 2 instances in use");
  });

  test("registers, filters, and removes services", async () => {
    await openAsAdmin("#/services");
    await button("Register").click();
    await button("Edit as JSON").click();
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

  test.each([
    [["service:read nothing"], "Problems of servers and machines are not shown"],
    [["service:read nothing", "observe"], "Problems of the services that you cannot read may be missing"],
  ] as const)("does not tell a token with %j that all is well", async (rules, text) => {
    const { id, secret } = await shop.client.tokens.create({ name: "narrow", rules });
    onTestFinished(async () => void (await shop.client.tokens.revoke([id])));
    await open(shop.url(0), "#/", secret);
    await see(text);
    await gone("No problems");
  });

  test("shows a token with exact names its key, its lock, and its service", async () => {
    const rules = ["kv:read shop/currency", "kv:read shop/scheduler", "service:read storefront"] as const;
    await open(shop.url(0), "#/services", (await shop.client.tokens.create({ name: "exact", rules })).secret);
    await see("1 service");
    await follow("Keys");
    await follow("shop/currency");
    await follow("Locks");
    await see("shop/scheduler");
  });

  test("shows a limited token its prefixes without a refused call, until it is revoked", async () => {
    const { id, secret } = await shop.client.tokens.create({
      name: "team",
      rules: ["kv:read shop/", "service:read s*"],
    });
    await open(shop.url(0), "#/services", secret);
    await see("2 services");
    await follow("storefront");
    expect(await button("Resume").isDisabled()).toBe(true);
    expect(await button("Change weight").isDisabled()).toBe(true);
    await button("Resume").press("Enter");
    await see("Needs the right service:write for storefront");
    await shop.client.services.setMode({ name: "storefront", id: "storefront-3", mode: "active" });
    await see("3 of 3 instances in use");
    await follow("Keys");
    await follow("shop/");
    await see("currency");
    expect(await button("Delete folder").isDisabled()).toBe(true);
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
    await see("was revoked");
  });

  test("creates and revokes a token at a client node", async () => {
    await shop.start(3);
    await openAsAdmin("", 3);
    await see("checkout has 1 failed instance");
    await see("checkout-3: critical");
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

  test("lists the machines with their services, and drains and resumes one", async () => {
    await openAsAdmin("#/members");
    const row = page.getByRole("region", { name: "Machines" }).getByRole("row", { name: /node1/ });
    expect(await act("Drain", row.getByRole("button", { name: "Drain" }))).toContain("node drain node1");
    await row.getByText("draining").waitFor();
    await act("Resume", row.getByRole("button", { name: "Resume" }));
    await row.getByText("alive").waitFor();
  });

  test("saves a complete backup, and transfers leadership", async () => {
    await openAsAdmin("#/members");
    const [download] = await Promise.all([page.waitForEvent("download"), act("Save backup")]);
    const file = readFileSync(await download.path());
    expect(createHash("sha256").update(file.subarray(0, -32)).digest()).toEqual(file.subarray(-32));
    await act("Make leader");
    await see("Ended after");
  });

  test("follows a change of the leader without its slower timers, also at a client node", async () => {
    await shop.start(3);
    onTestFinished(() => shop.stop(3));
    for (const node of [0, 3]) {
      await openAsAdmin("", node);
      // The token survives the reload only once the node has accepted it.
      await button("Sign out").waitFor();
      await page.addInitScript(
        "const every = setInterval; setInterval = (run, ms) => (ms < 2000 ? every(run, ms) : 0)",
      );
      await page.reload();
      await see(/leader node\d/);
      const { leader } = await shop.client.health();
      const next = (await shop.client.status()).members.find(({ id }) => id !== leader)!;
      await shop.client.transferLeadership(next.id);
      await see(`leader ${next.name}`);
      await page.close();
    }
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
    await follow("node3: The member does not answer");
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

test.runIf(hasBrowser)("the console shows the same processes of a real dister run as dister ps", async () => {
  const cluster = await startCluster(1);
  const directory = mkdtempSync(join(tmpdir(), "dister-console-"));
  const env = { DISTER_URL: cluster.url(0), XDG_STATE_HOME: directory };
  const server =
    'require("node:http").createServer((_, reply) => reply.end()).listen(process.env.PORT, process.env.HOST)';
  await using client = connect({ urls: cluster.url(0), timeoutMs: WAIT.timeout });
  await deploy(client, { service: "wiki", variables: { TITLE: "Wiki" } });
  const run = start([...DISTER, "run", "wiki", "--count", "2", "--", process.execPath, "-e", server], { env });
  onTestFinished(async () => {
    await run.signal("SIGTERM");
    await cluster.end();
    rmSync(directory, { recursive: true });
  });
  const pidOf = async (number: number) => (await run.prints(new RegExp(`process ${number} .pid (\\d+). passes`)))[1]!;
  const killed = await pidOf(1);
  const sibling = await pidOf(2);
  await open(cluster.url(0), "#/services/wiki");
  const rows = page.getByLabel("Processes").getByRole("row");
  const rowOf = (pid: string) => rows.filter({ hasText: pid }).filter({ hasText: /#1.*serving/ });
  for (const pid of [killed, sibling]) await rowOf(pid).waitFor();

  process.kill(Number(killed), "SIGKILL");
  const [, next] = await run.prints(new RegExp(`process 1 .pid (?!${killed}\\b)(\\d+). passes`));
  await rowOf(next!).filter({ hasText: "was ended by SIGKILL" }).waitFor();
  await rowOf(sibling).waitFor();
  await rows.filter({ hasText: killed }).waitFor({ state: "detached" });
  const { stdout } = await start([...DISTER, "ps", "wiki"], { env }).ended;
  expect(stdout).toMatch(new RegExp(` ${next} .*serving.*was ended by SIGKILL.*\\n.* ${sibling} .*serving`));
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
    await client.services.replace({ name: "big", instances: numbers.map((n) => ({ id: `i-${n}`, checks: [] })) });
    await open(cluster.url(0), "#/services/big");
    await see("i-0000");
    await scrollTo("i-9999");
    await page.keyboard.press("/");
    await page.keyboard.type("i-5678");
    await page.getByRole("heading", { name: "i-5678" }).waitFor();
    await client.services.remove("big");
  });

  test("shows a service that is down first, and the whole reason, without a timer", async () => {
    const instance = (id: string) => ({ id, host: "127.0.0.1", port: 81, weight: 7, tags: ["eu"] });
    const checks = [{ id: "alive", type: "ttl", ttlMs: 3_600_000 }] as const;
    const names = [...numbers.slice(0, 20).map((n) => `a${n}`), "zulu"];
    const report = (name: string, status: "passing" | "critical", output = "") =>
      client.services.report({ name, id: "one", check: "alive", status, output });
    for (const name of names) {
      const spare = name === "zulu" ? [] : [{ ...instance("two"), checks: [] }];
      // Failures on one machine would be one problem. Nothing connects to an instance with a `ttl` check that has not run out.
      const host = name === "zulu" ? "127.0.0.1" : `${name}.invalid`;
      await client.services.replace({
        name,
        lastResort: false,
        instances: [{ ...instance("one"), host, checks }, ...spare],
      });
      await report(name, "critical");
    }
    await open(cluster.url(0), "#/");
    await see("9 more problems");
    expect(await page.locator(".problems li").first().textContent()).toContain("zulu is down");
    // From here on, only timers of less than two seconds run.
    await page.addInitScript("const every = setInterval; setInterval = (run, ms) => (ms < 2000 ? every(run, ms) : 0)");
    await page.reload();
    await follow("zulu is down");
    await see("Down: no instance is available to callers");
    await report("zulu", "passing");
    await see("1 of 1 instance in use");
    await report("zulu", "critical", `${"the database refuses connections ".repeat(5)}END`);
    const row = page.getByLabel("Instances").getByRole("row", { name: /one critical 127.0.0.1:81 7 eu .*END/ });
    const cell = row.getByRole("cell").last();
    expect(
      await cell.evaluate((one) => [one.scrollWidth - one.clientWidth, one.scrollHeight - one.clientHeight]),
    ).toEqual([0, 0]);
    for (const name of names) await client.services.remove(name);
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
    await page.getByRole("searchbox").fill("K9999");
    await see("k99999");
    await page.getByRole("searchbox").fill("k");
    await see("The results are incomplete: the search stopped at many/k00199");
    expect(bytes).toBeLessThan(1_000_000);
    await page.getByRole("searchbox").fill("");
    await button("Delete folder").click();
    await see("The folder has more than 10,000 keys. Delete it with dister kv rm --prefix many/.");
  });

  test("shows the cached services of a client node without a server", async () => {
    await client.services.replace({ name: "cached", instances: [{ id: "one", checks: [] }] });
    await cluster.start(1);
    await open(cluster.url(1), "#/services");
    await see("cached");
    await cluster.stop(0);
    await see("This node is not ready");
    await page.reload();
    await see("1 passing");
  });
});
