import { passesOwnChecks } from "@dister/model/services";
import { until } from "@dister/testing/internal";
import type { ChangeEvent } from "@dister/types";
import type {
  BalanceExplanation,
  CheckResults,
  InstanceView,
  ServiceChecks,
  ServiceView,
} from "@dister/types/internal";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { MemberNodeOptions } from "../src/index.ts";
import { Backend } from "./backend.ts";
import { LogLines } from "./log-lines.ts";
import { MemoryCluster, request, type TestNode } from "./memory-cluster.ts";

let cluster: MemoryCluster;
let lines: LogLines;
beforeEach(() => {
  lines = new LogLines();
  cluster = new MemoryCluster({ loggerOf: () => lines.logger });
});
afterEach(async () => {
  await cluster.close();
  await Backend.closeAll();
});

type Api = { readonly url: string };
const entry = (port: number, check = {}): object => ({
  id: `p${port}`,
  host: "127.0.0.1",
  port,
  checks: [{ type: "http", url: "/", intervalMs: 100, timeoutMs: 500, ...check }],
});
const register = (node: Api, service: object) =>
  request(node, "POST", "/api/v1/batch/set-services?replace=true", [service]);
const shown = async (node: Api, name: string) =>
  (await request<ServiceView>(node, "GET", `/api/v1/services/${name}`)).body;
/** Retries without a leader, because only the leader has the results. */
async function checks(node: Api, name: string): Promise<ServiceChecks> {
  let data: ServiceChecks | null = null;
  await until(async () => {
    const { status, body } = await request<ServiceChecks>(node, "GET", `/api/v1/services/${name}/checks`);
    data = body;
    return status === 200;
  }, "an answer of the leader");
  return data!;
}
const stateOf = (node: TestNode, name: string): string =>
  node.state
    .service(name)
    ?.instances.map((one) => (one.health === "unknown" ? "?" : Number(passesOwnChecks(one))))
    .join() ?? "none";
const everywhere = (name: string, wanted: string): Promise<unknown> =>
  until(() => [...cluster.nodes.values()].every((node) => stateOf(node, name) === wanted), `${wanted} of ${name}`);

/** Collects the statuses of a service that a node applies from now on. */
function statusesOf({ state }: TestNode, name: string): string[] {
  const seen: string[] = [];
  state.onChange((event: ChangeEvent) => {
    if (event.type === "service" && event.name === name)
      seen.push(
        state
          .service(name)
          ?.instances.map((one) => Number(passesOwnChecks(one)))
          .join() ?? "none",
      );
  });
  return seen;
}

async function lead(node: TestNode): Promise<void> {
  const nodes = [...cluster.nodes.values()];
  if (cluster.leader !== node) await request(node, "POST", "/api/v1/cluster/transfer", { to: node.id });
  await until(() => nodes.every((one) => one.node.status?.leader === node.id), "another leader");
}

