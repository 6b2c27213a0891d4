// `dister history` and `dister rollback`.

import type { Client, HistoryEntry } from "@dister/client";
import { parseEnvironment } from "@dister/model";
import type { Session } from "../session/session.ts";
import type { Reply } from "../terminal/output.ts";
import { printable, simpleTable } from "../terminal/table.ts";
import { sinceText } from "../terminal/units.ts";
import { type EnvironmentName, environmentToChange } from "./environment.ts";
import { DRY_RUN, type RolloutFlags, showChange, watchRollout, writtenReply } from "./rollout.ts";

const NAMES_SHOWN = 5;

export async function showHistory(client: Client, name: EnvironmentName): Promise<Reply> {
  const { key } = await environmentToChange(client, name);
  const data = await client.rollouts.history(name.service, { key });
  const rows = data.map((entry) => {
    const { version, at, author, status, release, message, rollout } = entry;
    const note = [message, rollout?.failure?.reason].filter(Boolean).join("; ");
    return [version && `v${version}`, sinceText(at), author, status, release, changeCell(entry, key), note];
  });
  const table = simpleTable(["VERSION", "TIME", "AUTHOR", "RESULT", "RELEASE", "CHANGE", "NOTE"], rows);
  return { data, text: table ?? printable(`${name.service} has no history`), hasStates: true };
}

/** Says what a rollback reverts, and then carries it out. */
export async function rollBack(
  client: Client,
  request: EnvironmentName & RolloutFlags & { readonly version: string | undefined },
  session: Session,
): Promise<Reply> {
  const { service, version } = request;
  const { key, stored } = await environmentToChange(client, request);
  const plan = await client.rollouts.planRollback(service, { key, version });
  const { running, target } = plan;
  const say = (line: string) => session.io[session.json ? "stderr" : "stdout"].write(`${printable(line)}\n`);
  if (running) say(`aborting the ${running.key ? `rollout of ${running.key}` : "restart"} by ${running.startedBy}`);
  if (target) say(`rolling ${key} back to v${target.version}`);
  const change = target && showChange({ ...request, key, stored, value: target.value, isEnvironment: true }, session);
  if (request.dryRun) return { data: { service, key, running, version: target?.version, ...change }, text: DRY_RUN };
  if (target === undefined) {
    const data = await client.rollouts.rollback(plan, { stageTimeoutMs: request.stageTimeout });
    return { data, text: "done: all instances have returned to the stored version", hasStates: true };
  }
  const flags = { ...request, masked: parseEnvironment(target.value).variables };
  const reply = await watchRollout((options) => client.rollouts.rollback(plan, options), flags, session);
  return reply
    ? { ...reply, data: { ...(reply.data as object), ...change } }
    : writtenReply({ service, key, ...change });
}

function changeCell({ changes, rollout }: HistoryEntry, key: string): string {
  const { added = [], changed = [], removed = [] } = changes ?? {};
  const names = [...changed, ...added.map((name) => `+${name}`), ...removed.map((name) => `-${name}`)];
  const subject = rollout === undefined || rollout.key === key ? [] : [rollout.key ?? "restart"];
  const more = names.length > NAMES_SHOWN ? [`and ${names.length - NAMES_SHOWN} more`] : [];
  return [...subject, ...names.slice(0, NAMES_SHOWN), ...more].join(" ");
}
