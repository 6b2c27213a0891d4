import type { Client, InstanceChecks } from "@dister/client";
import { NODE_CHECKS_SERVICE } from "@dister/model";
import type { NodeId } from "@dister/types/internal";
import type { Reply } from "../terminal/output.ts";
import type { Column } from "../terminal/table.ts";
import { tableReply } from "../terminal/table-reply.ts";
import { sinceText } from "../terminal/units.ts";
import { stateText, titleText } from "./instance-table.ts";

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
  const instances = checks.instances.flatMap(perCheck);
  const names = instances.some(({ observers }) => observers.length > 0) ? await memberNames(client) : new Map();
  return tableReply({
    data: checks,
    heading: titleText(checks.name, checks.type),
    columns: COLUMNS,
    rows: instances.flatMap((instance) => rowsOf(instance, names)),
    below: [...checks.instances.flatMap(machineLine), ...checks.instances.flatMap(writersLine)],
  });
}

function machineLine({ id, away, machineChecks }: InstanceChecks): string[] {
  if (machineChecks)
    return [
      `${id} is critical because a check of its machine does not pass: see dister service checks ${NODE_CHECKS_SERVICE}`,
    ];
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
  const facts = [instance.id, stateText(instance), sinceText(instance.since)];
  if (instance.observers.length === 0) {
    return [[...facts, "-", "-", "-", "-", instance.checks?.length === 0 ? "no checks" : "not checked yet"]];
  }
  return instance.observers.map(({ node, state, latencyMs, checks, output }) => {
    const latency = latencyMs === null ? "-" : `${latencyMs.toFixed(2)} ms`;
    return [...facts, names.get(node) ?? node, state, latency, String(checks), output];
  });
}

/** Splits an instance into one entry for each of its `checks`, with the name of the check appended to the id. */
function perCheck(instance: InstanceChecks): InstanceChecks[] {
  if (!instance.checks?.length) return [instance];
  return instance.checks.map(({ id, type, observers }) => ({
    ...instance,
    id: `${instance.id} ${titleText(id, type)}`,
    observers,
  }));
}
