import { until } from "@dister/testing/internal";
import { STATUS } from "@dister/types";
import type { ServiceChecks } from "@dister/types/internal";
import { afterEach, describe, expect, it } from "vitest";
import { Backend } from "./backend.ts";
import { MemoryCluster, request, type TestNode } from "./memory-cluster.ts";

let cluster: MemoryCluster;
afterEach(async () => {
  await cluster.close();
  await Backend.closeAll();
});

const statusOf = (node: TestNode): number | undefined =>
  node.state.service("web")?.instances.map(({ health }) => Number(health === "passing"))[0];
const register = (node: { url: string }, more: object) => {
  const instance = { id: "a", ...more, checks: [{ type: "tcp", intervalMs: 100, timeoutMs: 500, fall: 1 }] };
  return request(node, "POST", "/api/v1/batch/set-services?replace=true", [{ name: "web", instances: [instance] }]);
};
async function observerOf(node: TestNode): Promise<string | undefined> {
  const { body } = await request<Partial<ServiceChecks>>(node, "GET", "/api/v1/services/web/checks");
  return body.instances?.[0]?.checks[0]?.observers[0]?.node;
}

describe("a loopback address in a cluster of several machines", () => {
  /** Nodes with different addresses. In fact they share one loopback interface, so only the observer differs. */
  async function machines(): Promise<{ leader: TestNode; other: TestNode }> {
    cluster = new MemoryCluster({ ipOf: (number) => `127.0.1.${number}` });
    const nodes = await cluster.bootstrap(3, () => ({ dampingMs: 0 }));
    return { leader: cluster.leader!, other: nodes.find((node) => node !== cluster.leader)! };
  }

  it("is checked by the member that received the registration, and critical while that member is down", {
    tags: "slow",
  }, async () => {
    const { leader, other } = await machines();
    const { port } = await Backend.open();
    await register(other, { host: "localhost", port });
    await until(() => statusOf(leader) === STATUS.alive, "passing");
    expect(await observerOf(leader)).toBe(other.id);
    expect(leader.state.service("web")!.instances[0]!.member).toBe(other.id);

    await other.kill();
    const silentMs = (): number =>
      cluster.leader?.node.status?.progress.find(({ id }) => id === other.id)?.silentMs ?? 0;
    await until(() => silentMs() > 6_000, "silence");
    await until(() => statusOf(leader) === STATUS.dead, "critical");
    await cluster.start(other.number, { minNode: 3, peers: [1, 2, 3] });
    await until(() => statusOf(leader) === STATUS.alive, "passing again");
  });

  it("keeps its member if a reply is written back on another one, and changes it with a new registration there", async () => {
    const { leader, other } = await machines();
    const { port } = await Backend.open();
    await register(other, { host: "127.0.0.1", port });
    const data = (await request<object>(leader, "GET", "/api/v1/services/web")).body;
    expect((await request(leader, "POST", "/api/v1/batch/set-services?replace=true", [data])).status).toBe(200);
    expect(leader.state.service("web")!.instances[0]!.member).toBe(other.id);
    await register(leader, { host: "127.0.0.1", port });
    await until(async () => (await observerOf(leader)) === leader.id, "a check by the leader");
  });

  it("is checked by the agent of a client node, unless it names a member", async () => {
    const { leader, other } = await machines();
    const client = await cluster.startClient(9, { peers: [1, 2, 3] });
    await until(() => client.node.notReady === undefined);
    await register(client, { host: "localhost", port: (await Backend.open()).port });
    await until(() => statusOf(leader) === STATUS.alive, "passing");
    expect(await observerOf(leader)).toBe("client9");
    expect((await register(client, { host: "localhost", port: 1, member: other.id })).status).toBe(200);
    expect((await register(client, { host: "db-1.invalid", port: 1 })).status).toBe(200);
    expect(leader.state.service("web")!.instances[0]).not.toHaveProperty("member");
  });
});

describe("a loopback address in a cluster on one machine", () => {
  it("is still checked if the member that received the registration stops", async () => {
    cluster = new MemoryCluster();
    const nodes = await cluster.bootstrap(3, () => ({ dampingMs: 0 }));
    const backend = await Backend.open();
    const first = nodes.find((node) => node !== cluster.leader)!;
    await register(first, { host: "127.0.0.1", port: backend.port });
    const left = nodes.filter((node) => node !== first);
    await until(() => statusOf(left[0]!) === STATUS.alive, "passing");
    await first.stop();
    await backend.close();
    await until(() => left.every((node) => statusOf(node) === STATUS.dead), "critical");
    await backend.open();
    await until(() => left.every((node) => statusOf(node) === STATUS.alive), "passing again");
  });

  it("can be registered on a client node", async () => {
    cluster = new MemoryCluster();
    const [node] = await cluster.bootstrap(1);
    const client = await cluster.startClient(9, { peers: [1] });
    await until(() => client.node.notReady === undefined);
    const { port } = await Backend.open();
    expect((await register(client, { host: "127.0.0.1", port })).status).toBe(200);
    await until(() => statusOf(node!) === STATUS.alive, "passing");
  });
});
