// A staged cluster and a browser, for the pictures and the tests of the console.
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "@dister/client";
import { startTestCluster } from "@dister/daemon/testing";
import { deploy } from "@dister/deploy";
import { readApplication } from "@dister/deploy/internal/browser";
import { until } from "@dister/testing/internal";
import { chromium } from "playwright-core";
import { sendVisitors } from "../../../../examples/demo/visitors.mjs";
import { BROWSER, EXAMPLES, ROOT, start } from "../programs.ts";

/** Every page with its address, and a text that it has when the shop is loaded. */
export const PAGES = [
  { name: "overview", hash: "#/", text: "checkout has 1 failed instance" },
  { name: "services", hash: "#/services", text: "No instances" },
  { name: "service", hash: "#/services/checkout", text: "status 503" },
  { name: "keys", hash: "#/keys?prefix=shop/&key=shop/checkout", text: "Version 1" },
  { name: "members", hash: "#/members", text: "Elected" },
  { name: "locks", hash: "#/locks", text: "worker-2" },
  { name: "usage", hash: "#/usage", text: "Checks per minute" },
  { name: "access", hash: "#/access", text: "POST /" },
];

export function launchBrowser() {
  const args = [
    "--disable-background-networking",
    "--disable-gpu",
    "--no-proxy-server",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
  ];
  return chromium.launch({ executablePath: BROWSER, args });
}

/** Starts servers, numbered from 0. `start(count)` adds a client node. */
export async function startCluster(count) {
  const cluster = await startTestCluster(count, { Group: "shop" });
  return {
    url: (n) => `${cluster.urls[n]}`,
    start: (n) => (n < cluster.urls.length ? cluster.restart(n) : cluster.add({ Role: "client" })),
    stop: (n) => cluster.kill(n, "SIGTERM"),
    end: cluster.stop,
  };
}

/** Starts three servers with tokens, services in every state, keys with a history, and locks. */
export async function startShop() {
  const cluster = await startCluster(3);
  const { secret } = await connect({ urls: cluster.url(0) }).tokens.bootstrap();
  const client = connect({ urls: cluster.url(0), token: secret, timeoutMs: 60_000 });
  // The path of a request is the status of its response.
  const backend = createServer(({ url }, response) => response.writeHead(Number(url.slice(1))).end());
  await once(backend.listen(0, "127.0.0.1"), "listening");
  await registerServices(client, backend.address().port);
  await client.kv.set({
    "shop/currency": "EUR",
    "shop/banner": "Free shipping until Sunday",
    "shop/flags/new-cart": "on",
    "shop/limits/cart": "50",
    "billing/vat": "19",
  });
  await client.kv.set("shop/logo", Buffer.from("iVBORw0KGgoAAAANSUhEUg==", "base64"));
  for (const timeoutMs of [2_000, 3_000, 30]) {
    await client.kv.set("shop/checkout", JSON.stringify({ provider: "acme-pay", timeoutMs, retries: 3 }));
  }
  await client.roles.set({ name: "monitoring", rules: ["observe", "service:read"] });
  await client.tokens.create({ name: "prometheus", roles: ["monitoring"], ttlMs: 90 * 86_400_000 });
  const locks = [
    await client.lock("shop/scheduler", { value: "worker-2", ttlMs: 120_000 }),
    await client.lock("billing/export", { value: "batch-1", ttlMs: 300_000 }),
  ];
  const releaseLocks = () => Promise.allSettled(locks.splice(0).map((lock) => lock.release()));
  const end = async () => {
    await releaseLocks();
    await cluster.end();
    backend.close();
  };
  return { ...cluster, client, secret, releaseLocks, end };
}

/**
 * Starts the shop of the demo as the service `web`, with a real `dister run` for each name, and sends it visitors.
 * Release v2 is good, and v3 fails every checkout. `deploy` resolves with its status. Nobody checks out while
 * `customers.areBuying` is false.
 */
