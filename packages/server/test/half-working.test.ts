import { inspectBackup } from "@dister/store/internal";
import { until } from "@dister/testing/internal";
import { type OperationName, ROUTES } from "@dister/types/internal";
import { afterEach, describe, expect, it } from "vitest";
import { MemoryCluster, ready, request, type TestNode } from "./memory-cluster.ts";
import { bearer, securedCluster } from "./secured-cluster.ts";
import { type Sent, TRANSPORTS } from "./transports.ts";

let cluster: MemoryCluster;
afterEach(() => cluster.close());

const web = (id: string) => [
  {
    name: "web",
    instances: [{ id, host: "127.0.0.1", start: "passing", checks: [{ type: "ttl", ttlMs: 3_600_000 }] }],
  },
];

const REPL_PORT = ["repl", "call", "snapshot"] as const;

function blockRepl({ id }: TestNode): void {
  for (const other of cluster.nodes.values()) {
    cluster.network.cut(id, other.id, REPL_PORT);
    cluster.network.cut(other.id, id, REPL_PORT);
  }
}

const aFollower = (): TestNode => [...cluster.nodes.values()].find((one) => one !== cluster.leader)!;
const restart = ({ number }: TestNode) => cluster.start(number, { minNode: 3, peers: [1, 2, 3], holdMs: 300 });

/** Returns a follower that gets heartbeats, but has missed the last changes. */
async function followerBehind(): Promise<TestNode> {
  cluster = new MemoryCluster();
  await cluster.bootstrap(3);
  const leader = cluster.leader!;
  const follower = aFollower();
  await request(follower, "POST", "/api/v1/batch/set-keys", { k: "old" });
  await request(follower, "POST", "/api/v1/batch/set-services?replace=true", web("old"));
  blockRepl(follower);
  await request(leader, "POST", "/api/v1/batch/set-keys", { k: "new", added: "new" });
  await request(leader, "POST", "/api/v1/batch/set-services?replace=true", web("new"));
  await until(() => follower.node.backend.freshness().isBehind, "a follower that is behind");
  return follower;
}

const local = (query: Sent["query"] = {}) => ({ query: { ...query, consistency: "local" }, is: "marked" }) as const;
const fails = (query: Sent["query"] = {}) => ({ query, is: "refused" }) as const;

/** What each read returns at a node that is behind. Those `about the node` are not about the replicated state. */
const READS: Record<
  string,
  { query?: NonNullable<Sent["query"]>; is: "marked" | "refused" | "about the node" | "denied" }
> = {
  "kv.history": local({ key: "k", limit: 1 }),
  "kv.get": local({ key: "k" }),
  "kv.value": local({ key: "k" }),
  "kv.list": local({ prefix: "k" }),
  "watch.changes": fails({ key: "unchanged", from: 0, waitMs: 0 }),
  "watch.state": fails({ key: "k" }),
  "watch.follow": fails({ key: "k" }),
  "subscriber.list": { query: { key: "k" }, is: "about the node" },
  "subscriber.acknowledge": {
    query: { service: "web", name: "shop", subscriber: "1", logId: 0 },
    is: "about the node",
  },
  "lease.get": fails({ id: 1 }),
  "lease.list": fails(),
  "lock.get": fails({ name: "l" }),
  "lock.list": fails(),
  "service.targets": fails({ name: "web" }),
  "service.get": local({ name: "web" }),
  "service.list": local({ limit: 1 }),
  "check.list": fails({ name: "web" }),
  "balance.corrections": { query: { name: "web" }, is: "marked" },
  "balance.explain": { query: { name: "web" }, is: "marked" },
  "balance.pickMany": { query: { name: "web", count: 2 }, is: "marked" },
  "balance.pick": { query: { name: "web" }, is: "marked" },
  "token.list": fails(),
  "token.self": { is: "marked" },
  "role.list": fails(),
  "owner.list": fails(),
  // Without the token of a node; invitations.test.ts has one.
  "certificate.issue": { query: { key: "k" }, is: "denied" },
  "audit.list": { is: "about the node" },
  "machine.list": { is: "marked" },
  "zone.list": { is: "marked" },
  "member.list": { is: "marked" },
  "cluster.status": { is: "about the node" },
  "cluster.clients": { is: "about the node" },
  "cluster.snapshot": fails({ consistency: "local" }),
  "node.live": { is: "about the node" },
  "node.ready": fails(),
  "node.metrics": { is: "about the node" },
  "node.openapi": { is: "about the node" },
};

