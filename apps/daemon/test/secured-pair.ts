// A server and a client node in this process, with access control and the Consul API.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Client, connect } from "@dister/client";
import { reservePorts, until } from "@dister/testing/internal";
import type { Rule } from "@dister/types/internal";
import { createNode, type RunningNode } from "../src/node/node.ts";

export const TRANSPORTS = ["server", "client node"] as const;
export type Transport = (typeof TRANSPORTS)[number];

/** One token at one node. */
export interface Caller {
  readonly client: Client;
  /** Sends a request such as `GET /api/v1/keys`. A path that starts with `/v1/` goes to the Consul API. */
  send(line: string, body?: unknown): Promise<{ status: number; text: string; headers: Headers }>;
}

export async function securedPair(
  secrets?: { Secret: string; ClientSecret: string },
  State: { bytesMax?: number } = {},
) {
  const directory = mkdtempSync(join(tmpdir(), "dister-pair-"));
  const consulPorts = await reservePorts(TRANSPORTS.length);
  const nodes: RunningNode[] = [];
  for (const [at, port] of consulPorts.entries()) {
    const role = at === 0 ? {} : { Role: "client" as const, Peers: [`127.0.0.1:${nodes[0]!.ports.raft}`] };
    const known = at === 0 ? secrets : secrets && { ClientSecret: secrets.ClientSecret };
    const config = { Ports: { raft: 0, repl: 0, api: 0 }, Consul: { port }, Checks: { dampingMs: 0 }, State, ...role };
    nodes.push(await createNode({ Name: `node${at}`, SavePath: join(directory, String(at)), ...config, ...known }));
  }
  const clients: Client[] = [];

  function callerWith(token: string, transport: Transport = "server"): Caller {
    const at = TRANSPORTS.indexOf(transport);
    const { url } = nodes[at]!;
    const client = connect({ urls: url, token, onError: () => undefined, platform: { env: {} } });
    clients.push(client);
    return {
      client,
      async send(line, body) {
        const [method, path] = line.split(" ") as [string, string];
        const origin = path.startsWith("/v1/") ? `http://127.0.0.1:${consulPorts[at]}` : url;
        const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
        const response = await fetch(origin + path, { method, headers, body: JSON.stringify(body) });
        return { status: response.status, text: await response.text(), headers: response.headers };
      },
    };
  }

  const rootSecret = (await callerWith("").client.tokens.bootstrap()).secret;
  const root = callerWith(rootSecret);
  const viaClientNode = callerWith(rootSecret, "client node");
  await until(async () => (await viaClientNode.send("GET /api/v1/keys")).status === 200);
  return {
    root,
    rootSecret,
    portsAt(transport: Transport) {
      const at = TRANSPORTS.indexOf(transport);
      return { api: nodes[at]!.ports.api, consul: consulPorts[at]! };
    },
    callerWith,
    rootAt: (transport: Transport): Caller => (transport === "server" ? root : viaClientNode),
    withoutToken: (): Caller => callerWith(""),
    async caller(name: string, rules: Rule[], transport?: Transport): Promise<Caller> {
      return callerWith((await root.client.tokens.create({ name, rules })).secret, transport);
    },
    async close(): Promise<void> {
      await Promise.all(clients.map((client) => client.close()));
      for (const node of nodes.toReversed()) await node.stop();
      rmSync(directory, { recursive: true, force: true });
    },
  };
}
