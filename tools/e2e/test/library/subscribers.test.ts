import { connect } from "@dister/client";
import { until } from "@dister/testing/internal";
import type { Propagation, SubscriberList } from "@dister/types/internal";
import { afterAll, expect, it } from "vitest";
import { securedCluster } from "../../../../packages/server/test/secured-cluster.ts";

const { cluster, nodes, client, asRoot, tokenWith } = await securedCluster();
afterAll(() => cluster.close());
const reader = await tokenWith(["service:read", "kv:read"]);

const list = async (query: string) =>
  (await asRoot<SubscriberList>("GET", `/api/v1/subscribers?${query}`)).body.subscribers;

async function setMode(name: string, mode: string, waitMs: number) {
  const path = `/api/v1/services/${name}/instances/a/mode?waitMs=${waitMs}&minWaitMs=0`;
  return (await asRoot<{ logId: number; propagation: Propagation }>("PUT", path, { mode })).body;
}

it.each(["websocket", "http"] as const)("the library follows under its name, over %s", async (transport) => {
  await using library = connect({ urls: [nodes[0]!.url], token: reader.secret, name: "checkout", transport });
  const key = `library/${transport}`;
  const events = library.watch({ key });
  await events.next();
  await until(async () => (await library.subscribers({ key })).subscribers.length === 1);
  expect(await list(`key=${key}`)).toMatchObject([{ name: "checkout", node: "node1", acknowledges: false }]);
  expect(() => connect({ name: "check out" })).toThrow("invalid name");
});

it.each(["websocket", "http"] as const)("a drain waits for the request of a fetch, over %s", async (transport) => {
  const name = `called-${transport}`;
  await asRoot("POST", "/api/v1/batch/set-services?replace=true", [
    { name, instances: [{ id: "a", host: "a.invalid", port: 1, checks: [] }] },
  ]);
  const library = connect({ urls: [client.url], token: reader.secret, name: "checkout", transport });
  const sent = Promise.withResolvers<void>();
  const response = Promise.withResolvers<Response>();
  const send = () => {
    sent.resolve();
    return response.promise;
  };
  const fetching = library.createFetch({ fetch: send })(`http://${name}/`);
  await sent.promise;
  expect((await setMode(name, "draining", 500)).propagation.pending).toContainEqual(
    expect.stringMatching(/^checkout at /),
  );
  const repeated = setMode(name, "draining", 30_000);
  response.resolve(new Response());
  await fetching;
  // Three servers, the library, and the cache of its client node.
  expect((await repeated).propagation).toEqual({ acknowledged: 5, pending: [] });
  await library.close();
  const acknowledging = (await list(`service=${name}`)).filter(({ acknowledges }) => acknowledges);
  expect(acknowledging.map((subscriber) => subscriber.name)).toEqual(["client9"]);
});