describe("a follower that gets heartbeats but no entries", () => {
  it("marks or refuses every read of the state", { tags: "slow" }, async () => {
    const reads = (Object.keys(ROUTES) as OperationName[]).filter((name) => ROUTES[name].effect === "read");
    expect(Object.keys(READS).sort()).toEqual(reads.sort());
    const follower = await followerBehind();
    const outcomeOf = async (operation: OperationName) => {
      const { received } = await TRANSPORTS.HTTP(follower.url, { operation, ...READS[operation] });
      const { status, isStale } = await received;
      if (status === 200) return [operation, isStale ? "marked" : "about the node"];
      if (status === 403) return [operation, "denied"];
      return [operation, status >= 503 ? "refused" : status];
    };
    expect(await Promise.all(reads.map(outcomeOf))).toEqual(reads.map((name) => [name, READS[name]!.is]));
  });

  it("reports its age, keeps maxStaleMs, refuses to report a key as missing, and recovers", async () => {
    const follower = await followerBehind();
    const { body, headers } = await request(follower, "GET", "/api/v1/values/k?consistency=local");
    expect(body).toBe("old");
    expect(Number(headers.get("x-dister-stale"))).toBeGreaterThan(400);
    const codeOf = async (path: string) => (await request(follower, "GET", path)).body.code;
    expect(await codeOf("/api/v1/values/k?consistency=local&maxStaleMs=400")).toBe("DISTER_ERR_STALE");
    expect(await codeOf("/api/v1/services/web?maxStaleMs=400")).toBe("DISTER_ERR_STALE");
    expect(await codeOf("/api/v1/values/added?consistency=local")).toBe("DISTER_ERR_BEHIND");
    const metrics = await (await fetch(`${follower.url}/metrics`)).text();
    expect(Number(/^dister_state_age_seconds (.*)$/m.exec(metrics)![1])).toBeGreaterThan(0.4);

    cluster.network.healAll();
    await ready(follower);
    const current = await request(follower, "GET", "/api/v1/values/k?consistency=local&maxStaleMs=0");
    expect(current).toMatchObject({ body: "new", isStale: false });
  });

  it("loses its client nodes to a server that is current", async () => {
    const follower = await followerBehind();
    const client = await cluster.startClient(9, { peers: [follower.number] });
    await ready(client);
    const { body } = await request<{ client: { following: string } }>(client, "GET", "/api/v1/cluster/status");
    expect(body.client.following).not.toBe(follower.id);
    expect((await request(client, "GET", "/api/v1/services/web/balance")).body).toMatchObject({ id: "new" });
  });

  it("serves no local reads in a cluster with tokens, which may have been revoked", async () => {
    const secured = await securedCluster();
    cluster = secured.cluster;
    const token = await secured.tokenWith(["kv:read"]);
    const follower = aFollower();
    await request(follower, "POST", "/api/v1/batch/set-keys", { k: "secret" }, bearer(secured.root));
    blockRepl(follower);
    await secured.asRoot("DELETE", `/api/v1/tokens/${token.id}`);
    await until(() => follower.node.backend.freshness().isBehind, "a follower that is behind");
    const { body } = await request(follower, "GET", "/api/v1/values/k?consistency=local", undefined, bearer(token));
    expect(body.code).toBe("DISTER_ERR_BEHIND");
  });
});

