import { createHmac } from "node:crypto";
import { NODE_CHECKS_SERVICE } from "@dister/model/consul-catalog";
import { instanceKey } from "@dister/model/services";
import type { ServiceSpec } from "@dister/types";
import type { FileInstance, FileSource, InstanceConfig } from "@dister/types/internal";
import type { AgentInstances } from "../../peers/agent-messages.ts";

/** A difference between the service files and the cluster. */
export type Change = {
  /** The key of the instance. */
  readonly key: string;
  /** The files that define the instance now, and those that defined it before. */
  readonly files: readonly string[];
  /** The first reports of the checks that the change adds. */
  readonly reports?: FileInstance["firstReports"];
  isDone?: true;
} & ({ readonly set: ServiceSpec } | { readonly remove: { readonly name: string; readonly id: string } });

export function keyOf({ name, instances }: ServiceSpec): string {
  return instanceKey({ service: name, id: instances[0]!.id });
}

/**
 * Compares the instances in an agent's service files with those in the cluster, and returns the changes that make the cluster
 * match. Each instance that came from a file has a digest of its definition in `file`.
 * @param secret - the HMAC key for these digests, which also cover the passwords of checks.
 */
export function changesOf(
  instances: readonly FileInstance[],
  { cluster, node, fromFiles }: AgentInstances,
  secret: string,
): Change[] {
  const stored = new Map(fromFiles.map((one) => [instanceKey(one), one]));
  const changes: Change[] = [];
  for (const { service, files, firstReports = [] } of instances) {
    const key = keyOf(service);
    const given = service.instances[0]!;
    const old = stored.get(key)?.file;
    stored.delete(key);
    const digest = createHmac("sha256", secret)
      .update(JSON.stringify([cluster, service, files]))
      .digest("hex")
      .slice(0, 32);
    if (digest === old?.digest) continue;
    const isNode = service.name === NODE_CHECKS_SERVICE;
    const file = { names: [...files], digest, checks: given.checks.flatMap(({ id }) => id ?? []) };
    const instance = isNode ? withChecks(node, old, given) : { ...given, agent: node.agent };
    const set = { ...service, instances: [{ ...instance, file }] };
    const reports = firstReports.filter(({ check }) => old === undefined || old.checks?.includes(check) === false);
    changes.push({ key, files: [...files, ...(old?.names ?? [])], set, reports });
  }
  for (const [key, { service: name, id, file }] of stored) {
    const rest = name === NODE_CHECKS_SERVICE ? withChecks(node, file) : undefined;
    const change = rest?.checks.length ? { set: { name, instances: [rest] } } : { remove: { name, id } };
    changes.push({ key, files: file.names, ...change });
  }
  return changes;
}

/**
 * Returns the instance with the node's own checks, without its `file`, and with the checks from files replaced by those of `given`.
 * Checks that were registered through the API remain.
 */
function withChecks(
  { file: _file, ...node }: InstanceConfig,
  old: FileSource | undefined,
  given?: InstanceConfig,
): InstanceConfig {
  const added = given?.checks ?? [];
  const replaced = new Set([...(old?.checks ?? []), ...added.map(({ id }) => id)]);
  const kept = node.checks.filter(({ id }) => !replaced.has(id));
  const isCritical = given?.start === "critical" || (kept.length > 0 && node.start === "critical");
  return { ...node, checks: [...kept, ...added], start: isCritical ? "critical" : "passing" };
}
