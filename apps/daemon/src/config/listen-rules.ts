import { isIP, isIPv4, isIPv6 } from "node:net";
import { type HostNetwork, parsePeerAddress } from "@dister/server";
import { type Config, DisterError, isDisterError, type Logger, ROLE } from "@dister/types";
import { isLoopback, isOwnMachine } from "@dister/types/internal/addresses";
import { CONFIG_DEFAULTS } from "@dister/types/internal/schemas";
import { requiresCredentials } from "./secrets.ts";

/**
 * Checks that peers can connect to this node. Client nodes accept no connections.
 * @throws DisterError `DISTER_ERR_CONFIG`, `DISTER_ERR_INVALID` for an invalid address in `Peers`.
 */
export function assertReachable({ Listen, Scan, Peers, Ip, Role }: Config): void {
  const hosts = Peers.map((peer, position) => parsePeerAddress(peer, `Peers.${position}`).host);
  if (Role === ROLE.client) return;
  const remote = hosts.find((host) => !isLoopback(host));
  if (isLoopback(Listen) && (remote !== undefined || Scan)) {
    const reason = remote === undefined ? "Scan is set" : `Peers has ${remote}`;
    const all = isIPv6(remote ?? "") ? "::" : "0.0.0.0";
    throw refuse(
      Listen,
      `an address that other machines can reach, such as ${all}, with Secret or Tls, because ${reason}`,
      `${reason}, but other machines cannot reach this node, because Listen is ${Listen}. Set Listen to an address such as ${all}, and set Secret or Tls`,
    );
  }
  const literals = hosts.filter((host) => isIP(host) !== 0);
  if (isIPv4(Listen) && Ip === "" && literals.length > 0 && literals.every(isIPv6)) {
    throw refuse(
      Listen,
      `an IPv6 address, such as ::, because Peers has ${literals[0]}`,
      `Peers has the IPv6 address ${literals[0]}, but Listen is the IPv4 address ${Listen}. Set Listen to an IPv6 address, such as ::`,
    );
  }
}

/** Warns if the node listens on `0.0.0.0` although the machine has only IPv6 addresses, so that no peer can reach it. */
export function warnIfNoIpv4({ Listen, Role }: Config, network: Pick<HostNetwork, "interfaces">, logger: Logger): void {
  if (Listen !== "0.0.0.0" || Role === ROLE.client) return;
  const addresses = network.interfaces().filter(({ internal }) => !internal);
  if (addresses.length === 0 || addresses.some(({ address }) => isIPv4(address))) return;
  logger.warn("peer ports listen on IPv4, but this machine has no IPv4 address", { Listen, allowed: "::" });
}

/** @throws DisterError `DISTER_ERR_CONFIG` if the peer ports would be open to the network. */
export function assertSecured(config: Config): void {
  const { Listen, Insecure } = config;
  if (isLoopback(Listen) || requiresCredentials(config) || Insecure) return;
  throw refuse(
    `${Listen} without Secret or Tls`,
    "a loopback address, Secret, Tls, or Insecure: true",
    `Listen is ${Listen}, so any machine could connect as a peer. Set Secret or Tls, use a loopback address, or set Insecure: true`,
  );
}

/**
 * Requires TLS for an API that other machines can reach. This check cannot require tokens too, because a node learns only after
 * joining whether its cluster has any. Until the node knows of tokens, its API refuses requests from other machines.
 * @throws DisterError `DISTER_ERR_CONFIG` if the API would be open to the network without TLS.
 */
export function assertApiSecured(config: Config): void {
  const { Api, Tls, Insecure } = config;
  const [key] = exposedApis(config);
  if (key === undefined || Tls.cert !== "" || Insecure || Api.insecure) return;
  const allowed = "a loopback address, Tls and tokens (dister token bootstrap), or Insecure: true";
  throw new DisterError(
    "DISTER_ERR_CONFIG",
    { key: `${key}.host`, got: `${config[key].host} without Tls`, allowed },
    {
      message: `${key}.host is ${config[key].host}, so other machines could use the API without TLS. Set Tls and create tokens (dister token bootstrap), use a loopback address, or set Insecure: true`,
    },
  );
}

