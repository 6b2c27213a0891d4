// Uses a node through a client that knows only docs/reference/openapi.json. The test generates api.mts from that file.

import createClient, { type Client } from "openapi-fetch";
import type { components, paths } from "./api.mts";

type Schemas = components["schemas"];

export async function main(baseUrl: string) {
  const api = createClient<paths>({ baseUrl });
  return { keys: await keys(api), services: await services(api), balance: await balance(api), lock: await lock(api) };
}

async function replyOf<Reply>(call: Promise<{ data?: Reply; error?: Schemas["Problem"] }>): Promise<Reply> {
  const { data, error } = await call;
  if (data === undefined) throw new Error(error?.detail);
  return data;
}

async function keys(api: Client<paths>) {
  await replyOf(api.POST("/api/v1/batch/set-keys", { body: { "shop/color": "blue" } }));
  const key = "shop/size";
  const params = { path: { key } };
  // The body is the value itself, so it must not be encoded as JSON.
  await replyOf(api.PUT("/api/v1/keys/{key}", { params, body: "large", bodySerializer: (value) => value }));

  const page = await replyOf(api.GET("/api/v1/keys", { params: { query: { prefix: "shop/" } } }));
  const values: string[] = page.items.map(({ value }) => value);

  const { modifyIndex } = await replyOf(api.GET("/api/v1/keys/{key}", { params }));
  await replyOf(
    api.POST("/api/v1/transactions", { body: { compare: [{ key, modifyIndex }], then: [{ op: "delete", key }] } }),
  );
  const { error } = await api.GET("/api/v1/keys/{key}", { params });
  const state = await replyOf(api.GET("/api/v1/watch/state", { params: { query: { prefix: "shop/" } } }));
  const watched: string[] = state.events.flatMap((event) => (event.type === "put" ? [event.value] : []));
  return { values, watched, afterDelete: error?.code };
}

async function services(api: Client<paths>) {
  const params = { path: { name: "web", id: "127.0.0.1:8080" } };
  const body = { host: "127.0.0.1", port: 8080, weight: 5, checks: [] };
  await replyOf(api.PUT("/api/v1/services/{name}/instances/{id}", { params, body }));
  const { items } = await replyOf(api.GET("/api/v1/services", { params: { query: { limit: 10, passing: true } } }));
  // A service from a reply can be registered again.
  await replyOf(api.POST("/api/v1/batch/set-services", { body: items }));
  const weights: number[] = items.flatMap(({ instances }) => instances.map(({ weight }) => weight));
  return { weights };
}

async function balance(api: Client<paths>): Promise<{ id: string; port: number | undefined }> {
  const { id, port } = await replyOf(
    api.GET("/api/v1/services/{name}/balance", { params: { path: { name: "web" }, query: { policy: "round-robin" } } }),
  );
  return { id, port };
}

async function lock(api: Client<paths>) {
  const path = { name: "backup" };
  const acquire = () => api.POST("/api/v1/locks/{name}", { params: { path }, body: { ttlMs: 600_000 } });
  const { name, lease, token } = await replyOf(acquire());
  const second = await acquire();
  const write = () =>
    api.POST("/api/v1/batch/set-keys", { params: { query: { fence: `${name}:${token}` } }, body: { last: "today" } });
  await replyOf(api.POST("/api/v1/leases/{id}/renew", { params: { path: { id: lease } } }));
  await replyOf(write());
  await replyOf(api.DELETE("/api/v1/locks/{name}", { params: { path, query: { lease } } }));
  return { second: second.error?.code, lateWrite: (await write()).error?.code };
}
