import { readFile } from "node:fs/promises";
import { replaceFile, serversPath } from "@dister/certificates";
import { writtenAddress } from "@dister/types";
import type { Config } from "@dister/types/schemas";

const SERVERS_MAX = 10;

/** A server with its ports. */
export interface KnownServer {
  readonly host: string;
  readonly raft: number;
  readonly api: number;
}

/**
 * The servers that a node has seen last, newest first. Its configuration has only those of the day of its join, which can be one
 * machine that is long gone.
 */
export class KnownServers {
  readonly #tls: Config["Tls"];
  #servers: readonly KnownServer[] = [];

  constructor(tls: Config["Tls"]) {
    this.#tls = tls;
  }

  /** A missing or damaged file counts as empty. */
  async load(): Promise<void> {
    this.#servers = await readFile(serversPath(this.#tls), "utf8")
      .then((text) => (JSON.parse(text) as KnownServer[]).filter(({ host, raft, api }) => host && raft > 0 && api > 0))
      .catch(() => []);
  }

  /** As in `Peers`. */
  get peers(): string[] {
    return this.#servers.map(({ host, raft }) => writtenAddress(host, raft));
  }

  /** As in `Tls.issuers`, and including those. */
  get issuers(): string[] {
    return [...new Set([...this.#servers.map(apiOf), ...this.#tls.issuers])];
  }

  lacks(current: readonly KnownServer[]): boolean {
    return current.some((server) => !isAmong(server, this.#servers));
  }

  /** Puts these first. @throws DisterError `DISTER_ERR_DISK`. */
  async add(current: readonly KnownServer[]): Promise<void> {
    const earlier = this.#servers.filter((server) => !isAmong(server, current));
    const servers = [...current, ...earlier].slice(0, Math.max(SERVERS_MAX, current.length));
    if (this.lacks(current)) await replaceFile(serversPath(this.#tls), `${JSON.stringify(servers)}\n`, 0o644);
    this.#servers = servers;
  }
}

function apiOf({ host, api }: KnownServer): string {
  return writtenAddress(host, api);
}

function isAmong({ host, raft, api }: KnownServer, servers: readonly KnownServer[]): boolean {
  return servers.some((other) => other.host === host && other.raft === raft && other.api === api);
}
