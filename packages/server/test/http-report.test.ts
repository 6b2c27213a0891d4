import { until } from "@dister/testing/internal";
import type { ServiceView } from "@dister/types/internal";
import { requestTarget } from "@dister/types/internal";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { MemoryCluster, type Reply, request, type TestNode } from "./memory-cluster.ts";

const cluster = new MemoryCluster();
let leader: TestNode;
let follower: TestNode;
beforeAll(async () => {
  const nodes = await cluster.bootstrap(3);
  leader = cluster.leader!;
  follower = nodes.find((node) => node !== leader)!;
});
afterAll(() => cluster.close());

const register = (services: unknown) => request(follower, "POST", "/api/v1/batch/set-services", services);
const workers = async () =>
  (await request<ServiceView>(leader, "GET", "/api/v1/services/workers?consistency=linearizable")).body;

describe("POST /api/v1/services/{name}/instances/{id}/report", () => {
  const worker = { host: "worker-1", port: 7, checks: [{ type: "ttl", intervalMs: 100, ttlMs: 60_000, fall: 1 }] };
  const report = (name: string, id: string | string[], body?: unknown, node = follower): Promise<Reply> =>
    request(node, "POST", requestTarget("check.report", { name, id }).path, body);
  const isInUse = async (): Promise<boolean> => (await workers()).instances[0]!.inUse;

  it("sets the status of an instance of type ttl through any node", async () => {
    await register([{ name: "workers", instances: [worker, { ...worker, port: 8 }] }]);
    expect((await report("workers", "worker-1:7")).status).toBe(204);
    await until(isInUse, "the report counts");
    await report("workers", "worker-1:7", { status: "critical" }, leader);
    await until(async () => !(await isInUse()), "the second report counts");
    expect((await workers()).instances[1]!.inUse).toBe(false);
  });

  it.each([
    ["an unknown service", "unknown", "h", {}, "DISTER_ERR_SERVICE_NOT_FOUND"],
    ["an unknown instance", "workers", "worker-1", {}, "DISTER_ERR_INSTANCE_NOT_FOUND"],
    ["an invalid status", "workers", "worker-1:7", { status: 1 }, "DISTER_ERR_INVALID"],
    ["too many instances", "workers", Array.from({ length: 1_001 }, () => "h"), {}, "DISTER_ERR_INVALID"],
    ["a list", "workers", "worker-1:7", [{}], "DISTER_ERR_INVALID"],
  ])("rejects %s on any node", async (_what, name, id, body, code) => {
    expect((await report(name, id, body)).body).toMatchObject({ code });
    expect((await report(name, id, body, leader)).body).toMatchObject({ code });
  });

  it("rejects reports about instances with other checks", async () => {
    await register([{ name: "probed", instances: [{ host: "127.0.0.1", port: 1 }] }]);
    const { body } = await report("probed", "127.0.0.1:1");
    expect(body.detail).toBe(
      "cannot accept the report: 127.0.0.1:1 is an instance of type tcp. Reports are only for registered instances with a check of type ttl",
    );
    await request(follower, "DELETE", "/api/v1/services/-?name=probed&name=workers");
  });
});
