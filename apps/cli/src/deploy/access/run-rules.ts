// The rules of `dister token create --run` and `--deploy`. docs/deploys/access.md lists what they allow.

import type { Rule } from "@dister/types/internal";

/** Returns the rule with which a machine runs a service. */
export function runRule(service: string): Rule {
  return `run ${service}`;
}

/** Returns the rule with which a pipeline deploys a service. */
export function deployRule(service: string): Rule {
  return `deploy ${service}`;
}