describe("three observers", () => {
  const FAILING = async () => ({ ok: false, answered: false, latencyMs: 0, output: "unreachable" });
  /** Two of three nodes run the script. On the third every check fails, as in a network partition. */
  const checksOf =
    (broken: number) =>
    (number: number): MemberNodeOptions["checks"] => ({
      observers: 3,
      dampingMs: 0,
      custom: ["/usr/bin/printf"],
      ...(number === broken && { probe: FAILING }),
    });
  const scripts = {
    name: "scripts",
    instances: [
      { id: "a", checks: [{ type: "custom", script: "/usr/bin/printf 1", intervalMs: 100, timeoutMs: 10_000 }] },
    ],
  };

  it("keep an instance in use if only one cannot reach it, also if that one is the leader", {
    tags: "slow",
  }, async () => {
    const nodes = await cluster.bootstrap(3, checksOf(3));
    await register(nodes[0]!, scripts);
    await everywhere("scripts", "1");
    for (const leader of [nodes[2]!, nodes[0]!, nodes[2]!]) {
      await lead(leader);
      const { modifyIndex } = leader.state.service("scripts")!;
      const found = async (): Promise<CheckResults["observers"]> =>
        (await checks(nodes[1]!, "scripts")).instances[0]!.checks[0]!.observers;
      const stateOfAll = async (): Promise<string> => {
        const states = new Map((await found()).map(({ node, state }) => [node, state]));
        return nodes.map(({ id }) => states.get(id)).join();
      };
      await until(async () => (await stateOfAll()) === "passing,passing,critical", "results of three observers");
      // The leader has its own results immediately.
      const own = async (): Promise<number> => (await found()).find(({ node }) => node === leader.id)?.checks ?? 0;
      const before = await own();
      // On a slow machine, the leader can change unexpectedly.
      await until(async () => cluster.leader !== leader || (await own()) > before + 3, "further checks");
      expect(leader.state.service("scripts")).toMatchObject({ modifyIndex, instances: [{ health: "passing" }] });
    }
  });

  it("remove an instance from use if two cannot reach it, and log this", async () => {
    const nodes = await cluster.bootstrap(3, (number) => ({
      observers: 3,
      dampingMs: 0,
      custom: ["/usr/bin/printf"],
      ...(number !== 1 && { probe: FAILING }),
    }));
    await register(nodes[0]!, scripts);
    await everywhere("scripts", "0");
    await until(() => lines.messages.includes("instance changed"), "a line");
    const changed = lines.all.find(([, message]) => message === "instance changed")!;
    expect(changed[2]).toMatchObject({ service: "scripts", instance: "a", health: "critical" });
    expect(changed[2]["output"]).toMatch(/\(critical for 2 of 3\)$/);
  });

  it("are still effective with one of them missing", async () => {
    const nodes = await cluster.bootstrap(3, () => ({ observers: 3, dampingMs: 0 }));
    const backend = await Backend.open();
    await register(nodes[0]!, { name: "web", instances: [entry(backend.port)] });
    await everywhere("web", "1");
    const silences = async () =>
      (await checks(nodes[0]!, "web")).instances[0]!.checks[0]!.observers.map(({ silentMs }) => typeof silentMs).sort();
    await until(async () => (await silences()).join() === "number,number,undefined", "the silence of two followers");
    await nodes.find((node) => node !== cluster.leader)!.kill();
    await backend.close();
    await everywhere("web", "0");
  });
});

describe("a change of leader", () => {
  it("publishes no wrong status while an instance flaps", async () => {
    const nodes = await cluster.bootstrap(3, () => ({ dampingMs: 0 }));
    const backend = await Backend.open();
    await register(nodes[0]!, { name: "web", instances: [entry(backend.port, { fall: 100 })] });
    await everywhere("web", "1");
    const seen = nodes.map((node) => statusesOf(node, "web"));
    const output = async (): Promise<string | undefined> =>
      (await checks(nodes[0]!, "web")).instances[0]!.checks[0]!.observers[0]?.output;
    for (const leader of [nodes[1]!, nodes[2]!]) {
      await backend.close();
      await until(async () => (await output())?.includes("ECONNREFUSED") === true, "a check fails");
      await lead(leader);
      await until(async () => (await output())?.includes("ECONNREFUSED") === true, "a check of the next leader fails");
      await backend.open();
      await until(async () => (await output())?.includes("ECONNREFUSED") === false, "a check succeeds");
    }
    expect(seen).toEqual([[], [], []]);
  });

  it("and a restart of all nodes keep every status without a write", async () => {
    const nodes = await cluster.bootstrap(3, () => ({ dampingMs: 0 }));
    const backend = await Backend.open();
    await register(nodes[0]!, { name: "web", instances: [entry(backend.port), entry(1)] });
    await everywhere("web", "1,0");
    const { modifyIndex } = nodes[0]!.state.service("web")!;
    for (const node of nodes) await node.kill();
    const again = await Promise.all(
      [1, 2, 3].map((number) => cluster.start(number, { minNode: 3, peers: [1, 2, 3], checks: { dampingMs: 0 } })),
    );
    await until(() => again.every(({ node }) => node.notReady === undefined));
    await until(async () =>
      (await checks(again[0]!, "web")).instances.every((one) => (one.checks[0]!.observers[0]?.checks ?? 0) > 3),
    );
    expect(again.map(({ state }) => state.service("web")!.modifyIndex)).toEqual([
      modifyIndex,
      modifyIndex,
      modifyIndex,
    ]);
  });
});

