// Callers get several kinds of numbers from a node, and pass some of them back. No wrong one may do harm in silence.

import { type OperationName, ROUTES } from "@dister/types/internal";
import { operationNamed } from "@dister/types/internal/api";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { type JsonSchema, jsonSchemaOf } from "../src/features/admin/json-schema.ts";
import { MemoryCluster, type Reply, request } from "./memory-cluster.ts";

const cluster = new MemoryCluster();
const nodes = await cluster.bootstrap(3);
afterAll(() => cluster.close());

type Numbers = Record<
  "id" | "logId" | "lease" | "token" | "version" | "createIndex" | "modifyIndex" | "changed",
  number
>;
const call = (method: string, path: string, body?: unknown) =>
  request<Numbers & { succeeded: boolean }>(cluster.leader!, method, `/api/v1/${path}`, body);
const newLease = async () => (await call("POST", "leases", { ttlMs: 3_600_000 })).body.id;
const instanceWith = (lease: number) => ({ host: "127.0.0.1", port: 1, checks: [], lease });

/** Gives a lease the key, the lock, and the instance, and returns every number that their owner learns. */
async function takeAll(writes: number) {
  const lease = await newLease();
  const { token } = (await call("POST", "locks/shared", { lease })).body;
  await call("PUT", "services/shared/instances/a", instanceWith(lease));
  let logId = 0;
  for (let count = 0; count < writes; count++)
    ({ logId } = (await call("PUT", `keys/shared?lease=${lease}`, "1")).body);
  const { version, createIndex, modifyIndex } = (await call("GET", "keys/shared")).body;
  return { lease, token, logId, version, createIndex, modifyIndex };
}

// Ann has lost everything to Bob, whose key has the same version as hers had.
const ann = await takeAll(2);
await call("DELETE", `leases/${ann.lease}`);
const bob = await takeAll(2);
const ownLease = await newLease();

const deleteIf = (comparison: object) =>
  call("POST", "transactions", { compare: [comparison], then: [{ op: "delete", key: "shared" }] });

/** The calls that change something if their number is right, by the name of the parameter that takes the number. */
const WRITES: Record<string, readonly ((number: number) => Promise<Reply<Numbers>>)[]> = {
  ifModifyIndex: [
    (number) => call("PUT", `keys/shared?ifModifyIndex=${number}`, "2"),
    (number) => call("DELETE", `keys/shared?ifModifyIndex=${number}`),
    (number) => call("POST", `batch/set-keys?ifModifyIndex=${number}`, { shared: "2" }),
    (number) => call("POST", `batch/delete-keys?ifModifyIndex=${number}`, ["shared"]),
  ],
  modifyIndex: [
    (modifyIndex) => deleteIf({ key: "shared", modifyIndex }),
    (modifyIndex) => deleteIf({ key: "shared", modifyIndex, is: "<" }),
  ],
  createIndex: [
    (createIndex) => deleteIf({ key: "shared", createIndex }),
    (createIndex) => deleteIf({ key: "shared", createIndex, is: "<" }),
  ],
  token: [
    (token) => deleteIf({ lock: "shared", token }),
    (token) => call("PUT", `keys/shared?fence=shared:${token}`, "2"),
    (token) => call("DELETE", `locks/shared?lease=${bob.lease}&token=${token}`),
  ],
  lease: [
    (lease) => deleteIf({ key: "shared", lease }),
    (lease) => call("PUT", `keys/shared?lease=${lease}`, "2"),
    (lease) => call("POST", "transactions", { then: [{ op: "put", key: "shared", value: "2", lease }] }),
    (lease) => call("POST", "locks/shared", { lease }),
    (lease) => call("DELETE", `locks/shared?lease=${lease}`),
    (lease) => call("PUT", "services/shared/instances/a", instanceWith(lease)),
    (lease) => call("PUT", "services/shared/instances/a/mode", { mode: "draining", lease }),
  ],
  ifLease: [(lease) => call("PUT", `services/shared/instances/a?ifLease=${lease}`, instanceWith(ownLease))],
  id: [
    (id) => call("DELETE", `leases/${id}`),
    (id) => call("POST", `leases/${id}/renew`),
    (id) => call("POST", "batch/renew-leases", [id]),
  ],
};
/** Positions in the log, which have tests of their own. An acknowledged `logId` that is too small only prolongs a drain. */
const POSITIONS = ["from", "minLogId", "logId"];
/** Numbers that the caller chooses itself. */
const AMOUNT = /Ms$|^(?:limit|count|by|port|weight|warningWeight|fall|rise|jitter|redirects|quota|headerParts)$/;

