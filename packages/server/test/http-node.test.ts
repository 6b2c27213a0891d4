import { until } from "@dister/testing/internal";
import type { NodeView } from "@dister/types/internal";
import { requestTarget } from "@dister/types/internal";
import { afterEach, describe, expect, it } from "vitest";
import { MemoryCluster, type Reply, request, type TestNode } from "./memory-cluster.ts";

let cluster: MemoryCluster;
afterEach(() => cluster.close());

async function bootstrap(count: number): Promise<{ nodes: TestNode[]; leader: TestNode; follower: TestNode }> {
  cluster = new MemoryCluster();
  const nodes = await cluster.bootstrap(count);
  const leader = cluster.leader!;
  return { nodes, leader, follower: nodes.find((node) => node !== leader) ?? leader };
}

const list = async (node: TestNode): Promise<NodeView[]> =>
  (await request<{ items: NodeView[] }>(node, "GET", "/api/v1/members")).body.items;
const remove = (node: TestNode, ...names: string[]): Promise<Reply> =>
  request(node, "DELETE", requestTarget("member.remove", { name: names }).path);
const memberCount = (node: TestNode): number => node.node.status!.membership.members.length;

describe("GET /api/v1/members", () => {
  it("returns every member with its roles, log ids, ports, cluster, and vote", async () => {
    const { nodes, leader } = await bootstrap(3);
    const shown = await list(nodes[1]!);
    expect(shown.map(({ id }) => id)).toEqual(nodes.map(({ id }) => id).sort());
    for (const node of nodes) {
      const one = shown.find(({ id }) => id === node.id)!;
      expect(one).toEqual({
        name: `node${node.number}`,
        group: "test",
        id: node.id,
        ip: "127.0.0.1",
        status: "alive",
        role: "server",
        raftRole: node === leader ? "leader" : "follower",
        logId: expect.any(Number),
        serviceLogId: 0,
        version: "0.0.0",
        stateVersion: 6,
        boot: node.node.components.self.info().boot,
        ports: { raft: 10_000 + node.number, repl: 20_000 + node.number, api: Number(new URL(node.url).port) },
        cluster: leader.node.components.identity.current.clusterId,
        lag: expect.any(Number),
        silentMs: expect.any(Number),
        mark: null,
        voter: true,
      });
    }
  });

  it("returns an unresponsive member as dead, and the log ids of the others", async () => {
    const { nodes, leader, follower } = await bootstrap(3);
    await request(leader, "POST", "/api/v1/batch/set-services?replace=true", [
      { name: "s", instances: [{ host: "127.0.0.1", port: 1 }] },
    ]);
    await follower.kill();
    // A write does not wait for all members.
    for (const { state } of nodes) if (state !== follower.state) await until(() => state.service("s") !== undefined);
    const shown = await list(leader);
    expect(shown.find(({ id }) => id === follower.id)).toMatchObject({
      status: "dead",
      raftRole: "follower",
      voter: true,
    });
    for (const one of shown.filter(({ id }) => id !== follower.id)) {
      expect(one.status).toBe("alive");
      expect(one.logId).toBeGreaterThan(0);
      expect(one.serviceLogId).toBeGreaterThan(0);
    }
    expect(nodes).toHaveLength(3);
  });

  it("returns only the node itself without a cluster", async () => {
    cluster = new MemoryCluster();
    const node = await cluster.start(1, { minNode: 2 });
    expect(await list(node)).toMatchObject([{ id: node.id, cluster: "", voter: false, status: "alive" }]);
  });
});

