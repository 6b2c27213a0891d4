import {
  bytesText,
  commandLine,
  countText,
  durationText,
  MEMBER_EVENT_TEXTS,
  problemText,
  quorumText,
  UNITS_MS,
} from "@dister/model/text";
import type { NodeProblem } from "@dister/types";
import type { ClientStatus, MemberStatus } from "@dister/types/internal";
import { callersTable, ownersTable } from "../access/usage-table.ts";
import { formatTable, printable } from "../terminal/table.ts";
import { MEMBER_COLUMNS, memberRow } from "./members.ts";

/** How many previous leaders, and events of members, the text output shows; `--json` shows more. */
const PREVIOUS_SHOWN = 4;
/** How many problems the text output shows; `--json` shows all. */
const PROBLEMS_SHOWN = 20;

const CORRECTION_TEXTS = {
  checkPasses: "passes its checks on this machine",
  checkFails: "fails a check on this machine",
  portClosed: "accepts no connection from this machine, and is only a last resort",
};

/** Formats the status of a member: general facts, the list of members, and the tokens and callers that use the most resources. */
export function statusText(report: MemberStatus): string {
  const parts = [factsText(report)];
  if (report.members.length > 0) {
    parts.push(
      formatTable(
        MEMBER_COLUMNS,
        report.members.map((member) => memberRow(member, leaderId(report))),
      ),
    );
  }
  if (report.owners.some(({ owner }) => owner !== null)) parts.push(ownersTable(report.owners));
  return [...parts, callersTable(report.callers)].filter(Boolean).join("\n\n");
}

/** Formats the status of a client node: its servers, and the age of its data. */
export function clientText(report: ClientStatus): string {
  const { following, leader, ageMs, servers, cache } = report.client;
  const { node, cluster, waitingFor, services } = report;
  const nameOf = (id: string): string => servers.find((server) => server.id === id)?.name ?? id;
  const age = ageMs === null ? "no data yet" : `up to date ${durationText(ageMs)} ago`;
  const facts: [string, string][] = [
    ["cluster", cluster ?? "none"],
    ["leader", leader === null ? "none" : `${nameOf(leader)} (${leader})`],
    ["node", `${node.name} (${node.id}), client`],
    ["servers", servers.length === 0 ? "none" : servers.map(({ name }) => name).join(", ")],
    ["source", `${following === null ? "none" : nameOf(following)}; ${age}`],
    ["cache", `${countText(cache.keys, "key")}, ${countText(services, "service")} (${bytesText(cache.bytes)})`],
  ];
  facts.push(...offlineFact(report), ...voterFacts(report), ...certificateFact(report));
  if (waitingFor !== null) facts.push(["waiting", waitingFor]);
  facts.push(...correctionFacts(report));
  const members = report.members.map((member) => memberRow(member, leader));
  const table = members.length === 0 ? undefined : formatTable(MEMBER_COLUMNS, members);
  return [factLines(facts), table, callersTable(report.callers)].filter(Boolean).join("\n\n");
}

/** Tells what a client node can answer without a server. A node of 0.6.0 does not report that. */
function offlineFact({ client: { cache, hasAllNames } }: ClientStatus): [string, string][] {
  if (hasAllNames === undefined) return [];
  const cached = cache.watches === 0 ? "nothing, because its cache is empty" : "only the names in its cache";
  return [["offline", `without a server, this node answers ${hasAllNames ? "every name in DNS" : cached}`]];
}

/** Tells what a node has corrected in its answers in an outage. */
function correctionFacts({ corrections }: MemberStatus | ClientStatus): [string, string][] {
  if (corrections === undefined) return [];
  const { count, instances, isUpToDate } = corrections;
  const state = isUpToDate ? "up to date after an outage" : "stale";
  const lines = instances.map(({ service, id, reason }) => `${service}/${id} ${CORRECTION_TEXTS[reason]}`);
  if (count > instances.length) lines.push(`${count - instances.length} more`);
  return [
    ["answers", `${state}; this node has corrected ${countText(count, "instance")} by what it can see itself`],
    ...lines.map((line): [string, string] => ["", line]),
  ];
}

/** Appends problems to a text, each with its severity, and with what to do about it. */
export function withProblems(text: string, problems: readonly NodeProblem[]): string {
  if (problems.length === 0) return text;
  const lines = problems
    .slice(0, PROBLEMS_SHOWN)
    .map((one): [string, string] => [one.severity, `${one.title}. ${problemText(one)}`]);
  if (problems.length > PROBLEMS_SHOWN) lines.push(["", `${problems.length - PROBLEMS_SHOWN} more; --json lists all`]);
  return `${text}\n\n${factLines(lines)}`;
}

