import { setTimeout } from "node:timers/promises";
import type { ServiceView } from "@dister/types/internal";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { MemoryCluster, ready, request, type TestClient, type TestNode } from "./memory-cluster.ts";

let cluster: MemoryCluster;
let client: TestClient;
beforeAll(async () => {
  cluster = new MemoryCluster();
  await cluster.bootstrap(3, () => ({ dampingMs: 60_000 }));
  client = await cluster.startClient(9, { peers: [1, 2, 3] });
  await ready(client);
});
afterAll(() => cluster.close());

const followers = (): TestNode[] => [...cluster.nodes.values()].filter((node) => node !== cluster.leader);

/** Lets nodes apply each entry later than the others. */
function slowDown(nodes: readonly TestNode[]): void {
  for (const { state } of nodes) {
    const apply = state.apply.bind(state);
    const spy = vi.spyOn(state, "apply").mockImplementation((entries) => setTimeout(30).then(() => apply(entries)));
    onTestFinished(() => spy.mockRestore());
  }
}

describe.each([
  ["leader", () => [cluster.leader!]],
  ["followers", followers],
])("with a late state machine at the %s", (late, lateNodes) => {
  it.each([
    ["follower", () => followers()[0]!],
    ["client", () => client],
  ])("each request at a %s node sees the write before it", async (transport, nodeOf) => {
    slowDown(lateNodes());
    const name = `${late}-${transport}`;
    const call = async <T>(method: string, path: string, body?: unknown): Promise<T> => {
      const reply = await request<T>(nodeOf(), method, path, body);
      expect([path, reply.status]).toEqual([path, path.endsWith("/report") ? 204 : 200]);
      return reply.body;
    };
    await call("POST", "/api/v1/batch/set-services?replace=true", [
      { name, instances: [{ id: "a", host: "a", checks: [{ type: "ttl", ttlMs: 600_000 }] }] },
    ]);
    for (const state of ["passing", "critical"]) {
      await call("POST", `/api/v1/services/${name}/instances/a/report`, { status: state });
      expect((await call<ServiceView>("GET", `/api/v1/services/${name}`)).instances).toMatchObject([{ state }]);
    }
    await call("PUT", `/api/v1/services/${name}/instances/a/mode`, { mode: "draining" });
    expect(await call("GET", `/api/v1/services/${name}/checks`)).toMatchObject({ instances: [{ state: "draining" }] });
    const { lease } = await call<{ lease: number }>("POST", "/api/v1/batch/set-keys?ttlMs=60000", { [name]: "1" });
    const shown = {
      id: lease,
      ttlMs: 60_000,
      leftMs: expect.closeTo(55_000, -4.1),
      keyCount: 1,
      instanceCount: 0,
      keys: [name],
    };
    expect(await call("GET", `/api/v1/leases/${lease}`)).toEqual(shown);
    expect((await call<{ items: object[] }>("GET", "/api/v1/leases")).items).toContainEqual(shown);
    await call("POST", `/api/v1/leases/${lease}/renew`);
  });
});
