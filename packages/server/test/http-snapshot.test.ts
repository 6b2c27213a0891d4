import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { until } from "@dister/testing/internal";
import { LIMITS } from "@dister/types";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { MemoryCluster, request, type TestNode } from "./memory-cluster.ts";

let cluster: MemoryCluster;
beforeEach(() => {
  cluster = new MemoryCluster();
});
afterEach(() => cluster.close());

const head = (bytes: Buffer): Record<string, unknown> =>
  JSON.parse(bytes.subarray(16, 16 + bytes.readUInt32BE(12)).toString());

async function snapshot(node: TestNode, query = ""): Promise<Response> {
  return fetch(`${node.url}/api/v1/cluster/snapshot${query}`);
}

/** Requests a backup and reads only the headers. `close` disconnects. */
async function stalled(node: TestNode): Promise<{ close: () => void }> {
  const call = get(`${node.url}/api/v1/cluster/snapshot`);
  const [response] = (await once(call, "response")) as [IncomingMessage];
  response.on("error", () => {});
  expect(response.statusCode).toBe(200);
  return { close: () => response.destroy() };
}

/** Writes more data than the buffers of a socket. */
async function fill(node: TestNode): Promise<void> {
  const value = "v".repeat(1_000_000);
  for (let i = 0; i < 24; i++) {
    expect((await request(node, "POST", "/api/v1/batch/set-keys", { [`key${i}`]: value })).status).toBe(200);
  }
}

describe("GET /api/v1/cluster/snapshot", () => {
  it("returns a backup with every acknowledged write and its log id on any node", async () => {
    const nodes = await cluster.bootstrap(3);
    const written = await request<{ logId: number }>(nodes[0]!, "POST", "/api/v1/batch/set-keys", { a: "1", b: "2" });
    for (const node of nodes) {
      const response = await snapshot(node);
      expect(response.status).toBe(200);
      expect(response.headers.get("content-type")).toBe("application/octet-stream");
      const logId = Number(response.headers.get("x-dister-logid"));
      expect(logId).toBeGreaterThanOrEqual(written.body.logId);
      const bytes = Buffer.from(await response.arrayBuffer());
      expect(bytes.subarray(0, 8).toString()).toBe("DISTERBK");
      const info = node.node.components.self.info();
      expect(head(bytes)).toMatchObject({
        group: "test",
        cluster: info.cluster,
        node: node.id,
        logId,
        keys: 2,
        services: 0,
      });
    }
  });

  it("returns the local state without a leader only with consistency=local", { tags: "slow" }, async () => {
    const nodes = await cluster.bootstrap(3);
    await request(nodes[0]!, "POST", "/api/v1/batch/set-keys", { a: "1" });
    await Promise.all(nodes.slice(1).map((node) => node.kill()));
    const refused = await snapshot(nodes[0]!);
    expect(refused.status).toBeGreaterThanOrEqual(503);
    expect(await refused.json()).toMatchObject({ code: expect.stringMatching(/NO_LEADER|TIMEOUT/) });
    expect((await snapshot(nodes[0]!, "?consistency=local")).status).toBe(200);
  });

  it("is rejected without a cluster, with an unknown parameter, and with another method", async () => {
    const node = await cluster.start(1, { minNode: 2 });
    expect(await (await snapshot(node)).json()).toMatchObject({ code: "DISTER_ERR_NOT_FORMED" });
    expect(await (await snapshot(node, "?consistency=eventual")).json()).toMatchObject({ code: "DISTER_ERR_INVALID" });
    expect(await (await snapshot(node, "?since=1")).json()).toMatchObject({ code: "DISTER_ERR_INVALID" });
    expect((await fetch(`${node.url}/api/v1/cluster/snapshot`, { method: "HEAD" })).status).toBe(405);
    expect((await request(node, "POST", "/api/v1/cluster/snapshot")).status).toBe(405);
  });

  it("has a limit of concurrent readers, and releases the backup when a reader disconnects", {
    tags: "slow",
  }, async () => {
    const [node] = (await cluster.bootstrap(1)) as [TestNode];
    await fill(node);
    const readers = await Promise.all(Array.from({ length: LIMITS.backupsAtOnceMax }, () => stalled(node)));
    const refused = await snapshot(node);
    expect([refused.status, await refused.json()]).toMatchObject([503, { code: "DISTER_ERR_BUSY" }]);
    readers[0]!.close();
    await until(async () => {
      const response = await snapshot(node);
      if (response.status === 200) return (await response.arrayBuffer()).byteLength > 24_000_000;
      await response.json();
      return false;
    });
    for (const reader of readers) reader.close();
  });
});
