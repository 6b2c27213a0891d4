import { sleep } from "@dister/model";
import { type Accounts, AdapterServer, type ApiOptions } from "@dister/server";
import {
  type Backend,
  type Clock,
  DisterError,
  type Logger,
  type Rng,
  type Scheduler,
  writtenAddress,
} from "@dister/types";
import type { Config } from "@dister/types/schemas";

interface AdapterComponents {
  readonly backend: Backend;
  readonly accounts: Accounts;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly rng: Rng;
  readonly logger: Logger;
  readonly metrics: { dnsLimited(limit: string): void };
}

interface Listener {
  listen(): Promise<unknown>;
  close(): Promise<void>;
}

const SYNC_AGAIN_MS = 200;

/**
 * Opens the ports of the Consul API and of DNS. Their packages are only loaded if they are configured.
 * @throws DisterError `DISTER_ERR_CONFIG` for a port in use.
 */
export async function openAdapters(
  components: AdapterComponents,
  { config, api }: { config: Config; api: ApiOptions },
  closers: (() => unknown)[],
): Promise<void> {
  const { Consul, Dns, Datacenter: datacenter } = config;
  if (Consul.port === 0 && Dns.port === 0) return;
  const open = async (key: "Consul" | "Dns", listener: Listener): Promise<void> => {
    const { host, port } = config[key];
    closers.push(() => listener.close());
    await listener.listen().catch((cause: Error) => {
      throw new DisterError(
        "DISTER_ERR_CONFIG",
        { key: `${key}.port`, got: port, allowed: `a free port: ${cause.message}` },
        { cause },
      );
    });
    components.logger.info("adapter listening", { adapter: key, address: writtenAddress(host, port) });
  };
  if (Consul.port > 0) {
    const { ConsulApi } = await import("@dister/consul");
    const adapter = new ConsulApi(components, { datacenter, legacyGet: Consul.legacyGet });
    await open("Consul", new AdapterServer({ ...components, adapter }, { ...api, ...Consul }));
  }
  if (Dns.port > 0) {
    const { DnsServer } = await import("@dister/dns");
    const onLimit = (limit: string): void => components.metrics.dnsLimited(limit);
    await open("Dns", new DnsServer({ ...components, onLimit }, { ...Dns, datacenter }));
  }
  const running = new AbortController();
  closers.push(() => running.abort());
  void syncOnce(components, running.signal);
}

/** Without this, a node whose first request comes after the loss of the leader could not answer from its own state. */
async function syncOnce({ backend, clock }: AdapterComponents, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    try {
      return await backend.sync("local");
    } catch {
      await sleep(clock, SYNC_AGAIN_MS);
    }
  }
}
