import { createPublicKey } from "node:crypto";
import { lookup } from "node:dns/promises";
import { chmodSync, chownSync, mkdirSync, readdirSync, renameSync, rmdirSync, rmSync, statSync } from "node:fs";
import { isIPv6 } from "node:net";
import { hostname } from "node:os";
import { join, resolve } from "node:path";
import { localNodeKeyPath } from "@dister/model/access";
import { parseConfigFile } from "@dister/model/config-file";
import { argumentsText, shownWord } from "@dister/model/text";
import type { DisterError, Ports } from "@dister/types";
import { DEFAULT_PORTS, FIRST_TOKEN_FILE, NODE_NAME, type RoleName } from "@dister/types/internal";
import { isLoopback, writtenAddress } from "@dister/types/internal/addresses";
import { assertPrivatePath, onDisk, replaceFile } from "@dister/types/internal/files";
import { exists, readBytes, readText } from "../files/files.ts";
import type { Io } from "../terminal/io.ts";
import { printableLines } from "../terminal/output.ts";
import { type ConfigChanges, portsFrom, type ServerAddress, WILDCARDS, type WrittenConfig } from "./config-changes.ts";
import { withSetting } from "./config-text.ts";
import { assertFreeConsulPorts, type ConsulFlags, type ConsulPorts, newConsulPorts } from "./consul-ports.ts";
import { listenFailure } from "./listen-failure.ts";
import { assertMeta } from "./meta.ts";
import { setupError } from "./setup-error.ts";

/** Options of `init` and `join`. */
export interface MachineOptions extends ConsulFlags {
  readonly name?: string | undefined;
  /** The address at which other nodes reach this machine. */
  readonly address?: string;
  /** The first of the node's three ports. */
  readonly basePort?: number;
  /** Metadata of the machine. An existing node keeps its other names. */
  readonly meta?: Readonly<Record<string, string>>;
  /** If set, the node keeps all its files in this directory and runs as the current user, instead of as a system service. */
  readonly dir?: string;
}

/** The settings in the configuration file that depend on the cluster and on the node's role in it. */
interface NodeSettings {
  readonly group: string;
  readonly role: RoleName;
  readonly minNode: number;
  /** The servers that the node contacts first. */
  readonly servers: readonly ServerAddress[];
}

/**
 * Manages the files of this machine's node: its configuration, secrets, and certificates. The configuration file is written last,
 * so a setup that was interrupted before then starts again from the beginning.
 */
export class Machine {
  readonly paths: ReturnType<typeof pathsOf>;
  /** True if the node is installed as a system service, which runs as a dedicated user. */
  readonly isSystem: boolean;
  readonly #options: MachineOptions;
  readonly #io: Pick<Io, "stderr">;

  /**
   * @throws DisterError `DISTER_ERR_CONFIG` if installing a system service needs root, or if other users can change the directory
   * `dir`.
   */
  constructor(options: MachineOptions, io: Pick<Io, "stderr">) {
    this.isSystem = options.dir === undefined;
    if (this.isSystem && process.getuid?.() !== 0) {
      throw setupError(
        "installing the node as a service needs root on Linux: use sudo, or use --dir to run a node as your own user",
      );
    }
    this.paths = pathsOf(options.dir);
    if (!this.isSystem) assertPrivatePath(this.paths.configDirectory);
    this.#options = options;
    this.#io = io;
  }

  /**
   * The node's configuration. Undefined until `dister init` or `dister join` has written all files.
   * @throws DisterError `DISTER_ERR_CONFIG` for a node that was set up by hand.
   */
  get config(): WrittenConfig | undefined {
    if (!exists(this.paths.config)) return undefined;
    const config = parseConfigFile(readBytes(this.paths.config), this.paths.config) as WrittenConfig;
    if (config.Tls?.issuers?.length) return config;
    throw setupError(`${this.paths.config} was not written by dister init or dister join; nothing was changed`);
  }

  get name(): string {
    return this.config?.Name ?? this.#options.name ?? hostname().toLowerCase();
  }

  get address(): string | undefined {
    return this.#options.address;
  }

  get basePort(): number | undefined {
    return this.#options.basePort;
  }

