import { withFallback } from "#platform";
import { Caller, type CallParts } from "./caller.ts";
import { Leases } from "./lease.ts";
import type { Platform } from "./platform.ts";
import { type ClientOptions, resolveSettings } from "./settings.ts";
import { openTransport } from "./socket-transport.ts";
import { Subscriptions } from "./subscriptions.ts";
import { Tasks } from "./tasks.ts";

/** What all features of a client share. */
export interface Core extends CallParts {
  readonly subscriptions: Subscriptions;
  readonly leases: Leases;
}

/** @throws DisterError `DISTER_ERR_INVALID` with the name of the option. */
export function createCore(options: ClientOptions, platform: Platform): Core {
  const settings = resolveSettings(options, platform);
  const tasks = new Tasks(settings, platform);
  const direct = openTransport(platform, settings);
  // With `caFile` or `fetch`, the program decides which nodes it trusts, so do not fall back to other servers.
  const transport = options.caFile || options.fetch ? direct : withFallback(direct, { settings, platform, tasks });
  const parts = { settings, platform, tasks, caller: new Caller({ settings, platform, tasks }, transport) };
  return { ...parts, subscriptions: new Subscriptions(parts), leases: new Leases(parts) };
}

/**
 * Closes a client in three steps: it ends the background tasks, releases the leases, and closes the connections. The order
 * matters: work under a lock must end before the lock's lease does, and the first two steps still need to call the cluster. Never
 * rejects.
 */
export async function closeCore({ tasks, leases, caller }: Core): Promise<void> {
  const release = tasks.hold();
  await tasks.close();
  await leases.close();
  caller.close();
  release();
}
