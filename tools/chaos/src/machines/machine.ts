import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import type { NamespaceNetwork } from "../network/namespaces.ts";
import { waitFor } from "../wait-for.ts";
import type { CallerRequest } from "./caller.ts";
import { CONSUL_PORT, consulDefinition, DNS_PORT, type SERVICES } from "./services.ts";

const ROOT = join(import.meta.dirname, "../../../..");
export const DAEMON = join(ROOT, "apps/daemon/dist/disterd.cjs");
const CLI = join(ROOT, "apps/cli/dist/dister.cjs");

/** A network namespace with a node from `dister init --dir` or `dister join --dir`, and with programs that know only that node. */
export class Machine {
  readonly name: string;
  readonly position: number;
  readonly dir: string;
  /** The token of its programs. */
  token = "";
  services: typeof SERVICES = [];
  readonly #network: NamespaceNetwork;
  readonly #processes = new Map<string, ChildProcess>();

  constructor(
    name: string,
    position: number,
    { directory, network }: { directory: string; network: NamespaceNetwork },
  ) {
    this.name = name;
    this.position = position;
    this.dir = join(directory, name);
    this.#network = network;
  }

  get address(): string {
    return this.#network.real(this.position);
  }

  /** Returns the output of a process; empty if it has never run. */
  log(name: string): string {
    return existsSync(this.#logPath(name)) ? readFileSync(this.#logPath(name), "utf8") : "";
  }

  requests(): CallerRequest[] {
    return (this.log("caller").match(/^\{.*\}$/gm) ?? []).map((line) => JSON.parse(line));
  }

  /** Runs a command, and returns all that it has printed. Rejects if it fails. */
  async dister(args: readonly string[], token = "", input = ""): Promise<string> {
    const script = ["init", "join"].includes(args[0]!) ? join(import.meta.dirname, "set-up.ts") : CLI;
    const [command, ...rest] = this.#command([script, ...args]);
    const running = promisify(execFile)(command!, rest, { env: this.#env(token) });
    running.child.stdin!.end(input);
    const { stdout, stderr } = await running;
    return stdout + stderr;
  }

  /** Runs `init` or `join`, and restarts the node with the Consul API, DNS, and the service files. */
  async setUp(args: readonly string[], invitation = ""): Promise<string> {
    const output = await this.dister([...args, "--dir", this.dir, "--name", this.name], "", invitation);
    const pid = Number(/started process (\d+)/.exec(output)![1]);
    process.kill(pid);
    // The process is an orphan, which stays as a zombie without an executable.
    await waitFor(() => !existsSync(`/proc/${pid}/exe`), 60_000);
    const path = join(this.dir, "dister.json");
    const directory = join(this.dir, "services");
    const config = JSON.parse(readFileSync(path, "utf8"));
    const added = { Consul: { port: CONSUL_PORT }, Dns: { port: DNS_PORT }, Agent: { ...config.Agent, directory } };
    writeFileSync(path, JSON.stringify({ ...config, ...added }));
    mkdirSync(directory);
    for (const service of this.services.filter(({ kind }) => kind === "file")) {
      writeFileSync(join(directory, `${service.name}.json`), JSON.stringify({ service: consulDefinition(service) }));
    }
    await this.startNode();
    return output;
  }

  /** Resolves when the node is ready. */
  async startNode(): Promise<void> {
    this.spawnNode();
    const probe = `setInterval(() => fetch("http://127.0.0.1:4168/health/ready").then(({ ok }) => ok && process.exit(), () => {}), 100)`;
    await once(this.#start("probe", ["-e", probe]), "exit", { signal: AbortSignal.timeout(120_000) });
  }

  spawnNode(): void {
    this.#start("node", [DAEMON, "--cfg", join(this.dir, "dister.json")], {});
  }

  /** @param instanceName - stands for the host name, which all namespaces share. */
  startInstances(instanceName = this.name): void {
    const names = this.services.flatMap(({ kind, name }) => (kind === "run" ? [] : name));
    this.#start("instances", [join(import.meta.dirname, "instances.ts"), ...names]);
    for (const { name } of this.services.filter(({ kind }) => kind === "run")) {
      const program = `http.createServer((_, response) => response.end("${name}")).listen(process.env.PORT)`;
      const options = ["--name", instanceName, "--listen", "cluster"];
      this.#start(name, [CLI, "run", name, ...options, "--", process.execPath, "-e", program]);
    }
  }

  startCaller(): void {
    this.#start("caller", [join(import.meta.dirname, "caller.ts")]);
  }

  signalNode(signal: NodeJS.Signals): void {
    this.#processes.get("node")!.kill(signal);
  }

  /** Ends processes; by default all. */
  async stop(signal: NodeJS.Signals, names = [...this.#processes.keys()]): Promise<void> {
    const children = names.map((name) => this.#processes.get(name)!);
    await Promise.all(children.map(async (child) => child.kill(signal) && once(child, "exit")));
  }

  #start(name: string, args: readonly string[], env = this.#env(this.token)): ChildProcess {
    const [command, ...rest] = this.#command(args);
    const output = openSync(this.#logPath(name), "a");
    const child = spawn(command!, rest, { env, cwd: this.dir, stdio: ["ignore", output, output] });
    closeSync(output);
    this.#processes.set(name, child);
    return child;
  }

  #logPath(name: string): string {
    return `${this.dir}-${name}.log`;
  }

  #command(args: readonly string[]): string[] {
    return [...this.#network.commandBefore(this.position), process.execPath, "--conditions=@dister/source", ...args];
  }

  #env(token: string): NodeJS.ProcessEnv {
    const access = token === "" ? {} : { DISTER_TOKEN: token, DISTER_CA_FILE: join(this.dir, "node.pub") };
    return { PATH: process.env["PATH"], STATE_DIRECTORY: this.dir, TMPDIR: this.dir, ...access };
  }
}
