import type { Operation } from "@dister/client";
import { deployKeys } from "@dister/model/deploys";
import { DisterError } from "@dister/types";
import type { DeployClient } from "../records/application.ts";
import { listKey, readWithLists } from "../records/history.ts";
import { assertAgreement } from "../records/problems.ts";
import { purged, type Version } from "../records/version.ts";
import { continuedBake } from "../rollout/continued-bake.ts";
import { Context, notFound, type OperationOptions } from "../rollout/operation.ts";
import { nextPosition, storeHead, unchanged } from "../rollout/writes.ts";

export interface PurgeOptions extends OperationOptions {
  /** Called with the versions whose variables are about to be erased. If it throws, nothing is. */
  readonly onPlan?: ((lost: readonly Version[]) => void) | undefined;
}

/**
 * Erases the variables of all versions before the current one. Each machine erases its saved copies when it sees that. The
 * releases and settings stay, so a rollback to a release still works. Backups are not changed.
 * @returns the versions that have lost their variables, without them.
 * @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND`; `DISTER_ERR_LOCK_HELD` during a rollout; `DISTER_ERR_DRIFTED` while a
 * machine has drifted; and the errors of the client.
 */
export async function purge(client: DeployClient, service: string, options: PurgeOptions = {}): Promise<Version[]> {
  const context = new Context(client, service, options);
  for (;;) {
    const stored = await readWithLists(client, service, { signal: options.signal });
    const { head } = stored;
    assertAgreement(stored);
    if (head === undefined) throw notFound(service);
    if (stored.trial !== undefined) {
      const message = `a rollout of ${service} is running. Repeat the purge when it has ended`;
      throw new DisterError("DISTER_ERR_LOCK_HELD", { name: service }, { message });
    }
    const purgedBelow = head.current.number;
    const earlier = stored.versions.filter(({ number, isPurged }) => number < purgedBelow && !isPurged);
    const lost = earlier.map(({ token: _token, ...version }) => purged(version));
    options.onPlan?.(lost);
    if (options.dryRun) return lost;
    // A write without `autoPurge` erases the earlier values of a key that had it.
    const rewrites = lost.map((version): Operation => {
      return { op: "put", key: listKey(deployKeys(service).versions, version.number), value: JSON.stringify(version) };
    });
    const next = {
      ...head,
      ...nextPosition(stored, context.newId()),
      previous: head.previous && purged(head.previous),
      bakeTarget: head.bakeTarget && purged(head.bakeTarget),
      purgedBelow,
    };
    const bake = continuedBake({ ...stored, head: next }, head.current, { newId: context.newId() });
    if ((await context.write(unchanged(stored), [...rewrites, ...storeHead(stored, next, bake)])) === undefined)
      continue;
    // Only an explicit purge, of any key, makes the servers clear their files.
    await client.kv.purge(listKey(deployKeys(service).versions, purgedBelow), { signal: options.signal });
    return lost;
  }
}
