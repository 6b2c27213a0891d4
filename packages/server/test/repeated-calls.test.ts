// Proxies repeat a PUT or a DELETE whose reply was lost, and have no Idempotency-Key to add. The second one must take nothing more.

import { afterAll, expect, it } from "vitest";
import { ALL_CALLS } from "./all-calls.ts";
import { MemoryCluster, request } from "./memory-cluster.ts";
import { bearer, type TestToken } from "./secured-cluster.ts";

const cluster = new MemoryCluster();
const followers = (await cluster.bootstrap(4)).filter((one) => one !== cluster.leader);
afterAll(() => cluster.close());
const root = (await request<TestToken>(cluster.leader!, "POST", "/api/v1/tokens/bootstrap")).body;

const TTL_MS = 3_600_000;
const send = (method: string, path: string, body?: unknown, token = root) =>
  request<TestToken & { token: number; lease: number }>(cluster.leader!, method, path, body, bearer(token));
const api = async (method: string, path: string, body?: unknown) => (await send(method, `/api/v1/${path}`, body)).body;
const newLease = async () => Number((await api("POST", "leases", { ttlMs: TTL_MS })).id);
const newToken = (name: string) => api("POST", "tokens", { name, rules: ["kv:write"] });
/** Returns another follower each time. */
const followerName = () => `node${followers.pop()!.number}`;
const instance = (port: number) => ({ host: "127.0.0.1", port, checks: [] });
const register = (name: string) => api("PUT", `services/${name}/instances/a`, instance(1));

type Sample = () => Promise<readonly [path: string, body?: unknown]>;
/** Returns a sample that first runs `prepare`. */
const sample =
  (path: string, body?: unknown, prepare?: () => Promise<unknown>): Sample =>
  async () => {
    await prepare?.();
    return [path, body];
  };
const withKey = (path: string, body?: unknown) => sample(path, body, () => api("PUT", "keys/doomed", "1"));
const withService = (path: string, body?: unknown) => sample(path, body, () => register("doomed"));

const addZone = () =>
  cluster.leader!.node.write({ type: "machineSet", name: "far", address: "far.invalid", meta: { zone: "east" } });

/** Returns a lock with a holder, and with a waiter that gets the lock after the first request. */
async function contendedLock(name: string) {
  const held = await api("POST", `locks/${name}`, { ttlMs: TTL_MS });
  await api("POST", `locks/${name}?keep=true`, { ttlMs: TTL_MS });
  return held;
}

