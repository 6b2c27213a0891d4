// Lists, drains, and resumes machines.

import type { Client, MachineFilter, WriteOptions } from "@dister/client";
import { lastInstancesWarning, machineServices } from "@dister/model/services";
import { commandLine, countText } from "@dister/model/text";
import { isDisterError } from "@dister/types";
import { propagatedReply } from "../service/instances.ts";
import { confirm } from "../terminal/confirm.ts";
import type { Io } from "../terminal/io.ts";
import type { Reply } from "../terminal/output.ts";
import { formatTable, printable } from "../terminal/table.ts";

const COLUMNS = ["Machine", "Address", "Zone", "Role", "Status", "Mode", "Services"].map((title) => ({ title }));
/** The maximum number of machine names in one line of `dister status`. */
const NAMES_MAX = 10;
/** The machines that `dister status` names, with the option of `dister node ls` that lists them. */
const NOTABLE = [
  { word: "draining", filter: { mode: "draining" }, option: "--mode draining" },
  { word: "away", filter: { state: "away", role: "client" }, option: "--state away" },
] as const;

export interface DrainRequest extends WriteOptions {
  readonly waitMs: number;
  readonly minWaitMs?: number | undefined;
  readonly reason?: string | undefined;
}

export async function listMachines(client: Client, filter: MachineFilter = {}): Promise<Reply> {
  const machines = await client.nodes.machines(filter);
  const hasZones = machines.some(({ zone }) => zone !== undefined);
  const rows = machines.map(({ name, address, zone = "-", role, state, mode, reason, services }) => {
    const place = hasZones ? [address, zone] : [address];
    return [name, ...place, role, state, reason ? `${mode} (${reason})` : mode, machineServices(services).join(", ")];
  });
  const columns = COLUMNS.filter(({ title }) => hasZones || title !== "Zone");
  return { data: machines, hasStates: true, text: formatTable(columns, rows) };
}

/** The lines of `status` about machines that are drained or away. */
export async function machineLines(client: Client): Promise<string[]> {
  const lines = NOTABLE.map(async ({ word, filter, option }) => {
    const { items, total } = await client.nodes.machinePage({ ...filter, limit: NAMES_MAX });
    const names = items.map(({ name }) => printable(name));
    if (total > items.length) names.push(`and more in dister node ls ${option}`);
    return total === 0 ? [] : [`${countText(total, "machine")} ${word}: ${names.join(", ")}`];
  });
  return (await Promise.all(lines)).flat();
}

/**
 * Warns if a drain would leave a service without instances, and asks on a terminal unless `yes` is set.
 * @returns the reason of a drain that the machine already has, if the token can read it.
 */
export async function confirmDrain(client: Client, name: string, io: Io, yes = false): Promise<string | undefined> {
  const machines = await client.nodes.machines({ name }).catch((error: unknown) => {
    if (!isDisterError(error, "DISTER_ERR_DENIED")) throw error;
    return undefined;
  });
  const warning = machines
    ? machines.map(lastInstancesWarning).find((text) => text !== undefined)
    : `cannot check whether ${name} runs the last instance of a service, because this token lacks the observe right`;
  if (warning !== undefined) {
    io.stderr.write(`warning: ${printable(warning)}\n`);
    if (!yes) await confirm("Drain it anyway?", io);
  }
  return machines?.[0]?.reason;
}

export async function drainMachine(client: Client, name: string, request: DrainRequest): Promise<Reply> {
  return propagatedReply(`${name} is draining`, await client.nodes.drain(name, request), request.waitMs);
}

/** Ends the drain of a machine, and tells if the drain of its zone keeps it out of use. */
export async function resumeMachine(
  client: Client,
  name: string,
  request: Omit<DrainRequest, "reason">,
): Promise<Reply> {
  const result = await client.nodes.resume(name, request);
  // The change is stored, so a token that may not list machines changes nothing about its result.
  const machines = await client.nodes.machines({ name }).catch(() => []);
  const zone = machines.find(({ zoneDrained }) => zoneDrained)?.zone;
  const fact =
    zone === undefined
      ? `${name} is back in service, subject to health checks`
      : `${name} stays drained with its zone, until "${commandLine("node resume", { zone })}"`;
  return propagatedReply(fact, result, request.waitMs);
}
