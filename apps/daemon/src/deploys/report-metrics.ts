import type { ServiceMetric } from "@dister/server/internal";
import { ReportCounts, type ReportKeys } from "./report-counts.ts";

/** Returns the metrics that a member computes from the reports of `dister run`. */
export function reportMetrics(keys: ReportKeys): ServiceMetric[] {
  const reports = new ReportCounts(keys);
  const trafficCounter = (field: "requests" | "errors", help: string): ServiceMetric => ({
    name: `dister_service_${field}_total`,
    help,
    type: "counter",
    labelNames: ["service"],
    *samples(services) {
      for (const [service, { traffic }] of reports.of(services)) {
        if (traffic) yield { labels: { service }, value: traffic[field] };
      }
    },
  });
  return [
    {
      name: "dister_service_problems",
      help: "Instances of dister run that report a problem, by its type. Only services with a report have these series.",
      type: "gauge",
      labelNames: ["service", "type"],
      *samples(services) {
        for (const [service, { problems }] of reports.of(services)) {
          for (const [type, value] of problems) yield { labels: { service, type }, value };
        }
      },
    },
    trafficCounter("requests", "Requests that the instances of dister run have answered."),
    trafficCounter(
      "errors",
      "Requests for which the caller of dister run has got a status of 500 or more, or a broken reply, or has given up after an unusually long wait.",
    ),
  ];
}
