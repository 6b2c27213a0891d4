import type { Client, Service } from "@dister/client";
import type { InstanceState } from "@dister/types/internal";
import { withMetadata } from "../session/with-metadata.ts";
import type { Reply } from "../terminal/output.ts";
import type { Column } from "../terminal/table.ts";
import { tableReply } from "../terminal/table-reply.ts";
import { byName } from "./services.ts";

const COLUMNS: readonly Column[] = [
  { title: "Service" },
  { title: "Checks" },
  { title: "Instances", align: "right" },
  { title: "Passing", align: "right" },
  { title: "Warning", align: "right" },
  { title: "Critical", align: "right" },
  { title: "Unknown", align: "right" },
  { title: "Draining", align: "right" },
  { title: "Maintenance", align: "right" },
  { title: "Absent", align: "right" },
];

const COUNTED: readonly InstanceState[] = [
  "passing",
  "warning",
  "critical",
  "unknown",
  "draining",
  "maintenance",
  "absent",
];

/** Lists the services, with the number of instances in each state. */
export async function serviceTable(client: Client, prefix: string): Promise<Reply> {
  const { value: services, metadata } = await withMetadata((onMetadata) =>
    client.services.list({ prefix, onMetadata }),
  );
  return tableReply({
    data: byName(services),
    columns: COLUMNS,
    rows: services.map(rowOf),
    metadata,
    empty: "no services",
  });
}

function rowOf({ name, instances }: Service): string[] {
  const counts = COUNTED.map((state) => String(instances.filter((instance) => instance.state === state).length));
  const types = new Set(instances.flatMap(({ checks }) => checks.map(({ type }) => type)));
  return [name, [...types].sort().join(", ") || "-", String(instances.length), ...counts];
}