function* integerNames(schema: JsonSchema, name: string): Generator<string> {
  if (AMOUNT.test(name)) return;
  if (schema.type === "integer" && name !== "") yield name;
  for (const [field, one] of Object.entries(schema.properties ?? {})) yield* integerNames(one, field);
  for (const [id, one] of Object.entries(schema.$defs ?? {})) yield* integerNames(one, id === "Quota" ? "quota" : "");
  const { oneOf = [] } = schema as { oneOf?: JsonSchema[] };
  for (const one of [schema.anyOf ?? [], oneOf, schema.items ?? []].flat()) yield* integerNames(one, name);
}

it("this file covers every integer that an operation accepts", () => {
  const names = (Object.keys(ROUTES) as OperationName[]).flatMap((operation) => {
    const { query, body } = operationNamed(operation);
    return [query, body?.schema ?? []].flat().flatMap((schema) => [...integerNames(jsonSchemaOf(schema), "")]);
  });
  expect(new Set(names)).toEqual(new Set([...Object.keys(WRITES), ...POSITIONS]));
});

it.each(Object.entries(WRITES))("no number of a former owner works as %s", async (_name, writes) => {
  const owned = () => [cluster.state.kv("shared"), cluster.state.lock("shared"), cluster.state.service("shared")];
  await Promise.all(nodes.map(({ node }) => node.backend.sync("linearizable")));
  const before = structuredClone(owned());
  for (const write of writes) {
    for (const [kind, number] of Object.entries(ann)) {
      const { status, body } = await write(number);
      expect(status === 200 ? body.changed : 0, `${kind} in ${String(write)}`).toBe(0);
      expect([200, 400, 404, 409], `${kind} in ${String(write)}`).toContain(status);
    }
  }
  expect(owned()).toEqual(before);
});

it.each([
  ["PUT", "keys/written", "1"],
  ["POST", "batch/set-keys", { written: "1" }],
  ["POST", "counters/written", {}],
  ["POST", "transactions", { then: [{ op: "put", key: "written", value: "1" }] }],
])("%s %s returns the modifyIndex that a condition takes", async (method, path, body) => {
  const { modifyIndex } = (await call(method, path, body)).body;
  expect((await call("DELETE", `keys/written?ifModifyIndex=${modifyIndex}`)).body).toMatchObject({ changed: 1 });
});

it("the log id in the reply for a lock is not the id of another lease", async () => {
  const other = await newLease();
  const { body } = await call("POST", "locks/shared", { lease: bob.lease });
  expect(body.token).toBe(bob.token);
  expect(body.logId).not.toBe(other);
});

describe("a position in the log", () => {
  it.each(["version", "createIndex", "modifyIndex"] as const)("skips no change if `from` is a %s", async (kind) => {
    const { body } = await call("GET", `watch/changes?key=shared&from=${ann[kind]}&waitMs=0`);
    expect(JSON.stringify(body)).toMatch(new RegExp(`"compacted":true|"modifyIndex":${bob.modifyIndex}\\b`));
  });

  it("returns no older value if `minLogId` is a modifyIndex", { tags: "slow" }, async () => {
    const lagging = nodes.find((one) => one !== cluster.leader)!;
    await call("PUT", "keys/fresh", "old");
    await lagging.node.backend.sync("linearizable");
    for (const { id } of nodes) cluster.network.cut(id, lagging.id);
    onTestFinished(() => cluster.network.healAll());
    const { modifyIndex } = (await call("PUT", "keys/fresh", "new")).body;
    const { status } = await request(lagging, "GET", `/api/v1/values/fresh?consistency=local&minLogId=${modifyIndex}`);
    expect([503, 504]).toContain(status);
  });
});
