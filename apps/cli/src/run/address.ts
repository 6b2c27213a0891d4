// Finds the address of an instance, and opens its proxy there. After a restart both are the same, even without the cluster.

import type { Client } from "@dister/client";
import { isLoopback, retry } from "@dister/model";
import {
  claimPort,
  HEALTH_PATH,
  type InstanceOptions,
  type LocalProxy,
  PROXY_PORTS,
  type ProxyOptions,
  startProxy,
} from "@dister/supervisor";
import { DisterError, isDisterError, writtenAddress } from "@dister/types";
import { systemClock, systemRng } from "@dister/types/system";
import { LOOPBACK, OWN_ADDRESS, type RunRequest } from "./request.ts";
import type { StateFile } from "./state-file.ts";

export interface AddressParts extends Pick<ProxyOptions, "log" | "isHealthy"> {
  readonly client: Client;
  readonly file: StateFile;
  /** Ends the wait for the cluster. */
  readonly signal: AbortSignal;
}

export interface OpenAddress extends Pick<InstanceOptions, "host" | "port" | "local" | "reachability"> {
  /** Undefined for a worker. */
  readonly proxy?: LocalProxy;
}

/** Milliseconds for which the cluster is asked for the address of this machine, before the remembered one is used. */
const LOOKUP_MS = 2_000;
const WILDCARDS = ["0.0.0.0", "::"];
const LISTEN_PROBLEMS: Readonly<Record<string, string>> = {
  EADDRINUSE: "another program listens there. Stop it, or choose another port",
  EACCES: "ports below 1024 need root. Use --install, which gives the unit that right, or choose a higher port",
  EADDRNOTAVAIL: "this machine does not have that address",
};

/** @throws DisterError if the proxy cannot listen, or if the cluster refuses the token and no address is remembered. */
export async function openAddress(request: RunRequest, parts: AddressParts): Promise<OpenAddress> {
  const { protocol, listen, trustProxy: trustedPeers = [], startTimeout: holdMs } = request;
  const machine = request.host ?? (await machineAddress(parts));
  if (protocol === "none") return { host: machine, port: null };

  const bound = listen === undefined || listen.host === OWN_ADDRESS ? machine : (listen.host ?? LOOPBACK);
  // nginx tries both addresses of `localhost`.
  const hosts = listen !== undefined && listen.host === undefined ? [LOOPBACK, "::1"] : [bound];
  const open = (port: number): Promise<LocalProxy> =>
    startProxy({ protocol, hosts, port, trustedPeers, holdMs, ...parts }).catch((error: NodeJS.ErrnoException) => {
      const reason = LISTEN_PROBLEMS[error.code ?? ""] ?? error.message;
      const message = `cannot listen on ${writtenAddress(bound, port)}: ${reason}`;
      throw new DisterError("DISTER_ERR_INVALID", {}, { message });
    });
  const { proxy, port } = listen
    ? { proxy: await open(listen.port), port: listen.port }
    : await openAnyPort(open, parts);
  parts.log(`listens on ${writtenAddress(bound, port)}`);

  // Behind NAT, callers use the address from --host.
  const host = isLoopback(bound) || !(WILDCARDS.includes(bound) || request.host) ? bound : machine;
  if (isLoopback(host)) return { proxy, host, port, local: isLoopback(machine) ? undefined : machine };
  // This check asks only whether the proxy can be reached. The health of the processes has a check of its own.
  const url = `http://${writtenAddress(host, port)}${HEALTH_PATH}`;
  const check = protocol === "http" ? ({ type: "http", url, expect: "200,503" } as const) : ({ type: "tcp" } as const);
  return { proxy, host, port, reachability: { id: "proxy", ...check, intervalMs: 1_000 } };
}

async function machineAddress({ client, file, signal, log }: AddressParts): Promise<string> {
  const lookUp = (): Promise<string> => client.ownAddress({ signal, timeoutMs: LOOKUP_MS });
  const host = await lookUp().catch((error: Error) => {
    signal.throwIfAborted();
    if (file.state.host !== undefined) return file.state.host;
    if (!isDisterError(error) || !error.retryable) throw error;
    log(`waits for the cluster, because this is the first start: ${error.message}`);
    return retry(lookUp, { clock: systemClock, rng: systemRng, signal });
  });
  await file.update({ host });
  return host;
}

/** Opens the remembered port if it is still free, and otherwise a new one. */
async function openAnyPort(open: (port: number) => Promise<LocalProxy>, { file, log }: AddressParts) {
  const remembered = file.state.port;
  const proxy = remembered && (await open(remembered).catch(({ message }: Error) => log(message.split(". ")[0]!)));
  if (proxy) return { proxy, port: remembered };
  const { port } = await claimPort(PROXY_PORTS);
  const opened = await open(port);
  await file.update({ port });
  return { proxy: opened, port };
}
