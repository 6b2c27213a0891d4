import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, connect } from "@dister/client";
import { Links } from "../network/link.ts";
import { NamespaceNetwork } from "../network/namespaces.ts";
import { PORTS } from "../network/peer-network.ts";
import { waitFor } from "../wait-for.ts";
import { Machine } from "./machine.ts";
import { SERVICES } from "./services.ts";

const NAMES = ["server1", "server2", "server3", "agent1", "agent2", "agent3", "clone"];
const SETTLE_MS = 90_000;

/** Three servers and three agents with TLS and tokens, their instances and callers, and a spare machine for clones. */
export class Site {
  readonly links: Links;
  readonly network: NamespaceNetwork;
  readonly servers: readonly Machine[];
  readonly agents: readonly Machine[];
  readonly spare: Machine;
  /** A server, the agent that has an instance of every service, and the agent that has none. */
  readonly callers: readonly Machine[];
  #rootToken = "";
  #client: Client | undefined;

  static async open(directory: string): Promise<Site> {
    mkdirSync(directory, { recursive: true });
    const links = new Links();
    return new Site(directory, links, await NamespaceNetwork.open({ size: NAMES.length, links }));
  }

  private constructor(directory: string, links: Links, network: NamespaceNetwork) {
    const machines = NAMES.map((name, position) => new Machine(name, position, { directory, network }));
    this.links = links;
    this.network = network;
    this.servers = machines.slice(0, 3);
    this.agents = machines.slice(3, 6);
    this.spare = machines[6]!;
    this.callers = [this.servers[0]!, this.agents[0]!, this.agents[2]!];
    for (const [at, agent] of this.agents.entries()) agent.services = SERVICES.filter(({ count }) => at < count);
  }

  async start(): Promise<void> {
    const first = this.servers[0]!;
    await first.setUp(["init", "--address", first.address]);
    this.#rootToken = readFileSync(join(first.dir, "root.token"), "utf8").trim();
    // DNS at a server answers with the rights of this role.
    await this.admin("role", "set", "anonymous", "service:read");
    for (const server of this.servers.slice(1)) await this.#join(server, ["--role", "server"]);
    for (const agent of this.agents) await this.#join(agent, ["--role", "client", "--service", "file-1", "file-2"]);
    const rules = ["kv:read", "kv:write", "service:read", "service:write", "checks"];
    const token = (await this.admin("token", "create", "programs", ...rules)).split("\n")[0]!;
    for (const machine of [first, ...this.agents, this.spare]) machine.token = token;
    const urls = this.servers.map(({ address }) => `https://${address}:${PORTS.api}`);
    this.#client = connect({ urls, token, caFile: join(first.dir, "data/certificates/ca.pem") });
    for (const agent of this.agents) agent.startInstances();
    await this.settle();
    for (const machine of this.callers) machine.startCaller();
  }

  admin(...args: readonly string[]): Promise<string> {
    return this.servers[0]!.dister(args, this.#rootToken);
  }

  /** Returns each instance in a state as `SERVICE at ADDRESS`. */
  async listed(state?: string): Promise<string[]> {
    return (await this.#client!.services.listReadable()).flatMap(({ name, instances }) =>
      instances.filter((one) => state === undefined || one.state === state).map(({ host }) => `${name} at ${host}`),
    );
  }

  /** Waits until exactly the real instances are passing, at their present addresses. Rejects with the difference. */
  async settle(agents = this.agents): Promise<void> {
    const real = agents.flatMap(({ services, address }) => services.map(({ name }) => `${name} at ${address}`));
    let problems: string[] = [];
    const isTrue = async (): Promise<boolean> => {
      await sleep(250);
      const passing = await this.listed("passing");
      problems = [
        ...real.filter((one) => !passing.includes(one)).map((one) => `${one} is not passing`),
        ...passing.filter((one) => !real.includes(one)).map((one) => `${one} is still passing`),
      ];
      return problems.length === 0;
    };
    if (!(await waitFor(isTrue, SETTLE_MS))) throw new Error(problems.join(", "));
  }

  async close(): Promise<void> {
    await this.#client?.close();
    await Promise.all([...this.servers, ...this.agents, this.spare].map((machine) => machine.stop("SIGKILL")));
    await this.network.close();
  }

  async #join(machine: Machine, options: readonly string[]): Promise<void> {
    const [invitation] = /dister_join_\S+/.exec(await this.admin("invite", machine.name, ...options))!;
    await machine.setUp(["join"], invitation);
  }
}
