import { until } from "@dister/testing/internal";
import { afterAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { MemoryCluster, ready, request } from "./memory-cluster.ts";
import { bearer, securedCluster, type TestToken } from "./secured-cluster.ts";
import { Connection } from "./socket-connection.ts";

const { cluster, nodes, client, root, asRoot, tokenWith } = await securedCluster();
afterAll(() => cluster.close());

const follower = () => nodes.find((one) => one !== cluster.leader)!;
const statusOf = async (token: TestToken, method: string, path: string, body?: unknown) =>
  (await request(follower(), method, path, body, bearer(token))).status;

/** Lets a member decide once more by its current tokens after a change, like one that lags behind. */
async function laggingBehind(change: () => Promise<unknown>, upTo: "write" | "read") {
  const member = follower();
  await member.node.backend.sync("linearizable");
  const access = member.state.access();
  const byId = new Map([...access.tokens.values()].map((token) => [token.id, token]));
  const tokens = Object.assign(byId, { named: () => [], from: () => [] });
  const old = vi.spyOn(member.state, "access").mockReturnValue({ ...access, tokens });
  onTestFinished(() => old.mockRestore());
  await change();
  // It has caught up when it reads the key, or the outcome of the write.
  const method = upTo === "read" ? "kv" : "refusal";
  const read = vi.spyOn(member.state, method).mockImplementation((name) => {
    for (const spy of [old, read]) spy.mockRestore();
    return member.state[method](name) as never;
  });
  return member;
}

it("the first token is created once, at a server, and ends the cache of a client node", async () => {
  const open = new MemoryCluster();
  onTestFinished(() => open.close());
  const [server] = await open.bootstrap(1);
  const cache = await open.startClient(9, { peers: [1] });
  await ready(cache);
  await request(cache, "POST", "/api/v1/batch/set-keys", { k: "v" });
  expect((await request(cache, "GET", "/api/v1/values/k?consistency=local")).isCached).toBe(true);
  expect(
    (await request(cache, "POST", "/api/v1/tokens/bootstrap", {}, { "x-dister-forwarded": "loopback" })).status,
  ).toBe(403);
  for (const name of ["x-forwarded-for", "forwarded", "x-real-ip", "via"]) {
    expect((await request(server!, "POST", "/api/v1/tokens/bootstrap", {}, { [name]: "127.0.0.1" })).status).toBe(403);
  }
  expect((await request(cache, "POST", "/api/v1/tokens", { name: "first", rules: ["admin"] })).status).toBe(403);
  const attempts = await Promise.all([1, 2, 3].map(() => request(server!, "POST", "/api/v1/tokens/bootstrap")));
  expect(attempts.filter(({ status }) => status === 200)).toHaveLength(1);
  await until(async () => (await request(cache, "GET", "/api/v1/values/k?consistency=local")).status === 401);
  expect(cache.node.operations.view.client.cache.keys).toBe(0);
});

it("a client node is ready, but receives no services by itself", async () => {
  await asRoot("POST", "/api/v1/batch/set-services?replace=true", [
    { name: "hidden", instances: [{ host: "127.0.0.1", checks: [{ type: "ttl", ttlMs: 60_000 }] }] },
  ]);
  const late = await cluster.startClient(8, { peers: [1] });
  await ready(late);
  for (const { node } of [client, late]) expect(node.operations.view.services).toBe(0);
  expect((await request(late, "GET", "/api/v1/services/hidden", undefined, bearer(root))).status).toBe(200);
});

describe("a revoked token", () => {
  it.each(["/api/v1/batch/set-keys", "/kv"])(
    "writes nothing at %s through a member that has not received the revocation",
    async (path) => {
      const token = await tokenWith(["kv:write"]);
      const member = await laggingBehind(() => asRoot("DELETE", `/api/v1/tokens/${token.id}`), "write");
      expect((await request(member, "POST", path, { late: "1" }, bearer(token))).status).toBe(401);
      expect((await asRoot("GET", "/api/v1/values/late")).status).toBe(404);
    },
  );

  it.each(["/api/v1/keys/k", "/api/v1/values/k", "/api/v1/keys/missing", "/kv?k=k"])(
    "gets nothing from %s at such a member",
    async (path) => {
      const token = await tokenWith(["kv:read"]);
      await asRoot("POST", "/api/v1/batch/set-keys", { k: "v" });
      const member = await laggingBehind(() => asRoot("DELETE", `/api/v1/tokens/${token.id}`), "read");
      expect((await request(member, "GET", path, undefined, bearer(token))).status).toBe(401);
    },
  );

  it.each([0, 1])("gets no further change from its watches (node %i)", async (at) => {
    const { url } = at === 0 ? follower() : client;
    const token = await tokenWith(["kv:read"]);
    const stream = await fetch(`${url}/api/v1/watch?key=w${at}`, { headers: bearer(token) });
    const socket = await Connection.open(url);
    socket.send({ id: 0, method: "AUTH", token: token.secret });
    socket.send({ id: 1, method: "GET", path: `/api/v1/watch?key=w${at}` });
    await socket.of(1);
    await asRoot("DELETE", `/api/v1/tokens/${token.id}`);
    await asRoot("POST", "/api/v1/batch/set-keys", { [`w${at}`]: "unseen" });
    for (const text of [await stream.text(), JSON.stringify(await socket.of(1, 2))]) {
      expect(text).toContain("DISTER_ERR_TOKEN");
      expect(text).not.toContain("unseen");
    }
    socket.close();
  });
});

it.each([
  ["kv:write", 200],
  ["kv:read", 403],
])("a write during the change of its role to %s gets status %i", async (rule, status) => {
  await asRoot("PUT", "/api/v1/roles/changing", { rules: ["kv:write"] });
  const token = await tokenWith([], { roles: ["changing"] });
  const member = await laggingBehind(() => asRoot("PUT", "/api/v1/roles/changing", { rules: [rule] }), "write");
  expect((await request(member, "POST", "/api/v1/batch/set-keys", { k: "v" }, bearer(token))).status).toBe(status);
});

it("a token expires", async () => {
  const token = await tokenWith(["observe"], { ttlMs: 1_000 });
  await until(async () => (await statusOf(token, "GET", "/api/v1/members")) === 401);
});

it("a lease shows only the keys that the token may read", async () => {
  const operator = await tokenWith(["observe", "kv:read b/"]);
  const { body } = await request<{ lease: number }>(
    client,
    "POST",
    "/api/v1/batch/set-keys?ttlMs=600000",
    { "a/1": "", "b/1": "" },
    bearer(await tokenWith(["kv:write"])),
  );
  const leases = await request<{ items: object[] }>(client, "GET", "/api/v1/leases", undefined, bearer(operator));
  expect(leases.body.items).toContainEqual(expect.objectContaining({ id: body.lease, keyCount: 2, keys: ["b/1"] }));
});

it("a lease belongs to all tokens with the name of its creator", async () => {
  const first = await tokenWith(["kv:write a/"]);
  const second = await tokenWith(["kv:write a/"]);
  const other = await tokenWith(["kv:write"], { name: "other" });
  const { lease } = (
    await request<{ lease: number }>(
      client,
      "POST",
      "/api/v1/batch/set-keys?ttlMs=600000",
      { "a/1": "" },
      bearer(first),
    )
  ).body;
  await asRoot("DELETE", `/api/v1/tokens/${first.id}`);
  expect(await statusOf(other, "DELETE", `/api/v1/leases/${lease}`)).toBe(403);
  expect(await statusOf(second, "POST", `/api/v1/leases/${lease}/renew`)).toBe(200);
  expect(await statusOf(second, "DELETE", `/api/v1/leases/${lease}`)).toBe(200);
  expect(await statusOf(second, "POST", `/api/v1/leases/${lease}/renew`)).toBe(404);
});

it("a list with a prefix has only what the prefix allows", async () => {
  const token = await tokenWith(["kv:read m*", "service:read m*"]);
  await asRoot("POST", "/api/v1/batch/set-keys", { "l-other": "", mine: "", "n-other": "" });
  const instances = [{ host: "127.0.0.1", port: 1, checks: [{ type: "ttl", ttlMs: 60_000 }], start: "passing" }];
  await asRoot(
    "POST",
    "/api/v1/batch/set-services?replace=true",
    ["mine", "other"].map((name) => ({ name, instances })),
  );
  for (const path of [
    "/api/v1/keys?after=a",
    "/api/v1/watch/state?after=a",
    "/api/v1/services?limit=9",
    "/api/v1/prometheus/targets?passing=false",
  ]) {
    const text = JSON.stringify(
      (await request(cluster.leader!, "GET", `${path}&prefix=m`, undefined, bearer(token))).body,
    );
    expect([path, text.includes("mine"), text.includes("other")]).toEqual([path, true, false]);
  }
});

it("the role anonymous has the rules of requests without a token", async () => {
  expect((await asRoot("PUT", "/api/v1/roles/anonymous", { rules: ["admin"] })).status).toBe(400);
  await asRoot("PUT", "/api/v1/roles/anonymous", { rules: ["kv:write old/"] });
  await Promise.all(nodes.map(({ node }) => node.backend.sync("linearizable")));
  expect((await request(client, "POST", "/api/v1/batch/set-keys", { "old/a": "" })).status).toBe(200);
  expect((await request(client, "POST", "/api/v1/batch/set-keys", { "new/a": "" })).status).toBe(403);
  await asRoot("DELETE", "/api/v1/roles/anonymous");
  expect((await request(client, "POST", "/api/v1/batch/set-keys", { "old/a": "" })).status).toBe(401);
});

it("the audit trail has each write, refusal, and administrative call once, and neither values nor secrets", async () => {
  const from = cluster.audit.length;
  const token = await tokenWith(["kv:write a/", "kv:read a/"]);
  await statusOf(token, "POST", "/api/v1/batch/set-keys", { "a/1": "confidential" });
  await statusOf(token, "GET", "/api/v1/values/a/1");
  await statusOf(token, "GET", "/api/v1/values/b");
  await statusOf(token, "POST", "/api/v1/batch/set-keys?ifAbsent=true", { "a/1": "confidential" });
  await request(client, "POST", "/api/v1/batch/delete-keys", ["a/1"], bearer(token));
  await request(follower(), "GET", "/api/v1/members");
  const backup = await (await fetch(`${follower().url}/api/v1/cluster/snapshot`, { headers: bearer(root) })).text();
  const records = cluster.audit.slice(from);
  expect(records.map((one) => [one.token, one.call, one.names, one.outcome])).toEqual([
    [root.id, "POST /api/v1/tokens", ["team", token.id], "ok"],
    [token.id, "POST /api/v1/batch/set-keys", ["a/1"], "ok"],
    [token.id, "GET /api/v1/values/{key}", ["b"], "DISTER_ERR_DENIED"],
    [token.id, "POST /api/v1/batch/set-keys", ["a/1"], "DISTER_ERR_CONFLICT"],
    [token.id, "POST /api/v1/batch/delete-keys", ["a/1"], "ok"],
    [null, "GET /api/v1/members", [], "DISTER_ERR_TOKEN"],
    [root.id, "GET /api/v1/cluster/snapshot", [], "ok"],
  ]);
  expect(JSON.stringify(records)).not.toContain("confidential");
  const stored = [...follower().state.access().tokens.values()];
  expect(JSON.stringify([records, stored, backup])).not.toContain(token.secret.slice(-20));
});

it("a line of the audit trail is short, even for a large request", async () => {
  await asRoot(
    "POST",
    "/api/v1/batch/delete-keys",
    Array.from({ length: 500 }, (_, at) => String(at).padEnd(1_000, "x")),
  );
  expect(cluster.audit.at(-1)).toMatchObject({ call: "POST /api/v1/batch/delete-keys", omitted: 480 });
  expect(JSON.stringify(cluster.audit.at(-1)).length).toBeLessThan(5_000);
});

it("a caller is identified before its body is parsed", async () => {
  const broken = `{"id":7,"op":"txn.run","body":[${"{},".repeat(9_900)}`;
  for (const node of [follower(), client]) {
    for (const path of ["/api/v1/transactions", "/kv"])
      expect((await request(node, "POST", path, broken)).status).toBe(401);
  }
  // A client node cannot verify a token, and must read these bodies to forward them.
  for (const path of ["/api/v1/batch/set-services", "/service", "/node"])
    expect((await request(follower(), "POST", path, broken)).status).toBe(401);
  const socket = await Connection.open(follower().url);
  socket.send(broken);
  socket.send({ id: 8, method: "AUTH", token: root.secret });
  socket.send(broken);
  expect(await socket.of(7, 2)).toMatchObject([{ code: "DISTER_ERR_TOKEN" }, { code: "DISTER_ERR_BODY" }]);
  socket.close();
});

it("parameters of a related operation do not widen a read by name", async () => {
  const token = await tokenWith(["kv:read a", "service:read a"]);
  const socket = await Connection.open(follower().url);
  socket.send({ id: "auth", method: "AUTH", token: token.secret });
  const calls = [
    ["service.targets", { name: "b", prefix: "a" }],
    ["service.list", { name: "a" }],
    ["service.get", { name: "b", prefix: "a" }],
    ["kv.get", { key: "b", prefix: "a" }],
    ["kv.list", { key: "a" }],
    ["kv.value", { key: "b", prefix: "a" }],
    ["lock.list", { name: "a" }],
    ["lock.get", { name: "b", prefix: "a" }],
  ] as const;
  for (const [op, query] of calls) {
    socket.send({ id: op, op, query });
    expect(await socket.of(op)).toMatchObject([{ code: expect.stringMatching(/DENIED|INVALID/) }]);
  }
  socket.close();
});

it("a request through a proxy is never anonymous, at a member or at a client node", async () => {
  await asRoot("PUT", "/api/v1/roles/anonymous", { rules: ["service:read"] });
  onTestFinished(async () => void (await asRoot("DELETE", "/api/v1/roles/anonymous")));
  const token = await tokenWith(["service:read"]);
  for (const node of [cluster.leader!, client]) {
    for (const path of ["/api/v1/services", "/service"]) {
      const statusWith = async (headers: Record<string, string>) =>
        (await request(node, "GET", path, undefined, headers)).status;
      expect(await statusWith({})).toBe(200);
      for (const name of ["x-forwarded-for", "forwarded", "x-real-ip", "via"]) {
        expect(await statusWith({ [name]: "a" })).toBe(401);
        expect(await statusWith({ [name]: "a", ...bearer(token) })).toBe(200);
      }
    }
  }
});
