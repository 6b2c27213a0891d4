import { hostname } from "node:os";
import type { DiskLog } from "@dister/log";
import { machineNetwork } from "@dister/server/internal";
import {
  type Config,
  ENTRY_KIND,
  type EntryKind,
  LIMITS,
  type LogEntry,
  type LogPosition,
  type Member,
  type Membership,
  type NodeId,
  type Rng,
  ROLE,
} from "@dister/types";
import { encodeMembership, LOG_ID_RANDOM_SIZE, withMembers } from "@dister/types/internal";
import { advertisedIp, reachableAddresses } from "../config/listen-rules.ts";

/** Entries that make a node the only member of a new cluster, without an election. */
export interface ForcedConfiguration {
  /** The Raft term of the log entries that make this node the only member. It is higher than all terms in the existing log. */
  readonly term: number;
  /** The position of the last log entry before the new entries. */
  readonly after: LogPosition;
  readonly membership: Membership;
  /** Encoded commands that are appended after the membership entry. */
  readonly commands: readonly Uint8Array[];
}

/**
 * The membership with this node as the only voter.
 * @param before - the previous membership, which determines the state version.
 */
export function onlyVoter(
  id: NodeId,
  config: Config,
  before: { membership: Membership; host?: string | undefined },
): Membership {
  const reachable = reachableAddresses(config, machineNetwork);
  const only = reachable.length === 1 ? reachable[0] : undefined;
  const address = { host: advertisedIp(config) || only || before.host || "127.0.0.1", ports: config.Ports };
  const name = config.Name || hostname();
  const member: Member = { id, name, role: ROLE.server, voter: true, address };
  return withMembers(before.membership, [member]);
}

/**
 * Appends the entries that make this node the only voter, and marks the whole log as committed, which is safe because one voter
 * is a majority. At its next start, the node campaigns in a higher term, as usual.
 */
export async function forceConfiguration(log: DiskLog, configuration: ForcedConfiguration, rng: Rng): Promise<void> {
  const { term, after } = configuration;
  const contents: { kind: EntryKind; payload: Uint8Array }[] = [
    { kind: ENTRY_KIND.membership, payload: encodeMembership(configuration.membership) },
    ...configuration.commands.map((payload) => ({ kind: ENTRY_KIND.command, payload })),
  ];
  const entries = contents.map(({ kind, payload }, position): LogEntry => {
    const r = Math.floor(rng.next() * LOG_ID_RANDOM_SIZE);
    return { index: after.index + 1 + position, term, r, kind, payload };
  });
  for (let at = 0; at < entries.length; at += LIMITS.appendEntriesMax) {
    await log.append({ entries: entries.slice(at, at + LIMITS.appendEntriesMax) });
  }
  // Write the commit index last and separately, because it must never cover entries that are not durable.
  await log.append({ entries: [], hardState: { term, vote: null, commit: entries.at(-1)!.index } });
}