  /** The ports of the Consul API and of DNS that the node has yet to get. */
  get consulPorts(): ConsulPorts {
    return newConsulPorts(this.#options, this.config);
  }

  get meta(): MachineOptions["meta"] {
    return this.#options.meta;
  }

  /** The address of the node's API, as `host:port`. */
  get api(): string {
    const { host = "127.0.0.1", loopback } = this.config?.Api ?? {};
    return writtenAddress(loopback || WILDCARDS.includes(host) ? "127.0.0.1" : host, this.#apiPort);
  }

  /** The variables that a client needs to find and verify this node, as `NAME=value`. */
  get clientVariables(): string[] {
    const url = this.api === `127.0.0.1:${DEFAULT_PORTS.api}` ? [] : [`DISTER_URL=https://${this.api}`];
    return this.isSystem ? url : [...url, `DISTER_CA_FILE=${shownWord(this.paths.publicKey)}`];
  }

  /** Writes the public key by which clients recognize the node. The key stays when its certificate or the CA is replaced. */
  async publishNodeKey(): Promise<void> {
    const key = createPublicKey(readText(this.paths.key)).export({ type: "spki", format: "pem" }).toString();
    const fallbackFile = this.config?.Tls?.fallbackFile;
    const text = fallbackFile ? `${key}Fallback: ${fallbackFile}\n` : key;
    // Publish the key for the default port too, even if the node uses another port. Otherwise, a command without `DISTER_URL`
    // would send its token to whichever program listens on the default port.
    const ports = this.isSystem ? [this.#apiPort, DEFAULT_PORTS.api] : [];
    for (const path of [this.paths.publicKey, ...ports.map(localNodeKeyPath)]) {
      if (!exists(path) || readText(path) !== text) await this.write(path, text, 0o644);
    }
  }

  /** Removes the public key for the API port that the node gives up. The key for the default port always stays. */
  withdrawNodeKey(): void {
    if (this.isSystem && this.#apiPort !== DEFAULT_PORTS.api) this.remove(localNodeKeyPath(this.#apiPort));
  }

  /** Prints a line of progress on standard error. */
  report(text: string): void {
    this.#io.stderr.write(`${printableLines(text)}\n`);
  }

  /**
   * Checks the node's name, address, and ports, and creates its directories. This runs before the join token is used, so that a
   * mistake does not waste the token.
   * @param serverHost - the address of a server, which determines the address on which this node listens.
   */
  async prepare(role: RoleName, serverHost: string): Promise<void> {
    const { configDirectory, data, certificates } = this.paths;
    const old = join(data, "dister.db");
    assertMeta(this.meta);
    if (!NODE_NAME.test(this.name))
      throw setupError(`the host name ${this.name} is not a valid node name: choose one with --name`);
    if (exists(old))
      throw setupError(
        `${old} contains the data of an earlier node: move it aside with dister node reset --SavePath=${shownWord(data)}`,
      );
    if (this.address !== undefined) await assertOwn(this.address);
    const listen = this.#listenHost(role, serverHost);
    for (const port of Object.values(this.#ports)) await assertFree(listen, port);
    if (!isLoopback(listen)) await assertFree("127.0.0.1", this.#ports.api);
    await assertFreeConsulPorts(this.consulPorts, { nodePorts: Object.values(this.#ports) });
    makeDirectory(configDirectory, this.isSystem ? 0o755 : 0o700);
    // Another user may have created the directory since the first check.
    assertPrivatePath(configDirectory);
    for (const directory of [data, certificates]) makeDirectory(directory, 0o700);
    makeDirectory(this.paths.cache, 0o755);
  }

  /** Checks the new address and the new ports of an existing node, which may still be running. */
  async assertCanMove(): Promise<void> {
    if (this.address !== undefined) await assertOwn(this.address);
    const { config } = this;
    const nodePorts = Object.values({ ...this.#ports, ...(this.basePort === undefined && config?.Ports) });
    await assertFreeConsulPorts(this.consulPorts, { config, nodePorts });
    if (this.basePort === undefined) return;
    const { Role, Listen = "127.0.0.1", Ports = {} } = config ?? {};
    const listen = Role === "client" ? Listen : (this.address ?? Listen);
    const held = Object.values(Ports);
    for (const port of Object.values(this.#ports)) if (!held.includes(port)) await assertFree(listen, port);
  }

  async write(path: string, text: string, mode = 0o600): Promise<void> {
    await replaceFile(path, `${text.trimEnd()}\n`, { mode });
    this.report(`wrote ${path}`);
  }

  /** Returns the content of a secret file, which is created unless an earlier attempt has done so. */
  async ensure(path: string, create: () => string | Promise<string>): Promise<string> {
    if (exists(path)) this.report(`kept ${path}`);
    else await this.write(path, await create());
    return readText(path).trim();
  }

  async writeConfig({ group, role, minNode, servers }: NodeSettings): Promise<void> {
    const { paths } = this;
    const { address } = this.#options;
    const listen = this.#listenHost(role, servers[0]!.host);
    const Api = { host: listen, ...(listen === address && !isLoopback(listen) && { loopback: true }) };
    const others = servers.filter(({ host, raft }) => host !== address || raft !== this.#ports.raft);
    const config = {
      Group: group,
      Name: this.name,
      Role: role,
      Ip: address,
      Meta: this.meta,
      ...(role !== "client" && { Listen: listen, Api, MinNode: minNode, SecretFile: paths.secret }),
      ClientSecretFile: paths.clientSecret,
      Peers: others.map(({ host, raft }) => writtenAddress(host, raft)),
      Ports: this.#ports,
      ...Object.fromEntries(Object.entries(this.consulPorts).map(([section, port]) => [section, { port }])),
      SavePath: paths.data,
      Agent: { tokenFile: paths.nodeToken },
      Tls: {
        cert: paths.cert,
        key: paths.key,
        ca: paths.ca,
        issuers: servers.map(({ host, api }) => writtenAddress(host, api)),
        fallbackFile: join(paths.cache, "fallback"),
      },
    };
    await this.write(paths.config, JSON.stringify(config, null, 2), 0o644);
  }

  /**
   * Checks that the existing configuration has the role, group, and name that a repeated `init` or `join` asks for.
   * @throws DisterError `DISTER_ERR_CONFIG` if one of them differs.
   */
  assertSameNode(wanted: { readonly Role: RoleName | undefined; readonly Group?: string | undefined }): void {
    for (const [key, value] of Object.entries({ ...wanted, Name: this.#options.name })) {
      const found = this.config?.[key as keyof WrittenConfig];
      if (value === undefined || value === found) continue;
      const difference = `${key} ${JSON.stringify(found ?? "")}, not "${value}"`;
      throw setupError(
        `this machine already has a node with ${difference}; nothing was changed\n${this.howToStartOver}`,
      );
    }
  }

  get howToStartOver(): string {
    return `To set it up again, first run dister leave${this.dirOption}.`;
  }

  /** What a command in a message needs after its name to mean this node. */
  get dirOption(): string {
    return this.isSystem ? "" : ` ${argumentsText({ dir: this.paths.configDirectory })}`;
  }

  /** Returns the error for a node that its cluster no longer accepts. */
  removedError(): DisterError {
    return setupError(`${this.name} was removed from its cluster\n${this.howToStartOver}`);
  }

  /** True for a server or monitor, and for a node that still has the data of one. */
  get isMember(): boolean {
    return this.config?.Role !== "client" || exists(join(this.paths.data, "dister.db", "state.db"));
  }

  /**
   * Removes what `init`, `join`, and the node have written. The root token stays, because it may be the only copy.
   * @param suffix - if given, the data and all files that are needed to use it get this suffix, and are not deleted.
   */
  removeFiles(suffix?: string): void {
    const { paths } = this;
    const keys = this.isSystem ? [this.#apiPort, DEFAULT_PORTS.api].map(localNodeKeyPath) : [];
    for (const path of [join(paths.cache, "fallback"), paths.log, paths.publicKey, ...keys]) this.remove(path);
    const needed = [
      join(paths.data, "dister.db"),
      paths.certificates,
      paths.firstToken,
      paths.secret,
      paths.clientSecret,
      paths.serverToken,
      paths.nodeToken,
      paths.config,
    ];
    for (const path of needed) {
      if (suffix === undefined) this.remove(path);
      else this.moveAside(path, suffix);
    }
    this.remove(paths.revokedToken);
    for (const directory of [...new Set([paths.cache, paths.data, paths.configDirectory])].filter(exists)) {
      try {
        rmdirSync(directory);
      } catch {
        // The directory contains files of the operator, or is a mount point.
        this.report(`kept ${directory}, with ${readdirSync(directory).join(", ") || "no files"}`);
      }
    }
  }

  remove(path: string): void {
    if (!exists(path)) return;
    onDisk("write", path, () => rmSync(path, { recursive: true }));
    this.report(`removed ${path}`);
  }

  /** Changes settings of the configuration atomically, and keeps its comments. */
  async setConfig(changes: ConfigChanges): Promise<void> {
    let text = readText(this.paths.config);
    for (const [key, value] of Object.entries(changes)) text = withSetting(text, key, value);
    // The operator may have hidden the file from other users.
    const { mode, uid, gid } = statSync(this.paths.config);
    await replaceFile(this.paths.config, text, { mode: mode & 0o777 });
    if (this.isSystem) onDisk("write", this.paths.config, () => chownSync(this.paths.config, uid, gid));
  }

  moveAside(from: string, suffix: string): void {
    if (!exists(from)) return;
    const to = from + suffix;
    onDisk("write", to, () => renameSync(from, to));
    this.report(`moved ${from} to ${to}`);
  }

  get #ports(): Ports {
    return portsFrom(this.basePort ?? DEFAULT_PORTS.raft);
  }

  get #apiPort(): number {
    return this.config?.Ports?.api ?? this.#ports.api;
  }

  #listenHost(role: RoleName, serverHost: string): string {
    // A client node serves only its own machine, whatever its address is.
    if (role === "client") return "127.0.0.1";
    if (this.address !== undefined) return this.address;
    if (isLoopback(serverHost)) return "127.0.0.1";
    return isIPv6(serverHost) ? "::" : "0.0.0.0";
  }
}

/** Returns a suffix for files of a cluster that this machine has left, such as `.left-20261122T173416250Z`. */
export function asideSuffix(): string {
  return `.left-${new Date().toISOString().replace(/[-:.]/g, "")}`;
}

function pathsOf(dir: string | undefined) {
  const [configDirectory, data] =
    dir === undefined ? ["/etc/dister", "/var/lib/dister"] : [resolve(dir), resolve(dir, "data")];
  // The certificates are in the data directory, because the node must be able to replace them.
  const certificates = join(data, "certificates");
  return {
    configDirectory,
    data,
    certificates,
    // The directory for files that the node writes and that all users of the machine can read.
    cache: dir === undefined ? "/var/cache/dister" : data,
    config: join(configDirectory, "dister.json"),
    secret: join(configDirectory, "secret"),
    clientSecret: join(configDirectory, "client-secret"),
    nodeToken: join(configDirectory, "node.token"),
    revokedToken: join(configDirectory, "node.token.revoked"),
    rootToken: join(configDirectory, "root.token"),
    serverToken: join(configDirectory, "server.token"),
    publicKey: join(configDirectory, "node.pub"),
    firstToken: join(data, FIRST_TOKEN_FILE),
    cert: join(certificates, "node.pem"),
    key: join(certificates, "node-key.pem"),
    ca: join(certificates, "ca.pem"),
    log: join(dir === undefined ? "/var/log" : configDirectory, "disterd.log"),
  };
}

function makeDirectory(path: string, mode: number): void {
  onDisk("write", path, () => {
    if (mkdirSync(path, { recursive: true, mode }) !== undefined) chmodSync(path, mode);
  });
}

/** Throws unless the address belongs to this machine, because the node tells other nodes to connect to it there. */
async function assertOwn(address: string): Promise<void> {
  await assertFree(address, 0).catch(() => {
    throw setupError(
      `${address} is not an address of this machine. Behind a NAT, use the machine's own address. Then set Ip in the configuration to that of the NAT, and restart the node`,
    );
  });
  // Debian maps the name of a machine to 127.0.1.1, where no other node could reach this one.
  const found = (await lookup(address)).address;
  if (isLoopback(found) && !isLoopback(address)) {
    throw setupError(
      `on this machine, ${address} resolves to ${found}. Give --address the IP address that other nodes reach`,
    );
  }
}

async function assertFree(host: string, port: number): Promise<void> {
  const code = await listenFailure(host, port);
  if (code === undefined) return;
  throw setupError(
    `cannot listen on ${writtenAddress(host, port)} (${code}): stop what uses it, or choose --base-port`,
  );
}
