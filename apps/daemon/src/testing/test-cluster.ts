import { type Client, connect } from "@dister/client";
import type { ConfigInput } from "@dister/types";
import { checkInteger, checkNoSurplus, checkObject } from "@dister/types/internal/arguments";
import { DaemonGroup } from "./daemon-group.ts";

/** Keys of the configuration file. `Checks.dampingMs` is 0 by default. Paths must be absolute. */
export type TestConfig = ConfigInput;

/** A node for a test. */
export interface TestNode extends AsyncDisposable {
  /** Address of the API. */
  readonly url: string;
  /** A client that is connected to the node. `stop` closes it. */
  readonly client: Client;
  /** Closes the client, kills the node, and removes its data. */
  stop(this: void): Promise<void>;
}

/** A cluster for a test. Its nodes are numbered from 0. */
export interface TestCluster extends AsyncDisposable {
  /** Addresses of the APIs, by node. They never change. */
  readonly urls: readonly string[];
  /** A client for the servers with which the cluster was started. `stop` closes it. */
  readonly client: Client;
  /** Waits for a leader, and returns its number. */
  leader(): Promise<number>;
  /** Ends the process of a node, by default with SIGKILL. Its data stays. */
  kill(node: number, signal?: "SIGKILL" | "SIGTERM"): Promise<void>;
  /** Starts nodes again, and waits until they are ready, which requires a majority. Running nodes get a SIGTERM first. */
  restart(...nodes: number[]): Promise<void>;
  /** Starts another node, for example with `Role: "client"`, and returns its number when it is ready. */
  add(config?: TestConfig): Promise<number>;
  /** Process id of a node, for example to pause it with SIGSTOP; undefined after `kill`. */
  pid(node: number): number | undefined;
  /** What a node has logged since its last start; empty after `kill`. */
  log(node: number): string;
  /** Closes the client, kills all nodes, and removes their data. */
  stop(this: void): Promise<void>;
}

/**
 * Starts a cluster of one server in a child process, with the cleanup and the errors of {@link startTestCluster}.
 * @example
 * ```js
 * await using node = await startTestNode();
 * await node.client.kv.set("color", "blue");
 * ```
 */
export async function startTestNode(config: TestConfig = {}, ...surplus: undefined[]): Promise<TestNode> {
  checkNoSurplus(surplus);
  const cluster = await startTestCluster(1, config);
  const stop = (): Promise<void> => cluster.stop();
  return { url: cluster.urls[0]!, client: cluster.client, stop, [Symbol.asyncDispose]: stop };
}

/**
 * Starts servers on free loopback ports, with their data in a temporary directory, and waits until they are ready. They do not keep
 * this process alive. The servers and the directory are removed when this process ends, however it ends.
 * @param config - the configuration of all nodes, or a function of the node's number.
 * @throws DisterError `DISTER_ERR_INVALID` for a wrong type. Error with the output of a node that has ended, for example because of a
 * wrong key. There is no time limit besides that of your test; after 30 s, the last output of the nodes is printed to standard error.
 * @example
 * ```js
 * await using cluster = await startTestCluster(3);
 * await cluster.kill(await cluster.leader());
 * await cluster.client.kv.set("color", "blue"); // waits for the next leader
 * ```
 */
export async function startTestCluster(
  count = 3,
  config: TestConfig | ((node: number) => TestConfig) = {},
  ...surplus: undefined[]
): Promise<TestCluster> {
  checkNoSurplus(surplus);
  checkInteger("count", count, 1);
  if (typeof config !== "function") checkObject("config", config);
  const configOf = (node: number, own: TestConfig = {}): TestConfig => {
    checkObject("config", own);
    const keys = { ...(typeof config === "function" ? config(node) : config), ...own };
    return { ...keys, Checks: { dampingMs: 0, ...keys.Checks } };
  };
  const group = new DaemonGroup();
  await group.bootstrap(count, configOf);
  const urls = (): string[] => group.slots.map((_, i) => group.url(i));
  const client = connect({ urls: urls(), token: "", caFile: "" });
  const stop = async (): Promise<void> => {
    try {
      await client.close();
    } finally {
      await group.close();
    }
  };
  return {
    get urls() {
      return urls();
    },
    client,
    leader: () => group.leader(),
    kill: async (node, signal) => void (await group.kill(node, signal)),
    restart: async (...nodes) => {
      await Promise.all(nodes.filter((i) => group.running.includes(i)).map((i) => group.kill(i, "SIGTERM")));
      for (const i of nodes) group.run(i);
      await group.ready(nodes);
    },
    add: async (own) => group.add(configOf(group.slots.length, own)),
    pid: (node) => group.slots[node]?.daemon?.pid,
    log: (node) => group.slots[node]?.daemon?.output ?? "",
    stop,
    [Symbol.asyncDispose]: stop,
  };
}
