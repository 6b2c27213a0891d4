// Shows, drains, and resumes zones.

import type { Client, ZoneView } from "@dister/client";
import { compareText } from "@dister/model/collections";
import { countText } from "@dister/model/text";
import { propagatedReply } from "../service/instances.ts";
import type { Applications, InstancePlace } from "../session/applications.ts";
import type { Reply } from "../terminal/output.ts";
import { formatTable } from "../terminal/table.ts";
import type { DrainRequest } from "./machines.ts";

/** How many services the text of `dister status` shows; `--json` shows all. */
const SERVICES_SHOWN = 20;
const ZONE_COLUMNS = ["Zone", "Mode", "Machines", "Voters"].map((title) => ({ title }));

/** The part of `status` about zones: a table of the zones, and one of each service's instances by zone. */
export function zonesText(zones: readonly ZoneView[]): string {
  const rows = zones.map((zone) => {
    const { mode, reason, machines, voters } = zone;
    return [titleOf(zone), reason ? `${mode} (${reason})` : mode, String(machines), String(voters)];
  });
  return [formatTable(ZONE_COLUMNS, rows), servicesText(zones)].filter(Boolean).join("\n\n");
}

function servicesText(zones: readonly ZoneView[]): string {
  const names = [...new Set(zones.flatMap(({ services }) => services.map(({ name }) => name)))].sort(compareText);
  if (names.length === 0) return "";
  const columns = ["Instances in use", ...zones.map(titleOf)].map((title) => ({ title }));
  const rows = names.slice(0, SERVICES_SHOWN).map((name) => [name, ...zones.map((zone) => inUseText(zone, name))]);
  const table = formatTable(columns, rows);
  const omitted = names.length - rows.length;
  return omitted === 0 ? table : `${table}\n${countText(omitted, "more service")}; --json lists all`;
}

function inUseText({ services }: ZoneView, service: string): string {
  const count = services.find(({ name }) => name === service);
  return count === undefined ? "-" : `${count.inUse}/${count.instances}`;
}

function titleOf({ name }: ZoneView): string {
  return name || "(no zone)";
}

/** Drains a zone, and waits as the drain of a machine does. */
export async function drainZone(
  client: Client,
  zone: string,
  request: DrainRequest & { readonly force?: boolean | undefined },
  applications: Applications,
): Promise<Reply> {
  const { waitMs } = request;
  const reply = propagatedReply(`the zone ${zone} is draining`, await client.nodes.drainZone(zone, request), waitMs);
  const machines = await client.nodes.machines({ zone }).catch(() => []);
  const isDrained = ({ id, address }: InstancePlace): boolean =>
    machines.some((machine) => machine.name === id || machine.address === address);
  return await applications.withArrivals(reply, client, { isDrained, waitMs });
}

export async function resumeZone(client: Client, zone: string, request: Omit<DrainRequest, "reason">): Promise<Reply> {
  const result = await client.nodes.resumeZone(zone, request);
  return propagatedReply(`the zone ${zone} is back in service, subject to health checks`, result, request.waitMs);
}
