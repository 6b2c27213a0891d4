// Uses a node through a client that hey-api has generated from docs/reference/openapi.json. The test generates the directory hey.

import { type Client, createClient } from "./hey/client/index.js";
import * as api from "./hey/index.js";

export async function main(baseUrl: string) {
  const client = createClient({ baseUrl });
  return { lock: await lock(client), services: await services(client), watch: await watch(client) };
}

/** Calls a node of a later release, which has an error code and a type of event that the document lacks. */
export async function later(baseUrl: string) {
  const client = createClient({ baseUrl });
  const { error } = await api.kvGet({ client, path: { key: "color" } });
  return {
    isNewCode: error?.code === "DISTER_ERR_OF_A_LATER_RELEASE",
    events: await stateOf(client, { key: "color" }),
  };
}

function throwing(client: Client): { client: Client; throwOnError: true } {
  return { client, throwOnError: true };
}

async function lock(client: Client) {
  const strict = throwing(client);
  const path = { name: "backup" };
  const headers = { "Idempotency-Key": crypto.randomUUID() };
  const { data: lease } = await api.leaseCreate({ ...strict, headers, body: { ttlMs: 600_000 } });
  const { data: held } = await api.lockAcquire({ ...strict, path, body: { lease: lease.id } });
  await api.leaseRenew({ ...strict, path: { id: lease.id } });
  const query = { fence: `${held.name}:${held.token}` };
  await api.kvSet({ ...strict, path: { key: "shop/color" }, query, body: new Blob(["blue"]) });
  const { error } = await api.lockAcquire({ client, path, body: { ttlMs: 600_000 } });
  return { second: error?.code };
}

async function services(client: Client) {
  const strict = throwing(client);
  const body = { host: "127.0.0.1", port: 8080, checks: [] };
  await api.instanceSet({ ...strict, path: { name: "web", id: "web-1" }, body });
  const { data: page } = await api.serviceList(strict);
  // A service from a reply can be registered again.
  await api.serviceSetMany({ ...strict, body: page.items });
  const { data: chosen } = await api.balancePick({ ...strict, path: { name: "web" } });
  return { port: chosen.port };
}

async function watch(client: Client) {
  const { data: polled } = await api.watchState({ ...throwing(client), query: { prefix: "shop/" } });
  return {
    keys: await stateOf(client, { prefix: "shop/" }),
    service: await stateOf(client, { service: "web" }),
    lock: await stateOf(client, { lock: "backup" }),
    polled: polled.events.map(describe),
  };
}

/** Follows a watch until it has sent the current state. */
async function stateOf(client: Client, query: NonNullable<api.WatchFollowData["query"]>): Promise<string[]> {
  const ending = new AbortController();
  const { stream } = await api.watchFollow({ client, query, signal: ending.signal });
  const seen: string[] = [];
  for await (const event of stream) {
    if (event.type === "progress") break;
    seen.push(describe(event));
  }
  ending.abort();
  return seen;
}

function describe(event: api.Event): string {
  switch (event.type) {
    case "put":
      return `${event.key} is ${event.value.toUpperCase()}`;
    case "settings":
      return `${event.name} exists`;
    case "instance":
      return `${event.id} is ${event.instance?.state}`;
    case "lock":
      return `${event.name} is ${event.lock?.holder ? "held" : "free"}`;
    default:
      return `ignored ${event.type}`;
  }
}
