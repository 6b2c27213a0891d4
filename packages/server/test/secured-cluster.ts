import { until } from "@dister/testing/internal";
import type { Rule } from "@dister/types/internal";
import { MemoryCluster, type MemoryClusterParts, type Reply, ready, request } from "./memory-cluster.ts";

export interface TestToken {
  readonly id: string;
  readonly secret: string;
}

export const bearer = ({ secret }: Pick<TestToken, "secret">) => ({ authorization: `Bearer ${secret}` });

/** Three members and a client node, with access control. */
export async function securedCluster(parts: Partial<MemoryClusterParts> = {}) {
  const cluster = new MemoryCluster(parts);
  const nodes = await cluster.bootstrap(3);
  const root = (await request<TestToken>(nodes[0]!, "POST", "/api/v1/tokens/bootstrap")).body;
  // Started earlier, its agent would get a lease, which would expire in the middle of a test for lack of a token.
  const client = await cluster.startClient(9, { peers: [1, 2, 3] });
  await ready(client);
  // The client node serves its metrics until a heartbeat has reported the first token.
  await until(async () => (await request(client, "GET", "/api/v1/cluster/status")).status === 401);
  const asRoot = <T>(method: string, path: string, body?: unknown): Promise<Reply<T>> =>
    request<T>(cluster.leader ?? nodes[0]!, method, path, body, bearer(root));
  const tokenWith = async (rules: readonly Rule[], more: object = {}): Promise<TestToken> =>
    (await asRoot<TestToken>("POST", "/api/v1/tokens", { name: "team", rules, ...more })).body;
  return { cluster, nodes, client, root, asRoot, tokenWith };
}