/** The HTTP APIs that other machines can reach. */
export function exposedApis(config: Config): ("Api" | "Consul")[] {
  const keys = config.Consul.port === 0 ? (["Api"] as const) : (["Api", "Consul"] as const);
  return keys.filter((key) => !isLoopback(config[key].host));
}

/**
 * True if the connections that this node opens can cross a network without `Tls`. A secret does not protect tokens there: every client
 * node has the `ClientSecret`, and could pose as a server with it.
 */
export function dialsUnencrypted({ Tls, Scan, Peers }: Config): boolean {
  if (Tls.cert !== "") return false;
  return Scan || Peers.some((peer) => !isLoopback(parsePeerAddress(peer, "Peers").host));
}

function refuse(got: string, allowed: string, message: string): DisterError {
  return new DisterError("DISTER_ERR_CONFIG", { key: "Listen", got, allowed }, { message });
}

/**
 * Returns the address that a node tells its peers. If it is empty, peers use the address from which the node connects, which can
 * differ from the address on which it listens.
 */
export function advertisedIp({ Ip, Listen, Role }: Config): string {
  const isChosen = isIP(Listen) !== 0 && !isWildcard(Listen) && Listen !== CONFIG_DEFAULTS.Listen;
  return Ip || (isChosen && Role !== ROLE.client ? Listen : "");
}

/** Returns the addresses of this machine at which others can reach the peer ports: those of IPv4, or else those of IPv6. */
export function reachableAddresses({ Listen }: Config, network: Pick<HostNetwork, "interfaces">): string[] {
  if (!isWildcard(Listen) && isOwnMachine(Listen)) return [];
  if (!isWildcard(Listen) && isIP(Listen) !== 0) return [Listen];
  const external = network.interfaces().filter(({ address, internal }) => !internal && !address.startsWith("fe80:"));
  const all = external.map(({ address }) => address);
  return isIPv4(Listen) || all.some(isIPv4) ? all.filter(isIPv4) : all;
}

/** @throws DisterError `DISTER_ERR_CONFIG` if other machines would get an address that means their own machine. */
export function assertUsableIp(config: Config): void {
  const { Ip, Listen, Role, Agent, Dns } = config;
  const refuseIp = (reason: string): DisterError => {
    const allowed = "the address at which other machines reach this one";
    const message = `${reason}. Set Ip to ${allowed}`;
    return new DisterError("DISTER_ERR_CONFIG", { key: "Ip", got: JSON.stringify(Ip), allowed }, { message });
  };
  if (isWildcard(Ip)) throw refuseIp(`Ip is ${Ip}, which is an address only for listening`);
  if (Ip !== "" || Role === ROLE.client || Agent.directory === "" || !isLoopback(Listen)) return;
  const [key] = Dns.port === 0 || isLoopback(Dns.host) ? exposedApis(config) : ["Dns"];
  if (key === undefined) return;
  throw refuseIp(
    `${key}.host is open to other machines, but they would get ${Listen} for the services in Agent.directory`,
  );
}

/** True for `0.0.0.0` and `::`, in any notation. */
function isWildcard(host: string): boolean {
  return /^[0.:]+$/.test(host);
}

/**
 * If a port could not be opened because the machine lacks a configured address, returns an error that says how to move the node.
 * Returns any other error unchanged.
 */
export function explainLostAddress(error: unknown, config: Config): unknown {
  if (!isDisterError(error)) return error;
  const { code, address } = (error.cause ?? {}) as { code?: string; address?: string };
  const { Ip, Listen, Api, Consul, Dns, Tls } = config;
  const hosts = { Ip, Listen, "Api.host": Api.host, "Consul.host": Consul.host, "Dns.host": Dns.host };
  const keys = Object.entries(hosts).flatMap(([key, host]) => (host === address ? [key] : []));
  if (code !== "EADDRNOTAVAIL" || keys.length === 0) return error;
  const remedy =
    Tls.issuers.length > 0 && keys.includes("Listen")
      ? "repeat dister init or dister join with --address and the new address. That needs no token, and keeps all data"
      : `set ${keys.join(" and ")} to the new address`;
  const message = `cannot listen on ${address}, because this machine does not have that address. If its address has changed, ${remedy}`;
  const details = { key: keys.join(", "), got: address!, allowed: "an address of this machine" };
  return new DisterError("DISTER_ERR_CONFIG", details, { cause: error.cause, message });
}