it("a leader whose repl port is blocked steps down, although all writes go to followers", async () => {
  cluster = new MemoryCluster();
  await cluster.bootstrap(3);
  const leader = cluster.leader!;
  const follower = aFollower();
  blockRepl(leader);
  await until(
    async () => (await request(follower, "POST", "/api/v1/batch/set-keys", { k: "v" })).status === 200,
    "a write",
  );
  expect(cluster.leader).not.toBe(leader);
  await until(() => leader.node.notReady !== undefined, "a former leader that is not ready");
});

it("an only server is not ready while its disk hangs", async () => {
  cluster = new MemoryCluster();
  const [node] = await cluster.bootstrap(1);
  const thawed = Promise.withResolvers<void>();
  const append = node!.log.append.bind(node!.log);
  node!.log.append = (write) => append(write).then(() => thawed.promise);
  void request(node!, "POST", "/api/v1/batch/set-keys", { k: "v" }).catch(() => undefined);
  await until(() => node!.node.notReady?.startsWith("log write stalled") === true, "a stalled log");
  thawed.resolve();
  await ready(node!);
});

describe("a node that restarts without a leader", () => {
  it("refuses a token whose revocation is in its log, applied or not", async () => {
    const secured = await securedCluster();
    cluster = secured.cluster;
    const token = await secured.tokenWith(["kv:read"]);
    const follower = aFollower();
    await request(follower, "POST", "/api/v1/batch/set-keys", { k: "secret" }, bearer(secured.root));
    // The follower stores the revocation, but never receives its commit.
    const { lastIndex } = follower.node.status!;
    const append = follower.log.append.bind(follower.log);
    follower.log.append = (write) => {
      if (write.entries.length > 0) for (const { id } of secured.nodes) cluster.network.cut(id, follower.id);
      return append(write);
    };
    await secured.asRoot("DELETE", `/api/v1/tokens/${token.id}`);
    await until(() => follower.node.status!.durableIndex > lastIndex, "a stored revocation");
    for (const node of secured.nodes) await node.kill();

    const alone = await restart(follower);
    for (const [path, headers] of [
      ["/api/v1/values/k?consistency=local", bearer(token)],
      ["/api/v1/cluster/snapshot?consistency=local", bearer(secured.root)],
    ] as const) {
      expect((await request(alone, "GET", path, undefined, headers)).body.code).toBe("DISTER_ERR_BEHIND");
    }
  });

  it("saves a local backup with a note of what it can lack", async () => {
    cluster = new MemoryCluster();
    const nodes = await cluster.bootstrap(3);
    await request(nodes[0]!, "POST", "/api/v1/batch/set-keys", { k: "v" });
    for (const node of nodes) await node.kill();
    const alone = await restart(nodes[0]!);
    const { head } = await inspectBackup((await fetch(`${alone.url}/api/v1/cluster/snapshot?consistency=local`)).body!);
    expect(head).toMatchObject({ keys: 1, stale: { unappliedEntries: 0 } });
    // Consul and DNS cannot mark an unknown age.
    await expect(alone.node.backend.sync("local")).rejects.toMatchObject({ code: "DISTER_ERR_BEHIND" });
  });
});

it("a new server that has not received the state is not ready, and returns no empty lists", async () => {
  cluster = new MemoryCluster();
  const nodes = await cluster.bootstrap(3);
  await request(nodes[0]!, "POST", "/api/v1/batch/set-services?replace=true", web("a"));
  // Its calls pass, so that it can join.
  for (const { id } of nodes) cluster.network.cut(id, "0004000000000000", ["repl", "snapshot"]);
  const newcomer = await cluster.start(4, { minNode: 3, peers: [1] });
  await until(() => newcomer.node.status?.leader != null, "a leader");
  expect((await request(newcomer, "GET", "/health/ready")).body.detail).toBe("catching up with the leader");
  expect((await request(newcomer, "GET", "/api/v1/services")).body.code).toBe("DISTER_ERR_BEHIND");
});