describe("POST /api/v1/batch/add-members", () => {
  it("adds a node without configured peers, first as a learner, then as a voter (M7)", async () => {
    const { follower } = await bootstrap(2);
    await request(follower, "POST", "/api/v1/batch/set-keys", { early: "1" });
    const lonely = await cluster.start(3, { minNode: 2 });
    expect(
      (await request(follower, "POST", "/api/v1/batch/add-members", { addresses: ["127.0.0.1:10003"] })).status,
    ).toBe(204);
    await until(() => follower.node.status!.membership.members.find(({ id }) => id === lonely.id)?.voter === true);
    expect((await request(lonely, "GET", "/api/v1/values/early")).body).toBe("1");
  });

  it("fails without a change if the address does not respond (M10)", async () => {
    const { leader } = await bootstrap(1);
    const { status, body } = await request(leader, "POST", "/api/v1/batch/add-members", { addresses: ["127.0.0.1:9"] });
    expect([status, body.code]).toEqual([503, "DISTER_ERR_PEER_UNREACHABLE"]);
    expect(memberCount(leader)).toBe(1);
  });

  it("rejects the address of the node itself and nodes of other groups", async () => {
    const { leader } = await bootstrap(1);
    await cluster.start(2, { minNode: 1, group: "strangers" });
    for (const address of ["127.0.0.1:10001", "127.0.0.1:10002"]) {
      const { status, body } = await request(leader, "POST", "/api/v1/batch/add-members", { addresses: [address] });
      expect([status, body.code]).toEqual([403, "DISTER_ERR_HANDSHAKE"]);
    }
    expect(memberCount(leader)).toBe(1);
  });

  it.each<[string, unknown]>([
    ["no list", "127.0.0.1"],
    ["an empty list", []],
    ["a number", [4166]],
    ["an invalid address", ["good:1", "not an address"]],
    ["an invalid port", ["host:0"]],
  ])("rejects %s", async (_name, addresses) => {
    const { leader } = await bootstrap(1);
    const { status, body } = await request(leader, "POST", "/api/v1/batch/add-members", { addresses });
    expect([status, body.code]).toEqual([400, "DISTER_ERR_INVALID"]);
  });
});

