import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "@dister/testing/internal";
import type { InstanceView, ServiceChecks } from "@dister/types/internal";
import { expect, onTestFinished, test } from "vitest";
import { api, DaemonCluster, itemsOf } from "./daemons.ts";

/** A server, and a node whose agent has a directory with these files. */
async function start(Role: "client" | "monitor", files: Record<string, unknown>) {
  const cluster = await DaemonCluster.start(1, ["--ChecksDampingMs=0"]);
  onTestFinished(() => cluster.close());
  const directory = join(cluster.directory, "services");
  mkdirSync(directory);
  const write = (name: string, json: unknown): void => writeFileSync(join(directory, name), JSON.stringify(json));
  for (const [name, json] of Object.entries(files)) write(name, json);
  let secret = "";
  const call = (method: string, path: string, body?: unknown) =>
    api(cluster.url(0), method, path, body, secret === "" ? {} : { authorization: `Bearer ${secret}` });
  secret = ((await call("POST", "/api/v1/tokens/bootstrap")).data as { secret: string }).secret;
  const rules = ["agent web1", "checks", "service:write web"];
  const token = ((await call("POST", "/api/v1/tokens", { name: "web1", rules })).data as { secret: string }).secret;
  const slot = await cluster.add({ Role, Name: "web1", Agent: { directory, token, leaseMs: 8_000 } });
  const daemon = () => cluster.slots[slot]!.daemon!;
  const instances = async () => {
    return itemsOf<{ instances: InstanceView[] }>(await call("GET", "/api/v1/services?prefix=web")).flatMap(
      ({ instances }) => instances,
    );
  };
  const states = async () => (await instances()).map(({ id, state }) => `${id} ${state}`).sort();
  const untilStates = (...expected: string[]) =>
    until(
      async () => (await states()).join() === expected.join(),
      () => daemon().output,
    );
  const untilLogged = (pattern: RegExp) =>
    until(
      async () => pattern.test(daemon().output),
      () => daemon().output,
    );
  return { cluster, slot, directory, write, call, daemon, instances, untilStates, untilLogged };
}

const SCRIPT = { args: ["/bin/sh", "-c", "true"], interval: "1s" };

