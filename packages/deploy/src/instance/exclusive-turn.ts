import type { Lock, ModeOptions } from "@dister/client";
import { deployKeys, serviceOfProcess } from "@dister/model/deploys";
import { retry } from "@dister/model/scheduling";
import type { ClusterParts } from "./reconciler.ts";

export interface TurnOptions {
  readonly service: string;
  readonly type: string;
  readonly id: string;
  /** The port of the instance. Null for a background worker, which serves no requests and so needs no drain. */
  readonly port: number | null;
  readonly ttlMs: number;
  readonly startTimeoutMs: number;
  readonly drain: ModeOptions;
  /** Aborts when the new process serves requests, or when the old process no longer needs to be replaced. */
  readonly over: AbortSignal;
  /** Aborts when the instance begins to shut down. After that, the instance must not be put back into use. */
  readonly final: AbortSignal;
  /** Called when it is this instance's turn to replace its process, so that the old process may stop. */
  readonly begin: () => void;
}

/**
 * For a program that must not run twice, and so is down while its process is replaced: waits for this instance's turn to do that,
 * and holds the turn until the replacement is over. The instances of a service take turns through a lock, so that they never all
 * stop at once. The instance is drained for its turn if another instance can take its callers. If the cluster does not answer,
 * the replacement goes ahead anyway, because the proxy queues the requests meanwhile. Never rejects.
 */
export async function holdTurn(parts: ClusterParts, options: TurnOptions): Promise<void> {
  const { client, log } = parts;
  const { service, type, id, ttlMs, over, final, drain } = options;
  const name = serviceOfProcess(service, type);
  const call = { signal: over, timeoutMs: drain.timeoutMs };
  const readInstances = async () =>
    (await client.services.get(name, { ...call, consistency: "linearizable" }))?.instances ?? [];
  let lock: Lock | undefined;
  let lease: number | undefined;
  try {
    // Allow two starts for each instance ahead in the queue: one that fails, and one of its old version.
    const waitMs = 2 * options.startTimeoutMs * (await readInstances()).length;
    lock = await client.lock(deployKeys(service).turns + type, { ...call, value: id, ttlMs, waitMs });
    const instances = await readInstances();
    const isOtherServing = instances.some((one) => one.id !== id && one.state === "passing" && one.local === undefined);
    if (options.port !== null && isOtherServing) lease = instances.find((one) => one.id === id)?.lease;
    if (lease !== undefined)
      await client.services.setMode({ name, id, mode: "draining", lease }, { ...drain, ...call });
  } catch (error) {
    if (!over.aborted) log(`replacing the process without waiting for other instances: ${(error as Error).message}`);
  }
  options.begin();
  await new Promise((resolve) => (over.aborted ? resolve(undefined) : over.addEventListener("abort", resolve)));
  if (lease !== undefined) {
    const change = { name, id, mode: "active", lease } as const;
    const resume = () => client.services.setMode(change, { signal: final });
    await retry(resume, { ...parts, signal: final }).catch(() => undefined);
  }
  await lock?.release({ timeoutMs: drain.timeoutMs }).catch(() => undefined);
}