/** For each route, the requests that could take more. */
const SAMPLES: Readonly<Record<string, readonly Sample[]>> = {
  "PUT /api/v1/keys/{key}": [
    sample("/api/v1/keys/plain", "1"),
    sample(`/api/v1/keys/expiring?ttlMs=${TTL_MS}`, "1"),
    sample(`/api/v1/keys/claimed?ttlMs=${TTL_MS}&ifAbsent=true`, "1"),
    async () => [`/api/v1/keys/leased?lease=${await newLease()}`, "1"],
  ],
  "DELETE /api/v1/keys/{key}": [withKey("/api/v1/keys/doomed")],
  "DELETE /api/v1/leases/{id}": [async () => [`/api/v1/leases/${(await contendedLock("ended")).lease}`]],
  "DELETE /api/v1/locks/{name}": [
    async () => [`/api/v1/locks/released?lease=${(await contendedLock("released")).lease}`],
    async () => {
      const { lease, token } = await contendedLock("taken");
      return [`/api/v1/locks/taken?lease=${lease}&token=${token}`];
    },
  ],
  "PUT /api/v1/services/{name}": [
    // Without ids, which a node must not make up anew for each request.
    sample("/api/v1/services/merged", { instances: [instance(1), instance(2)] }),
    sample("/api/v1/services/replaced?replace=true", { instances: [instance(1)] }),
  ],
  "DELETE /api/v1/services/{name}": [withService("/api/v1/services/doomed")],
  "PUT /api/v1/services/{name}/instances/{id}": [
    sample("/api/v1/services/single/instances/a", instance(1)),
    async () => ["/api/v1/services/single/instances/b", { ...instance(2), lease: await newLease() }],
  ],
  "DELETE /api/v1/services/{name}/instances/{id}": [withService("/api/v1/services/doomed/instances/a")],
  "PUT /api/v1/services/{name}/instances/{id}/mode": [
    withService("/api/v1/services/doomed/instances/a/mode", { mode: "draining" }),
    async () => {
      const lease = await newLease();
      await api("PUT", "services/paused/instances/a", { ...instance(1), lease });
      return ["/api/v1/services/paused/instances/a/mode", { mode: "draining", lease }];
    },
  ],
  "DELETE /api/v1/tokens/{id}": [async () => [`/api/v1/tokens/${(await newToken("revoked")).id}`]],
  "PUT /api/v1/roles/{name}": [sample("/api/v1/roles/reader", { rules: ["kv:read"] })],
  "DELETE /api/v1/roles/{name}": [
    sample("/api/v1/roles/doomed", undefined, () => api("PUT", "roles/doomed", { rules: [] })),
  ],
  "DELETE /api/v1/owners/{name}": [
    async () => {
      const token = await newToken("gone");
      await send("PUT", `/api/v1/keys/left?ttlMs=${TTL_MS}`, "1", token);
      await api("DELETE", `tokens/${token.id}`);
      return ["/api/v1/owners/gone"];
    },
  ],
  "PUT /api/v1/machines/{name}/mode": [sample("/api/v1/machines/node1/mode", { mode: "draining" })],
  "PUT /api/v1/zones/{name}/mode": [sample("/api/v1/zones/east/mode", { mode: "draining" }, addZone)],
  "DELETE /api/v1/members/{name}": [async () => [`/api/v1/members/${followerName()}`]],
  "PUT /kv": [sample("/kv", { original: "1" })],
  "DELETE /kv": [withKey("/kv", ["doomed"])],
  "PUT /service": [sample("/service", [{ name: "original", type: "tcp", node: [{ host: "127.0.0.1", port: "1" }] }])],
  "DELETE /service": [withService("/service", ["doomed"])],
  "DELETE /node": [async () => ["/node", [followerName()]]],
};

/** Returns everything that callers hold, without the numbers that say when it was written. */
async function holdings() {
  const { state } = cluster.leader!;
  const members = (await send("GET", "/api/v1/members")).body as unknown as { items: { name: string }[] };
  return structuredClone({
    keys: state.kvPage({ prefix: "", after: "", limit: 1_000 }).map(({ key, value }) => [key, value]),
    leases: [...state.leases()].filter(({ owner }) => owner !== undefined).length,
    locks: state.locks(),
    instances: state.services().flatMap(({ name, instances }) => instances.map(({ id, mode }) => [name, id, mode])),
    machines: state.machines().map(({ name, mode }) => [name, mode]),
    tokens: Array.from(state.access().tokens.values(), ({ id }) => id),
    roles: [...state.access().roles.keys()],
    members: members.items.map(({ name }) => name),
  });
}

const ROUTES = ALL_CALLS.filter(({ method }) => method === "PUT" || method === "DELETE");

it.for(ROUTES)("repeating $route takes nothing more", async ({ route, method }) => {
  expect(SAMPLES[route], "the samples of this route").toBeDefined();
  for (const prepare of SAMPLES[route]!) {
    const [path, body] = await prepare();
    const before = await holdings();
    const first = await send(method, path, body);
    expect(first.status, `${path}: ${first.body?.detail}`).toBeLessThan(300);
    const taken = await holdings();
    expect(taken, path).not.toEqual(before);
    expect((await send(method, path, body)).status, path).toBeLessThan(500);
    expect(await holdings(), path).toEqual(taken);
  }
});
