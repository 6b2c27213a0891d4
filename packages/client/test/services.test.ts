import { isDisterError, LIMITS } from "@dister/types";
import { describe, expect, test } from "vitest";
import { connect } from "../src/index.ts";
import { type Answer, fakeNode } from "./fake-node.ts";

const write = { logId: 120_345, changed: 1 };

async function scenario(...answers: Answer[]) {
  const node = await fakeNode(...answers);
  return { node, client: connect({ transport: "http", urls: node.url, retries: 0 }) };
}

describe("instances of services", () => {
  test("register and removeInstances send one write, also for a list", async () => {
    const { node, client } = await scenario({ data: write });
    const instances = [{ id: "a", host: "h", port: 1, tags: ["blue"] }];
    const web = { name: "web", instances } as const;
    const sent = { name: "web", instances };
    expect(await client.services.register(web)).toEqual(write);
    await client.services.register([web, web], { requestId: "mine" });
    expect(await client.services.removeInstances({ name: "web", id: "a" })).toEqual(write);
    expect(node.requests.map(({ method, url, body }) => [method, url, JSON.parse(body)])).toEqual([
      ["POST", "/api/v1/batch/set-services", [sent]],
      ["POST", "/api/v1/batch/set-services", [sent, sent]],
      ["POST", "/api/v1/batch/delete-instances", [{ name: "web", id: "a" }]],
    ]);
    expect(node.requests[1]!.headers["idempotency-key"]).toBe("mine");
  });

  test("a service from a reply can be registered unchanged", async () => {
    const shown = {
      name: "db",
      lastResort: false,
      instances: [
        {
          id: "a",
          host: "h",
          port: 1,
          inUse: true,
          state: "critical",
          checks: [{ type: "pgsql", user: "u", pass: "******" }],
        },
      ],
    };
    const { node, client } = await scenario({ data: shown }, { data: write });
    const read = await client.services.get("db");
    await client.services.replace(read!);
    expect(JSON.parse(node.requests[1]!.body)).toEqual([shown]);
  });

  test("setMode requests the wait for propagation and returns its result", async () => {
    const propagation = { acknowledged: 3, pending: ["two"] };
    const { node, client } = await scenario({ data: write }, { data: { ...write, propagation } });
    const change = { name: "web", id: "a", mode: "draining" } as const;
    expect(await client.services.setMode(change)).toEqual(write);
    expect(await client.services.setMode(change, { waitMs: 5_000 })).toEqual({ ...write, propagation });
    expect(node.requests.map(({ url, body }) => [url, JSON.parse(body)])).toEqual([
      ["/api/v1/services/web/instances/a/mode", { mode: "draining" }],
      ["/api/v1/services/web/instances/a/mode?waitMs=5000", { mode: "draining" }],
    ]);
  });

  test("the wait for propagation is added to the time limit", async () => {
    const { client } = await scenario("never");
    const change = { name: "web", id: "a", mode: "active" } as const;
    const failure = await client.services.setMode(change, { timeoutMs: 20, waitMs: 40 }).catch((error) => error);
    expect(isDisterError(failure, "DISTER_ERR_UNKNOWN_OUTCOME")).toBe(true);
    expect((failure.cause as Error).message).toContain("took longer than 60 ms");
  });

  test.each([-1, 0.5, Number.NaN, LIMITS.propagationWaitMsMax + 1])(
    "a wait of %d ms is rejected by name",
    async (waitMs) => {
      const { node, client } = await scenario({ data: write });
      const call = client.services.setMode({ name: "web", id: "a", mode: "active" }, { waitMs });
      await expect(call).rejects.toThrow(/^invalid waitMs: got /);
      expect(node.requests).toEqual([]);
    },
  );

  test("setMode fails for a missing instance with its code", async () => {
    const { client } = await scenario({ code: "DISTER_ERR_INSTANCE_NOT_FOUND", status: 404 });
    const failure = await client.services.setMode({ name: "web", id: "z", mode: "active" }).catch((error) => error);
    expect(isDisterError(failure, "DISTER_ERR_INSTANCE_NOT_FOUND")).toBe(true);
  });

  test("checks requests the check results by service name", async () => {
    const checks = { name: "web", instances: [] };
    const { node, client } = await scenario({ data: checks });
    expect(await client.services.checks("web")).toEqual(checks);
    expect(node.requests[0]!.url).toBe("/api/v1/services/web/checks");
    await expect(client.services.checks("")).rejects.toThrow(/^invalid name: got ""/);
  });

  test("report identifies an instance by its id", async () => {
    const { node, client } = await scenario({ data: null });
    await client.services.report({ name: "worker", id: "w1", status: "critical" });
    expect(node.requests).toMatchObject([
      { url: "/api/v1/services/worker/instances/w1/report", body: '{"status":"critical"}' },
    ]);
  });

  test("balanceMany sends tags in order and rejects an empty list", async () => {
    const { node, client } = await scenario({ data: { items: [] } });
    await client.balanceMany("web", 2, { policy: "first", prefer: ["blue", "a b"] });
    expect(node.requests[0]!.url).toBe("/api/v1/services/web/balance/many?policy=first&prefer=blue%2Ca%20b&count=2");
    await expect(client.balance("web", { policy: "first", prefer: [""] })).rejects.toThrow(/^invalid prefer: got ""/);
    expect(node.requests).toHaveLength(1);
  });
});

