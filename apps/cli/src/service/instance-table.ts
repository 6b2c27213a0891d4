import type { Client, Instance, InstanceChecks, Service } from "@dister/client";
import { addressKey, weightText } from "@dister/model/services";
import { writtenAddress } from "@dister/types/internal/addresses";
import type { Reply } from "../terminal/output.ts";
import type { Column } from "../terminal/table.ts";
import { tableReply } from "../terminal/table-reply.ts";
import { sinceText } from "../terminal/units.ts";
import { serviceNamed } from "./services.ts";

const COLUMNS: readonly Column[] = [
  { title: "Id" },
  { title: "Address" },
  { title: "State" },
  { title: "Weight", align: "right" },
  { title: "Tags" },
  { title: "Since" },
];

/**
 * The instances of a service, with a row per instance.
 * @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND`.
 */
export async function instanceTable(client: Client, name: string): Promise<Reply> {
  const { value: service, metadata } = await serviceNamed(client, name);
  return tableReply({
    data: service,
    heading: serviceText(service),
    columns: COLUMNS,
    rows: service.instances.map(rowOf),
    metadata,
  });
}

/**
 * Formats the state of an instance. It adds `(in use)` if the instance gets requests although it is not passing, or
 * `(last resort)` if it gets requests only when no other instance is available.
 */
export function stateText(instance: Pick<Instance | InstanceChecks, "state" | "inUse" | "lastResort">): string {
  const { state, lastResort } = instance;
  if (lastResort) return `${state} (last resort)`;
  return instance.inUse && state !== "passing" ? `${state} (in use)` : state;
}

/** A service in one line. */
function serviceText({ name, instances }: Service): string {
  const usable = instances.filter((one) => one.inUse && one.weight > 0);
  // Balancing counts an address once.
  const eligible = new Set(usable.map((one) => addressKey(one) || one)).size;
  const duplicates = usable.length - eligible;
  const more = duplicates === 0 ? "" : `; ${duplicates} more at the same address, which only a filter can select`;
  return `${name}: ${eligible} of ${instances.length} eligible${more}`;
}

function rowOf(instance: Instance): string[] {
  const { id, host, port, tags = [], since } = instance;
  const address = host === undefined ? "-" : writtenAddress(host, port);
  const machine = instance.local === undefined ? "" : ` on ${instance.local}`;
  return [id, address + machine, stateText(instance), weightText(instance), tags.join(", ") || "-", sinceText(since)];
}
