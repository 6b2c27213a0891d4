import { countText, staleBackupText } from "@dister/model/text";
import type { VerifiedBackup } from "@dister/store/internal";
import { logIdIndex, type Member } from "@dister/types";
import type { BackupHead } from "@dister/types/internal";
import type { Recovered, RecoverFound } from "./recover.ts";
import type { ResetDone, ResetFound } from "./reset.ts";
import type { Restored } from "./restore.ts";

/** Output of the offline commands. */

const PASSWORDS: Readonly<Record<BackupHead["secrets"], string>> = {
  none: "in plain text like the keys, if checks have any",
  omitted: "omitted, because the cluster had no Secret for encryption",
  encrypted: "encrypted with the Secret of the cluster",
};

export function backupLines(file: string, { head, bytes, sha256 }: VerifiedBackup): string[] {
  return table([
    ["file", `${file}, ${bytes} bytes, verified`],
    ["sha256", sha256],
    ["cluster", `${head.cluster}, group ${head.group}`],
    ["created", `${new Date(head.timeMs).toISOString()} by node ${head.node}, version ${head.version}`],
    ["position", `log id ${head.logId}, index ${head.index}, term ${head.term}`],
    ["data", `${countText(head.keys, "key")}, ${countText(head.services, "service")}`],
    ["passwords", PASSWORDS[head.secrets]],
    ...(head.stale === undefined ? [] : [["stale", staleBackupText(head.stale)] as const]),
  ]);
}

export function restoredLines({ head, cluster, node, group, directory, passwords, start }: Restored): string[] {
  return [
    `restored ${countText(head.keys, "key")} and ${countText(head.services, "service")} (log id ${head.logId}) to ${directory}`,
    `This is the new cluster ${cluster} of the group ${group}, with node ${node} as its only member.`,
    `Its log ids start at ${start}. If the old cluster issued a higher log id, restore again with --above LOGID.`,
    ...(passwords === "omitted"
      ? ["The passwords and headers of checks are omitted: register the services that need them again."]
      : []),
    "Repeat what was registered or removed at the Consul API of a server since the backup. Client nodes that keep running, service files, and the library register again by themselves.",
    "Start disterd with the same configuration. Then reset the other members (dister node reset), and start them with this node in their Peers.",
    "Do not restore the backup on the other servers: they copy the data from this node.",
  ];
}

export function recoverLines({ identity, plan, logId, keys, services, start }: RecoverFound): string[] {
  const { last, tailCount, unsureCount, removedMembers, lostUpTo, droppedEntry } = plan;
  const tail = `${countText(tailCount, "log entry", "log entries")} after the state, ${unsureCount} possibly uncommitted`;
  return [
    ...table([
      ["cluster", `${identity.clusterId}, group ${identity.group}`],
      ["survivor", `${plan.self.name} (${identity.nodeId}), this node`],
      [
        "state",
        `${countText(keys, "key")}, ${countText(services, "service")}; index ${logIdIndex(logId)}, log id ${logId}`,
      ],
      ["retained", tail],
      ["last entry", `index ${last.index}, term ${last.term}`],
      ["new log ids", `from ${start}; if the old cluster issued a higher log id, use --above LOGID`],
      ["removed", removedMembers.length === 0 ? "no members" : removedMembers.map(memberText).join(", ")],
    ]),
    "",
    "This creates a NEW cluster with this node as its only member. The removed members cannot join it until they are reset.",
    "Acknowledged writes that did not reach this node are lost.",
    ...(lostUpTo > 0
      ? [
          `The log of this node is damaged: entries after its state, up to index ${lostUpTo}, may be missing or outdated.`,
        ]
      : []),
    ...(droppedEntry === undefined
      ? []
      : [
          `Entry ${droppedEntry.index} cannot be applied (${droppedEntry.reason}): it and all later entries are dropped.`,
        ]),
    "This command cannot detect whether the other members still run. If a majority does, do NOT continue: start this node.",
    "If there are several survivors, choose the one whose last entry has the highest term, then the highest index.",
    "",
  ];
}

export function recoveredLines({ cluster, node, directory, before }: Recovered): string[] {
  return [
    `recovered ${directory}: new cluster ${cluster} with node ${node} as its only member`,
    ...(before === null ? [] : [`The old data is in ${before}, and contains secrets.`]),
    "Start disterd. Then reset the other nodes (dister node reset), and start them with this node in their Peers.",
  ];
}

export function resetLines({ directory, identity, problem }: ResetFound, remove: boolean): string[] {
  const node =
    identity === null
      ? `unknown: ${problem}`
      : `${identity.nodeId}, group ${identity.group}, ${clusterText(identity.clusterId, identity.accepted?.clusterId)}`;
  return [
    ...table([
      ["directory", directory],
      ["node", node],
    ]),
    "",
    "The node will start as a new one and keep only its configuration.",
    "If its cluster continues, the node joins it again. If the node will not start again, run dister node rm there.",
    remove
      ? "All data in the directory will be DELETED."
      : "The directory will be renamed, so that you can restore it.",
    "",
  ];
}

export function resetDoneLines({ directory, aside }: ResetDone): string[] {
  return [aside === null ? `deleted ${directory}` : `moved ${directory} to ${aside}`];
}

function clusterText(clusterId: string, accepted: string | undefined): string {
  if (clusterId !== "") return `member of cluster ${clusterId}`;
  if (accepted !== undefined) return `bootstrapping cluster ${accepted}`;
  return "no cluster yet";
}

function memberText({ id, name, address }: Member): string {
  return `${name} (${id}, ${address.host}:${address.ports.raft})`;
}

function table(rows: readonly (readonly [string, string])[]): string[] {
  const width = Math.max(...rows.map(([title]) => title.length));
  return rows.map(([title, text]) => `${title.padEnd(width)}  ${text}`);
}
