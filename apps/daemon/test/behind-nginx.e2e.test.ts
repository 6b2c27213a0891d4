// A real nginx in front of a node. It repeats requests whose reply was lost, and stores replies if it is told to.

import { once } from "node:events";
import { existsSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { startNginx, WEB_SERVERS } from "@dister/testing/internal";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { securedPair, TRANSPORTS } from "./secured-pair.ts";

const pair = await securedPair();
afterAll(() => pair.close());
const { client } = pair.root;
const TOKEN = { authorization: `Bearer ${pair.rootSecret}` };
const TTL_MS = 3_600_000;

describe.skipIf(!existsSync(WEB_SERVERS.nginx))("nginx with two upstreams, of which the first loses a reply", () => {
  /** Returns a function that sends a request through a new nginx. The first request is executed, but its reply is lost. */
  async function startLosing() {
    const { api } = pair.portsAt("server");
    let isLost = false;
    const relay = createServer((nginx) => {
      const node = connect(api, "127.0.0.1").on("error", () => {});
      nginx.on("error", () => {}).on("close", () => node.destroy());
      nginx.pipe(node);
      if (isLost) node.pipe(nginx);
      else node.once("data", () => nginx.destroy());
      isLost = true;
    });
    await once(relay.listen(0, "127.0.0.1"), "listening");
    const { port, stop } = await startNginx([(relay.address() as AddressInfo).port, api]);
    onTestFinished(() => stop().then(() => void relay.close()));
    return (method: string, path: string, body: unknown, more = {}) =>
      fetch(`http://127.0.0.1:${port}/api/v1/${path}`, {
        method,
        headers: { ...TOKEN, "content-type": "application/json", ...more },
        body: JSON.stringify(body),
      });
  }

  test("repeats a PUT with a TTL, which leaves only the lease that the reply names", async () => {
    const before = await client.leases();
    const reply = await (await startLosing())("PUT", `keys/repeated?ttlMs=${TTL_MS}`, 1);
    const { lease } = (await reply.json()) as { lease: number };
    expect(await client.kv.record("repeated")).toMatchObject({ version: 2, lease });
    expect((await client.leases()).map(({ id }) => id)).toEqual([...before.map(({ id }) => id), lease]);
  });

  test.for([
    { key: "bare", headers: {}, status: 409 },
    { key: "keyed", headers: { "idempotency-key": "create" }, status: 200 },
  ])("repeats a conditional PUT with the headers $headers, and replies $status", async ({ key, headers, status }) => {
    expect((await (await startLosing())("PUT", `keys/${key}?ifAbsent=true`, 1, headers)).status).toBe(status);
    expect(await client.kv.record(key)).toMatchObject({ version: 1 });
  });

  test.for(["its own lease", "an Idempotency-Key"])(
    "does not repeat the request for a lock, and a caller with %s gets the lock by repeating it",
    async (way) => {
      const name = way.replaceAll(" ", "-");
      const [body, headers] =
        way === "its own lease"
          ? [{ lease: (await client.lease({ ttlMs: TTL_MS })).id }, {}]
          : [{ ttlMs: TTL_MS }, { "idempotency-key": "lock" }];
      const send = await startLosing();
      expect((await send("POST", `locks/${name}`, body, headers)).status).toBe(502);
      const { lease, token } = (await client.holder(name))!;
      expect(await (await send("POST", `locks/${name}`, body, headers)).json()).toMatchObject({ lease, token });
    },
  );
});

describe.skipIf(!existsSync(WEB_SERVERS.nginx)).each(TRANSPORTS)("nginx with a cache in front of a %s", (transport) => {
  test.for([
    ["api", "/api/v1/values/password"],
    ["api", "/api/v1/keys"],
    ["api", "/api/v1/cluster/status"],
    ["api", "/metrics"],
    ["api", "/kv?k=password"],
    ["consul", "/v1/kv/password?raw"],
    ["consul", "/v1/kv/password"],
  ] as const)("does not give a stored reply of %s %s to a caller without a token", async ([surface, path]) => {
    await client.kv.set("password", "secret");
    const { port, stop } = await startNginx(
      pair.portsAt(transport)[surface],
      "proxy_cache pages; proxy_cache_valid any 1h;",
    );
    onTestFinished(stop);
    const statusWith = async (headers: Record<string, string>) => {
      const response = await fetch(`http://127.0.0.1:${port}${path}`, { headers });
      await response.arrayBuffer();
      return response.status;
    };
    expect(await statusWith(TOKEN)).toBe(200);
    expect([401, 403]).toContain(await statusWith({}));
  });
});
