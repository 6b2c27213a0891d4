import type { ClientStatus } from "@dister/types";
import type { Self } from "../cluster/identity/self.ts";
import type { Accounts } from "../dispatch/accounts.ts";
import type { Health } from "../features/admin/node-handlers.ts";
import type { ChangeFollower } from "./change-follower.ts";
import type { KeyCache } from "./key-cache.ts";
import type { Registry } from "./registry.ts";
import type { Servers } from "./servers.ts";

interface ClientParts {
  readonly self: Pick<Self, "info">;
  readonly servers: Pick<Servers, "connected" | "unavailableReason" | "cluster">;
  readonly follower: Pick<ChangeFollower, "following" | "leader" | "ageMs" | "throughLogId">;
  readonly cache: Pick<KeyCache, "size" | "bytes" | "bytesMax">;
  readonly registry: Pick<Registry, "size" | "isLoaded">;
  readonly accounts: Pick<Accounts, "report">;
  readonly isStopping: () => boolean;
}

/** Health and status of a client node. */
export class ClientOperations {
  readonly #parts: ClientParts;

  constructor(parts: ClientParts) {
    this.#parts = parts;
  }

  health(): Health {
    const { follower, isStopping } = this.#parts;
    if (isStopping()) return { leader: null, reason: "stopping", code: "DISTER_ERR_STOPPED" };
    return { leader: follower.leader, reason: this.#missing() ?? null, code: "DISTER_ERR_NO_SERVER" };
  }

  /** Reason why the node is not ready, undefined if it is. */
  #missing(): string | undefined {
    const { follower, servers, registry } = this.#parts;
    if (follower.following !== null) return undefined;
    const services = registry.isLoaded
      ? `services are as of ${follower.ageMs ?? 0} ms ago`
      : "services are not loaded yet";
    return `connected to no server that can answer: ${servers.unavailableReason}; ${services}`;
  }

  /** The status without the members. */
  get view(): Omit<ClientStatus, "members"> {
    const { self, servers, follower, cache, registry, accounts } = this.#parts;
    const { connected } = servers;
    return {
      node: self.info(),
      cluster: servers.cluster || null,
      waitingFor: this.health().reason,
      raft: null,
      up: connected.map(({ id }) => id),
      appliedLogId: follower.throughLogId,
      services: registry.size,
      callers: accounts.report(),
      client: {
        following: follower.following,
        leader: follower.leader,
        ageMs: follower.ageMs,
        servers: connected.map(({ id, name, ip, ports }) => ({ id, name, ip, ports })),
        cache: { keys: cache.size, bytes: cache.bytes, bytesMax: cache.bytesMax },
      },
    };
  }
}