describe("DELETE /api/v1/members/{name}", () => {
  it.each([
    ["id", (node: TestNode) => node.id],
    ["name", (node: TestNode) => `node${node.number}`],
    ["host:raftPort", (node: TestNode) => `127.0.0.1:${10_000 + node.number}`],
  ])("removes a member by %s through a follower", async (_kind, nameOf) => {
    const { nodes, leader, follower } = await bootstrap(3);
    const gone = nodes.find((node) => node !== leader && node !== follower)!;
    expect((await remove(follower, nameOf(gone))).status).toBe(204);
    await until(() => memberCount(leader) === 2 && memberCount(follower) === 2);
    expect((await list(leader)).map(({ id }) => id)).not.toContain(gone.id);
    expect((await request(follower, "POST", "/api/v1/batch/set-keys", { after: "1" })).status).toBe(200);
  });

  it("notifies the removed node, which stays idle and reports the reason (M6)", async () => {
    const { nodes, leader, follower } = await bootstrap(3);
    const gone = nodes.find((node) => node !== leader && node !== follower)!;
    await remove(leader, gone.id);
    await until(() => gone.node.notReady === "removed from the cluster");
    const health = await request(gone, "GET", "/health/ready");
    expect([health.status, health.body.detail, health.body.details?.["ready"]]).toEqual([
      503,
      "removed from the cluster",
      false,
    ]);
    const { term } = leader.node.status!;
    await new Promise((resolve) => setTimeout(resolve, 500)); // Several election timeouts of the removed node.
    expect(leader.node.status!).toMatchObject({ term, role: "leader" });
  });

  it("prevents reads of the old state on the removed node, also after a restart", async () => {
    const { nodes, leader, follower } = await bootstrap(3);
    const gone = nodes.find((node) => node !== leader && node !== follower)!;
    const service = { name: "web", instances: [{ host: "127.0.0.1", port: 9 }] };
    expect((await request(leader, "POST", "/api/v1/batch/set-services?replace=true", [service])).status).toBe(200);
    await until(async () => (await request(gone, "GET", "/api/v1/services/web")).status === 200);
    await remove(leader, gone.id);
    const refused = { status: 503, body: { code: "DISTER_ERR_NOT_FORMED" } };
    for (const isRestarted of [false, true]) {
      if (isRestarted) await gone.stop();
      const node = isRestarted ? await cluster.start(gone.number, { minNode: 3, peers: [1, 2, 3] }) : gone;
      await until(() => node.node.notReady === "removed from the cluster");
      for (const consistency of ["local", "linearizable"]) {
        for (const path of [
          "/api/v1/values/a",
          "/api/v1/keys?prefix=",
          "/api/v1/keys",
          "/api/v1/services/web",
          "/api/v1/services",
          "/api/v1/cluster/snapshot",
        ]) {
          const and = path.includes("?") ? "&" : "?";
          expect(await request(node, "GET", `${path}${and}consistency=${consistency}`)).toMatchObject(refused);
        }
      }
      for (const path of ["/api/v1/services/web/balance", "/api/v1/services/web/checks", "/api/v1/members"])
        expect(await request(node, "GET", path)).toMatchObject(refused);
      expect(await request(node, "POST", "/api/v1/batch/set-keys", { k: "v" })).toMatchObject(refused);
      expect(await request(node, "GET", "/health/ready")).toMatchObject(refused);
      expect((await request(node, "GET", "/api/v1/cluster/status")).body).toMatchObject({
        waitingFor: "removed from the cluster",
        members: [],
      });
      expect(await (await fetch(`${node.url}/metrics`)).text()).not.toContain('service="web"');
    }
  });

  it("notifies a node that was down during its removal (M6)", async () => {
    const { nodes, leader, follower } = await bootstrap(3);
    const away = nodes.find((node) => node !== leader && node !== follower)!;
    await away.kill();
    await until(() => !leader.node.components.transport.isUp(away.id));
    expect((await remove(leader, away.id)).status).toBe(204);
    // Raft does not send anything to this node from now on.
    await until(() => !leader.node.status!.progress.some(({ id }) => id === away.id));
    const back = await cluster.start(away.number, { minNode: 3, peers: [1, 2, 3] });
    await until(() => back.node.notReady === "removed from the cluster");
    expect(memberCount(leader)).toBe(2);
  });

  it("removes the leader, and another node takes over (M5)", async () => {
    const { nodes, leader, follower } = await bootstrap(3);
    expect((await remove(follower, leader.id)).status).toBe(204);
    const left = nodes.filter((node) => node !== leader);
    await until(() => left.every(({ node }) => node.status!.membership.members.length === 2));
    expect((await request(follower, "POST", "/api/v1/batch/set-keys", { after: "1" })).status).toBe(200);
    await until(() => leader.node.notReady === "removed from the cluster");
    expect(leader.node.status!.role).not.toBe("leader");
  });

  it("removes the leader through itself (M5)", async () => {
    const { nodes, leader, follower } = await bootstrap(3);
    expect((await remove(leader, leader.id)).status).toBe(204);
    const left = nodes.filter((node) => node !== leader);
    await until(() => left.every(({ node }) => node.status!.membership.members.length === 2));
    expect((await request(follower, "POST", "/api/v1/batch/set-keys", { after: "1" })).status).toBe(200);
  });

  it("removes a dead voter, but not a live one that the majority needs (M8)", async () => {
    const { nodes, leader, follower } = await bootstrap(3);
    const dead = nodes.find((node) => node !== leader && node !== follower)!;
    await dead.kill();
    await until(() => !leader.node.components.transport.isUp(dead.id));
    const refused = await remove(leader, follower.id);
    expect([refused.status, refused.body.code]).toEqual([409, "DISTER_ERR_MEMBERSHIP"]);
    expect(refused.body.detail).toMatch(/only 1 of the 2 remaining voters would be reachable, and a majority needs 2$/);
    expect(memberCount(leader)).toBe(3);
    expect((await remove(follower, dead.id)).status).toBe(204);
    expect((await request(follower, "POST", "/api/v1/batch/set-keys", { still: "1" })).status).toBe(200);
  });

  it("rejects the removal of the last voter (M8)", async () => {
    const { leader } = await bootstrap(1);
    const { status, body } = await remove(leader, leader.id);
    expect([status, body.code]).toEqual([409, "DISTER_ERR_MEMBERSHIP"]);
    expect((await request(leader, "POST", "/api/v1/batch/set-keys", { still: "1" })).status).toBe(200);
  });

  it("removes no member if one of the names is unknown or ambiguous", async () => {
    const { leader, follower } = await bootstrap(3);
    for (const name of ["unknown", "127.0.0.1"]) {
      const { status, body } = await remove(leader, follower.id, name);
      expect([status, body.code]).toEqual([400, "DISTER_ERR_INVALID"]);
      expect(body.detail).toContain(`got "${name}"`);
    }
    expect(memberCount(leader)).toBe(3);
  });

  it("adds two members and removes three, including the leader, one after the other (M1, M5, M8)", async () => {
    const { nodes, leader, follower } = await bootstrap(3);
    await request(leader, "POST", "/api/v1/batch/set-keys", { early: "1" });
    const fresh = [await cluster.start(4, { minNode: 2 }), await cluster.start(5, { minNode: 2 })];
    expect(
      (
        await request(follower, "POST", "/api/v1/batch/add-members", {
          addresses: ["127.0.0.1:10004", "127.0.0.1:10005"],
        })
      ).status,
    ).toBe(204);
    const voters = (node: TestNode): string[] =>
      node.node.status!.membership.members.filter(({ voter }) => voter).map(({ id }) => id);
    await until(() => voters(follower).length === 5);

    const staying = [follower, fresh[0]!];
    const leaving = [leader, ...nodes.filter((node) => node !== leader && node !== follower), fresh[1]!];
    expect((await remove(follower, ...leaving.map(({ id }) => id))).status).toBe(204);
    await until(() => staying.every((node) => node.node.notReady === undefined && voters(node).length === 2));
    expect(voters(follower)).toEqual(staying.map(({ id }) => id).sort());
    for (const node of staying) expect((await request(node, "GET", "/api/v1/values/early")).body).toBe("1");
    expect((await request(follower, "POST", "/api/v1/batch/set-keys", { late: "1" })).status).toBe(200);
  });

  it("removes a member once if it is listed twice", async () => {
    const { leader, follower } = await bootstrap(3);
    expect((await remove(leader, follower.id, `node${follower.number}`)).status).toBe(204);
    expect(memberCount(leader)).toBe(2);
  });
});

