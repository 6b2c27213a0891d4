// An instance takes part in the rollouts of each key that it reports on in its `meta`, and can fail them. So a token may report only
// on keys that it can read, and on those in the folder of its service.

import { configReports, grantedPrefixes, isReportMeta } from "@dister/model";
import type { Rule, ServiceConfig } from "@dister/types";

/** The note that replaces a forbidden report. It is shorter than any valid report, so `meta` stays within its size limit. */
const REFUSED = "ignored: needs kv:read";

/**
 * Filters the metadata in which instances report which configuration keys they use. If the token that registers an instance
 * cannot read a reported key, the report is replaced with a note that it was refused. The registration itself is accepted,
 * because refusing it would take a healthy instance out of use.
 */
export function withAllowedReports(services: ServiceConfig[], rules: readonly Rule[]): ServiceConfig[] {
  if (rules.includes("kv:read")) return services;
  const readable = grantedPrefixes(rules, "kv:read");
  return services.map((service) => {
    const isAllowed = ({ key }: { key: string }): boolean =>
      key.startsWith(`${service.name}/`) || readable.some((prefix) => key.startsWith(prefix));
    const node = service.node.map((instance) => {
      const refused = Object.entries(instance.meta ?? {})
        .filter(([name, text]) => isReportMeta(name) && !configReports({ [name]: text }).every(isAllowed))
        .map(([name]) => [name, REFUSED]);
      return refused.length === 0
        ? instance
        : { ...instance, meta: { ...instance.meta, ...Object.fromEntries(refused) } };
    });
    return { ...service, node };
  });
}