export async function startWeb({ url, secret }, names) {
  const directory = mkdtempSync(join(tmpdir(), "dister-console-"));
  const client = connect({ urls: url(0), token: secret, name: "ada@ci", timeoutMs: 60_000, onError: () => undefined });
  const settings = {
    cwd: join(EXAMPLES, "demo/releases/$RELEASE"),
    stages: ["100%"],
    processes: { web: { command: [process.execPath, "shop.cjs"], check: "/up" } },
  };
  /** Replaces the release, the strategy, and all variables. */
  const deployRelease = async (name, given = {}) => {
    // A deploy that names the current release would restart it.
    const release = (await readApplication(client, "web")).head?.current.release === name ? undefined : name;
    const { variables = { CURRENCY: "EUR", DB_PASSWORD: "hunter2" }, strategy, ...options } = given;
    const change = { service: "web", release, settings: { ...settings, strategy }, variables, prune: true };
    return statusOf(deploy(client, change, { author: "ada@ci", ...options }));
  };
  await deployRelease("v1");
  const env = { DISTER_URL: url(0), DISTER_TOKEN: secret, XDG_STATE_HOME: directory };
  // The picture script runs without the bundle that is built for the tests.
  const dister = [process.execPath, join(ROOT, "apps/cli/bin/dister.js")];
  // The long TTL keeps an instance registered while a test pauses it.
  const runs = names.map((name) => start([...dister, "run", "web", "--name", name, "--ttl", "5m"], { env }));
  await Promise.all(runs.map((run) => run.prints(/process 1 .* passes/)));
  await until(async () => {
    const web = await client.services.get("web");
    return web?.instances.filter(({ state }) => state === "passing").length === names.length;
  });
  const fetch = client.createFetch({ retries: 0 });
  const ask = async (path) => (await fetch(`http://web${path}`)).text();
  const ending = new AbortController();
  const customers = { areBuying: true };
  const visit = async (path, options) =>
    options.method === "GET" || customers.areBuying ? await fetch(`http://web${path}`, options) : undefined;
  const load = sendVisitors(visit, ending.signal);
  /** Pauses one `dister run`, and returns a function that lets it continue. */
  const pause = (name) => {
    const run = runs[names.indexOf(name)];
    void run.signal("SIGSTOP");
    return () => void run.signal("SIGCONT");
  };
  const end = async () => {
    ending.abort();
    await load;
    await client.close();
    await Promise.all(runs.map((run) => run.signal("SIGTERM")));
    rmSync(directory, { recursive: true });
  };
  return { deploy: deployRelease, customers, pause, price: () => ask("/price"), end };
}

function statusOf(rollout) {
  return rollout.then(
    ({ status }) => status,
    (error) => error.details?.status ?? Promise.reject(error),
  );
}

async function registerServices(client, port) {
  const target = { host: "127.0.0.1", port, timeoutMs: 30_000 };
  const service = (name, version, statuses) => ({
    name,
    instances: statuses.map((status, n) => ({
      id: `${name}-${n + 1}`,
      host: `127.0.1.${n + 1}`,
      port: 8080,
      tags: [n % 2 ? "us" : "eu", version],
      meta: { rack: `r${n + 1}` },
      checks: [
        { id: "ready", type: "http", url: `/${status}`, fall: 1, ...target },
        { id: "port", type: "tcp", ...target },
      ],
    })),
  });
  await client.services.replace([
    service("checkout", "v2.4", [200, 200, 503, 200]),
    service("search", "v1.9", [200, 429, 200]),
    service("storefront", "v7.0", [200, 200, 200]),
    {
      name: "orders-db",
      instances: [
        {
          id: "db-1",
          tags: ["primary"],
          host: target.host,
          port,
          checks: [{ type: "tcp", timeoutMs: target.timeoutMs }],
        },
      ],
    },
    { name: "reports", slowStartMs: 30_000, instances: [] },
  ]);
  await client.services.setMode({ name: "storefront", id: "storefront-3", mode: "draining" });
  await until(async () =>
    (await client.services.list()).every(({ instances }) => instances.every(({ state }) => state !== "unknown")),
  );
}
