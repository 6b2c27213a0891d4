import type { Client, ReadOptions, Service } from "@dister/client";
import type { InstanceState } from "@dister/types";
import { withMetadata } from "../session/with-metadata.ts";
import type { Column } from "../terminal/table.ts";
import { timeText } from "../terminal/units.ts";
import type { Row, View } from "../terminal/view.ts";
import { byName } from "./services.ts";

const COLUMNS: readonly Column[] = [
  { title: "Service" },
  { title: "Type" },
  { title: "Instances", align: "right" },
  { title: "Passing", align: "right" },
  { title: "Warning", align: "right" },
  { title: "Critical", align: "right" },
  { title: "Unknown", align: "right" },
  { title: "Draining", align: "right" },
  { title: "Maintenance", align: "right" },
  { title: "Protected" },
];

const COUNTED: readonly InstanceState[] = ["passing", "warning", "critical", "unknown", "draining", "maintenance"];

/** All services, with the number of instances in each state and the start of the protection. */
export async function serviceTable(client: Client, options: ReadOptions & { prefix?: string } = {}): Promise<View> {
  const { value: services, metadata } = await withMetadata((onMetadata) =>
    client.services.list({ ...options, onMetadata }),
  );
  return {
    data: byName(services),
    columns: COLUMNS,
    rows: services.map(rowOf),
    metadata,
    empty: "no services",
  };
}

function rowOf({ name, type, instances, protection }: Service): Row {
  const counts = COUNTED.map((state) => String(instances.filter((instance) => instance.state === state).length));
  const since = protection === undefined ? "-" : `since ${timeText(protection.since)}`;
  return { key: name, cells: [name, type ?? "-", String(instances.length), ...counts, since] };
}
