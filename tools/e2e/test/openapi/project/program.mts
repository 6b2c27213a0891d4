// Uses a node through a client that knows only docs/reference/openapi.json. The test generates api.mts from that file.

import createClient, { type Client } from "openapi-fetch";
import type { components, paths } from "./api.mts";

type Schemas = components["schemas"];

export async function main(baseUrl: string) {
  const api = createClient<paths>({ baseUrl });
  return { keys: await keys(api), services: await services(api), balance: await balance(api), lock: await lock(api) };
}

async function replyOf<Reply>(call: Promise<{ data?: Reply; error?: Schemas["ErrorReply"] }>): Promise<Reply> {
  const { data, error } = await call;
  if (data === undefined) throw new Error(error?.message);
  return data;
}

async function keys(api: Client<paths>) {
  await replyOf(api.POST("/kv", { body: { "shop/color": "blue" } }));
  const path = { k: "shop/size" };
  // The body is the value itself, so it must not be encoded as JSON.
  await replyOf(api.PUT("/kv/{k}", { params: { path }, body: "large", bodySerializer: (value) => value }));

  const { data: page } = await replyOf(api.GET("/kv", { params: { query: { prefix: "shop/" } } }));
  if (typeof page === "string" || !("items" in page) || typeof page.items === "string") throw new Error("not a page");
  const values: string[] = page.items.map(({ value }) => value);

  await replyOf(
    api.POST("/txn", { body: { compare: [{ key: path.k, version: 1 }], then: [{ op: "delete", key: path.k }] } }),
  );
  const { error } = await api.GET("/kv/{k}", { params: { path } });
  return { values, afterDelete: error?.code };
}

async function services(api: Client<paths>) {
  const node = [{ host: "127.0.0.1", port: 8080, priority: 5, checks: [] }];
  await replyOf(api.POST("/service", { body: [{ name: "web", node }] }));
  const reply = await replyOf(api.GET("/service", { params: { query: { limit: 10 } } }));
  if (!("data" in reply && "items" in reply.data && Array.isArray(reply.data.items))) throw new Error("not a page");
  const found: Schemas["Service"][] = reply.data.items;
  // A service from a reply can be registered again.
  await replyOf(api.POST("/service", { body: found }));
  const weights: number[] = found.flatMap((service) => service.node.map(({ priority }) => priority));
  return { weights };
}

async function balance(api: Client<paths>): Promise<{ id: string; port: number | undefined }> {
  const { data } = await replyOf(api.GET("/balance", { params: { query: { name: "web", policy: "round-robin" } } }));
  if (!("id" in data)) throw new Error("not an instance");
  return { id: data.id, port: data.port };
}

async function lock(api: Client<paths>) {
  const body = { name: "backup", ttl: 600_000 };
  const { name, lease, token } = (await replyOf(api.POST("/lock", { body }))).data;
  const second = await api.POST("/lock", { body });
  const write = () => api.POST("/kv", { params: { query: { fence: `${name}:${token}` } }, body: { last: "today" } });
  await replyOf(api.POST("/lease/renew", { body: [lease] }));
  await replyOf(write());
  await replyOf(api.DELETE("/lock", { body: [{ name, lease }] }));
  return { second: second.error?.code, lateWrite: (await write()).error?.code };
}
