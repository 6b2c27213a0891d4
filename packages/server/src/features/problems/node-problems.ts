// The problems that only a node itself can find. Each problem says what the operator should do.
import { bytesText, UNITS_MS } from "@dister/model/text";
import { type Member, type NodeInfo, ROLE } from "@dister/types";
import type { Finding } from "@dister/types/internal";
import { isOwnMachine } from "@dister/types/internal/addresses";
import type { KeptName } from "../../cluster/membership/renaming.ts";
import type { DiskUsage, HostStats } from "../../metrics/host-stats.ts";

/** A disk is almost full when its free space is below both limits. */
const DISK_FREE_BYTES_MIN = 2 ** 30;
const DISK_FREE_PART_MIN = 0.1;
const CERTIFICATE_LEFT_MS_MIN = 14 * UNITS_MS.d;
/** The age of the newest backup, in intervals, from which the next backup is overdue. */
const BACKUP_INTERVALS_MAX = 1.5;

interface MemberFacts {
  readonly self: Pick<NodeInfo, "id" | "role">;
  readonly members: readonly Member[];
  /** The entries of `Peers` at which no node is connected. */
  readonly silentPeers: readonly string[];
  readonly isLogDamaged: boolean;
}

/** Finds the problems that only a server or a monitor can have. */
export function* memberProblems({ self, members, silentPeers, isLogDamaged }: MemberFacts): Generator<Finding> {
  if (members.length === 1 && silentPeers.length > 0) {
    yield {
      type: "alone",
      title: `The server is a cluster by itself, and gets no answer from ${silentPeers.join(", ")} in Peers`,
      advice:
        "Start the other servers, or correct Peers. If this server should have joined a cluster, also run `dister node reset`.",
    };
  }
  if (self.role === ROLE.monitor && members.some(({ id, voter }) => id === self.id && voter)) {
    yield {
      type: "role",
      title: "The node is configured as a monitor, but keeps its vote",
      advice: "The other servers would have no majority. Add a server, or set Role to server.",
    };
  }
  if (isLogDamaged) {
    yield { type: "damagedLog", title: "The log is damaged", advice: "The leader repairs it. Check the disk." };
  }
}

/** @param own - this node in the membership. */
export function loopbackProblems(own: Member | undefined, host: HostStats | undefined): Finding[] {
  if (own === undefined || !isOwnMachine(own.address.host)) return [];
  const addresses = host?.addresses?.() ?? [];
  if (addresses.length === 0) return [];
  const title = `Other machines get ${own.address.host} as the address of this member and of its instances`;
  return [{ type: "address", title, advice: `Set Ip to ${addresses.join(" or ")}, and restart the node.` }];
}

/** Finds the problems that a node of any role can have with its machine. */
export function* hostProblems(host: HostStats | undefined, wallMs: number): Generator<Finding> {
  for (const { host: peer, port } of host?.blockedPorts?.() ?? []) {
    yield {
      type: "blockedPort",
      title: `Port ${port} of ${peer} cannot be reached, although the node there answers on its raft port`,
      advice: `Allow TCP port ${port} (Ports.repl) in the firewalls between the two machines.`,
    };
  }
  const backups = host?.backups?.();
  if (backups && (backups.failure !== undefined || backups.ageMs > BACKUP_INTERVALS_MAX * backups.everyMs)) {
    yield {
      type: "backup",
      title: `The scheduled backup ${backups.failure === undefined ? "is overdue" : `fails (${backups.failure})`}`,
      advice: "Check Backups.directory. The node tries again every minute.",
    };
  }
  const endMs = host?.certificateEndMs?.();
  if (endMs !== undefined && endMs - wallMs < CERTIFICATE_LEFT_MS_MIN)
    yield certificateProblem(endMs, wallMs, host?.expiringIssuer?.());
}

function certificateProblem(endMs: number, wallMs: number, issuer: string | undefined): Finding {
  const which = issuer === undefined ? "The certificate" : `The CA certificate ${issuer}`;
  const [when, effect] =
    endMs > wallMs
      ? ["is valid only until", "After that, the node can neither open new connections nor start."]
      : ["expired on", "The node can neither open new connections nor start, so do not restart it."];
  const remedy =
    issuer === undefined
      ? "Renew it. If it should renew itself, the node's log says why it has not."
      : "Renew that CA certificate, and replace it on every node.";
  return {
    type: "certificate",
    title: `${which} ${when} ${new Date(endMs).toISOString()}`,
    advice: `${effect} ${remedy}`,
  };
}

export function diskProblems({ directory, freeBytes, totalBytes }: DiskUsage): Finding[] {
  if (freeBytes >= Math.min(DISK_FREE_BYTES_MIN, DISK_FREE_PART_MIN * totalBytes)) return [];
  const title = `The disk of ${directory} is almost full: ${bytesText(freeBytes)} of ${bytesText(totalBytes)} free`;
  return [{ type: "disk", title, advice: "Free some space, because a node with a full disk stops." }];
}

/** @param kept - the name that a node keeps in place of the configured name, and why. */
export function nameProblems(configured: string, kept: KeptName | undefined): Finding[] {
  if (kept === undefined) return [];
  const title = `The node is configured as ${configured}, but keeps the name ${kept.name}`;
  return [{ type: "name", title, advice: `The reason is that ${kept.reason}. Then restart the node.` }];
}

/** @param networks - the networks of which a node scans only a part. */
export function scanProblems(networks: readonly string[]): Finding[] {
  if (networks.length === 0) return [];
  const title = `The scan covers only a /24 of the network ${networks.join(" and ")}, so it can miss servers, or a second cluster`;
  return [{ type: "scan", title, advice: "List a server of each /24 that has one in Peers, and restart the node." }];
}
