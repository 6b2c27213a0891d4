// A cluster behind a real nginx, with the workers of docs/guides/any-language.md in front of it.
//
//   worker ──▶ nginx ──▶ relay ──▶ node        A test can make the relay fail. With several nodes, there is no relay.

import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type IncomingMessage, request, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { type Client, connect } from "@dister/client";
import { startTestCluster, type TestCluster } from "@dister/daemon/testing";
import { type Child, startNginx, until } from "@dister/testing/internal";
import { DISTER, start } from "../programs.ts";

/** What the relay does with one request. */
export interface Fault {
  /** Handles the request in place of the node. */
  readonly answer?: (response: ServerResponse) => void;
  /** The request reaches the node after this, even if its sender has left. */
  readonly beforeNode?: Promise<unknown>;
  /** The reply leaves after this. */
  readonly beforeReply?: Promise<unknown>;
  /** The node gets the request, and the connection breaks in place of the reply. */
  readonly losesReply?: true;
}

export interface SiteOptions {
  /** Default: 1. With several, nginx calls them without the relay. */
  readonly nodes?: number;
  /** Directives for the location. */
  readonly nginx?: string;
}

const portOf = (url: string): number => Number(new URL(url).port);

async function dister(args: readonly string[], env: Record<string, string> = {}): Promise<void> {
  const command = start([...DISTER, ...args], { env });
  assert.equal((await command.ended).code, 0, command.output);
}

/** Passes requests to a node, and lets a test choose a fault for each. */
class Relay {
  /** Gets the method and the path, without the query and `/api/v1`. */
  faultOf: (call: string) => Fault | undefined = () => undefined;
  /** The calls that the node has answered, each with its status. */
  readonly answered: string[] = [];
  readonly server = createServer(
    (incoming, response) => void this.#pass(incoming, response).catch(() => response.destroy()),
  );
  readonly #nodePort: number;
  readonly #replies = new Set<IncomingMessage>();

  constructor(nodePort: number) {
    this.#nodePort = nodePort;
  }

  /** Lets the open replies fall silent without an end, as if the node had lost power. */
  freeze(): void {
    for (const reply of this.#replies) reply.unpipe();
  }

  /** Breaks the connections of the open replies. */
  cut(): void {
    for (const reply of this.#replies) reply.destroy(new Error("cut"));
  }

  async #pass(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method, url: path, headers } = incoming;
    const call = `${method} ${path!.split("?", 1)[0]!.replace("/api/v1", "")}`;
    const fault = this.faultOf(call) ?? {};
    if (fault.answer !== undefined) return fault.answer(response);
    const body = await buffer(incoming);
    await fault.beforeNode;
    const sent = request({ host: "127.0.0.1", port: this.#nodePort, method, path, headers, agent: false }).end(body);
    sent.on("error", () => response.destroy());
    const [reply] = (await once(sent, "response")) as [IncomingMessage];
    this.answered.push(`${call} ${reply.statusCode}`);
    reply.on("error", () => response.destroy());
    response.on("close", () => sent.destroy());
    if (fault.losesReply) return void response.destroy();
    await fault.beforeReply;
    this.#replies.add(reply);
    reply.pipe(response.writeHead(reply.statusCode!, reply.headers));
  }
}

export type Site = Awaited<ReturnType<typeof startSite>>;

/** @param command - starts a worker, given its name as a further argument. */
export async function startSite(command: readonly string[], { nodes = 1, nginx = "" }: SiteOptions) {
  await using starting = new AsyncDisposableStack();
  const directory = mkdtempSync(join(tmpdir(), "dister-site-"));
  starting.defer(() => rmSync(directory, { recursive: true }));
  const savePathOf = (node: number): string => join(directory, `node${node + 1}`);
  const cluster: TestCluster = starting.use(await startTestCluster(nodes, (node) => ({ SavePath: savePathOf(node) })));
  const admin = await cluster.client.tokens.bootstrap();
  const client: Client = starting.use(connect({ urls: cluster.urls, token: admin.secret }));
  const rules = ["kv:read color", "kv:read wall", "kv:write wall", "service:write painter"] as const;
  const token = await client.tokens.create({ name: "painter", rules });

  const relay = new Relay(portOf(cluster.urls[0]!));
  await once(relay.server.listen(0, "127.0.0.1"), "listening");
  starting.defer(() => relay.server.close().closeAllConnections());
  const relayPort = (relay.server.address() as AddressInfo).port;
  // With a second entry, nginx has a server at which it repeats a request.
  const proxy = await startNginx(nodes === 1 ? [relayPort, relayPort] : cluster.urls.map(portOf), nginx);
  starting.defer(proxy.stop);

  const parts = starting.move();
  const startAt = (url: string, name: string): Child => {
    const worker = start([...command, name], { env: { DISTER_URL: url, DISTER_TOKEN: token.secret } });
    parts.defer(() => void worker.process.kill("SIGKILL"));
    return worker;
  };
  const wall = async (): Promise<string[]> => {
    const { current, versions } = await client.kv.history("wall");
    return [...(current ? [current] : []), ...versions].map(({ value }) => String(value)).reverse();
  };
  return {
    cluster,
    client,
    relay,
    tokenId: token.id,
    /** Starts a worker behind nginx. */
    worker: (name: string) => startAt(`http://127.0.0.1:${proxy.port}`, name),
    /** Starts a worker that the faults of the relay do not reach. */
    directWorker: (name: string) => startAt(cluster.urls[0]!, name),
    /** Returns all values that the key `wall` has had, oldest first. */
    wall,
    /** Sets the color, and waits until a worker has painted it. */
    async paint(color: string, worker: Child, name: string): Promise<void> {
      await client.kv.set("color", color);
      const isPainted = async (): Promise<boolean> => {
        if (worker.hasEnded) throw new Error(`${name} has ended:\n${worker.output}`);
        return (await client.kv.get("wall")) === `${color} by ${name}`;
      };
      await until(isPainted, () => `the paint of ${name}:\n${worker.output}`);
    },
    /** Replaces the only node with a new cluster, from a backup that is taken now. */
    async restore(): Promise<void> {
      const backup = join(directory, "backup");
      const env = { DISTER_URL: cluster.urls[0]!, DISTER_TOKEN: admin.secret };
      await dister(["snapshot", "save", backup], env);
      await cluster.kill(0);
      rmSync(savePathOf(0), { recursive: true });
      await dister(["snapshot", "restore", backup, `--SavePath=${savePathOf(0)}`, "--Name=node1", "--Ip=127.0.0.1"]);
      await cluster.restart(0);
    },
    /** Returns the ids of the instances that callers get. */
    instances: async () => ((await client.services.get("painter"))?.instances ?? []).map(({ id }) => id),
    [Symbol.asyncDispose]: () => parts.disposeAsync(),
  };
}
