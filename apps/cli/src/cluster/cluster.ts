import type { Client, WriteOptions } from "@dister/client";
import { DisterError } from "@dister/types";
import { isHexId } from "@dister/types/internal";
import type { Applications } from "../session/applications.ts";
import { EXIT } from "../terminal/exit-code.ts";
import type { Reply } from "../terminal/output.ts";
import { printable } from "../terminal/table.ts";
import { machineLines } from "./machines.ts";
import { clientText, statusText, withProblems } from "./status-text.ts";

/** Shows the leader, the members, and problems. The exit code tells whether the node is ready, and whether an operator must act. */
export async function showStatus(client: Client, applications: Applications): Promise<Reply> {
  const report = await client.status();
  const { node, raft, waitingFor, nodeProblems } = report;
  const leader = "client" in report ? report.client.leader : (raft?.leader ?? null);
  const whenReady = nodeProblems.some(({ severity }) => severity !== "info") ? EXIT.problem : EXIT.done;
  const exitCode = leader === null || waitingFor !== null ? EXIT.noLeader : whenReady;
  if (!("client" in report) && raft === null) {
    const state = report.cluster === null ? "belongs to no cluster yet" : "does not serve yet";
    const text = printable(`${node.name} (${node.id}) ${state}: ${waitingFor ?? "starting"}`);
    return { data: report, text: withProblems(text, nodeProblems), exitCode };
  }
  const reply = {
    data: report,
    text: withProblems("client" in report ? clientText(report) : statusText(report), nodeProblems),
    hasStates: true,
    exitCode,
  };
  // Skip machines and services if the node is not ready, because it would show outdated instances, or keep the command waiting.
  if (exitCode === EXIT.noLeader) return reply;
  // Ignore errors, so that a caller who may not list machines still gets the status.
  const lines = await machineLines(client).catch(() => []);
  if (lines.length > 0) reply.text += `\n\n${lines.join("\n")}`;
  try {
    const problems = await applications.readProblems(client, nodeProblems);
    const text = withProblems(reply.text, problems);
    return { ...reply, data: { ...report, problems }, text, exitCode: problems.length > 0 ? EXIT.problem : exitCode };
  } catch (error) {
    if (!(error instanceof DisterError)) throw error;
    return {
      ...reply,
      text: `${reply.text}\n\nCould not check the services for problems: ${printable(error.message)}`,
    };
  }
}

/**
 * Requests a transfer of leadership.
 * @param to - id or name of the next leader; chosen by the leader if undefined.
 */
export async function transferLeadership(
  client: Client,
  to: string | undefined,
  options: WriteOptions,
): Promise<Reply> {
  const id = to === undefined ? undefined : await resolveMemberId(client, to);
  const target = await client.transferLeadership(id, options);
  return { data: { to: target }, text: `leadership transfer to ${target} started` };
}

/** Raises the state version. */
export async function finishUpgrade(client: Client, options: WriteOptions): Promise<Reply> {
  const stateVersion = await client.finishUpgrade(options);
  return { data: { stateVersion }, text: `the state version is ${stateVersion}` };
}

async function resolveMemberId(client: Client, idOrName: string): Promise<string> {
  const id = idOrName.toUpperCase();
  if (isHexId(id)) return id;
  const named = (await client.nodes.list()).filter(({ name }) => name === idOrName);
  if (named.length === 1) return named[0]!.id;
  const reason = `${named.length === 0 ? "no member is" : "several members are"} named ${JSON.stringify(idOrName)}`;
  throw new DisterError("DISTER_ERR_MEMBERSHIP", { reason }, { message: reason });
}
