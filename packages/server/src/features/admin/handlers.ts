import { DisterError, logIdIndex, type NodeInfo, ROLE } from "@dister/types";
import { sleep } from "@dister/types/internal/timers";
import type { Discovery } from "../../cluster/discovery/discovery.ts";
import { parsePeerAddress } from "../../cluster/discovery/peer-address.ts";
import type { MemberState } from "../../cluster/member-state.ts";
import type { Handlers } from "../../dispatch/call.ts";
import { Paced } from "../../dispatch/paced.ts";
import { sortedPageOf } from "../../dispatch/page.ts";
import type { Gateway } from "../../gateway/gateway.ts";
import type { Reads } from "../../gateway/reads.ts";
import type { MemberWatches } from "../watches/member-watches.ts";
import type { Backups } from "./backups.ts";
import { clientsPage } from "./clients-page.ts";
import { membersReport } from "./members-report.ts";
import { fleetReport, type StatusReportParts, statusReport } from "./status-report.ts";

/** How long the reply to a member's removal waits for this node to apply the removal, in milliseconds. */
const REMOVAL_APPLIED_MS = 500;

/** How long the reply to `member.add` waits for a node to join, and how often it looks, in milliseconds. */
const JOIN_MS = 3_000;
const JOIN_LOOK_MS = 50;

interface AdminParts extends StatusReportParts {
  readonly discovery: Pick<Discovery, "hello">;
  readonly watches: Pick<MemberWatches, "beforeRead">;
  readonly reads: Pick<Reads, "answer" | "ready">;
  readonly backups: Backups;
  readonly member: MemberState<{ readonly gateway: Pick<Gateway, "applied"> }>;
}

export function adminHandlers(parts: AdminParts): Handlers<"member" | "cluster"> {
  const { peers, watches, reads, backups } = parts;
  const fleet = new Paced(parts.clock, () => fleetReport(parts));
  return {
    "member.list": async ({ query }, call) => {
      await watches.beforeRead({ type: "members" }, query, call);
      return call.accept(
        reads.answer(
          sortedPageOf(await membersReport(parts), query, ({ id }) => id),
          "local",
        ),
      );
    },
    "member.add": async ({ body }) => {
      await addMembers(body.addresses, parts);
      return null;
    },
    "member.remove": async ({ query }, call) => {
      const { gateway } = parts.member.services;
      call.logId = await peers.atLeader("members.remove", query.name);
      // A node that has removed itself may never apply the entry.
      await gateway.applied(logIdIndex(call.logId), REMOVAL_APPLIED_MS).catch(() => undefined);
      return null;
    },
    "cluster.transfer": async ({ body }) => ({
      to: await peers.atLeader("cluster.transfer", { to: body?.to ?? null }),
    }),
    "cluster.upgrade": async () => ({ stateVersion: await peers.atLeader("cluster.upgrade", null) }),
    "cluster.status": () => statusReport(parts, fleet),
    "cluster.clients": ({ query }) => clientsPage(parts.clients, query),
    "cluster.snapshot": ({ query }, call) => backups.stream(query.consistency, call),
  };
}

/**
 * Sends a hello to each address. The nodes there then join by themselves. If this node has a cluster, waits until they have.
 * @throws DisterError `DISTER_ERR_MEMBERSHIP` with what keeps a node out.
 */
async function addMembers(texts: readonly string[], parts: AdminParts): Promise<void> {
  const addresses = texts.map((text, position) => parsePeerAddress(text, String(position)));
  const nodes = await Promise.all(addresses.map((address) => parts.discovery.hello(address)));
  if (parts.member.status === null) return;
  const obstacles = await Promise.all(nodes.map((info) => obstacleOf(info, parts)));
  const reason = obstacles.find((obstacle) => obstacle !== undefined);
  if (reason !== undefined) throw new DisterError("DISTER_ERR_MEMBERSHIP", { reason });
}

/** Waits for a node to become a member. Returns the reason if it does not. A client node never needs to. */
async function obstacleOf(
  info: NodeInfo,
  { self, member, reads, peers, clock }: AdminParts,
): Promise<string | undefined> {
  const node = `${info.name} (${info.id})`;
  const isMember = (): boolean => member.services.raft.membership.members.some(({ id }) => id === info.id);
  if (info.role === ROLE.client || isMember()) return undefined;
  if (info.cluster !== "" && info.cluster !== self.cluster) {
    return `${node} belongs to cluster ${info.cluster} of this group, but this node belongs to ${self.cluster}: stop it, run \`dister node reset\` there, and start it with this node in its Peers`;
  }
  if (info.cluster !== "") {
    // The node may have joined a moment ago, at a leader that is ahead of this node.
    await reads.ready("linearizable");
    return isMember()
      ? undefined
      : `${node} was removed from this cluster: stop it, run \`dister node reset\` there, and start it again. If it had an invitation, run \`dister leave\` there instead, and invite it again`;
  }
  const endMs = clock.nowMs() + JOIN_MS;
  while (!isMember() && clock.nowMs() < endMs) await sleep(clock, JOIN_LOOK_MS);
  const state = await peers.call(info.id, "bootstrap.state", null).catch(() => undefined);
  return isMember()
    ? undefined
    : `${node} has not joined yet, and keeps trying: ${state?.waitingFor || "its log has the reason"}`;
}
