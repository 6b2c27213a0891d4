import { execFile } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { Agent, request } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import { isRunning } from "@dister/testing/internal";
import { daemonArguments } from "./daemon-arguments.ts";
import { PORTS, type Site } from "./plan.ts";
import type { Process, Processes } from "./processes.ts";
import { poll } from "./waits.ts";

export const SERVERS = [0, 1, 2] as const;
const ANSWER_MS = 60_000;
const COMMAND_MS = 240_000;

interface Status {
  readonly raft: { readonly role: string; readonly term: number };
  readonly nodeProblems: readonly unknown[];
}

/** The three servers, and the operator who has their root token. */
export class Servers {
  /** The newest process of each server. */
  readonly processes: Process[] = [];
  readonly #site: Site;
  readonly #starter: Processes;
  readonly #agent = new Agent({ keepAlive: true });

  constructor(site: Site, starter: Processes) {
    this.#site = site;
    this.#starter = starter;
  }

  /** Sets up the cluster with `dister init` and `dister join`, and then restarts its servers as children of this process. */
  async setUp(): Promise<void> {
    const pids: number[] = [];
    const setUp = async (server: number, ...command: string[]): Promise<string> => {
      const place = [`--dir=${this.#pathOf(server)}`, `--address=${this.addressOf(server)}`];
      const args = [...command, ...place, `--name=server${server}`, `--base-port=${PORTS.raft}`, "--json"];
      const noteProcess = ({ stderr }: { stderr: string }) => {
        for (const [, pid] of stderr.matchAll(/started process (\d+)/g)) pids.push(Number(pid));
      };
      const running = this.#dister(args, {});
      await running.then(noteProcess, noteProcess);
      return (await running).stdout;
    };
    // These processes do not end with their parent.
    const kill = (): void => {
      for (const pid of pids.filter(isRunning)) process.kill(pid, "SIGKILL");
    };
    process.prependOnceListener("exit", kill);
    try {
      const reply = JSON.parse(await setUp(0, "init"));
      // Earlier commits wrap the result.
      const { invitations } = reply.data ?? reply;
      for (const server of SERVERS.slice(1)) await setUp(server, "join", invitations[server - 1].token);
    } finally {
      process.off("exit", kill);
      kill();
    }
    await poll("the end of the first processes", async () => !pids.some(isRunning));
    for (const server of SERVERS) this.start(server);
    for (const server of SERVERS) await this.ready(server);
  }

  start(server: number): void {
    const place = { address: this.addressOf(server), directory: this.#pathOf(server) };
    const args = daemonArguments(this.#site.roots.servers, place);
    this.processes[server] = this.#starter.start(`server${server}`, args, true);
  }

  async ready(server: number): Promise<void> {
    await poll(`server${server} to be ready`, () => this.send("GET /health/ready", undefined, server));
  }

  /** Waits for a leader, and returns its number and its term. */
  leader(): Promise<{ server: number; term: number }> {
    return poll("a leader", async () => {
      for (const server of SERVERS.filter((one) => this.processes[one]!.isAwake)) {
        const { raft } = await this.status(server);
        if (raft.role === "leader") return { server, term: raft.term };
      }
      return undefined;
    });
  }

  /** The number of client nodes that send their heartbeats to a server. */
  async clientCount(server: number): Promise<number> {
    return (await this.call<{ total: number }>("GET /api/v1/cluster/clients?limit=1", undefined, server)).total;
  }

  addressOf(server: number): string {
    return `${this.#site.network}.0.${1 + server}`;
  }

  status(server?: number): Promise<Status> {
    return this.call("GET /api/v1/cluster/status", undefined, server);
  }

  /** As {@link send}, for a reply in JSON. */
  async call<T>(route: string, body?: unknown, server?: number): Promise<T> {
    return JSON.parse(await this.send(route, body, server));
  }

  /** Sends a request, by default to the first server that is awake. @throws Error unless it succeeds. */
  async send(route: string, body?: unknown, server = this.processes.findIndex((one) => one.isAwake)): Promise<string> {
    const [method, path] = route.split(" ");
    const token = readFileSync(this.#pathOf(0, "root.token"), "utf8").trim();
    const sent = request({
      ...{ host: this.addressOf(server), port: PORTS.api, method, path, agent: this.#agent },
      ca: readFileSync(this.#pathOf(0, "data/certificates/ca.pem")),
      headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
      signal: AbortSignal.timeout(ANSWER_MS),
    }).on("error", () => {});
    const [response] = await once(sent.end(JSON.stringify(body)), "response");
    const reply = await text(response);
    if (response.statusCode >= 300) throw new Error(`${route}: ${reply}`);
    return reply;
  }

  /** Returns what `dister status` prints. */
  async statusText(): Promise<string> {
    const env = {
      DISTER_URL: `https://${this.addressOf(0)}:${PORTS.api}`,
      DISTER_TOKEN_FILE: this.#pathOf(0, "root.token"),
      DISTER_CA_FILE: this.#pathOf(0, "data/certificates/ca.pem"),
    };
    // The command also fails if it has only found problems.
    const { stdout, stderr } = await this.#dister(["status"], env).catch(
      (failed: { stdout: string; stderr: string }) => failed,
    );
    if (stdout === "") throw new Error(`dister status: ${stderr}`);
    return stdout;
  }

  #dister(args: readonly string[], env: NodeJS.ProcessEnv) {
    const options = { env: { ...env, HOME: this.#site.directory }, timeout: COMMAND_MS, maxBuffer: Infinity };
    return promisify(execFile)(
      process.execPath,
      [join(this.#site.roots.servers, "apps/cli/bin/dister.js"), ...args],
      options,
    );
  }

  #pathOf(server: number, file = ""): string {
    return join(this.#site.directory, `server${server}`, file);
  }
}
