import { DisterError } from "@dister/types";
import type { Discovery } from "../../cluster/discovery/discovery.ts";
import { parsePeerAddress } from "../../cluster/discovery/peer-address.ts";
import type { Handlers } from "../../dispatch/call.ts";
import type { MemberWatches } from "../watches/member-watches.ts";
import type { Backups } from "./backups.ts";
import { membersReport } from "./members-report.ts";
import { type StatusReportParts, statusReport } from "./status-report.ts";

interface AdminParts extends StatusReportParts {
  readonly discovery: Pick<Discovery, "hello">;
  readonly watches: Pick<MemberWatches, "beforeRead">;
  readonly backups: Backups;
}

export function adminHandlers(parts: AdminParts): Handlers<"member" | "cluster"> {
  const { peers, watches, backups } = parts;
  return {
    "member.list": async ({ query }, call) => {
      await watches.beforeRead({ type: "members" }, query, call);
      return membersReport(parts);
    },
    "member.add": async ({ body }) => {
      await addMembers(body, parts);
      return null;
    },
    "member.remove": async ({ body }) => {
      await peers.atLeader("members.remove", body);
      return null;
    },
    "cluster.transfer": async ({ body }) => ({
      to: await peers.atLeader("cluster.transfer", { to: body?.to ?? null }),
    }),
    "cluster.status": () => statusReport(parts),
    "cluster.snapshot": ({ query }, call) => backups.stream(query.consistency, call),
  };
}

/** Contacts nodes, which then join by themselves. */
async function addMembers(texts: readonly string[], { discovery, otherClusters, identity }: AdminParts): Promise<void> {
  const addresses = texts.map((text, position) => parsePeerAddress(text, String(position)));
  for (const info of await Promise.all(addresses.map((address) => discovery.hello(address)))) {
    if (!otherClusters.isOther(info)) continue;
    const { clusterId } = identity.current;
    const reason =
      `${info.name} (${info.id}) belongs to cluster ${info.cluster} of this group, this node to ${clusterId}: ` +
      "run `dister node reset` there first";
    throw new DisterError("DISTER_ERR_MEMBERSHIP", { reason });
  }
}