function voterFacts({ quorum, memberEvents }: MemberStatus | ClientStatus): [string, string][] {
  const events = memberEvents
    .slice(0, PREVIOUS_SHOWN)
    .map((event): [string, string] => ["event", `${event.time}: ${event.name} ${MEMBER_EVENT_TEXTS[event.type]}`]);
  return quorum === null ? events : [["voters", quorumText(quorum)], ...events];
}

function certificateFact({ certificateExpires }: MemberStatus | ClientStatus): [string, string][] {
  if (!certificateExpires) return [];
  const days = Math.floor((Date.parse(certificateExpires) - Date.now()) / UNITS_MS.d);
  const left = days < 0 ? "expired" : `${countText(days, "day")} left`;
  return [["cert", `valid until ${certificateExpires.slice(0, 10)} (${left})`]];
}

function factLines(facts: readonly (readonly [string, string])[]): string {
  return facts.map(([title, text]) => `${title.padEnd(8)} ${printable(text)}`).join("\n");
}

function leaderId({ raft }: MemberStatus): string | null {
  return raft?.leader ?? null;
}

function factsText(report: MemberStatus): string {
  const { node, cluster, members, raft, disk } = report;
  const facts: [string, string][] = [
    ["cluster", cluster === null ? "none" : `${cluster}, ${countText(members.length, "member")}`],
    ["leader", leaderText(report)],
  ];
  for (const text of previousLeaders(report)) facts.push(["previous", text]);
  facts.push(...voterFacts(report));
  facts.push(["node", `${node.name} (${node.id}), ${raft === null ? "not a member" : raft.role}`]);
  if (raft !== null) {
    const { appliedIndex, commitIndex, lastIndex } = raft;
    const indices = `last index ${lastIndex}, committed ${commitIndex}, applied ${appliedIndex}`;
    facts.push(["log", `${indices} (log id ${report.appliedLogId})`]);
  }
  facts.push(["data", `${countText(report.keys, "key")}, ${countText(report.services, "service")}`]);
  if (disk !== null) facts.push(["disk", diskText(disk)]);
  facts.push(...upgradeFacts(report));
  facts.push(...certificateFact(report));
  if (report.waitingFor !== null) facts.push(["waiting", report.waitingFor]);
  facts.push(...correctionFacts(report));
  return factLines(facts);
}

/**
 * Returns a status line about the pending upgrade if a member supports a newer state version than the active one, and otherwise
 * no line.
 */
function upgradeFacts({ members, raft }: MemberStatus): [string, string][] {
  const active = raft?.stateVersion ?? 1;
  const newest = Math.max(...members.map(({ stateVersion }) => stateVersion));
  // A node that has not received the log yet does not know the active version.
  if (newest <= active || raft?.lastIndex === 0) return [];
  const behind = members.filter(({ stateVersion, status }) => stateVersion < newest || status !== "alive");
  const next =
    behind.length === 0
      ? `\`dister upgrade finish\` raises it to ${newest}`
      : `version ${newest} needs the new release on ${behind.map(({ name }) => name).join(", ")}`;
  const removals = behind
    .filter(({ status }) => status !== "alive")
    .map(({ id, name }) => `if ${name} is gone for good, run \`${commandLine("node rm", id)}\``);
  return [["upgrade", [`state version ${active}`, next, ...removals].join("; ")]];
}

function leaderText({ leadership, leaderless }: MemberStatus): string {
  if (leadership !== null) {
    const { name, leader, term, since, forMs } = leadership;
    return `${name ?? leader} (${leader}), term ${term}, since ${since} (${durationText(forMs)})`;
  }
  if (leaderless === null) return "none";
  return `none since ${leaderless.since} (${durationText(leaderless.forMs)}): ${leaderless.reason}`;
}

function previousLeaders({ leaders }: MemberStatus): string[] {
  const previous = leaders.filter(({ ended }) => ended !== null).slice(0, PREVIOUS_SHOWN);
  return previous.map(({ name, leader, term, since, ended }) => {
    const period = `${since} to ${ended!.until}`;
    return `${name ?? leader}, term ${term}, ${period}; lost: ${ended!.reason}`;
  });
}

function diskText(disk: NonNullable<MemberStatus["disk"]>): string {
  const { logBytes, stateBytes, freeBytes, totalBytes, directory } = disk;
  const used = `log ${bytesText(logBytes)}, database ${bytesText(stateBytes)}`;
  return `${used}; ${bytesText(freeBytes)} of ${bytesText(totalBytes)} free (${directory})`;
}