test.each(["client", "monitor"] as const)(
  "the agent of a %s follows its service files with its token, and runs only their scripts",
  async (role) => {
    const { cluster, slot, directory, write, call, daemon, instances, untilStates, untilLogged } = await start(role, {
      "a.json": { service: { name: "web", id: "a", check: SCRIPT } },
      "b.json": { name: "web", instances: [{ id: "b", checks: [] }] },
      "bank.json": { service: { name: "bank" } },
      "old.yaml": "",
    });
    await untilStates("a@web1 passing", "b@web1 passing");
    await untilLogged(/"file":"old.yaml".*"file":"bank.json","reason":"permission denied/s);

    const proof = join(directory, "proof");
    const [{ agent } = {}] = await instances();
    const check = { type: "custom", script: JSON.stringify(["/bin/sh", "-c", `touch ${proof}`]), result: "exit-code" };
    const added = [{ id: "api", agent, start: "passing", checks: [check] }];
    expect((await call("POST", "/api/v1/batch/set-services", [{ name: "web", instances: added }])).status).toBe(200);
    await until(async () =>
      JSON.stringify((await call("GET", "/api/v1/cluster/status")).data).includes("1 check cannot run"),
    );
    await untilStates("a@web1 passing", "api critical", "b@web1 passing");
    expect(existsSync(proof)).toBe(false);

    write("a.json", { service: { name: "web", id: "a", port: "eighty" } });
    write("b.json", { service: { name: "web", id: "c" } });
    daemon().process.kill("SIGHUP");
    await untilLogged(/"file":"a.json","reason":"invalid service.port/);
    await untilStates("a@web1 passing", "api critical", "c@web1 passing");

    await cluster.kill(slot);
    rmSync(join(directory, "a.json"));
    cluster.run(slot);
    await untilStates("api critical", "c@web1 passing");
  },
);

test("the instances of a file with a typing error stay, and a problem names the file", async () => {
  const { write, call, daemon, untilStates } = await start("client", {
    "a.json": { service: { name: "web", id: "a" } },
  });
  await untilStates("a@web1 passing");
  write("a.json", { servcie: { name: "web", id: "a" } });
  write("b.json", { service: { name: "web", id: "b" } });
  daemon().process.kill("SIGHUP");
  const status = async () => JSON.stringify((await call("GET", "/api/v1/cluster/status")).data);
  await expect.poll(status).toMatch(/The service file a\.json is not in effect[^)]*servcie/);
  await untilStates("a@web1 passing", "b@web1 passing");
});

test("an agent registers its service files again after a restore", async () => {
  const cluster = await DaemonCluster.start(1);
  onTestFinished(() => cluster.close());
  const directory = join(cluster.directory, "services");
  const backup = join(cluster.directory, "empty.backup");
  writeFileSync(backup, Buffer.from(await (await fetch(`${cluster.url(0)}/api/v1/cluster/snapshot`)).arrayBuffer()));
  mkdirSync(directory);
  writeFileSync(join(directory, "web.json"), JSON.stringify({ service: { name: "web" } }));
  await cluster.add({ Role: "client", Agent: { directory } });
  const isRegistered = async () => (await api(cluster.url(0), "GET", "/api/v1/services/web")).status === 200;
  await until(isRegistered);
  await cluster.kill(0);
  rmSync(cluster.dataDirectory(0), { recursive: true });
  expect(await cluster.offline(0, "restore", "--from", backup)).toMatchObject({ code: 0 });
  cluster.run(0);
  await until(isRegistered);
});

test("only the script of a service file gets the environment and shows its output, whose changes are no writes", async () => {
  const cluster = await DaemonCluster.start(1, ["--ChecksDampingMs=0"], { QUEUE: "mail", DISTER_LOGLEVEL: "info" });
  onTestFinished(() => cluster.close());
  const directory = join(cluster.directory, "services");
  mkdirSync(directory);
  const args = ["/bin/sh", "-c", 'echo "$QUEUE$DISTER_LOGLEVEL is full, says $$"; [ -z "$QUEUE" ] || exit 2'];
  const checks = [{ type: "custom", script: JSON.stringify(args), result: "exit-code", intervalMs: 200, fall: 1 }];
  writeFileSync(join(directory, "web.json"), JSON.stringify({ name: "web", instances: [{ id: "a", checks }] }));
  await cluster.add({ Role: "client", Agent: { directory }, Checks: { custom: ["/bin/sh"] } });
  const read = (path: string) => api(cluster.url(0), "GET", path);
  const outputOf = async (name: string) =>
    ((await read(`/api/v1/services/${name}/checks`)).data as ServiceChecks | null)?.instances[0]?.checks?.[0]
      ?.observers[0]?.output;

  const first = await until(() => outputOf("web"));
  expect(first).toMatch(/^ended with exit code 2: mail is full, says \d+$/);
  await until(async () => JSON.stringify(await read("/api/v1/services/web")).includes('"state":"critical"'));
  const before = await read("/api/v1/services/web");
  const lastIndex = async () => /"lastIndex":\d+/.exec(JSON.stringify(await read("/api/v1/cluster/status")))![0];
  const indexBefore = await lastIndex();
  await until(async () => (await outputOf("web")) !== first);
  expect(await lastIndex()).toBe(indexBefore);

  const { agent } = (before.data as { instances: InstanceView[] }).instances[0]!;
  await api(cluster.url(0), "POST", "/api/v1/batch/set-services?replace=true", [
    { name: "other", instances: [{ id: "a", agent, checks }] },
  ]);
  expect(await until(() => outputOf("other"))).toBe("ended with exit code 0");
});
