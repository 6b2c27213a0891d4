/** The operations of the API that a machine uses. */
export type LocalOperation =
  "service.setMany" | "balance.pick" | "check.report" | "lease.create" | "lease.renewMany" | "lock.acquire" | "kv.set";

export interface LocalReply {
  readonly status: number;
  /** The result, or the description of the error. */
  readonly data: unknown;
  readonly isStale: boolean;
}

export interface ConsulReply {
  readonly status: number;
  readonly text: string;
  /** The header `X-Consul-Index`. */
  readonly index: number;
}

/** A new address of the marker instance of a service. */
export interface Change {
  readonly service: string;
  readonly address: string;
}

/** The client node of a machine, as the programs of that machine reach it. Requests carry the token of the programs. */
export interface LocalNode {
  /** The process id, if the node has a process of its own. */
  readonly pid?: number | undefined;
  isReady(): Promise<boolean>;
  /** @param query - also has the parameters of the path. */
  call(operation: LocalOperation, query: Readonly<Record<string, string>>, body?: unknown): Promise<LocalReply>;
  /** Sends a DNS query, and returns the reply. */
  resolve(query: Buffer): Promise<Buffer | undefined>;
  /** @param route - such as `PUT /v1/session/create`. */
  consul(route: string, body?: unknown): Promise<ConsulReply>;
  /** Starts to wait until a change is in the data from which DNS answers. Only a stand-in with DNS can do that. */
  expect?: ((change: Change, arrived: () => void) => Promise<void>) | undefined;
  /** Stores what the node needs after a restart, unless the node does that by itself. */
  save?(): void;
}

/** Returns a reply of either API. @throws Error unless the request has succeeded. */
export function succeeded<Reply extends LocalReply | ConsulReply>(what: string, reply: Reply): Reply {
  if (reply.status < 300) return reply;
  throw new Error(`${what} fails with ${reply.status}: ${"text" in reply ? reply.text : JSON.stringify(reply.data)}`);
}
