/** The operations of the API that a machine uses. */
export type LocalOperation = "service.setMany" | "balance.pick";

export interface LocalReply {
  readonly status: number;
  /** The result, or the description of the error. */
  readonly data: unknown;
  readonly isStale: boolean;
}

/** The client node of a machine, as the programs of that machine reach it. Requests carry the node's token. */
export interface LocalNode {
  /** The process id, if the node has a process of its own. */
  readonly pid?: number | undefined;
  isReady(): Promise<boolean>;
  call(operation: LocalOperation, query: Readonly<Record<string, string>>, body?: unknown): Promise<LocalReply>;
  /** Sends a DNS query, and returns the reply. */
  resolve(query: Buffer): Promise<Buffer | undefined>;
  /** Creates a session of the Consul API that ends with the lease of the node's agent. Returns the HTTP status. */
  createSession(): Promise<number>;
  /** Stores what the node needs after a restart, unless the node does that by itself. */
  save?(): void;
}
