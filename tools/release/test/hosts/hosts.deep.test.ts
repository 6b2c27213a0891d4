// Runs the recipes of docs/guides/applications.md with the packed client. Those for Next.js are in next.deep.test.ts.

import { createRequire } from "node:module";
import { join } from "node:path";
import { promisify } from "node:util";
import { type Child, until } from "@dister/testing/internal";
import { transformSync } from "esbuild";
import { afterAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { startTestNode } from "../../../../apps/daemon/src/testing/index.ts";
import { installed, startServer } from "../../../../packages/health/test/real/process.ts";
import { LOGIN, postgres } from "../../../../packages/health/test/real/recipes.ts";
import { installProject, RECIPES, writeRecipes } from "./project.ts";
import type { Shop } from "./shop.ts";
import { type Host, runSteps, sigterm } from "./steps.ts";

const BUN = `@oven/bun-${process.platform}-${process.arch === "arm64" ? "aarch64" : process.arch}`;
const project = await installProject([
  ...["@nestjs/core@12.6.3", "@nestjs/common@12.6.3", "@nestjs/platform-express@12.6.3"],
  ...["pm2@7.0.4", `${BUN}@1.5.0`, "axios@1.23.0", "got@16.3.2"],
  ...["@grpc/grpc-js@1.14.7", "@grpc/proto-loader@0.8.1", "pg@8.23.1"],
]);

const databases = installed(postgres) ? await Promise.all([startServer(postgres), startServer(postgres)]) : [];
afterAll(() => Promise.all(databases.map((database) => database.end())));
vi.stubEnv("PGHOST", "127.0.0.1").stubEnv("PGPORT", databases[0]?.port.toString());
vi.stubEnv("PGUSER", LOGIN.user).stubEnv("PGPASSWORD", LOGIN.pass).stubEnv("PGDATABASE", LOGIN.database);

const CLOSED = { code: 0, stdout: expect.stringContaining("shop has closed") };
const DECORATORS = { loader: "ts", tsconfigRaw: { compilerOptions: { experimentalDecorators: true } } } as const;

const HOSTS: readonly Host[] = [
  {
    name: "PM2 in cluster mode",
    command: ["pm2", "start", "ecosystem.config.cjs", "--no-daemon"],
    processCount: 2,
    stop: stopWorkers,
  },
  {
    name: "NestJS",
    files: { "main.mjs": transformSync(RECIPES["main.ts"]!, DECORATORS).code },
    command: [process.execPath, "main.mjs"],
    isSkipped: databases.length === 0,
    // After its hooks, NestJS sends the signal to its own process again.
    stop: sigterm({ ...CLOSED, code: null, signal: "SIGTERM" }),
  },
  { name: "Bun", command: [join(project, "node_modules", BUN, "bin/bun"), "bun.mjs"], stop: sigterm(CLOSED) },
  httpClient("axios with fetch", "orders-axios-fetch.mjs"),
  httpClient("axios with an agent", "orders-axios.mjs"),
  httpClient("got", "orders-got.mjs"),
  httpClient("node:http", "orders-http.mjs"),
];

function httpClient(name: string, recipe: string): Host {
  const files = { "call-orders.mjs": RECIPES[recipe]! };
  return { name, files, command: [process.execPath, "server.mjs"], stop: sigterm(CLOSED) };
}

/** Until the last worker stops, the service has no instances but the workers. PM2 itself stops a worker with SIGINT. */
async function stopWorkers(shop: Shop, pm2: Child): Promise<void> {
  const change = (args: readonly string[], expected: { kept: number; added: number }) =>
    shop.underLoad(async () => {
      const before = await shop.ids();
      await shop.execute(["pm2", ...args]);
      const counts = async () => {
        const now = await shop.ids();
        const kept = now.filter((id) => before.includes(id)).length;
        return kept === expected.kept && now.length === kept + expected.added;
      };
      await until(counts, `the instances after pm2 ${args.join(" ")}`);
    });
  await change(["reload", "shop"], { kept: 0, added: 2 });
  await change(["sendSignal", "SIGTERM", "1"], { kept: 1, added: 1 });
  await change(["stop", "0"], { kept: 1, added: 0 });
  await shop.addBackend("shop");
  await change(["stop", "shop"], { kept: 0, added: 0 });
  await pm2.prints(/(shop has closed.*?){5}/s);
  expect(pm2.output).not.toContain("SIGKILL");
}

vi.setConfig({ maxConcurrency: 3 });
it.concurrent.for(HOSTS)(
  "$name starts, calls, avoids a dead and a hanging instance, and stops under load",
  (host, test) => runSteps(project, host, test),
);

/** Two servers, and a recipe that calls them. Calls to the first server do not end before `release`. */
interface Followed {
  readonly ports: readonly number[];
  /** Returns the port of the server that has answered. */
  call(): Promise<number>;
  hasBlockedCall(): boolean | Promise<boolean>;
  release(): unknown;
}

describe("a connection that follows a service", async () => {
  /** More than the ten connections of a pool, so that some calls wait in its queue. */
  const CALL_COUNT = 15;
  const directory = writeRecipes(project);
  const library = createRequire(join(project, "package.json"));
  const node = await startTestNode();
  vi.stubEnv("DISTER_URL", node.url);
  const { dister } = await import(join(directory, "dister.mjs"));
  afterAll(async () => {
    await dister.close();
    await node.stop();
  });

  async function expectMove(name: string, followed: Followed): Promise<void> {
    const { services } = node.client;
    const [first, second] = followed.ports;
    const calls = () => Promise.all(Array.from({ length: CALL_COUNT }, () => followed.call()));
    // The recipe uses the same client, so its balancer changes at the same moment.
    using balancer = await dister.balancer(name);
    const usesOnly = (id: string) => until(() => balancer.instances.length === 1 && balancer.instances[0].id === id);
    const add = (id: string, port: number) =>
      node.client.register(name, { port }, { id, host: "127.0.0.1", tags: ["primary"] });
    await add("first", first!);
    await usesOnly("first");
    const running = calls();
    await until(() => followed.hasBlockedCall());

    await add("second", second!);
    const drain = (waitMs: number) =>
      services.setMode({ name, id: "first", mode: "draining" }, { waitMs, minWaitMs: 0 });
    expect((await drain(1_000)).propagation?.pending, "the callers that the drain waits for").toHaveLength(1);
    await usesOnly("second");
    expect(new Set(await calls())).toEqual(new Set([second]));

    await followed.release();
    expect(new Set(await running)).toEqual(new Set([first]));
    expect((await drain(60_000)).propagation?.pending).toEqual([]);
    expect(new Set(await calls())).toEqual(new Set([second]));
  }

  it("moves gRPC calls to another instance, and makes the drain wait for running calls", async () => {
    const { Server, ServerCredentials } = library("@grpc/grpc-js");
    const { Stock, find } = await import(join(directory, "stock.mjs"));
    const blocked: (() => void)[] = [];
    const serve = async (schedule: (answer: () => void) => unknown): Promise<number> => {
      const server = new Server();
      onTestFinished(() => server.forceShutdown());
      server.addService(Stock.service, {
        find: (_: unknown, reply: (error: null, place: object) => void) => schedule(() => reply(null, { shelf: port })),
      });
      const port: number = await promisify(server.bindAsync).call(
        server,
        "127.0.0.1:0",
        ServerCredentials.createInsecure(),
      );
      return port;
    };
    await expectMove("stock", {
      ports: [await serve((answer) => blocked.push(answer)), await serve((answer) => answer())],
      call: async () => (await find("tea")).shelf,
      hasBlockedCall: () => blocked.length === CALL_COUNT,
      release: () => blocked.map((answer) => answer()),
    });
  });

  it.skipIf(databases.length === 0)(
    "moves a pool of pg, and closes the old pool after its queued queries",
    async () => {
      const { query, withPool } = await import(join(directory, "database.mjs"));
      const blocker = new (library("pg").Client)();
      await blocker.connect();
      onTestFinished(() => blocker.end());
      await blocker.query("select pg_advisory_lock(1)");
      const pools = new Set<{ ended: boolean; end(): Promise<void> }>();
      await expectMove("db", {
        ports: databases.map(({ port }) => port),
        call: async () => {
          await withPool(async (pool: never) => pools.add(pool));
          return (await query("select inet_server_port() as port, pg_advisory_xact_lock_shared(1)")).rows[0].port;
        },
        hasBlockedCall: async () => (await blocker.query("select from pg_locks where not granted")).rowCount > 0,
        release: () => blocker.query("select pg_advisory_unlock(1)"),
      });
      expect([...pools].map(({ ended }) => ended)).toEqual([true, false]);
      await [...pools][1]!.end();
    },
  );
});
