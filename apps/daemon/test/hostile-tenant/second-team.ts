// A program of its own, so that the attackers do not delay it. It uses all nodes until it is killed, and repeats no refused call.
import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, connect, type Lock, type WatchEvent } from "@dister/client";
import { despiteDelays, PATIENCE_MS } from "./delays.ts";

export interface TeamOrder {
  readonly token: string;
  readonly nodes: readonly TeamNode[];
}

interface TeamNode {
  readonly name: string;
  readonly url: string;
  /** Absent on a client node. */
  readonly consulPort?: number;
  readonly dnsPort?: number;
}

/** The reply to any message, after a complete round at every node: what went wrong since the last one. */
export type TeamReport = readonly string[];

/** Between rounds that no attack waits for. A round at all nodes takes about 0.2 s of CPU time. */
const REST_MS = 1_500;
/** A renewal has as much time as a step. */
const LOCK_OPTIONS = { ttlMs: 2 * PATIENCE_MS };

const { token, nodes } = JSON.parse(process.argv[2]!) as TeamOrder;
const failures: string[] = [];
const optionsOf = ({ url }: TeamNode) => ({ urls: url, token, retries: 0, timeoutMs: PATIENCE_MS });

function assertEqual(got: unknown, expected: unknown): void {
  if (got !== expected) throw new Error(`got ${String(got)}, expected ${String(expected)}`);
}

/** Sends a request on a new connection. */
async function send(url: string, body?: object, method = body ? "PUT" : "GET"): Promise<void> {
  const headers = url.endsWith("/health/live")
    ? {}
    : { authorization: `Bearer ${token}`, "content-type": "application/json" };
  const options = { method, agent: false, headers, signal: AbortSignal.timeout(PATIENCE_MS) };
  const [response] = (await once(request(url, options).end(JSON.stringify(body)), "response")) as [IncomingMessage];
  const reply = await text(response);
  if (response.statusCode !== 200) throw new Error(`${response.statusCode} ${reply}`);
}

type Step = (round: string) => Promise<unknown>;

/** What the team does at one node in each round, by name. The first step is the write that others depend on. */
function stepsAt(node: TeamNode, { fence, id }: Lock): Record<string, Step> {
  const http = connect({ ...optionsOf(node), transport: "http" });
  const socket = connect(optionsOf(node));
  const key = `bank/${node.name}`;
  // A release with an unknown outcome can leave a lock behind.
  let jobs = 0;
  let events: AsyncGenerator<WatchEvent, void> | undefined;
  const consul = `http://127.0.0.1:${node.consulPort}/v1`;
  const resolver = new Resolver({ timeout: PATIENCE_MS, tries: 1 });
  if (node.dnsPort !== undefined) resolver.setServers([`127.0.0.1:${node.dnsPort}`]);
  const withNewSocket = async <T>(use: (client: Client) => Promise<T>): Promise<T> => {
    await using client = connect(optionsOf(node));
    return await use(client);
  };
  return {
    "write under the lock": (round) => http.kv.set(key, round, { fence }),
    renewal: () => send(`${node.url}/api/v1/batch/renew-leases`, [id], "POST"),
    "read over a WebSocket": async (round) => assertEqual(await socket.kv.get(key), round),
    watch: async (round) => {
      const watch = events ?? socket.watch({ key });
      events = undefined;
      // After `compacted`, which one large write of any owner can cause between two requests, the watch has the key as its state.
      for (let event = (await watch.next()).value; event?.type !== "put" || event.value !== round;) {
        event = (await watch.next()).value;
      }
      events = watch;
    },
    transaction: () => socket.txn({ then: [{ op: "get", key }] }),
    "earlier version": async () => assertEqual((await http.kv.history("bank/rate")).versions[0]?.value, "old"),
    "lock on a new WebSocket": () =>
      withNewSocket(async (client) => (await client.lock(`${key}/job${jobs++}`, LOCK_OPTIONS)).release()),
    balance: async () => assertEqual((await http.balance("bank-web")).port, 80),
    probe: () => send(`${node.url}/health/live`),
    "read on a new connection": () => send(`${node.url}/api/v1/values/${key}`),
    ...(node.consulPort !== undefined && {
      "read at Consul": () => send(`${consul}/kv/${key}`),
      "registration at Consul": (round) =>
        send(`${consul}/agent/service/register`, { Name: "bank-job", Meta: { round } }),
      DNS: async () => assertEqual((await resolver.resolve4("bank-web.service.consul")).join(), "127.0.0.1"),
    }),
  };
}

/** Runs rounds at a node for ever. @returns a function that waits for a round that starts after its call. */
function work(node: TeamNode, lock: Lock): () => Promise<void> {
  const [write, ...others] = Object.entries(stepsAt(node, lock));
  const succeeds = async ([name, step]: [string, Step], round: number): Promise<boolean> => {
    try {
      await despiteDelays(() => step(String(round)));
      return true;
    } catch (error) {
      failures.push(`${name} at the ${node.name}: ${String(error)}`);
      return false;
    }
  };
  let next = Promise.withResolvers<void>();
  let wake = Promise.withResolvers<void>();
  void (async () => {
    for (let round = 0; ; round++) {
      const current = next;
      next = Promise.withResolvers<void>();
      wake = Promise.withResolvers<void>();
      // Together, because under an attack each step can wait behind all the writes of the attacker.
      if (await succeeds(write!, round)) await Promise.all(others.map((step) => succeeds(step, round)));
      current.resolve();
      await Promise.race([sleep(REST_MS), wake.promise]);
    }
  })();
  return () => {
    wake.resolve();
    return next.promise;
  };
}

const first = connect(optionsOf(nodes[0]!));
await first.kv.set("bank/rate", "old");
await first.kv.set("bank/rate", "new");
await first.services.replace({ name: "bank-web", instances: [{ host: "127.0.0.1", port: 80, checks: [] }] });
const lock = await first.lock("bank/leader", LOCK_OPTIONS);
lock.signal.addEventListener("abort", () => failures.push(`the lock is lost: ${String(lock.signal.reason)}`));
for (const node of nodes)
  await connect({ urls: node.url, token }).services.get("bank-web", { consistency: "linearizable" });
const nextRounds = nodes.map((node) => work(node, lock));

process.on("message", () => {
  void Promise.all(nextRounds.map((nextRound) => nextRound())).then(() => {
    process.send!(failures.splice(0) satisfies TeamReport);
  });
});
process.on("disconnect", () => process.exit());
process.send!([] satisfies TeamReport);
