import { execFile, spawnSync } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Child } from "@dister/testing/internal";
import { reservePorts, until } from "@dister/testing/internal";
import { TestDirectory } from "../src/testing/test-directory.ts";

/** The version that `.ci/run` installs. Another one has other differences. */
export const CONSUL_VERSION = "1.7.3";
const PROGRAM = process.env["CONSUL_PROGRAM"] || "consul";
/** Without it, the tests that need it are skipped. */
export const HAS_CONSUL = String(spawnSync(PROGRAM, ["version"]).stdout).startsWith(`Consul v${CONSUL_VERSION}\n`);

const HOST = "127.0.0.1";
const SERVER = "node1";
const AGENT = "node2";
const SETTINGS = [
  "disable_update_check = true",
  "connect { enabled = false }",
  // A slow machine must not look like a failed one.
  'gossip_lan { probe_interval = "1h", probe_timeout = "1m" }',
];

/** Runs Consul's command line, and returns its output. Rejects if the command fails. */
export async function consulCommand(...args: string[]): Promise<string> {
  return (await promisify(execFile)(PROGRAM, args)).stdout;
}

/** Consul on 127.0.0.1: the server `node1` with its state in memory, and the client agent `node2`. */
export class Consul {
  /** Of the client agent. */
  readonly ports: { readonly http: number; readonly dns: number };
  readonly #directory = new TestDirectory();
  readonly #agents: Child[] = [];
  readonly #rootToken: string | undefined;

  /**
   * @param agentFlags - further flags for the client agent.
   * @param rootToken - turns on ACLs, which then refuse all that no policy allows.
   */
  static async start(agentFlags: readonly string[] = [], rootToken?: string): Promise<Consul> {
    const [http, dns, ...others] = (await reservePorts(6)) as [number, number, ...number[]];
    const consul = new Consul({ http, dns }, rootToken);
    try {
      await consul.#start(others, agentFlags);
      return consul;
    } catch (error) {
      await consul.stop();
      throw error;
    }
  }

  private constructor(ports: Consul["ports"], rootToken: string | undefined) {
    this.#rootToken = rootToken;
    this.ports = ports;
  }

  get url(): string {
    return `http://${HOST}:${this.ports.http}`;
  }

  stop(): Promise<void> {
    return this.#directory.remove();
  }

  async #start(
    [rpc, serverGossip, agentGossip, serverHttp]: readonly number[],
    agentFlags: readonly string[],
  ): Promise<void> {
    this.#run(SERVER, `http = ${serverHttp}, dns = -1, server = ${rpc}, serf_lan = ${serverGossip}`, ["-dev"]);
    await this.#untilAlive(`http://${HOST}:${serverHttp}`, 1);
    this.#run(AGENT, `http = ${this.ports.http}, dns = ${this.ports.dns}, serf_lan = ${agentGossip}`, [
      `-data-dir=${join(this.#directory.path, AGENT)}`,
      `-retry-join=${HOST}:${serverGossip}`,
      "-retry-interval=1s",
      ...agentFlags,
    ]);
    await this.#untilAlive(this.url, 2);
    await this.#completeNodes();
  }

  #run(name: string, ports: string, flags: readonly string[]): void {
    const tokens = `tokens { master = "${this.#rootToken}", agent = "${this.#rootToken}" }`;
    const acl = this.#rootToken === undefined ? [] : [`acl { enabled = true, default_policy = "deny", ${tokens} }`];
    const settings = [...SETTINGS, ...acl, `ports { ${ports}, serf_wan = -1, grpc = -1 }`].map((one) => `-hcl=${one}`);
    const common = [`-node=${name}`, `-bind=${HOST}`, `-client=${HOST}`, "-disable-host-node-id", "-log-level=info"];
    this.#agents.push(this.#directory.run([PROGRAM, "agent", ...common, ...settings, ...flags], {}));
  }

  #fetch(url: string, options?: RequestInit): Promise<Response> {
    return fetch(url, { ...options, headers: { "x-consul-token": this.#rootToken ?? "" } });
  }

  #untilAlive(url: string, count: number): Promise<unknown> {
    const passing = async () => (await (await this.#fetch(`${url}/v1/health/state/passing`)).json()) as unknown[];
    return until(
      async () => (await passing().catch(() => [])).length === count,
      () => this.#agents.map(({ output }) => output.slice(-2_000)).join("\n"),
    );
  }

  /** Writes what the anti-entropy of each agent would add to its node at a random time, in the middle of a test. */
  async #completeNodes(): Promise<void> {
    const TaggedAddresses = { lan: HOST, lan_ipv4: HOST, wan: HOST, wan_ipv4: HOST };
    for (const node of (await (await this.#fetch(`${this.url}/v1/catalog/nodes`)).json()) as Record<string, string>[]) {
      const { ID, Node, Address } = node;
      const body = JSON.stringify({ ID, Node, Address, TaggedAddresses, NodeMeta: { "consul-network-segment": "" } });
      const response = await this.#fetch(`${this.url}/v1/catalog/register`, { method: "PUT", body });
      if (!response.ok) throw new Error(await response.text());
    }
  }
}