describe("damping", () => {
  it("publishes one change per window, and the final state afterwards", async () => {
    const [node] = await cluster.bootstrap(1, () => ({ dampingMs: 1_000 }));
    const backend = await Backend.open();
    await register(node!, { name: "web", instances: [entry(backend.port, { fall: 1 })] });
    await everywhere("web", "1");
    const times: number[] = [node!.state.service("web")!.instances[0]!.statusChangedAtMs];
    node!.state.onChange((event) => {
      const sinceMs = event.type === "service" ? event.instances[0]?.instance?.statusChangedAtMs : undefined;
      if (sinceMs !== undefined && sinceMs !== times.at(-1)) times.push(sinceMs);
    });
    const observed = async (): Promise<string | undefined> =>
      (await checks(node!, "web")).instances[0]!.checks[0]!.observers[0]?.state;
    for (let nth = 0; nth < 3; nth++) {
      await backend.close();
      await until(async () => (await observed()) === "critical");
      await backend.open();
      await until(async () => (await observed()) === "passing");
    }
    await backend.close();
    await everywhere("web", "0");
    expect(times.length).toBeGreaterThan(1);
    // Log time is rounded to milliseconds.
    for (let nth = 1; nth < times.length; nth++) expect(times[nth]! - times[nth - 1]!).toBeGreaterThanOrEqual(999);
  });
});

describe("the last resort", () => {
  const ids = async (node: Api): Promise<string[]> => {
    const { body } = await request<{ items?: InstanceView[] }>(
      node,
      "GET",
      "/api/v1/services/web/balance/many?count=100",
    );
    return (body.items ?? []).map(({ port }) => String(port)).sort();
  };

  /** Stops or resumes the responses of backends. */
  const cutOff = (backends: readonly Backend[], hangs: boolean): void => {
    for (const backend of backends) backend.hangs = hangs;
  };

  it("is marked in replies, and is used on every node only while no instance passes", {
    tags: "slow",
  }, async () => {
    const nodes = await cluster.bootstrap(3, () => ({ dampingMs: 0 }));
    const client = await cluster.startClient(9, { peers: [2] });
    await until(() => client.node.notReady === undefined);
    const backends = await Backend.some(4);
    const ports = backends.map(({ port }) => String(port)).sort();
    await register(nodes[0]!, { name: "web", instances: backends.map(({ port }) => entry(port)) });
    await everywhere("web", "1,1,1,1");

    cutOff(backends.slice(1), true);
    for (const node of [...nodes, client]) await expect.poll(() => ids(node)).toEqual([String(backends[0]!.port)]);

    cutOff(backends, true);
    const marked = backends.map(() => ({ state: "critical", inUse: false, lastResort: true }));
    for (const node of [...nodes, client]) {
      await expect.poll(() => ids(node)).toEqual(ports);
      expect((await shown(node, "web")).instances).toMatchObject(marked);
      expect((await checks(node, "web")).instances).toMatchObject(marked);
      expect((await request<ServiceView>(node, "GET", "/api/v1/services/web?passing=true")).body.instances).toEqual([]);
      const { body } = await request<BalanceExplanation>(node, "GET", "/api/v1/services/web/balance/explain");
      expect(body.candidates.filter(({ summary }) => summary.endsWith("; a last resort"))).toHaveLength(4);
    }

    cutOff(backends.slice(3), false);
    for (const node of [...nodes, client]) await expect.poll(() => ids(node)).toEqual([String(backends[3]!.port)]);
  });

  it("can be disabled for a service, which then fails without healthy instances", async () => {
    const [node] = await cluster.bootstrap(1, () => ({ dampingMs: 0 }));
    const backends = await Backend.some(3);
    await register(node!, { name: "web", lastResort: false, instances: backends.map(({ port }) => entry(port)) });
    await everywhere("web", "1,1,1");
    cutOff(backends, true);
    await everywhere("web", "0,0,0");
    const reply = await request(node!, "GET", "/api/v1/services/web/balance/many?count=10");
    expect([reply.status, reply.body.code]).toEqual([503, "DISTER_ERR_NO_HEALTHY_INSTANCE"]);
  });

  it("does not apply to instances that refuse connections, immediately or after a timeout", {
    tags: "slow",
  }, async () => {
    const [node] = await cluster.bootstrap(1, () => ({ dampingMs: 0 }));
    const backends = await Backend.some(4);
    await register(node!, { name: "web", instances: backends.map(({ port }) => entry(port)) });
    await everywhere("web", "1,1,1,1");
    await Promise.all(backends.map((backend) => backend.close()));
    await everywhere("web", "0,0,0,0");
    expect(await ids(node!)).toEqual([]);

    await Promise.all(backends.map((backend) => backend.open()));
    await everywhere("web", "1,1,1,1");
    cutOff(backends, true);
    await everywhere("web", "0,0,0,0");
    expect(await ids(node!)).toHaveLength(4);
    await Promise.all(backends.slice(1).map((backend) => backend.close()));
    await expect.poll(() => ids(node!)).toEqual([String(backends[0]!.port)]);
  });
});

