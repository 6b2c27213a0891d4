import { type Client, type Instance, ReplyError } from "@dister/client";
import type { CatalogCopy } from "@dister/consul";
import { CATALOG_META, isCopy, NODES_SERVICE } from "@dister/model";
import type { InstanceConfig } from "@dister/types";
import { asDefinitions } from "../service/services.ts";
import { repeatable } from "../session/repeatable.ts";
import type { Progress } from "../terminal/progress.ts";
import type { Difference, Refusal } from "./report.ts";

export interface InstancePlan {
  readonly nodes: Difference;
  readonly instances: Difference;
  /** By service; nodes are first. */
  readonly written: Map<string, InstanceConfig[]>;
  /** Copies that Consul no longer has, by service. Nothing else would ever change their status. */
  readonly removed: Map<string, Instance[]>;
}

const BATCH_INSTANCES = 100;

/** Compares the catalog of Consul with the cluster. An instance that is not a copy has moved already, and is kept. */
export async function planInstances(client: Client, { services, origin }: CatalogCopy): Promise<InstancePlan> {
  const listed = await client.services.list({ consistency: "linearizable" });
  const stored = new Map(listed.map(({ name, instances }) => [name, new Map(instances.map((one) => [one.id, one]))]));
  const none = (): Difference => ({ added: 0, changed: 0, removed: 0, unchanged: 0, kept: [] });
  const plan: InstancePlan = { nodes: none(), instances: none(), written: new Map(), removed: new Map() };
  const differenceIn = (service: string): Difference => (service === NODES_SERVICE ? plan.nodes : plan.instances);
  for (const { name, node } of services) {
    const [given, difference] = [node[0]!, differenceIn(name)];
    const old = stored.get(name)?.get(given.id);
    stored.get(name)?.delete(given.id);
    if (old !== undefined && !isCopy(old)) {
      difference.kept.push(name === NODES_SERVICE ? given.id : `${given.id} of ${name}`);
    } else if (old?.meta?.[CATALOG_META.copy] === given.meta?.[CATALOG_META.copy]) difference.unchanged++;
    else {
      difference[old === undefined ? "added" : "changed"]++;
      if (!plan.written.has(name)) plan.written.set(name, []);
      plan.written.get(name)!.push(given);
    }
  }
  for (const [name, others] of stored) {
    const gone = [...others.values()].filter((one) => isCopy(one) && one.meta![CATALOG_META.copy]!.startsWith(origin));
    differenceIn(name).removed += gone.length;
    plan.removed.set(name, gone);
  }
  return plan;
}

/**
 * @returns the services that the cluster has refused, which does not stop the others.
 * @throws DisterError `DISTER_ERR_CONFLICT` if an instance has been registered since it was read.
 */
export async function writeInstances(client: Client, plan: InstancePlan, progress: Progress): Promise<Refusal[]> {
  const refused: Refusal[] = [];
  let done = 0;
  for (const [name, all] of plan.written) {
    progress.show(`writing service ${++done} of ${plan.written.size}`);
    try {
      for (const node of batches(all))
        await repeatable(client.services.registerInstances(asDefinitions({ name, node })));
    } catch (error) {
      if (!(error instanceof ReplyError && error.code === "DISTER_ERR_INVALID")) throw error;
      refused.push({ kind: "service", name, reason: error.message });
    }
  }
  for (const [name, all] of plan.removed) for (const copies of batches(all)) await removeCopies(client, name, copies);
  return refused;
}

/** Through a lease, because a plain removal would also take an instance that its agent registers at this moment. */
async function removeCopies(client: Client, name: string, copies: readonly Instance[]): Promise<void> {
  const lease = await client.lease();
  const instances = copies.map((copy) => ({ ...copy, lease: lease.id }));
  await repeatable(client.services.registerInstances({ name, instances }));
  await lease.release();
}

function* batches<T>(all: readonly T[]): Generator<T[]> {
  for (let start = 0; start < all.length; start += BATCH_INSTANCES) yield all.slice(start, start + BATCH_INSTANCES);
}