describe("the names of the library", () => {
  const meta = { priority: "high", node: "a", type: "web" };
  const instance = {
    id: "a",
    weight: 5,
    forgetMs: 60_000,
    meta,
    checks: [{ type: "http", timeoutMs: 90 }],
  };
  const service = { name: "web", slowStartMs: 9, lastResort: false, instances: [instance] };

  test("a service is unchanged in both directions", async () => {
    const { node, client } = await scenario(
      { data: service },
      { data: { items: [service], next: null } },
      { data: write },
    );
    expect(await client.services.get("web")).toEqual(service);
    const listed = await client.services.list();
    expect(listed).toEqual([service]);
    await client.services.replace(listed);
    expect(JSON.parse(node.requests[2]!.body)).toEqual([service]);
  });

  test("chosen instances and the policy are unchanged", async () => {
    const explanation = { policy: "weighted", chosen: [instance], candidates: [{ weight: 5 }] };
    const { node, client } = await scenario({ data: instance }, { data: { items: [instance] } }, { data: explanation });
    expect(await client.balance("web", { policy: "weighted" })).toEqual(instance);
    expect(node.requests[0]!.url).toBe("/api/v1/services/web/balance?policy=weighted");
    expect(await client.balanceMany("web", 2)).toEqual([instance]);
    expect(await client.explainBalance("web")).toEqual(explanation);
  });

  test("an observer in check results remains a node", async () => {
    const results = { instances: [{ checks: [{ type: "http", observers: [{ node: "n" }] }] }] };
    const { client } = await scenario({ data: results });
    expect(await client.services.checks("web")).toEqual(results);
  });
});

describe("metadata of replies", () => {
  test("onMetadata is called before the value is returned", async () => {
    const answer = { data: { items: [] }, headers: { "x-dister-stale": "1200", "x-dister-logid": "5" } };
    const { client } = await scenario(answer, answer, { data: {} });
    const received: object[] = [];
    const onMetadata = (metadata: object): void => void received.push(metadata);
    const stale = { stale: true, ageMs: 1_200, logId: 5 };
    await client.services.list({ onMetadata }).then(() => expect(received).toEqual([stale]));
    await client.explainBalance("web", { onMetadata });
    await client.services.checks("web", { onMetadata });
    expect(received).toEqual([stale, stale, {}]);
  });

  test("onMetadata is not called for an error", async () => {
    const { client } = await scenario({ code: "DISTER_ERR_SERVICE_NOT_FOUND", status: 404 });
    const onMetadata = (): void => expect.unreachable();
    expect(await client.services.get("web", { onMetadata })).toBeUndefined();
  });
});
