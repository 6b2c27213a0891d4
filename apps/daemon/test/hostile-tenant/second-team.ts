// A program of its own, so that the attackers do not delay it. It uses all nodes until it is killed, and repeats no refused call.
import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, connect, type WatchEvent } from "@dister/client";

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

const REST_MS = 250;
const TIMEOUT_MS = 30_000;

const { token, nodes } = JSON.parse(process.argv[2]!) as TeamOrder;
const failures: string[] = [];
const optionsOf = ({ url }: TeamNode) => ({ urls: url, token, retries: 0, timeoutMs: TIMEOUT_MS });

function assertEqual(got: unknown, expected: unknown): void {
  if (got !== expected) throw new Error(`got ${String(got)}, expected ${String(expected)}`);
}

/** Sends a request on a new connection. */
async function send(url: string, body?: object): Promise<void> {
  const headers = url.endsWith("/health/live") ? {} : { authorization: `Bearer ${token}` };
  const options = { method: body ? "PUT" : "GET", agent: false, headers, signal: AbortSignal.timeout(TIMEOUT_MS) };
  const [response] = (await once(request(url, options).end(JSON.stringify(body)), "response")) as [IncomingMessage];
  const reply = await text(response);
  if (response.statusCode !== 200) throw new Error(`${response.statusCode} ${reply}`);
}

/** What the team does at one node in each round, by name. */
function stepsAt(node: TeamNode, fence: string): Record<string, (round: string) => Promise<unknown>> {
  const [http, socket] = [connect({ ...optionsOf(node), transport: "http" }), connect(optionsOf(node))];
  const key = `bank/${node.name}`;
  let events: AsyncGenerator<WatchEvent, void> | undefined;
  const consul = `http://127.0.0.1:${node.consulPort}/v1`;
  const resolver = new Resolver({ timeout: TIMEOUT_MS, tries: 1 });
  if (node.dnsPort !== undefined) resolver.setServers([`127.0.0.1:${node.dnsPort}`]);
  const withNewSocket = async <T>(use: (client: Client) => Promise<T>): Promise<T> => {
    await using client = connect(optionsOf(node));
    return await use(client);
  };
  return {
    "write under the lock": (round) => http.kv.set(key, round, { fence }),
    "read over a WebSocket": async (round) => assertEqual(await socket.kv.get(key), round),
    watch: async (round) => {
      const watch = events ?? socket.watch({ key });
      events = undefined;
      // After `compacted`, which one large write of any owner can cause between two requests, the watch has the key as its state.
      for (let event = (await watch.next()).value; event?.type !== "put" || event.value !== round; ) {
        event = (await watch.next()).value;
      }
      events = watch;
    },
    transaction: () => socket.txn({ then: [{ op: "get", key }] }),
    "earlier version": async () => assertEqual((await http.kv.history("bank/rate")).versions[0]?.value, "old"),
    "lock on a new WebSocket": () => withNewSocket(async (client) => (await client.lock(`${key}/job`)).release()),
    balance: async () => assertEqual((await http.balance("bank-web")).port, 80),
    probe: () => send(`${node.url}/health/live`),
    "read on a new connection": () => send(`${node.url}/kv/${key}`),
    ...(node.consulPort !== undefined && {
      "read at Consul": () => send(`${consul}/kv/${key}`),
      "registration at Consul": (round) =>
        send(`${consul}/agent/service/register`, { Name: "bank-job", Meta: { round } }),
      DNS: async () => assertEqual((await resolver.resolve4("bank-web.service.consul")).join(), "127.0.0.1"),
    }),
  };
}

/** The errors of the time limits of the client and of nodes, which are seconds: a busy machine exceeds them without an attack. */
const DELAY = /no reply for \d+ ms|took longer than|outcome of request .* is unknown|the write may still be applied/;

/** A step has all of its time limit, but no refusal. */
async function despiteDelays(step: () => Promise<unknown>): Promise<unknown> {
  for (const endMs = performance.now() + TIMEOUT_MS; ; ) {
    try {
      return await step();
    } catch (error) {
      const isDelay = [error, (error as Error).cause].some((one) => DELAY.test(String(one)));
      if (!isDelay || performance.now() > endMs) throw error;
    }
  }
}

/** Runs rounds at a node for ever. @returns a function that waits for a round that starts after its call. */
function work(node: TeamNode, fence: string): () => Promise<void> {
  const steps = Object.entries(stepsAt(node, fence));
  let [next, wake] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  void (async () => {
    for (let round = 0; ; round++) {
      const current = next;
      [next, wake] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
      for (const [name, step] of steps) {
        try {
          await despiteDelays(() => step(String(round)));
        } catch (error) {
          failures.push(`${name} at the ${node.name}: ${String(error)}`);
          // The later steps depend on the earlier ones.
          break;
        }
      }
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
await first.services.register({ name: "bank-web", instances: [{ host: "127.0.0.1", port: 80, checks: [] }] });
const lock = await first.lock("bank/leader");
lock.signal.addEventListener("abort", () => failures.push(`the lock is lost: ${String(lock.signal.reason)}`));
for (const node of nodes)
  await connect({ urls: node.url, token }).services.get("bank-web", { consistency: "linearizable" });
const nextRounds = nodes.map((node) => work(node, lock.fence));

process.on("message", () => {
  void Promise.all(nextRounds.map((nextRound) => nextRound())).then(() => {
    process.send!(failures.splice(0) satisfies TeamReport);
  });
});
process.on("disconnect", () => process.exit());
process.send!([] satisfies TeamReport);
