/** Disk space of a node, in bytes. */
export interface DiskUsage {
  /** The data directory. */
  readonly directory: string;
  readonly logBytes: number;
  /** Size of the database and its auxiliary files. */
  readonly stateBytes: number;
  /** Free space that this process can use. */
  readonly freeBytes: number;
  readonly totalBytes: number;
}

/** Disk and connection statistics of the host. */
export interface HostStats {
  /** Measures the disk usage without blocking. @throws DisterError `DISTER_ERR_DISK`. */
  disk(): Promise<DiskUsage>;
  /** Number of open connections to and from other nodes. */
  connections(): number;
  /** How many client nodes are connected to this node, and how many can be. */
  readonly clientNodes?: () => { readonly count: number; readonly max: number };
  /** The address with the most client nodes that have one credential, and how many it can have; undefined without client nodes. */
  readonly fullestAddress?: () =>
    | { readonly address: string; readonly count: number; readonly max: number }
    | undefined;
  /** Returns the age of the newest scheduled backup, the interval between backups, and why the last attempt failed; undefined without a schedule. */
  readonly backups?: () =>
    | { readonly ageMs: number; readonly everyMs: number; readonly failure?: string | undefined }
    | undefined;
  /** The repl ports that this node cannot reach, although their nodes answer on the raft port. */
  readonly blockedPorts?: () => readonly { readonly host: string; readonly port: number }[];
  /** The addresses at which other machines can reach the peer ports. Empty if those listen only on loopback. */
  readonly addresses?: () => readonly string[];
  /** When the first certificate in the chain of the node expires, in milliseconds since 1970; undefined without one. */
  readonly certificateEndMs?: () => number | undefined;
  /** Names that certificate if it belongs to a CA, with the setting whose file contains it. */
  readonly expiringIssuer?: () => string | undefined;
}

/** Returns the address at which other machines can reach the node; undefined if it has none, or several. */
export function onlyAddress(host: Pick<HostStats, "addresses"> | undefined): string | undefined {
  const addresses = host?.addresses?.() ?? [];
  return addresses.length === 1 ? addresses[0] : undefined;
}

/** Returns when the certificate of the node expires, in ISO 8601; null without a certificate. */
export function certificateExpires(host: HostStats | undefined): string | null {
  const endMs = host?.certificateEndMs?.();
  return endMs === undefined ? null : new Date(endMs).toISOString();
}
