import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "@dister/testing/internal";
import type { BalanceExplanation, ServiceChecks, ServiceView } from "@dister/types/internal";
import { expect, onTestFinished, test } from "vitest";
import { DaemonCluster } from "../../../../apps/daemon/test/daemons.ts";
import { installed, type Recipe, startServer } from "../../../../packages/health/test/real/process.ts";
import { LOGIN, mariadb, nginx } from "../../../../packages/health/test/real/recipes.ts";
import { Operator } from "./operator.ts";

const CHECK = { intervalMs: 500, fall: 2, timeoutMs: 500 };
const BOUND_MS = CHECK.intervalMs * CHECK.fall + CHECK.timeoutMs;
/** For a busy machine, where processes wait for a CPU. */
const MARGIN_MS = 3_000;
/** A node publishes at most one change of an instance in this time: `Checks.dampingMs`. */
const DAMPING_MS = 5_000;
/** The part of the password that looks the same in plain text and in JSON. */
const PASSWORD = LOGIN.pass.slice(0, LOGIN.pass.indexOf(" "));

const isMissing = [mariadb, nginx].some((recipe) => installed(recipe) === undefined);

async function start(recipe: Recipe) {
  const server = await startServer(recipe);
  onTestFinished(() => server.end());
  return server;
}

test.skipIf(isMissing)("MariaDB and nginx are registered, killed, drained, and restarted", async () => {
  const cluster = await DaemonCluster.start(3);
  onTestFinished(() => cluster.close());
  const operator = new Operator(cluster);
  const db = await start(mariadb);
  const big = await start(nginx);
  const small = await start(nginx);

  const instancesAt = async (node: number, name: string): Promise<ServiceView["instances"]> =>
    JSON.parse((await operator.get(node, `/api/v1/services/${name}`)).body).instances;
  const becomes = async (name: string, states: string): Promise<void> => {
    for (const node of cluster.running) {
      const statesAt = async () => (await instancesAt(node, name)).map(({ id, state }) => `${id} ${state}`).join(", ");
      await expect.poll(statesAt).toBe(states);
    }
  };
  // The command exits with 1 when no instance is eligible, and explains that too.
  const explain = async (name: string): Promise<BalanceExplanation["candidates"]> =>
    JSON.parse((await operator.type(2, "--json", "balance", name, "--explain")).output).data.candidates;
  const add = (node: number, definition: string) => {
    writeFileSync(join(cluster.directory, "services.json"), definition, { mode: 0o600 });
    return operator.type(node, "service", "add", join(cluster.directory, "services.json"));
  };

  const web = (id: string, { port }: { port: number }, weight: number) => ({
    id,
    weight,
    host: "127.0.0.1",
    port,
    checks: [{ type: "http", url: "/fine", expect: "200-299", contains: "well", ...CHECK }],
  });
  const definitions = [
    {
      name: "shop-db",
      instances: [{ id: "db-1", host: "127.0.0.1", port: db.port, checks: [{ type: "mysql", ...LOGIN, ...CHECK }] }],
    },
    { name: "shop-web", instances: [web("web-1", big, 100), web("web-2", small, 50)] },
  ];
  expect(await add(0, JSON.stringify(definitions))).toMatchObject({ code: 0 });
  await becomes("shop-db", "db-1 passing");
  await becomes("shop-web", "web-1 passing, web-2 passing");
  expect(await explain("shop-web")).toMatchObject([
    { id: "web-1", effectiveWeight: 100 },
    { id: "web-2", effectiveWeight: 50 },
  ]);

  // The end of MariaDB is detected within `fall` intervals and one timeout.
  const sinceMs = async () => Date.parse((await instancesAt(1, "shop-db"))[0]!.since!);
  await until(async () => Date.now() - (await sinceMs()) > DAMPING_MS);
  await db.kill();
  const killedMs = Date.now();
  await becomes("shop-db", "db-1 critical");
  expect((await sinceMs()) - killedMs).toBeLessThanOrEqual(BOUND_MS + MARGIN_MS);
  const refused = await operator.get(2, "/api/v1/services/shop-db/balance");
  expect(refused.status).toBe(503);
  expect(JSON.parse(refused.body).detail).toBe("service 'shop-db' has no eligible instance: 1 critical");
  expect(await explain("shop-db")).toMatchObject([{ id: "db-1", summary: "excluded: critical" }]);
  const checks = () => operator.data<ServiceChecks>(0, "service", "checks", "shop-db");
  await expect
    .poll(async () => (await checks()).instances[0]!.checks[0]!.observers[0]?.output)
    .toBe("connect ECONNREFUSED");

  // The printed definition hides the password. It can be written back, but not for another port.
  const printed = async (node: number) => (await operator.type(node, "service", "get", "shop-db")).output;
  const definition = await printed(0);
  expect(definition).toContain('"******"');
  expect(await add(1, definition)).toMatchObject({ code: 0 });
  expect(await printed(1)).toBe(definition);
  expect(await add(1, definition.replace(`"port": ${db.port}`, `"port": ${big.port}`))).toEqual({
    code: 1,
    output:
      "ERROR: invalid service shop-db, instance db-1, check 1, pass: got ******, expected the actual value: ****** requires a stored value for the same id, address, and user",
  });
  await db.restart();
  await becomes("shop-db", "db-1 passing");

  await big.kill();
  await becomes("shop-web", "web-1 critical, web-2 passing");
  for (let count = 0; count < 20; count++) {
    expect(JSON.parse((await operator.get(2, "/api/v1/services/shop-web/balance")).body).id).toBe("web-2");
  }
  expect((await operator.type(0, "service", "drain", "shop-web", "web-2")).output).toBe(
    "web-2 of shop-web is draining (acknowledged by 3 of 3 nodes and callers)",
  );
  expect((await operator.type(1, "balance", "shop-web")).output).toBe(
    "ERROR: service 'shop-web' has no eligible instance: 1 critical, 1 draining",
  );
  expect(await explain("shop-web")).toMatchObject([
    { id: "web-1", summary: "excluded: critical" },
    { id: "web-2", summary: "excluded: draining" },
  ]);
  await operator.data(0, "service", "drain", "shop-web", "web-2", "--off");
  expect(await operator.data(1, "balance", "shop-web")).toMatchObject({ id: "web-2" });

  // No reply and no log contains the password.
  for (const node of cluster.running) {
    for (const path of ["/service", "/api/v1/services", "/api/v1/prometheus/targets", "/metrics"])
      await operator.get(node, path);
  }
  const ends = await Promise.all(cluster.running.map((node) => cluster.kill(node, "SIGTERM")));
  expect(ends.map(({ code }) => code)).toEqual([0, 0, 0]);
  const logs = ends.map(({ stdout, stderr }) => stdout + stderr).join("");
  expect(logs).toContain("shop-db");
  expect(logs + operator.transcript).not.toContain(PASSWORD);
});
