// The five steps that every host goes through. A host is a framework, a runtime, or an HTTP client that runs a shop of the guide.

import { once } from "node:events";
import { type Child, type Ended, until } from "@dister/testing/internal";
import { expect, type TestContext } from "vitest";
import { RECIPES } from "./project.ts";
import { Shop } from "./shop.ts";

export interface Host {
  readonly name: string;
  /** Files that are added to the recipes, or replace them. */
  readonly files?: Readonly<Record<string, string>>;
  readonly build?: readonly string[];
  readonly command: readonly string[];
  /** Default: 1. */
  readonly processCount?: number;
  /** True if this machine lacks something that the host needs. */
  readonly isSkipped?: boolean;
  /** The last step: stops the shop under load. */
  stop(shop: Shop, child: Child): Promise<void>;
}

/** Above 64 KiB, where the frames of a WebSocket change their format, and below the limit of Express for a body. */
const LARGE = "large ü ".repeat(10_000);
/** Added to dister.mjs, so that the library receives and sends a large value inside the host. */
const COPY_LARGE = `
  if (process.env.COPY_TO) dister.kv.get("large").then((value) => dister.kv.set(process.env.COPY_TO, value));`;
/** Requests that are sent at once. With so many, each instance that is in use gets at least one. */
const WAVE_SIZE = 30;
/** One wave is usually enough for an ejection, but each worker of PM2 has to count five failures of its own. */
const FAILING_WAVES_MAX = 4;

export async function runSteps(project: string, host: Host, test: TestContext): Promise<void> {
  if (host.isSkipped) test.skip();
  const shop = await Shop.create(test, project, { ...host.files, "dister.mjs": RECIPES["dister.mjs"] + COPY_LARGE });
  const child = await start(shop, host);
  await call(shop);
  await deadInstance(shop);
  await hangingInstance(shop);
  await host.stop(shop, child);
  expect(await shop.ids(), "the instances after the stop").toEqual([]);
}

/** The last step for a host with one process. `ended` describes the end of a process whose own hooks have run. */
export function sigterm(ended: Partial<Ended>): Host["stop"] {
  return async (shop, child) => {
    using balancer = await shop.node.client.balancer("shop");
    await shop.underLoad(async () => {
      // The drain waits for this work, so the port must stay open until the work has ended.
      await balancer.use(async ({ id }) => {
        await shop.addBackend("shop");
        await until(() => balancer.instances.length === 2);
        child.process.kill("SIGTERM");
        await until(() => balancer.instances.every((instance) => instance.id !== id));
        await expect(shop.call("POST", " late"), "a request during the drain").resolves.toBe("POST late");
      });
      expect(await child.ended).toMatchObject(ended);
    });
  };
}

async function start(shop: Shop, { name, build, command, processCount = 1 }: Host): Promise<Child> {
  if (build !== undefined) await shop.execute(build);
  await shop.node.client.kv.set("large", LARGE);
  await shop.addBackend("orders");
  const child = shop.start(command, { COPY_TO: "copy" });
  await until(
    async () => child.hasEnded || (await shop.ids()).length === processCount,
    () => `an instance for each process of ${name}:\n${child.output}`,
  );
  expect(child.hasEnded, "the host has ended at its start").toBe(false);
  return child;
}

async function call(shop: Shop): Promise<void> {
  expect(await shop.call("GET")).toBe("GET");
  expect(await shop.call("POST", LARGE)).toBe(`POST${LARGE}`);
  expect(await until(() => shop.node.client.kv.get("copy"))).toBe(LARGE);
}

/** Each method gets its own dead instance, because the first wave ejects the instance. */
async function deadInstance(shop: Shop): Promise<void> {
  for (const method of ["POST", "GET"]) {
    // A POST on a connection that was still open could have arrived, so the library would be right not to repeat it.
    const backend = await usedBackend(shop);
    await once(backend.server.close(), "close");
    expect(await failuresOfWave(shop, method), `${method} with a dead instance`).toEqual([]);
    await backend.remove();
  }
}

async function hangingInstance(shop: Shop): Promise<void> {
  const backend = await usedBackend(shop);
  backend.behavior = "hangs";
  expect(await failuresOfWave(shop, "POST")).toContain(500);
  for (let count = 1; (await failuresOfWave(shop, "POST")).length > 0; count++) {
    expect(count, "waves that have failed at the hanging instance").toBeLessThan(FAILING_WAVES_MAX);
  }
  // The ejection can end during the next step.
  backend.behavior = "answers";
}

/** Adds an instance of `orders` that keeps no connection open, and waits until the shop uses it. */
async function usedBackend(shop: Shop) {
  const backend = await shop.addBackend("orders", "closes");
  while (backend.requestCount === 0) expect(await shop.call("GET")).toBe("GET");
  return backend;
}

async function failuresOfWave(shop: Shop, method: string): Promise<unknown[]> {
  const body = method === "POST" ? " order" : null;
  const answers = await Promise.all(Array.from({ length: WAVE_SIZE }, () => shop.call(method, body)));
  return answers.filter((answer) => answer !== method + (body ?? ""));
}
