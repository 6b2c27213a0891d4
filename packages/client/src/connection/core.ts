import { Caller, type CallParts } from "./caller.ts";
import { HttpTransport } from "./http-transport.ts";
import { Leases } from "./lease.ts";
import type { Platform } from "./platform.ts";
import { type ClientOptions, resolveSettings } from "./settings.ts";
import { SocketTransport } from "./socket-transport.ts";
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
  const http = new HttpTransport(settings.fetches);
  const transport = settings.transport === "http" ? http : new SocketTransport(platform, http, settings);
  const parts = { settings, platform, tasks, caller: new Caller({ settings, platform, tasks }, transport) };
  return { ...parts, subscriptions: new Subscriptions(parts), leases: new Leases(parts) };
}

/** In this order, because work under a lock must end before its lease, and both need calls. Never rejects. */
export async function closeCore({ tasks, leases, caller }: Core): Promise<void> {
  const release = tasks.hold();
  await tasks.close();
  await leases.close();
  caller.close();
  release();
}