describe("draining", () => {
  interface Drained {
    readonly propagation: { readonly acknowledged: number; readonly pending: string[] };
  }
  const drain = (node: Api, id: string, wait: number) =>
    request<Drained>(node, "PUT", `/api/v1/services/web/instances/${id}/mode?waitMs=${wait}`, { mode: "draining" });

  async function served() {
    const nodes = await cluster.bootstrap(3);
    const client = await cluster.startClient(9, { peers: [2] });
    const backends = await Backend.some(2);
    await register(nodes[0]!, { name: "web", instances: backends.map(({ port }) => entry(port)) });
    await everywhere("web", "1,1");
    await until(
      async () =>
        client.node.notReady === undefined &&
        (await shown(client, "web")).instances.every(({ inUse }) => inUse) &&
        JSON.stringify((await request(client, "GET", "/api/v1/subscribers?service=web")).body).includes(
          '"acknowledges":true',
        ),
    );
    return { nodes, client, ids: backends.map(({ port }) => `p${port}`) };
  }

  it("returns after all members and client nodes have acknowledged it, so that none selects the instance", async () => {
    const { nodes, client, ids } = await served();
    for (const [at, through] of [nodes[1]!, client].entries()) {
      const { status, body } = await drain(through, ids[at]!, 5_000);
      expect([status, body.propagation]).toEqual([200, { acknowledged: 4, pending: [] }]);
      for (const node of [...nodes, client]) {
        expect((await shown(node, "web")).instances[at]).toMatchObject({ state: "draining", inUse: false });
      }
    }
    expect((await request(client, "GET", "/api/v1/services/web/balance")).status).toBe(503);
  });

  it("returns the name of an unresponsive client node after the wait, and takes effect anyway", async () => {
    const { nodes, client, ids } = await served();
    for (const { id } of nodes) cluster.network.cut(client.id, id);
    const { status, body } = await drain(nodes[0]!, ids[0]!, 300);
    expect([status, body.propagation]).toEqual([200, { acknowledged: 3, pending: ["client9 at 127.0.0.1"] }]);
    for (const node of nodes) expect((await shown(node, "web")).instances[0]).toMatchObject({ state: "draining" });
  });

  it("returns the name of a dead member, and does not wait by default", async () => {
    const { nodes, ids } = await served();
    const gone = nodes.find((node) => node !== cluster.leader)!;
    const other = nodes.find((node) => node !== gone)!;
    await gone.kill();
    const { body } = await drain(other, ids[0]!, 2_000);
    expect(body.propagation.pending).toEqual([`node${gone.number}`]);
    const reply = await request<object>(other, "PUT", `/api/v1/services/web/instances/${ids[0]}/mode`, {
      mode: "active",
    });
    expect(reply.body).not.toHaveProperty("propagation");
  });
});
