import type { NodeProblem } from "@dister/types";
import { type ClientStatus, type Finding, REMOVED_REASON } from "@dister/types/internal";
import type { Self } from "../cluster/identity/self.ts";
import type { Accounts } from "../dispatch/accounts.ts";
import type { Health } from "../features/admin/node-handlers.ts";
import { viewNode } from "../features/admin/node-view.ts";
import type { Corrections } from "../features/corrections/corrections.ts";
import { clientProblemsOf, problemList } from "../features/problems/problem-list.ts";
import { certificateExpires, type HostStats } from "../metrics/host-stats.ts";
import type { Cache } from "./cache.ts";
import type { Heartbeat } from "./heartbeat.ts";
import type { Servers } from "./servers.ts";

interface ClientParts {
  readonly self: Pick<Self, "info">;
  readonly servers: Pick<Servers, "connected" | "isRemoved" | "unavailableReason" | "cluster">;
  readonly heartbeat: Pick<Heartbeat, "following" | "leader" | "ageMs" | "logId">;
  readonly cache: Pick<Cache, "keyCount" | "serviceCount" | "size" | "kept" | "bytes" | "bytesMax" | "mayRead">;
  readonly accounts: Pick<Accounts, "report">;
  readonly corrections: Pick<Corrections, "report">;
  readonly host?: HostStats | undefined;
  readonly isStopping: () => boolean;
  readonly problems: () => readonly Finding[];
}

/** Health and status of a client node. */
export class ClientOperations {
  readonly #parts: ClientParts;

  constructor(parts: ClientParts) {
    this.#parts = parts;
  }

  /** Returns the problems of this node, together with a list from a server. */
  problemsWith(collected: readonly NodeProblem[]): NodeProblem[] {
    const { problems, self } = this.#parts;
    return problemList([...clientProblemsOf(problems(), self.info().name), ...collected]);
  }

  health(): Health {
    const { heartbeat, isStopping } = this.#parts;
    if (isStopping()) return { leader: null, reason: "stopping", code: "DISTER_ERR_STOPPED" };
    return { leader: heartbeat.leader, reason: this.#missing() ?? null, code: "DISTER_ERR_NO_SERVER" };
  }

  /** Reason why the node is not ready, undefined if it is. */
  #missing(): string | undefined {
    const { heartbeat, servers } = this.#parts;
    if (heartbeat.following !== null) return undefined;
    if (servers.isRemoved) return REMOVED_REASON;
    const cache =
      heartbeat.ageMs === null ? "the cache is empty" : `the cache was last updated ${heartbeat.ageMs} ms ago`;
    return `not connected to a server that can answer: ${servers.unavailableReason}; ${cache}`;
  }

  /**
   * Returns the status for the node's own token, while no server can check any rights. It names no other callers, and only the
   * services that a server has let that token read.
   */
  ownStatus(secret: string | undefined): ClientStatus {
    const { view } = this;
    const corrections = view.corrections && {
      ...view.corrections,
      instances: view.corrections.instances.filter(({ service }) => this.#parts.cache.mayRead(secret, service)),
    };
    return { ...view, corrections, callers: [], members: [], quorum: null, memberEvents: [] };
  }

  /** The status of this client node, except for the facts about the members, which a server has to supply. */
  get view(): Omit<ClientStatus, "members" | "quorum" | "memberEvents"> {
    const { self, servers, heartbeat, cache, accounts } = this.#parts;
    const { connected } = servers;
    return {
      node: viewNode(self.info()),
      cluster: servers.cluster || null,
      waitingFor: this.health().reason,
      nodeProblems: this.problemsWith([]),
      raft: null,
      up: connected.map(({ id }) => id),
      appliedLogId: heartbeat.logId,
      services: cache.serviceCount,
      certificateExpires: certificateExpires(this.#parts.host),
      callers: accounts.report(),
      corrections: this.#parts.corrections.report(),
      client: {
        following: heartbeat.following,
        leader: heartbeat.leader,
        ageMs: heartbeat.ageMs,
        servers: connected.map(({ id, name, ip, ports }) => ({ id, name, ip, ports })),
        cache: { watches: cache.size, keys: cache.keyCount, bytes: cache.bytes, bytesMax: cache.bytesMax },
        hasAllNames: cache.kept?.state === "loaded",
      },
    };
  }
}
