import type { Client, WriteOptions } from "@dister/client";
import { originalNode } from "@dister/model/original-names";
import { repeatable } from "../session/repeatable.ts";
import { done, type Reply } from "../terminal/output.ts";
import { type Column, formatTable, printable } from "../terminal/table.ts";
import { listMachines } from "./machines.ts";
import { MEMBER_COLUMNS, memberRow } from "./members.ts";

/** The columns of the legacy command `nodes`, as in the original system of 2018, except that ids now have 16 digits. */
const COLUMNS: readonly Column[] = [
  { title: "Id", width: 16, align: "right" },
  { title: "Name", width: 25, align: "right" },
  { title: "Group", width: 25, align: "right" },
  { title: "Ip", width: 15, align: "right" },
  { title: "Type", width: 12, align: "right" },
  { title: "Role", width: 12, align: "right" },
  { title: "Status", width: 10, align: "right" },
];

/** Lists the members for the legacy command `nodes`, in the table layout of the original system of 2018. */
export async function listNodes(client: Client): Promise<Reply> {
  const nodes = await client.nodes.list();
  const rows = nodes.map(({ id, name, group, ip, role, raftRole, status }) => {
    return [id, name, group, ip, role, raftRole, status];
  });
  return { data: nodes.map(originalNode), text: formatTable(COLUMNS, rows, " ") };
}

/** The members with role, status, replication lag, and version. */
async function listMembers(client: Client): Promise<Reply> {
  const nodes = await client.nodes.list();
  const leader = nodes.find(({ raftRole, status }) => raftRole === "leader" && status === "alive")?.id ?? null;
  return {
    data: nodes,
    hasStates: true,
    text: formatTable(
      MEMBER_COLUMNS,
      nodes.map((node) => memberRow(node, leader)),
    ),
  };
}

/** Lists the members, followed by all machines. A node without a cluster can list only the members. */
export async function listAll(client: Client): Promise<Reply> {
  const members = await listMembers(client);
  const machines = await listMachines(client).catch(({ message }: Error) => ({
    text: `Could not list the other machines: ${printable(message)}`,
  }));
  return { ...members, text: `${members.text}\n\n${machines.text}` };
}

export async function addNodes(client: Client, addresses: readonly string[], options: WriteOptions): Promise<Reply> {
  await repeatable(client.nodes.add(addresses, options));
  return done();
}

export async function removeNodes(client: Client, names: readonly string[], options: WriteOptions): Promise<Reply> {
  await client.nodes.remove(names, options);
  return done();
}
