import { SeededRng } from "@dister/testing";
import { sampleOf, until } from "@dister/testing/internal";
import { DisterError, type KvRecord, logIdIndex } from "@dister/types";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { MemoryCluster, request, type TestClient, type TestNode } from "./memory-cluster.ts";

let cluster: MemoryCluster;
beforeEach(() => {
  cluster = new MemoryCluster();
});
afterEach(() => cluster.close());

const KEYS = ["a", "b", "c", "d"];
const WRITERS = 3;
const READERS = 3;

/**
 * Writers set all keys in one entry, so that the modify index of a key identifies the state. Readers use local reads
 * through the client node. A read must never return an older state than any earlier read, or any write of the client.
 */
class Race {
  /** Stale reads. */
  readonly violations: string[] = [];
  cached = 0;
  readonly #servers: readonly TestNode[];
  readonly #client: TestClient;
  readonly #rng: SeededRng;
  /** The newest index that the client has read or written. */
  #floor = 0;
  #value = 0;
  #over = false;

  constructor(servers: readonly TestNode[], client: TestClient, seed: number) {
    this.#servers = servers;
    this.#client = client;
    this.#rng = new SeededRng(seed);
  }

  /** @param disturb - runs in parallel and ends the race. */
  async run(disturb: () => Promise<unknown>): Promise<void> {
    const writers = Array.from({ length: WRITERS }, () => this.#write());
    const readers = Array.from({ length: READERS }, () => this.#read());
    await disturb();
    this.#over = true;
    await Promise.all([...writers, ...readers]);
  }

  /** Waits for a number of reads from the cache, and of writes. */
  async more(count: number): Promise<void> {
    const cached = this.cached + count;
    const value = this.#value + count;
    await until(() => this.cached >= cached && this.#value >= value, "enough reads and writes");
  }

  async #write(): Promise<void> {
    while (!this.#over) {
      // One write in four goes through the client itself.
      const through = this.#rng.next() < 0.25 ? this.#client : this.#pick(this.#servers);
      const pairs = Object.fromEntries(KEYS.map((key) => [key, String(++this.#value)]));
      const reply = await request<{ logId: number }>(through, "POST", "/api/v1/batch/set-keys", pairs).catch(
        () => undefined,
      );
      if (reply?.status === 200) {
        const { logId } = reply.body;
        if (through === this.#client) this.#floor = Math.max(this.#floor, logIdIndex(logId));
      }
      // A pause lets the cache fill.
      await new Promise((resolve) => setTimeout(resolve, 30 * this.#rng.next()));
    }
  }

  async #read(): Promise<void> {
    while (!this.#over) {
      const key = this.#pick(KEYS);
      const least = this.#floor;
      const path = `/api/v1/keys/${key}?consistency=local`;
      const reply = await request<KvRecord>(this.#client, "GET", path).catch(() => undefined);
      if (reply?.status !== 200) continue;
      const cached = reply.isCached;
      const index = reply.body.modifyIndex;
      if (cached) this.cached++;
      if (index < least) this.violations.push(`${key} was of ${index} (${cached ? "cached" : "asked"}) after ${least}`);
      this.#floor = Math.max(this.#floor, index);
    }
  }

  #pick<T>(from: readonly T[]): T {
    return from[Math.floor(this.#rng.next() * from.length)]!;
  }
}

async function start(): Promise<{ servers: TestNode[]; client: TestClient }> {
  const servers = await cluster.bootstrap(3);
  await request(servers[0]!, "POST", "/api/v1/batch/set-keys", Object.fromEntries(KEYS.map((key) => [key, "0"])));
  const client = await cluster.startClient(9, { peers: [1, 2, 3] });
  await until(() => client.node.notReady === undefined);
  return { servers, client };
}

describe("local reads through a client node during writes", () => {
  it.each(sampleOf([1, 2, 3]))("are monotonic and include its writes (seed %i)", async (seed) => {
    const { servers, client } = await start();
    const race = new Race(servers, client, seed);
    await race.run(() => race.more(150));
    expect(race.violations).toEqual([]);
  });

  it("are monotonic during restarts of the followed server and the leader", { tags: "slow" }, async () => {
    const { servers, client } = await start();
    const race = new Race(servers, client, 4);
    await race.run(async () => {
      for (let round = 0; round < 3; round++) {
        await race.more(30);
        const { following } = client.node.operations.view.client;
        const followed = [...cluster.nodes.values()].find(({ id }) => id === following);
        const gone = (round === 1 ? cluster.leader : followed) ?? servers[0]!;
        await gone.kill();
        await race.more(30);
        const back = await cluster.start(gone.number, { minNode: 3, peers: [1, 2, 3] });
        await until(() => back.node.notReady === undefined);
      }
    });
    expect(race.violations).toEqual([]);
  });

  it("are detected as stale if the client misses changes of a key, which proves the check", async () => {
    const { servers, client } = await start();
    await until(() => servers.every(({ state }) => state.kv("b") !== undefined));
    loseChanges(servers, "b");
    const race = new Race(servers, client, 5);
    await race.run(() => until(() => race.violations.length > 0, "a stale read"));
    expect(race.violations.join()).toMatch(/b was of \d+ \(cached\) after/);
  });
});

it("without a server, a service that is older than a forwarded reply is still served and balanced", {
  tags: "slow",
}, async () => {
  const [server] = await cluster.bootstrap(1);
  const client = await cluster.startClient(9, { peers: [1], holdMs: 500 });
  await until(() => client.node.notReady === undefined);
  const register = (name: string, port: number) => {
    const instances = [
      {
        id: "a",
        host: "127.0.0.1",
        port,
        tags: ["t"],
        checks: [{ type: "redis", pass: "secret", fall: 10, intervalMs: 3_600_000 }],
        start: "passing",
      },
    ];
    return request(server!, "POST", "/api/v1/batch/set-services?replace=true", [{ name, instances }]);
  };
  const names = ["changed", "unchanged"];
  const statuses = (query = "") =>
    Promise.all(names.map(async (name) => (await request(client, "GET", `/api/v1/services/${name}${query}`)).status));
  for (const name of names) await register(name, 1);
  expect(await statuses()).toEqual([200, 200]);
  // From here on, the subscription of the client node fails.
  server!.state.changesSince = server!.state.instance = () => {
    throw new DisterError("DISTER_ERR_NO_LEADER");
  };
  await register("changed", 2);
  expect(await statuses("?consistency=linearizable")).toEqual([200, 200]);
  await server!.stop();
  await until(() => client.node.notReady !== undefined);
  expect(await statuses()).toEqual([200, 200]);
  expect(await request(client, "GET", "/api/v1/services/changed/balance")).toMatchObject({
    status: 200,
    isStale: true,
  });
});

/** Injects a bug: the servers go on sending the first value of one key. */
function loseChanges(servers: readonly TestNode[], key: string): void {
  for (const { state } of servers) {
    const kv = state.kv.bind(state);
    const first = kv(key);
    state.kv = (name) => (name === key ? first : kv(name));
  }
}