describe("/health/live and /health/ready", () => {
  it("is live without a leader, and ready with one", async () => {
    cluster = new MemoryCluster();
    const waiting = await cluster.start(1, { minNode: 2 });
    await until(() => waiting.node.notReady?.startsWith("found 0") === true);
    const before = await request(waiting, "GET", "/health/ready");
    expect([before.status, before.body.code]).toEqual([503, "DISTER_ERR_NOT_FORMED"]);
    expect(before.body.detail).toBe(
      "found 0 of the 1 other servers that MinNode requires: start the other servers, and list a running one in Peers",
    );
    expect(before.body.details).toMatchObject({ ready: false, leader: null });
    expect((await request(waiting, "GET", "/health/live")).body).toEqual({ live: true });
    const second = await cluster.start(2, { minNode: 2, peers: [1] });
    await until(() => waiting.node.notReady === undefined && second.node.notReady === undefined);
    const ready = await request(waiting, "GET", "/health/ready");
    expect([ready.status, ready.body]).toEqual([
      200,
      { live: true, ready: true, leader: cluster.leader!.id, reason: null },
    ]);
  });

  it("is not ready without a majority, and reads and writes fail within their time limit", async () => {
    cluster = new MemoryCluster();
    const nodes = await Promise.all(
      [1, 2, 3].map((n) => cluster.start(n, { minNode: 3, peers: [1, 2, 3], holdMs: 300 })),
    );
    await until(() => nodes.every(({ node }) => node.notReady === undefined));
    const [left, ...others] = nodes;
    await Promise.all(others.map((node) => node.kill()));
    await until(() => left!.node.notReady === "no leader");
    expect((await request(left!, "GET", "/health/ready")).status).toBe(503);
    const [write, read, local] = await Promise.all([
      request(left!, "POST", "/api/v1/batch/set-keys", { k: "v" }),
      request(left!, "GET", "/api/v1/values/k"),
      request(left!, "GET", "/api/v1/values/k?consistency=local"),
    ]);
    expect([write.status, write.body.code]).toEqual([503, "DISTER_ERR_NO_LEADER"]);
    expect([503, 504]).toContain(read.status);
    expect(read.body.code).toMatch(/^DISTER_ERR_/);
    expect([local.status, local.body.code]).toEqual([503, "DISTER_ERR_BEHIND"]);
    for (const call of [() => remove(left!, "node1"), () => request(left!, "POST", "/api/v1/cluster/transfer")]) {
      const { status, body } = await call();
      expect([status, body.code]).toEqual([503, "DISTER_ERR_NO_LEADER"]);
    }
  });
});

