import { readFile } from "node:fs/promises";
import { serversPath } from "@dister/certificates";
import type { Config } from "@dister/types";
import { writtenAddress } from "@dister/types/internal/addresses";
import { replaceFile } from "@dister/types/internal/files";

const SERVERS_MAX = 10;

/** A server with its ports. */
export interface KnownServer {
  readonly host: string;
  readonly raft: number;
  readonly api: number;
}

/**
 * The servers that a node has seen most recently, newest first, stored in a file. The configuration lists only the servers from
 * the day of the node's join, which may all be gone by now.
 */
export class KnownServers {
  readonly #tls: Config["Tls"];
  #servers: readonly KnownServer[] = [];

  constructor(tls: Config["Tls"]) {
    this.#tls = tls;
  }

  /** Loads the file. A missing or damaged file counts as empty. */
  async load(): Promise<void> {
    this.#servers = await readFile(serversPath(this.#tls), "utf8")
      .then((text) => (JSON.parse(text) as KnownServer[]).filter(({ host, raft, api }) => host && raft > 0 && api > 0))
      .catch(() => []);
  }

  /** The hosts and Raft ports of the known servers, written as in the configuration key `Peers`. */
  get peers(): string[] {
    return this.#servers.map(({ host, raft }) => writtenAddress(host, raft));
  }

  /** The API addresses of the servers, followed by the configured `Tls.issuers`. */
  get issuers(): string[] {
    return [...new Set([...this.#servers.map(apiOf), ...this.#tls.issuers])];
  }

  lacks(current: readonly KnownServer[]): boolean {
    return current.some((server) => !isAmong(server, this.#servers));
  }

  /** Moves the current servers to the front of the list, and saves it if one is new. @throws DisterError `DISTER_ERR_DISK`. */
  async add(current: readonly KnownServer[]): Promise<void> {
    const earlier = this.#servers.filter((server) => !isAmong(server, current));
    const servers = [...current, ...earlier].slice(0, Math.max(SERVERS_MAX, current.length));
    if (this.lacks(current)) await replaceFile(serversPath(this.#tls), `${JSON.stringify(servers)}\n`, { mode: 0o644 });
    this.#servers = servers;
  }
}

function apiOf({ host, api }: KnownServer): string {
  return writtenAddress(host, api);
}

function isAmong({ host, raft, api }: KnownServer, servers: readonly KnownServer[]): boolean {
  return servers.some((other) => other.host === host && other.raft === raft && other.api === api);
}
