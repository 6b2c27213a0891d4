import { setTimeout as sleep } from "node:timers/promises";
import type { Client, WriteOptions } from "@dister/client";
import { formatDuration } from "@dister/model/text";
import { DisterError } from "@dister/types";
import { isHexId } from "@dister/types/internal";
import type { Applications } from "../session/applications.ts";
import type { Connection } from "../session/connection.ts";
import { EXIT } from "../terminal/exit-code.ts";
import { refused } from "../terminal/failure.ts";
import type { Io } from "../terminal/io.ts";
import type { Reply } from "../terminal/output.ts";
import { printable } from "../terminal/table.ts";
import { noteWait } from "../terminal/waiting.ts";
import { machineLines } from "./machines.ts";
import { clientText, statusText, withProblems } from "./status-text.ts";
import { zonesText } from "./zones.ts";

/** How long a new leader is awaited without `--timeout`, which has the same default. */
const TRANSFER_MS = 10_000;
const POLL_MS = 50;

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
    data: report as object,
    text: withProblems("client" in report ? clientText(report) : statusText(report), nodeProblems),
    hasStates: true,
    exitCode,
  };
  // Skip machines and services if the node is not ready, because it would show outdated instances, or keep the command waiting.
  if (exitCode === EXIT.noLeader) return reply;
  // Ignore errors, so that a caller who may not list machines still gets the status.
  const lines = await machineLines(client).catch(() => []);
  if (lines.length > 0) reply.text += `\n\n${lines.join("\n")}`;
  const zones = await client.nodes.zones().catch(() => []);
  if (zones.length > 0) {
    reply.text += `\n\n${zonesText(zones)}`;
    reply.data = { ...report, zones };
  }
  try {
    const problems = await applications.readProblems(client, nodeProblems);
    const text = withProblems(reply.text, problems);
    return {
      ...reply,
      data: { ...reply.data, problems },
      text,
      exitCode: problems.length > 0 ? EXIT.problem : exitCode,
    };
  } catch (error) {
    if (!(error instanceof DisterError)) throw error;
    return {
      ...reply,
      text: `${reply.text}\n\nCould not check the services for problems: ${printable(error.message)}`,
    };
  }
}

/**
 * Transfers the leadership. A node only starts a transfer, which fails without an error if the next leader is down or behind.
 * @param to - id or name of the next leader; chosen by the leader if undefined.
 * @throws CommandError if that member is not the leader within the time limit of a call.
 */
export async function transferLeadership(
  { client, write, timeoutMs = TRANSFER_MS }: Connection,
  to: string | undefined,
  io: Io,
): Promise<Reply> {
  const id = to === undefined ? undefined : await resolveMemberId(client, to);
  const target = await client.transferLeadership(id, write);
  const name = to ?? target;
  using _note = noteWait(io, `${name} to become the leader, up to ${formatDuration(timeoutMs)}`);
  const endMs = performance.now() + timeoutMs;
  while ((await client.health()).leader !== target) {
    if (performance.now() > endMs) {
      const message = `${name} has not become the leader within ${formatDuration(timeoutMs)}, but still may. Check with "dister status" whether it is alive and has caught up`;
      throw refused(message, "DISTER_ERR_TIMEOUT");
    }
    await sleep(POLL_MS);
  }
  return { data: { to: target }, text: printable(`${name} is now the leader`) };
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
