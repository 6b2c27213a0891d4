import { existsSync } from "node:fs";
import { localNodeKeyPath } from "@dister/model/access";
import { DEFAULT_PORTS } from "@dister/types/internal";
import { readProject, unitsOf } from "./deploy/index.ts";
import { fileName } from "./kv/value.ts";
import { type ClusterChoice, type ClusterSources, chooseCluster } from "./session/cluster-choice.ts";
import { apiUrls, type Connection, connect, type GlobalOptions, LOCAL_URL, ownToken } from "./session/connection.ts";
import type { CallDefaults, Project } from "./session/session.ts";
import type { Tunnel } from "./ssh/tunnel.ts";
import type { Io } from "./terminal/io.ts";
import { AnswerWait } from "./terminal/waiting.ts";

/** How one command reaches its cluster: at the address of a node, or through SSH. */
export class Reach {
  /** The value of `--file`. */
  file: string | undefined;
  /** The addresses or hosts of the latest connection, for error messages. */
  tried: readonly string[] = [];
  /** Undefined until the command has asked for its hosts, or for a connection. */
  cluster: ClusterChoice | undefined;
  readonly #io: Io;
  readonly #globals: () => GlobalOptions;
  #project: Promise<Project | undefined> | undefined;

  constructor(io: Io, globals: () => GlobalOptions) {
    this.#io = io;
    this.#globals = globals;
  }

  /** Reads the file only once, because it may be standard input. */
  async project(): Promise<Project | undefined> {
    if (this.#globals().fromSsh) return undefined;
    this.#project ??= readProject(this.file, this.#io);
    return await this.#project;
  }

  async hosts(): Promise<readonly string[]> {
    this.cluster ??= await this.#choose();
    return this.cluster.hosts;
  }

  isNodeNamed(): boolean {
    return this.#globals().api !== undefined || Boolean(this.#io.env["DISTER_URL"]);
  }

  async #choose(): Promise<ClusterChoice> {
    const { ssh, api } = this.#globals();
    // With an option, a mistake in the file or in the variable must not stop the command.
    if (ssh !== undefined || api !== undefined) return chooseCluster({ ssh, api });
    const { env, stderr } = this.#io;
    const variable = env["DISTER_URL"] ? apiUrls({}, this.#io) : undefined;
    const project = await this.project();
    if (!project?.hosts.length) return chooseCluster({ variable });
    const file = { name: fileName(project.path), hosts: project.hosts, isNamed: this.file !== undefined };
    const choice = chooseCluster({ variable, file, installed: installedPart(project) });
    if (choice.hosts.length === 0 && stderr.isTTY)
      stderr.write(`the service is installed here, so the hosts of ${file.name} are not used; --ssh reaches them
`);
    return choice;
  }

  /** Returns the result of some work with a connection, and closes that. */
  async connected<T>(work: (connection: Connection) => Promise<T>, defaults: CallDefaults = {}): Promise<T> {
    const { timeout, client, isDirect } = defaults;
    const io = this.#io;
    const warn = (message: string): void => void io.stderr.write(`dister: ${message}\n`);
    const hosts = isDirect ? [] : await this.hosts();
    const urls = hosts.length > 0 ? [LOCAL_URL] : apiUrls(this.#globals(), io);
    this.tried = hosts.length > 0 ? hosts : urls;
    const tunnel = hosts.length > 0 ? await openTunnel(hosts, io) : undefined;
    using _tunnel = { [Symbol.dispose]: () => tunnel?.destroy() };
    using wait = new AnswerWait(io, this.tried);
    const options = { ...(timeout && { timeout }), ...this.#globals(), env: io.env, warn, tunnel, wait };
    const connection = connect(options, urls, client);
    await using _client = connection.client;
    return await work(connection);
  }
}

async function openTunnel(hosts: readonly string[], io: Io): Promise<Tunnel> {
  const ssh = await import("./ssh/tunnel.ts");
  return await ssh.Tunnel.open(hosts, ownToken(io.env, []), io);
}

function installedPart({ service = "" }: Project): ClusterSources["installed"] {
  if (unitsOf(service).length > 0) return "service";
  return existsSync(localNodeKeyPath(DEFAULT_PORTS.api)) ? "node" : undefined;
}
