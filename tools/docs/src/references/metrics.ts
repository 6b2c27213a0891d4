// The metrics that a node registers, with their help texts.

import { reportMetrics } from "../../../../apps/daemon/src/deploys/report-metrics.ts";
import { ClientMetrics } from "../../../../packages/server/src/client-node/client-metrics.ts";
import { histogramsOf, Metrics } from "../../../../packages/server/src/metrics/metrics.ts";
import { code, prose, table } from "./markdown.ts";
import type { Regions } from "./regions.ts";

interface Metric {
  readonly name: string;
  readonly help: string;
  /** The library declares a numeric enum, but stores text such as `gauge`. */
  readonly type: string | number;
  readonly labelNames?: readonly string[];
}

const GROUPS = {
  Raft: /^dister_raft_/,
  Disk: /^dister_(log|disk|backup)_/,
  "Other nodes": /^dister_(peer|snapshot|client_nodes)/,
  "Services and checks": /^dister_(service|check)/,
  "Client nodes": /^dister_client_/,
};

export function metricRegions(): Regions {
  const metrics = declaredMetrics().sort((a, b) => a.name.localeCompare(b.name, "en"));
  return new Map(
    [...Map.groupBy(metrics, groupOf)].map(([group, members]) => {
      const rows = members.map(({ name, type, labelNames = [], help }) => [
        code(name),
        String(type),
        labelNames.map(code).join(", "),
        prose(help),
      ]);
      return [group, table(["name", "type", "labels", "meaning"], rows)];
    }),
  );
}

function groupOf({ name }: Metric): string {
  return Object.entries(GROUPS).find(([, pattern]) => pattern.test(name))?.[0] ?? "Process and API";
}

function declaredMetrics(): Metric[] {
  // Only a scrape reads the sources of the values. The metrics of the disk are registered only if there is a `host`.
  const unread = { host: { clientNodes: () => undefined } } as never;
  const { registry } = new Metrics(unread, unread);
  new ClientMetrics(registry, unread);
  const histograms = Object.values(histogramsOf()).map(({ definition }) => ({ ...definition, type: "histogram" }));
  return [...registry.getMetricsAsArray(), ...histograms, ...reportMetrics(unread)];
}