describe("/api/v1/cluster and /metrics", () => {
  it("GET /api/v1/cluster/status returns the state of the node", async () => {
    const { leader, nodes } = await bootstrap(3);
    await request(leader, "POST", "/api/v1/batch/set-keys", { k: "v" });
    const { body } = await request<Record<string, unknown>>(leader, "GET", "/api/v1/cluster/status");
    expect(body).toMatchObject({
      node: { id: leader.id, raftRole: "leader" },
      cluster: leader.node.components.identity.current.clusterId,
      waitingFor: null,
      raft: { role: "leader", leader: leader.id, term: expect.any(Number), roleForMs: expect.any(Number) },
      up: nodes.map(({ id }) => id).sort(),
      keys: 1,
      services: 0,
    });
  });

  it("GET /api/v1/cluster/status works without a cluster", async () => {
    cluster = new MemoryCluster();
    const node = await cluster.start(1, { minNode: 2 });
    const { status, body } = await request<Record<string, unknown>>(node, "GET", "/api/v1/cluster/status");
    expect(status).toBe(200);
    expect(body).toMatchObject({ cluster: null, raft: null, up: [], keys: 0 });
    expect(body["waitingFor"]).not.toBeNull();
  });

  it("POST /api/v1/cluster/transfer transfers leadership through any node", async () => {
    const { nodes, leader, follower } = await bootstrap(3);
    const reply = await request<{ to: string }>(follower, "POST", "/api/v1/cluster/transfer", { to: follower.id });
    expect([reply.status, reply.body]).toEqual([200, { to: follower.id }]);
    await until(() => nodes.every(({ node }) => node.status!.leader === follower.id));
    const back = await request<{ to: string }>(follower, "POST", "/api/v1/cluster/transfer");
    expect(back.status).toBe(200);
    expect(nodes.filter((node) => node !== follower).map(({ id }) => id)).toContain(back.body.to);
    await until(() => nodes.every(({ node }) => node.status!.leader === back.body.to));
    expect((await request(leader, "POST", "/api/v1/batch/set-keys", { after: "1" })).status).toBe(200);
  });

  it("POST /api/v1/cluster/transfer says why it refuses", async () => {
    const { leader } = await bootstrap(1);
    const refusal = async (to?: string) =>
      (await request(leader, "POST", "/api/v1/cluster/transfer", { to })).body.detail;
    expect(await refusal(leader.id)).toBe(`cannot transfer leadership: ${leader.id} is already the leader`);
    expect(await refusal("00000000000000A1")).toContain("00000000000000A1 is not a voter of this cluster");
    expect(await refusal()).toContain("the leader is the only voter");
  });

  it("POST /api/v1/cluster/transfer rejects nodes without a vote and invalid bodies", async () => {
    const { leader } = await bootstrap(2);
    const { term } = leader.node.status!;
    for (const body of [{ to: "unknown" }, { to: leader.id }, { to: 5 }, { To: "x" }, [], 5, "text", { to: "" }]) {
      const reply = await request(leader, "POST", "/api/v1/cluster/transfer", JSON.stringify(body));
      expect([JSON.stringify(body), reply.status, reply.body.code]).toEqual([
        JSON.stringify(body),
        400,
        "DISTER_ERR_INVALID",
      ]);
    }
    expect(leader.node.status!).toMatchObject({ role: "leader", term });
  });

  it("GET /metrics returns gauges and histograms in the text format of Prometheus", async () => {
    const { leader } = await bootstrap(1);
    await request(leader, "POST", "/api/v1/batch/set-keys", { k: "v" });
    const response = await fetch(`${leader.url}/metrics`);
    expect(response.headers.get("content-type")).toMatch(/^text\/plain/);
    const text = await response.text();
    expect(text).toMatch(/^dister_raft_is_leader 1$/m);
    expect(text).toMatch(/^dister_kv_keys 1$/m);
    expect(text).toMatch(
      /^dister_http_request_seconds_count\{method="POST",route="\/api\/v1\/batch\/set-keys",status="200",via="api",blocking="false"\} 1$/m,
    );
  });
});
