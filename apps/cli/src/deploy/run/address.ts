// Finds the address of an instance, and opens its proxy there. The address and the port survive a restart, even if the cluster is
// unreachable. When the machine gets a new address, the instance and the proxy move to it.

import { networkInterfaces } from "node:os";
import type { Client } from "@dister/client";
import type { InstanceAddress, OwnMachine, Protocol, StateKeeper } from "@dister/deploy/internal/instance";
import { retry } from "@dister/model/scheduling";
import { claimPort, HEALTH_PATH, type LocalProxy, type ProxyOptions, startProxy } from "@dister/supervisor";
import { PROXY_PORTS } from "@dister/supervisor/internal";
import { DisterError, isDisterError } from "@dister/types";
import { isLoopback, writtenAddress } from "@dister/types/internal/addresses";
import { systemClock, systemRng } from "@dister/types/system";
import { LOOPBACK, OWN_ADDRESS, type RunRequest } from "../units/run-request.ts";

/** The options of `dister run`, and what its port speaks. */
type AddressRequest = RunRequest & { readonly protocol: Protocol };

export interface AddressParts extends Pick<ProxyOptions, "log" | "isHealthy"> {
  readonly client: Client;
  readonly keeper: StateKeeper;
  /** Aborts the wait for the cluster. */
  readonly signal: AbortSignal;
}

export interface OpenAddress extends OwnMachine {
  current(): InstanceAddress;
  /**
   * The local proxy that passes requests to the program's processes; undefined for a program without a port, such as a background
   * worker.
   */
  readonly proxy: LocalProxy | undefined;
}

/** How long to ask the cluster for this machine's address, in milliseconds. A remembered address is used after the shorter time. */
const LOOKUP_MS = { first: 2_000, later: 300 };
/** How long a request waits for the first process, in milliseconds. From then on, the setting `start-timeout` applies. */
const HOLD_MS = 60_000;
const WILDCARDS = ["0.0.0.0", "::"];
const LISTEN_PROBLEMS: Readonly<Record<string, readonly [reason: string, advice?: string]>> = {
  EADDRINUSE: ["another program listens there", "Stop it, or choose another port"],
  EACCES: ["ports below 1024 need root", "Use --install, which gives the unit that right, or choose a higher port"],
  EADDRNOTAVAIL: ["this machine does not have that address"],
};

/**
 * Determines the address at which the instance of `dister run` is reachable, and opens its local proxy if the program has a port.
 * @throws DisterError if the proxy cannot listen, or if the cluster refuses the token and no earlier run has saved this machine's
 * address.
 */
export async function openAddress(request: AddressRequest, parts: AddressParts): Promise<OpenAddress> {
  const { client, keeper, signal, log } = parts;
  let machine = request.host ?? (await machineAddress(request, parts));
  const { proxy, port } = await openProxy(request, boundHost(request, machine), parts);
  if (proxy !== undefined && request.listen === undefined && boundHost(request, machine) !== machine) {
    log(`only this machine can reach the port. To let other machines call the service, add --listen ${OWN_ADDRESS}`);
  }
  const current = (): InstanceAddress => instanceAddress(request, machine, port);
  const follow = async (): Promise<InstanceAddress> => {
    const found = await client.ownAddress({ signal });
    if (found === machine) return current();
    log(`the address of this machine has changed from ${machine} to ${found}`);
    if (boundHost(request, found) !== boundHost(request, machine)) await proxy?.move(found);
    machine = found;
    keeper.update({ host: found });
    return current();
  };
  return { proxy, current, follow, hasAddress, hasMoved: () => request.host === undefined && !hasAddress(machine) };
}

/** Returns the address on which the proxy listens. Other machines can reach it only if `--listen` or `--host` asks for that. */
export function boundHost({ listen, host }: Pick<RunRequest, "listen" | "host">, machine: string): string {
  if (listen === undefined) return host !== undefined || isLoopback(machine) ? machine : LOOPBACK;
  return listen.host === OWN_ADDRESS ? machine : (listen.host ?? LOOPBACK);
}

