/** Requests and replies of the calls from agents to members. */

import {
  type Check,
  type CheckStatus,
  type ClusterId,
  type InstanceConfig,
  type InstanceName,
  LIMITS,
} from "@dister/types";
import * as z from "zod";
import { ObserverReportSchema } from "./member-messages.ts";

export const AGENT_ADDRESSES_MAX = 64;

const PlaceSchema = z.string().regex(/^[ -~]{0,64}$/);

/** Who and where an agent is. Its id is a hash of its key, so no other node can speak for it, even with the same token. */
export const AgentSchema = z.object({
  key: z.string().max(64),
  name: z.string().min(1).max(LIMITS.nameCharsMax),
  /** The token of a client node. */
  secret: z.string().max(200).optional(),
  /** As configured; empty: that of its connection. */
  ip: z.string().max(255),
  /** The addresses of its network interfaces, without loopback. */
  addresses: z.array(z.string().max(64)).max(AGENT_ADDRESSES_MAX),
  // `AgentClaim` describes these three fields.
  place: z.object({ folder: PlaceSchema, boot: PlaceSchema }),
  isCopy: z.boolean(),
  knownAddress: z.string().max(255).optional(),
  leaseMs: z.int().min(1_000).max(3_600_000),
});
export type AgentCredentials = z.output<typeof AgentSchema>;

export const AgentSyncSchema = AgentSchema.extend({
  /** Of the checks that the agent has, or of which it has the first `offset`. */
  version: z.string().max(64),
  offset: z.int().min(0),
  waitMs: z.number().min(0).max(60_000),
});

export const AgentVotesSchema = AgentSchema.extend({ votes: z.array(ObserverReportSchema).max(1_000) });

/** What an observer needs of a check, with its secrets. */
export interface AssignedCheck {
  readonly key: string;
  readonly type: Check["type"];
  readonly definition: Check;
  readonly instance: { readonly definedIndex: number };
  readonly published: { readonly status: CheckStatus };
}

/** A part of the checks of an agent. */
export interface AgentChecks {
  /** Of its machine. */
  readonly address: string;
  readonly version: string;
  readonly total: number;
  /** From the offset of the call on; from the first one if the version is another. */
  readonly checks: readonly AssignedCheck[];
}

/** What an agent compares with its service files. */
export interface AgentInstances {
  /** Another one after a restore, which can have lost the secrets of checks. */
  readonly cluster: ClusterId;
  /** The instance with the checks of its node, without secrets; a new one if there is none. */
  readonly node: InstanceConfig;
  /** Its instances with `CATALOG_META.file`. */
  readonly marks: readonly (InstanceName & { readonly mark: string })[];
}
