import { DisterError, logIdIndex } from "@dister/types";
import type { Discovery } from "../../cluster/discovery/discovery.ts";
import { parsePeerAddress } from "../../cluster/discovery/peer-address.ts";
import type { MemberState } from "../../cluster/member-state.ts";
import type { Handlers } from "../../dispatch/call.ts";
import type { Gateway } from "../../gateway/gateway.ts";
import type { Reads } from "../../gateway/reads.ts";
import type { MemberWatches } from "../watches/member-watches.ts";
import type { Backups } from "./backups.ts";
import { membersReport } from "./members-report.ts";
import { type StatusReportParts, statusReport } from "./status-report.ts";

/** How long the reply to a member's removal waits for this node to apply the removal, in milliseconds. */
const REMOVAL_APPLIED_MS = 500;

interface AdminParts extends StatusReportParts {
  readonly discovery: Pick<Discovery, "hello">;
  readonly watches: Pick<MemberWatches, "beforeRead">;
  readonly reads: Pick<Reads, "answer">;
  readonly backups: Backups;
  readonly member: MemberState<{ readonly gateway: Pick<Gateway, "applied"> }>;
}

export function adminHandlers(parts: AdminParts): Handlers<"member" | "cluster"> {
  const { peers, watches, reads, backups } = parts;
  return {
    "member.list": async ({ query }, call) => {
      await watches.beforeRead({ type: "members" }, query, call);
      return call.accept(reads.answer(await membersReport(parts), "local"));
    },
    "member.add": async ({ body }) => {
      await addMembers(body, parts);
      return null;
    },
    "member.remove": async ({ body }, call) => {
      const { gateway } = parts.member.services;
      call.logId = await peers.atLeader("members.remove", body);
      // A node that has removed itself may never apply the entry.
      await gateway.applied(logIdIndex(call.logId), REMOVAL_APPLIED_MS).catch(() => undefined);
      return null;
    },
    "cluster.transfer": async ({ body }) => ({
      to: await peers.atLeader("cluster.transfer", { to: body?.to ?? null }),
    }),
    "cluster.upgrade": async () => ({ stateVersion: await peers.atLeader("cluster.upgrade", null) }),
    "cluster.status": () => statusReport(parts),
    "cluster.snapshot": ({ query }, call) => backups.stream(query.consistency, call),
  };
}

/** Sends a hello to each address. The nodes there then join by themselves. Throws if one belongs to another cluster. */
async function addMembers(texts: readonly string[], { discovery, otherClusters, identity }: AdminParts): Promise<void> {
  const addresses = texts.map((text, position) => parsePeerAddress(text, String(position)));
  for (const info of await Promise.all(addresses.map((address) => discovery.hello(address)))) {
    if (!otherClusters.isOther(info)) continue;
    const { clusterId } = identity.current;
    const reason =
      `${info.name} (${info.id}) belongs to cluster ${info.cluster} of this group, but this node belongs to ${clusterId}: ` +
      "run `dister node reset` there first";
    throw new DisterError("DISTER_ERR_MEMBERSHIP", { reason });
  }
}
