import { createHmac } from "node:crypto";
import { CATALOG_META, instanceKey, NODE_CHECKS_SERVICE } from "@dister/model";
import type { FileInstance, InstanceConfig, ServiceSpec } from "@dister/types/internal";
import * as z from "zod";
import type { AgentInstances } from "../../peers/agent-messages.ts";

/** A difference between the service files and the cluster. */
export type Change = {
  /** The key of the instance. */
  readonly key: string;
  /** The files that define the instance now, and those that defined it before. */
  readonly files: readonly string[];
  isDone?: true;
} & ({ readonly set: ServiceSpec } | { readonly remove: { readonly name: string; readonly id: string } });

/**
 * The mark that is stored in an instance's `CATALOG_META.file`. It records which files defined the instance, so that the agent
 * needs no record of its own.
 */
const MarkSchema = z.object({
  digest: z.string(),
  files: z.array(z.string()).min(1),
  /** Only for the instance with the checks of the node itself: the ids of the checks that come from files. */
  checks: z.array(z.string()).optional(),
});
type Mark = z.output<typeof MarkSchema>;

export function keyOf({ name, instances }: ServiceSpec): string {
  return instanceKey({ service: name, id: instances[0]!.id });
}

/**
 * Compares the instances in an agent's service files with those in the cluster, and returns the changes that make the cluster
 * match. Each instance that came from a file carries a mark in its metadata, with a digest of its definition.
 * @param secret - the HMAC key for these digests, which also cover the passwords of checks.
 */
export function changesOf(
  instances: readonly FileInstance[],
  { cluster, node, marks }: AgentInstances,
  secret: string,
): Change[] {
  const stored = new Map(
    marks.flatMap(({ service: name, id, mark: text }) => {
      const mark = parseMark(text);
      return mark === undefined ? [] : [[instanceKey({ service: name, id }), { name, id, mark }] as const];
    }),
  );
  const changes: Change[] = [];
  for (const { service, files } of instances) {
    const key = keyOf(service);
    const given = service.instances[0]!;
    const old = stored.get(key)?.mark;
    stored.delete(key);
    const digest = createHmac("sha256", secret)
      .update(JSON.stringify([cluster, service, files]))
      .digest("hex")
      .slice(0, 32);
    if (digest === old?.digest) continue;
    const isNode = service.name === NODE_CHECKS_SERVICE;
    const mark = JSON.stringify({ digest, files, checks: isNode ? given.checks?.map(({ id }) => id) : undefined });
    const instance = isNode ? withChecks(node, old, given) : { ...given, agent: node.agent };
    const set = { ...service, instances: [{ ...instance, meta: { ...instance.meta, [CATALOG_META.file]: mark } }] };
    changes.push({ key, files: [...files, ...(old?.files ?? [])], set });
  }
  for (const [key, { name, id, mark }] of stored) {
    const rest = name === NODE_CHECKS_SERVICE ? withChecks(node, mark) : undefined;
    const change = rest?.checks?.length ? { set: { name, instances: [rest] } } : { remove: { name, id } };
    changes.push({ key, files: mark.files, ...change });
  }
  return changes;
}

/**
 * Returns the instance with the node's own checks, without its mark, and with the checks from files replaced by those of `given`.
 * Checks that were registered through the API remain.
 */
function withChecks(node: InstanceConfig, old: Mark | undefined, given?: InstanceConfig): InstanceConfig {
  const { [CATALOG_META.file]: _mark, ...meta } = node.meta ?? {};
  const added = given?.checks ?? [];
  const replaced = new Set([...(old?.checks ?? []), ...added.map(({ id }) => id)]);
  const kept = node.checks?.filter(({ id }) => !replaced.has(id)) ?? [];
  const isCritical = given?.start === "critical" || (kept.length > 0 && node.start === "critical");
  return { ...node, meta, checks: [...kept, ...added], start: isCritical ? "critical" : "passing" };
}

/** Returns undefined if the text is not a valid mark. Callers of the API can write any text into that field. */
function parseMark(text: string): Mark | undefined {
  try {
    return MarkSchema.parse(JSON.parse(text));
  } catch {
    return undefined;
  }
}
