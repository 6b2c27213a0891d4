// Lets a real Patroni fail over in network namespaces, while a caller finds the primary by DNS. Exits with 0 if the old primary never
// returns. The service keeps its last resort, because a registration through the Consul API cannot turn that off.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { type Child, eventually, until } from "@dister/testing/internal";
import { CANNOT_RUN, dnsAddresses, fetchJson, LAN_PORTS, type LanMachine, runOnLan } from "../src/lan.ts";

const POSTGRES = "/usr/lib/postgresql/15/bin";
/** PostgreSQL refuses root. */
const AS_NOBODY = ["unshare", "--map-user=65534", "--map-group=65534"];
/** As in a container, Patroni is the first process, and so collects its ended PostgreSQL. Shared memory ends with Patroni. */
const CONTAINED = ["--ipc", "--pid", "--mount-proc", "--kill-child"];
const POLL_MS = 50;

function startPatroni(machine: LanMachine): Child {
  const { name, address } = machine;
  machine.write("patroni.yml", {
    scope: "orders",
    name,
    consul: { host: `127.0.0.1:${LAN_PORTS.consul}`, register_service: true, service_check_interval: "1s" },
    restapi: { listen: `${address}:8008`, connect_address: `${address}:8008` },
    bootstrap: {
      dcs: { ttl: 30, loop_wait: 2, retry_timeout: 10, synchronous_mode: true },
      initdb: ["no-sync"],
      pg_hba: ["host all all all trust", "host replication all all trust"],
    },
    postgresql: {
      listen: `${address}:5432`,
      connect_address: `${address}:5432`,
      data_dir: "/mnt/postgres",
      pgpass: "/mnt/pgpass",
      bin_dir: POSTGRES,
      parameters: { unix_socket_directories: "", dynamic_shared_memory_type: "mmap" },
      authentication: { superuser: { username: "postgres" }, replication: { username: "replicator" } },
    },
  });
  return machine.run([...AS_NOBODY, ...CONTAINED, "patroni", "patroni.yml"]);
}

const addressesOf = (tag: string) => dnsAddresses(LAN_PORTS.dns, `${tag}.orders`);

/** Patroni gives the primary both tags. */
async function primaries(): Promise<string[]> {
  return [...new Set([...(await addressesOf("primary")), ...(await addressesOf("master"))])];
}

function untilPrimary({ address }: LanMachine): Promise<void> {
  return eventually(async () => assert.deepEqual(await primaries(), [address]));
}

/** Runs a statement at the primary that DNS returns. */
async function query(caller: LanMachine, statement: string): Promise<string> {
  const [host = assert.fail("no primary")] = await addressesOf("primary");
  const database = `host=${host} user=postgres connect_timeout=2`;
  const { code, stdout, stderr } = await caller.run([`${POSTGRES}/psql`, database, "-Atc", statement]).ended;
  assert.equal(code, 0, stderr);
  return stdout.trim();
}

async function assertNeverPrimary({ address }: LanMachine, during: () => Promise<void>): Promise<void> {
  let isOver = false;
  let count = 0;
  const read = async (): Promise<void> => {
    for (; !isOver; count++) {
      assert.ok(!(await primaries()).includes(address), "DNS returns the old primary");
      await delay(POLL_MS);
    }
  };
  await Promise.all([during().finally(() => (isOver = true)), read()]);
  console.log(`patroni: none of ${count} lookups after the failover returned the old primary`);
}

if (!existsSync(POSTGRES) || spawnSync("patroni", ["--version"]).status !== 0) process.exit(CANNOT_RUN);

await runOnLan({ servers: 1, clients: 2 }, async ({ servers, clients, caller }) => {
  const [old, promoted] = clients as [LanMachine, LanMachine];
  const settings = { Consul: { port: LAN_PORTS.consul, legacyGet: true } };
  await Promise.all([...servers, ...clients, caller].map((machine) => machine.startNode(settings)));
  const oldPatroni = startPatroni(old);
  await until(
    async () => (await primaries()).length === 1,
    () => oldPatroni.output,
  );
  const patroni = startPatroni(promoted);
  const hasStandby = async () => (await fetch(`http://${promoted.address}:8008/sync`).catch(() => undefined))?.ok;
  await until(hasStandby, () => patroni.output);
  await query(caller, "create table orders as select 1 as id");

  old.setCable("down");
  const cutMs = performance.now();
  await untilPrimary(promoted);
  await assertNeverPrimary(old, async () => {
    await eventually(() => query(caller, "insert into orders values (2)"));
    console.log(`patroni: the caller wrote again ${Math.round((performance.now() - cutMs) / 1_000)} s after the cut`);

    // The new primary crashes, and so fails its check, while the old machine is still cut off.
    await patroni.signal("SIGKILL");
    await until(async () => (await primaries()).length === 0, "an answer without a primary");
    startPatroni(promoted);
    await untilPrimary(promoted);

    old.setCable("up");
    await eventually(async () => {
      const url = `http://127.0.0.1:${LAN_PORTS.consul}/v1/catalog/service/orders?tag=replica`;
      const replicas = (await fetchJson<{ Node: string }[]>(url)).map(({ Node }) => Node);
      assert.deepEqual(replicas, [old.name], oldPatroni.output);
    });
  });
  assert.equal(await query(caller, "select count(distinct id) from orders"), "2");
});
