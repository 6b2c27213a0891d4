// What people and scrapers read of a cluster with 5,000 machines, of which 1,000 are lost, and all others have the same problem.
import { isAway } from "@dister/model/services";
import { until } from "@dister/testing/internal";
import type { NodeProblem } from "@dister/types";
import type { MemberStatus, OperationReply } from "@dister/types/internal";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { ClientNodes } from "../src/features/client-nodes/client-nodes.ts";
import { clientProblemsOf } from "../src/features/problems/problem-list.ts";
import { MemoryCluster, ready, request, type TestClient, type TestNode } from "./memory-cluster.ts";
import { loseMachines, machineName, plantFleet } from "./planted-fleet.ts";

const MACHINE_COUNT = 5_000;
const LOST_COUNT = 1_000;
const KIB = 1_024;
const CERTIFICATE = { type: "certificate", title: "The certificate expires", advice: "Renew it." } as const;

let cluster: MemoryCluster;
let servers: TestNode[];
let client: TestClient;

/** Makes the servers report these numbers of client nodes, each with the same problem. */
function plantClients(counts: readonly number[]): void {
  const planted = new Map<ClientNodes, string[]>();
  let number = LOST_COUNT;
  const namesAt = (clients: ClientNodes): string[] => {
    if (!planted.has(clients))
      planted.set(
        clients,
        Array.from({ length: counts[planted.size]! }, () => machineName(number++)),
      );
    return planted.get(clients)!;
  };
  const spies = [
    vi.spyOn(ClientNodes.prototype, "connected", "get").mockImplementation(function (this: ClientNodes) {
      return namesAt(this).map((name) => ({ id: name, name, ip: "127.0.0.1", version: "0.0.0" }));
    }),
    vi.spyOn(ClientNodes.prototype, "problems", "get").mockImplementation(function (this: ClientNodes) {
      return namesAt(this).flatMap((name) => clientProblemsOf([CERTIFICATE], name));
    }),
  ];
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore();
  });
}

const textAt = async ({ url }: { url: string }, path: string): Promise<string> => (await fetch(url + path)).text();
const read = async <T>(path: string): Promise<T> => (await request<T>(servers[0]!, "GET", path)).body;

async function problemsAt(node: { url: string }): Promise<readonly NodeProblem[]> {
  return (await request<MemberStatus>(node, "GET", "/api/v1/cluster/status")).body.nodeProblems;
}

describe("a large fleet", { tags: "slow" }, () => {
  beforeAll(async () => {
    cluster = new MemoryCluster();
    servers = await cluster.bootstrap(3);
    await plantFleet(servers[0]!.node, MACHINE_COUNT);
    await loseMachines(servers[0]!.node, LOST_COUNT);
    client = await cluster.startClient(9, { peers: [1] });
    await ready(client);
    await until(() => servers.every(({ state }) => isAway(state.machine(machineName(0)))), "the lost machines");
  });
  afterAll(() => cluster.close());

  it.each([
    ["server", "/api/v1/cluster/status", 40],
    ["server", "/api/v1/cluster/clients", 120],
    ["server", "/api/v1/machines", 400],
    ["server", "/api/v1/machines?state=away&limit=10", 5],
    ["server", "/metrics", 300],
    ["client node", "/api/v1/cluster/status", 40],
    ["client node", "/metrics", 30],
  ])("at a %s, %s has less than %i KiB", async (role, path, kibMax) => {
    plantClients([3_990, 7, 3]);
    // The server that is asked first gets the most client nodes.
    await textAt(servers[0]!, "/api/v1/cluster/clients");
    const text = await textAt(role === "server" ? servers[0]! : client, path);
    expect(text).not.toContain("DISTER_ERR");
    expect(text.length).toBeLessThan(kibMax * KIB);
  });

  it.each([
    [[3_990, 7, 3], 4_000],
    [[2, 2, 2], 6],
  ])("if %j client nodes of the servers have one problem, every node counts %i in one entry", async (counts, count) => {
    plantClients(counts);
    const title = `${count.toLocaleString("en-US")} client nodes have the problem certificate: vm1000, vm1001,`;
    const expected = [
      { type: "machineAway", count: LOST_COUNT, names: [0, 1, 2, 3, 4].map(machineName) },
      {
        type: "certificate",
        count,
        title: expect.stringContaining(title),
        advice: "For example, client node vm1000: The certificate expires. Renew it.",
      },
    ];
    for (const node of [...servers, client]) await expect.poll(() => problemsAt(node)).toMatchObject(expected);
  });

  it("the problems of five client nodes stay apart", async () => {
    plantClients([3, 1, 1]);
    const nodesAt = async () => (await problemsAt(servers[0]!)).flatMap(({ node }) => node ?? []).sort();
    await expect.poll(nodesAt).toEqual([1_000, 1_001, 1_002, 1_003, 1_004].map(machineName));
  });

  it("the problem of a server stays apart from the same problem of the client nodes", async () => {
    plantClients([10, 10, 10]);
    const host = servers[1]!.node.components.host!;
    Object.assign(host, { certificateEndMs: () => 0 });
    onTestFinished(() => void Object.assign(host, { certificateEndMs: undefined }));
    const subjects = async () => (await problemsAt(client)).map(({ node, count }) => node ?? count);
    await expect.poll(subjects).toEqual([LOST_COUNT, "node2", 30]);
  });

  it("only members have series for the lost machines, and for each service that they affect", async () => {
    const seriesAt = async (node: { url: string }) =>
      (await textAt(node, "/metrics")).match(/^dister_problems\{/gm)?.length ?? 0;
    await expect.poll(() => Promise.all([seriesAt(servers[0]!), seriesAt(client)])).toEqual([402, 0]);
  });

  it.each([
    ["state=away", LOST_COUNT, "vm0000"],
    ["state=alive&role=client&contains=VM", MACHINE_COUNT - LOST_COUNT, "vm1000"],
    ["role=server", 3, "node1"],
    ["contains=127.1.19.25", 2, "vm4774"],
    ["mode=draining", 0, undefined],
  ])("the filter %s matches %i machines", async (filter, total, first) => {
    const page = await read<OperationReply<"machine.list">>(`/api/v1/machines?${filter}&limit=1`);
    expect([page.total, page.items[0]?.name]).toEqual([total, first]);
  });

  it("the status counts the client nodes of a server, and their pages name each with its problems", async () => {
    plantClients([2_500, 0, 0]);
    const pageOf = (query: string) => read<OperationReply<"cluster.clients">>(`/api/v1/cluster/clients?${query}`);
    const names: string[] = [];
    for (let after: string | null = ""; after !== null;) {
      const page = await pageOf(`contains=certificate&after=${encodeURIComponent(after)}`);
      names.push(...page.items.map(({ name }) => name));
      after = page.next;
    }
    expect(names).toEqual(Array.from({ length: 2_500 }, (_, at) => machineName(LOST_COUNT + at)));
    expect(await pageOf("contains=vm1234")).toMatchObject({ total: 1, items: [{ problems: ["certificate"] }] });
    expect(await read("/api/v1/cluster/status")).toMatchObject({ clients: 2_500 });
  });
});
