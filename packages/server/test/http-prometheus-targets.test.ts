import { until } from "@dister/testing/internal";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { MemoryCluster, request, type TestNode } from "./memory-cluster.ts";

let cluster: MemoryCluster;
beforeEach(() => {
  cluster = new MemoryCluster();
});
afterEach(() => cluster.close());

interface Group {
  readonly targets: string[];
  readonly labels: Record<string, string>;
}

const PATH = "/api/v1/prometheus/targets";
/** A closed port. */
const dead = { host: "127.0.0.1", port: 1 };
const tcp = (name: string, count: number) => ({
  name,
  instances: Array.from({ length: count }, (_, i) => ({ ...dead, host: `127.0.0.${i + 1}` })),
});

type Api = Pick<TestNode, "url">;

async function get(node: Api, path = PATH): Promise<{ status: number; type: string | null; body: unknown }> {
  const response = await fetch(`${node.url}${path}`);
  return { status: response.status, type: response.headers.get("content-type"), body: await response.json() };
}

async function targets(node: Api, path = PATH): Promise<string[]> {
  const { status, body } = await get(node, path);
  expect([status, body]).toEqual([200, expect.any(Array)]);
  return (body as Group[]).map(({ targets, labels }) => `${labels["__meta_dister_service"]} ${targets.join()}`);
}

describe("GET /api/v1/prometheus/targets", () => {
  it("returns a list with the content type that Prometheus requires, also without services", async () => {
    const [node] = (await cluster.bootstrap(1)) as [TestNode];
    expect(await get(node)).toEqual({ status: 200, type: "application/json; charset=utf-8", body: [] });
    expect(await targets(node, `${PATH}?name=unknown`)).toEqual([]);
  });

  it("returns all services or the named one on every node, immediately after registration", async () => {
    const nodes = await cluster.bootstrap(3);
    const client = await cluster.startClient(9, { peers: [1, 2, 3] });
    const all = ["a 127.0.0.1:1", "a 127.0.0.2:1", "b 127.0.0.1:1"];
    await request(nodes[0]!, "POST", "/api/v1/batch/set-services?replace=true", [tcp("b", 1), tcp("a", 2)]);
    for (const node of [...nodes, client]) {
      expect(await targets(node)).toEqual(all);
      expect(await targets(node, `${PATH}?name=`)).toEqual(all);
      expect(await targets(node, `${PATH}?name=b`)).toEqual(["b 127.0.0.1:1"]);
    }
    await request(nodes[1]!, "DELETE", "/api/v1/services/a");
    for (const node of [...nodes, client]) expect(await targets(node)).toEqual(["b 127.0.0.1:1"]);
  });

  it("returns the log id of the list", async () => {
    const [node] = (await cluster.bootstrap(1)) as [TestNode];
    const { body } = await request<{ logId: number }>(node, "POST", "/api/v1/batch/set-services?replace=true", [
      tcp("a", 1),
    ]);
    const response = await fetch(`${node.url}${PATH}`);
    await response.text();
    expect(Number(response.headers.get("x-dister-logid"))).toBeGreaterThanOrEqual(body.logId);
  });

  it.each([
    ["format=consul", 'invalid format: got "consul", expected a known field'],
    ["job=x", 'invalid job: got "x", expected a known field'],
    // An outdated list would remove targets from Prometheus.
    ["consistency=local", 'invalid consistency: got "local", expected a known field'],
  ])("rejects %s with the expected value (X3)", async (query, message) => {
    const [node] = (await cluster.bootstrap(1)) as [TestNode];
    expect(await get(node, `${PATH}?${query}`)).toMatchObject({
      status: 400,
      body: { detail: expect.stringContaining(message), code: "DISTER_ERR_INVALID" },
    });
  });
});

// Prometheus keeps its targets after an error, but removes those that are missing in a list.
describe("GET /api/v1/prometheus/targets fails instead of returning an incomplete list", () => {
  const refused = (status: number, code: string) => ({ status, body: { code } });

  it("on a node without a cluster", async () => {
    const node = await cluster.start(1, { minNode: 2, peers: [2] });
    expect(await get(node)).toMatchObject(refused(503, "DISTER_ERR_NOT_FORMED"));
  });

  it("on a server without a majority, unlike a read of services", async () => {
    const nodes = await cluster.bootstrap(3);
    await request(nodes[0]!, "POST", "/api/v1/batch/set-services?replace=true", [tcp("a", 1)]);
    const [left, ...gone] = nodes as [TestNode, TestNode, TestNode];
    await until(() => left.state.service("a") !== undefined);
    for (const node of gone) await node.kill();
    const { status, body } = await get(left);
    expect([status, body]).toEqual([expect.any(Number), expect.objectContaining({ status, code: expect.any(String) })]);
    expect(status).toBeGreaterThanOrEqual(503);
    expect((await request(left, "GET", "/api/v1/services/a")).status).toBe(200);
  });

  it("on a new server that has not received the services yet", async () => {
    const nodes = await cluster.bootstrap(3);
    await request(nodes[0]!, "POST", "/api/v1/batch/set-services?replace=true", [tcp("a", 2)]);
    const late = await cluster.start(4, { minNode: 3, peers: [1] });
    const answers: unknown[] = [];
    await until(async () => {
      const { status, body } = await get(late);
      if (status === 200) answers.push((body as Group[]).length);
      return status === 200;
    });
    expect(answers).toEqual([2]);
  });

  it("on a client node without a server, unlike a read of services", async () => {
    const [server] = (await cluster.bootstrap(1)) as [TestNode];
    await request(server, "POST", "/api/v1/batch/set-services?replace=true", [tcp("a", 1)]);
    const client = await cluster.startClient(9, { peers: [1], holdMs: 200 });
    await until(async () => {
      await request(client, "GET", "/api/v1/services");
      return client.node.operations.view.services === 1;
    });
    await server.kill();
    await until(async () => (await request(client, "GET", "/api/v1/services")).isStale);
    expect(await get(client)).toMatchObject(refused(503, "DISTER_ERR_NO_SERVER"));
    expect(await get(client, `${PATH}?name=a`)).toMatchObject(refused(503, "DISTER_ERR_NO_SERVER"));
  });
});
