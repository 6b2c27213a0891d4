import type { Client, InstanceChecks } from "@dister/client";
import { NODE_CHECKS_SERVICE } from "@dister/model/consul-catalog";
import type { NodeId } from "@dister/types";
import type { Reply } from "../terminal/output.ts";
import type { Column } from "../terminal/table.ts";
import { tableReply } from "../terminal/table-reply.ts";
import { sinceText } from "../terminal/units.ts";
import { stateText } from "./instance-table.ts";

const COLUMNS: readonly Column[] = [
  { title: "Id" },
  { title: "State" },
  { title: "Since" },
  { title: "Observer" },
  { title: "Result" },
  { title: "Latency", align: "right" },
  { title: "Checks", align: "right" },
  { title: "Output" },
];

/**
 * Returns the health check results of a service as a table, with a row for each check and each node that runs that check.
 * @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND`.
 */
export async function checksTable(client: Client, name: string): Promise<Reply> {
  const checks = await client.services.checks(name);
  const { instances } = checks;
  const hasResults = instances.some((instance) => instance.checks.some(({ observers }) => observers.length > 0));
  const names = hasResults ? await memberNames(client) : new Map();
  return tableReply({
    data: checks,
    heading: checks.name,
    columns: COLUMNS,
    rows: instances.flatMap((instance) => rowsOf(instance, names)),
    below: [...instances.flatMap(machineLine), ...instances.flatMap(writersLine)],
  });
}

function machineLine({ id, away, portFailure, machineChecks }: InstanceChecks): string[] {
  if (machineChecks)
    return [
      `${id} is critical because a check of its machine does not pass: see dister service checks ${NODE_CHECKS_SERVICE}`,
    ];
  if (portFailure) {
    const found = portFailure === "refused" ? "refuses connections" : "does not answer";
    return [`${id} is critical because the node on its machine fell silent, and its port ${found}`];
  }
  return away ? [`${id} is critical because the node on its machine does not answer: see dister node ls`] : [];
}

function writersLine({ id, owner, author = owner }: InstanceChecks): string[] {
  const change = author === owner ? "" : `, and last changed by ${author}`;
  return owner === undefined ? [] : [`${id} was registered by the token ${owner}${change}`];
}

/** Returns no names if the members cannot be listed. The table then shows ids instead. */
async function memberNames(client: Client): Promise<Map<NodeId, string>> {
  const members = await client.nodes.list().catch(() => []);
  return new Map(members.map(({ id, name }) => [id, name]));
}

function rowsOf(instance: InstanceChecks, names: ReadonlyMap<NodeId, string>): string[][] {
  const facts = [stateText(instance), sinceText(instance.since)];
  const withoutResult = (title: string, reason: string) => [[title, ...facts, "-", "-", "-", "-", reason]];
  if (instance.checks.length === 0) return withoutResult(instance.id, "no checks");
  return instance.checks.flatMap(({ id, type, observers }) => {
    const title = `${instance.id} ${id} (${type})`;
    if (observers.length === 0) return withoutResult(title, "not checked yet");
    return observers.map(({ node, state, latencyMs, checks, output }) => {
      const latency = latencyMs === null ? "-" : `${latencyMs.toFixed(2)} ms`;
      return [title, ...facts, names.get(node) ?? node, state, latency, String(checks), output];
    });
  });
}
