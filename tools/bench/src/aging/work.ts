// Work that leaves nothing behind: each job uses a new name, and whatever it creates is removed or expires.

import { connect } from "@dister/client";
import { type Cluster, callConsul, type Ports, resolverAt } from "./cluster.ts";

/** The calls that one round makes at dister. */
export const OPERATIONS_PER_ROUND = 15;
const VALUE = "x".repeat(200);

type Jobs = Record<"key" | "expiry" | "lock" | "watch" | "service" | "session", (name: string) => Promise<unknown>>;

/** Runs rounds of all jobs, each round at the next node, and counts their errors. */
export class Work {
  roundCount = 0;
  readonly errors: Record<string, number> = {};
  readonly #jobs: readonly Jobs[];

  constructor({ nodes }: Cluster, jobsAt: (ports: Ports) => Jobs) {
    this.#jobs = nodes.map(({ ports }) => jobsAt(ports));
  }

  async round(): Promise<void> {
    const round = this.roundCount++;
    const node = round % this.#jobs.length;
    const runs = Object.entries(this.#jobs[node]!).map(([kind, job]) =>
      job(`${kind}-${round}`).catch(({ message }: Error) => {
        const error = `${kind} at node ${node}: ${message.replaceAll(/\S*\d\S*/g, "…")}`;
        this.errors[error] = (this.errors[error] ?? 0) + 1;
      }),
    );
    await Promise.all(runs);
  }
}

/** Services and sessions use the Consul API and DNS, and the other jobs use the library. */
export function disterJobs(ports: Ports): Jobs {
  const urls = `http://127.0.0.1:${ports.api}`;
  const client = connect({ urls });
  return {
    async key(name) {
      await client.kv.set(name, VALUE);
      await client.kv.get(name);
      await client.kv.delete(name);
    },
    expiry: (name) => client.kv.set(name, "x", { ttlMs: 5_000 }),
    lock: async (name) => (await client.lock(name)).release(),
    async watch(name) {
      await using own = connect({ urls });
      for await (const _event of own.watch({ key: name })) break;
      await waitForKey(ports, name);
    },
    service: serviceJob(ports, (name) => client.balance(name)),
    session: (name) => holdKey(ports, name),
  };
}

export function consulJobs(ports: Ports): Jobs {
  return {
    async key(name) {
      await callConsul(ports, "PUT", `kv/${name}`, VALUE);
      await callConsul(ports, "GET", `kv/${name}`);
      await callConsul(ports, "DELETE", `kv/${name}`);
    },
    expiry: (name) => holdKey(ports, name),
    lock: async (name) => callConsul(ports, "PUT", `session/destroy/${await holdKey(ports, name)}`),
    watch: (name) => waitForKey(ports, name),
    service: serviceJob(ports, (name) => callConsul(ports, "GET", `catalog/service/${name}`)),
    session: (name) => holdKey(ports, name),
  };
}

/** Sends a blocking query that times out. */
function waitForKey(ports: Ports, name: string): Promise<string> {
  return callConsul(ports, "GET", `kv/${name}?index=${2 ** 40}&wait=1ms`);
}

/** Writes a key that expires with a new session, and returns the id of the session. */
async function holdKey(ports: Ports, name: string): Promise<string> {
  const { ID } = JSON.parse(await callConsul(ports, "PUT", "session/create", { TTL: "10s", Behavior: "delete" }));
  await callConsul(ports, "PUT", `kv/${name}?acquire=${ID}`, 1);
  return ID;
}

function serviceJob(ports: Ports, choose: (name: string) => Promise<unknown>): Jobs["service"] {
  const resolver = resolverAt(ports);
  const Check = { TCP: `127.0.0.1:${ports.consul}`, Interval: "1s", Status: "passing" };
  return async (name) => {
    await callConsul(ports, "PUT", "agent/service/register", { Name: name, Address: "127.0.0.1", Port: 80, Check });
    try {
      await callConsul(ports, "GET", `health/service/${name}?passing`);
      await resolver.resolve4(`${name}.service.consul`);
      await choose(name);
    } finally {
      await callConsul(ports, "PUT", `agent/service/deregister/${name}`);
    }
  };
}