async function openProxy(request: AddressRequest, bound: string, parts: AddressParts) {
  const { service, protocol, listen, trustProxy: trustedPeers = [] } = request;
  const { table } = parts.keeper.state;
  if (protocol === "none") return { proxy: undefined, port: null };
  // Listen on both IPv4 and IPv6 loopback, because nginx tries both addresses of `localhost`.
  const hosts = listen !== undefined && listen.host === undefined ? [LOOPBACK, "::1"] : [bound];
  const open = (port: number): Promise<LocalProxy> =>
    startProxy({ protocol, hosts, port, trustedPeers, holdMs: HOLD_MS, ...parts, service, table }).catch(
      (error: NodeJS.ErrnoException) => {
        const [reason, ...advice] = LISTEN_PROBLEMS[error.code ?? ""] ?? [error.message];
        const problem = `cannot listen on ${writtenAddress(bound, port)}: ${reason}`;
        throw new DisterError("DISTER_ERR_INVALID", { problem }, { message: [problem, ...advice].join(". ") });
      },
    );
  const { proxy, port } =
    listen?.port !== undefined ? { proxy: await open(listen.port), port: listen.port } : await openAnyPort(open, parts);
  parts.log(`listening on ${writtenAddress(bound, port)}`);
  return { proxy, port };
}

function instanceAddress(request: AddressRequest, machine: string, port: number | null): InstanceAddress {
  if (port === null) return { host: machine, port };
  const [{ protocol }, bound] = [request, boundHost(request, machine)];
  // Behind NAT, callers use the address from --host.
  const host = isLoopback(bound) || !(WILDCARDS.includes(bound) || request.host) ? bound : machine;
  if (isLoopback(host)) return { host, port, local: isLoopback(machine) ? undefined : machine };
  // This check asks only whether the proxy can be reached. The health of the processes has a check of its own.
  const url = `http://${writtenAddress(host, port)}${HEALTH_PATH}`;
  const check = protocol === "http" ? ({ type: "http", url, expect: "200,503" } as const) : ({ type: "tcp" } as const);
  return { host, port, reachability: { id: "proxy", ...check, intervalMs: 1_000 } };
}

function hasAddress(host: string): boolean {
  try {
    return (
      isLoopback(host) || Object.values(networkInterfaces()).some((all) => all?.some((one) => one.address === host))
    );
  } catch {
    // A sandbox can forbid listing the interfaces. Assume then that the machine still has the address.
    return true;
  }
}

async function machineAddress(request: AddressRequest, parts: AddressParts): Promise<string> {
  const { client, keeper, signal, log } = parts;
  const old = keeper.state.host;
  const lookUp = (): Promise<string> =>
    client
      .ownAddress({ signal, timeoutMs: old !== undefined && hasAddress(old) ? LOOKUP_MS.later : LOOKUP_MS.first })
      .catch((error: unknown) => {
        if (old === undefined || signal.aborted) throw error;
        // Fall back on the remembered address, unless the machine has lost it and the proxy must listen there. A lost address is
        // never registered.
        if (hasAddress(old) || request.protocol === "none" || boundHost(request, old) !== old) return old;
        throw error;
      });
  const host = await lookUp().catch((error: Error) => {
    signal.throwIfAborted();
    if (!isDisterError(error) || !error.retryable) throw error;
    const reason = old === undefined ? "this is the first start" : `this machine no longer has the address ${old}`;
    log(`waiting for the cluster, because ${reason}: ${error.message}`);
    return retry(lookUp, { clock: systemClock, rng: systemRng, signal });
  });
  keeper.update({ host });
  return host;
}

/** Opens the remembered port if it is still free, and otherwise a new one. */
async function openAnyPort(open: (port: number) => Promise<LocalProxy>, { keeper, log }: AddressParts) {
  const remembered = keeper.state.port;
  const proxy =
    remembered && (await open(remembered).catch(({ details }: DisterError) => log(String(details["problem"]))));
  if (proxy) return { proxy, port: remembered };
  const { port } = await claimPort(PROXY_PORTS);
  const opened = await open(port);
  keeper.update({ port });
  return { proxy: opened, port };
}
