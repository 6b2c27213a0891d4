import { setImmediate as nextTurn } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import type { AdapterRequest, RelayedRequest } from "@dister/types/internal";
import { expect, test } from "vitest";
import { type ConsulOptions, ConsulRelay } from "../src/index.ts";

function requestOf(line: string): AdapterRequest {
  const [method, path] = line.split(" ") as [string, string];
  return {
    method,
    url: `/v1/${path}`,
    headers: {},
    signal: new AbortController().signal,
    caller: { secret: undefined, address: "127.0.0.1", channel: "loopback" },
    admit: () => undefined,
    hold: () => undefined,
    body: async () => new Uint8Array(0),
    turn: async () => undefined,
  };
}

/** What a client node sends to a server for a request, and how it accounts for it. */
async function relayed(line: string, options?: ConsulOptions, signal = new AbortController().signal) {
  const seen: Partial<RelayedRequest> & { effect?: string; isHeld?: true } = {};
  const send = async (request: RelayedRequest) => {
    Object.assign(seen, request);
    return { status: 200, headers: {}, body: [] };
  };
  await new ConsulRelay({ identify: ({ secret }) => ({ account: undefined, secret }), send }, options).handle({
    ...requestOf(line),
    signal,
    admit: (_account, effect) => void Object.assign(seen, { effect }),
    hold: () => Object.assign(seen, { isHeld: true }),
  });
  return seen;
}

test.each(["PUT kv/a?cas=0", "DELETE kv/a", "PUT txn", "PUT session/create", "PUT agent/service/deregister/a"])(
  "%s is never sent twice",
  async (line) => expect((await relayed(line)).repeatUrl).toBeUndefined(),
);

test.each(["GET kv/a", "PUT agent/service/register", "PUT agent/check/pass/a", "PUT session/renew/a"])(
  "%s can be repeated at another server",
  async (line) => expect((await relayed(line)).repeatUrl!(5)).toBe(`/v1/${line.split(" ")[1]}`),
);

test.each([
  ["PUT agent/service/register", ["services"]],
  ["PUT agent/maintenance?enable=true", ["services"]],
  ["PUT catalog/deregister", ["services"]],
  ["DELETE kv/agent/a", ["keys"]],
  ["PUT txn", ["keys"]],
  ["PUT session/destroy/a", ["keys"]],
  ["PUT session/renew/a", []],
  ["GET agent/services", []],
])("after %s, the cache must catch up with %j", async (line, changes) => {
  expect((await relayed(line)).changes).toEqual(changes);
});

test.each([
  ["index=7&wait=1s", 400, "wait=600ms&index=7&"],
  ["wait=1s&index=7", 1_050, "wait=1ms&index=7"],
  ["index=7", 60_000, "wait=240000ms&index=7"],
  ["index=7&wait=long", 400, "index=7&wait=long"],
])("a query with %s that is repeated after %d ms has %s", async (first, elapsedMs, repeated) => {
  expect((await relayed(`GET kv/a?${first}`)).repeatUrl!(elapsedMs)).toBe(`/v1/kv/a?${repeated}`);
});

test("the token of a query is not part of its URL", async () => {
  expect(await relayed("GET kv/a?token=secret&index=7&wait=1s")).toMatchObject({
    url: "/v1/kv/a?index=7&wait=1s",
    secret: "secret",
    isHeld: true,
  });
});

test.each(["PUT session/renew/a", "PUT agent/check/pass/a/b"])("%s has the room of renewals", async (line) => {
  expect((await relayed(line)).effect).toBe("renewal");
});

test("only a client node with legacyGet takes GET for a report", async () => {
  expect((await relayed("GET agent/check/pass/a")).method).toBe("GET");
  expect((await relayed("GET agent/check/pass/a", { legacyGet: true })).method).toBe("PUT");
});

test("a connection keeps nothing of a blocking query that has ended in memory", async () => {
  const connection = new AbortController();
  const ended = await relayed("GET kv/a?index=7", {}, connection.signal).then(({ signal }) => new WeakRef(signal!));
  // A weak reference keeps its target until the end of the turn.
  await nextTurn();
  setFlagsFromString("--expose-gc");
  runInNewContext("gc")();
  expect(ended.deref()).toBeUndefined();
  expect(connection.signal.aborted).toBe(false);
});

test("a client node reports its own DNS in agent/self, whatever the server has said", async () => {
  const body = Buffer.from(JSON.stringify({ Config: { NodeName: "web1" }, DebugConfig: { DNSPort: 53 } }));
  const send = async () => ({ status: 200, headers: {}, body });
  const dns = { host: "127.0.0.1", port: 8600 };
  const relay = new ConsulRelay({ identify: ({ secret }) => ({ account: undefined, secret }), send }, { dns });
  const reply = await relay.handle(requestOf("GET agent/self"));
  expect(JSON.parse([...reply.body].join(""))).toMatchObject({
    Config: { NodeName: "web1" },
    DebugConfig: { DNSPort: 8600 },
  });
});
