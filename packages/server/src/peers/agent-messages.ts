/** Requests and replies of the calls from agents to members. */

import { type ClusterId, LIMITS } from "@dister/types";
import type { Check, CheckStatus, FileSource, InstanceConfig, InstanceName } from "@dister/types/internal";
import { MachineMetaSchema } from "@dister/types/internal/schemas";
import * as z from "zod";
import { ObserverReportSchema } from "./member-messages.ts";

/** The time without a heartbeat after which an agent is silent, in milliseconds. One heartbeat can be lost or late. */
export const AGENT_SILENT_MS = 2_500;

export const AGENT_ADDRESSES_MAX = 64;

const PlaceSchema = z.string().regex(/^[ -~]{0,64}$/);

/**
 * The identity and location of an agent. The agent's id is a hash of its key, so no other node can act for it, even with the same
 * token.
 */
export const AgentSchema = z.object({
  key: z.string().max(64),
  name: z.string().min(1).max(LIMITS.nameCharsMax),
  /** The name under which the agent of this data directory has last joined. */
  lastName: z.string().max(LIMITS.nameCharsMax).optional(),
  /** The token of a client node. */
  secret: z.string().max(200).optional(),
  /** The configured `Ip`. If it is empty, the address of the agent's connection is used. */
  ip: z.string().max(255),
  /** The addresses of the agent's network interfaces, without loopback. */
  addresses: z.array(z.string().max(64)).max(AGENT_ADDRESSES_MAX),
  // `AgentClaim` describes these three fields.
  place: z.object({ directory: PlaceSchema, boot: PlaceSchema }),
  isCopy: z.boolean(),
  knownAddress: z.string().max(255).optional(),
  leaseMs: z.int().min(1_000).max(3_600_000),
  /** Present while the cluster is too old for the agent's metadata. After the upgrade, a heartbeat tells the agent to sync. */
  awaitsUpgrade: z.literal(true).optional(),
});
export type AgentCredentials = z.output<typeof AgentSchema>;

const SentMetaSchema = z.object({
  values: MachineMetaSchema,
  /** False if the agent could not read all its files. The names that it has stored earlier then stay. */
  isComplete: z.boolean(),
});
export type SentMeta = z.output<typeof SentMetaSchema>;

/** What a server has done with the metadata of an agent. */
export type MetaOutcome = { readonly is: "stored" | "tooEarly" } | { readonly is: "refused"; readonly reason: string };

export const AgentSyncSchema = AgentSchema.extend({
  /** The version of the checks that the agent has. It has received the first `offset` checks of that version. */
  version: z.string().max(64),
  offset: z.int().min(0),
  /** The metadata of the agent's machine, after each join and each change, until a server has stored it. */
  meta: SentMetaSchema.optional(),
});

export const AgentVotesSchema = AgentSchema.extend({
  votes: z.array(ObserverReportSchema).max(1_000),
  /** True if the agent is sending all its results, as the leader has asked. Further calls bring those that do not fit. */
  isAll: z.boolean(),
});

/** The information that a node needs to run a health check, including secrets such as passwords. */
export interface AssignedCheck {
  readonly key: string;
  readonly type: Check["type"];
  readonly definition: Check;
  readonly instance: { readonly definedIndex: number };
  readonly published: { readonly status: CheckStatus };
}

/** What a heartbeat tells an agent. */
export interface AgentAnswer {
  /**
   * The version of its checks, or null if the server has not accepted the agent. Either is only a hint to call `agent.sync`, because
   * the state of the server can be a moment behind.
   */
  readonly checksVersion: string | null;
  /** Changes with the definitions, modes, and health of the agent's instances. A server of 0.6.0 does not send it. */
  readonly instancesVersion?: string | undefined;
  /** The leader has no results from the agent, which must send all of them, or an empty list. */
  readonly wantsVotes: boolean;
}

/** One page of the checks of an agent: the reply to `agent.sync`. */
export interface AgentChecks {
  /** The address that the cluster has recorded for the agent's machine. */
  readonly address: string;
  readonly version: string;
  readonly total: number;
  /** Present if the request had `meta`. A server of 0.6.0 does not send it. */
  readonly meta?: MetaOutcome | undefined;
  /**
   * One page of the agent's checks. It starts at the `offset` that the agent has sent or, if the list has changed since the
   * `version` that the agent has sent, at the first check.
   */
  readonly checks: readonly AssignedCheck[];
}

/** The reply to `agent.instances`: the stored data that an agent compares with its service files. */
export interface AgentInstances {
  /** The id of the cluster. It changes in a restore, which may have lost the secrets of checks. */
  readonly cluster: ClusterId;
  /**
   * The special instance that holds the checks of the agent's machine itself, without their secrets. If no such instance is
   * stored yet, this is a newly built definition of it.
   */
  readonly node: InstanceConfig;
  /** The agent's instances that were registered from service files. */
  readonly fromFiles: readonly (InstanceName & { readonly file: FileSource })[];
}
