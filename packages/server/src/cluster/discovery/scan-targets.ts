import { isIPv4 } from "node:net";
import type { InterfaceAddress } from "./host-network.ts";

/** Private networks (RFC 1918): first address and prefix length. */
const PRIVATE: readonly (readonly [string, number])[] = [
  ["10.0.0.0", 8],
  ["172.16.0.0", 12],
  ["192.168.0.0", 16],
];

/** Limits a scan to the /24 around an address of this machine, which has 254 hosts. */
const PREFIX_LENGTH_MIN = 24;
/** A network to scan; `name` is for logs, for example `10.1.2.0/24`. */
export interface ScanNetwork {
  readonly name: string;
  readonly first: number;
  readonly last: number;
}

/**
 * Returns the networks to scan: the network of each private IPv4 interface or, if that is larger, the /24 around the interface's
 * address. This excludes loopback, public networks, and 169.254.0.0/16, whose addresses are temporary and where clouds serve
 * credentials.
 */
export function scanNetworks(interfaces: readonly InterfaceAddress[]): ScanNetwork[] {
  const networks = new Map<string, ScanNetwork>();
  for (const { address, prefixLength, internal } of interfaces) {
    if (internal || !isPrivate(address)) continue;
    if (!Number.isInteger(prefixLength) || prefixLength < 0 || prefixLength > 31) continue; // A /32 has no neighbors.
    const length = Math.max(prefixLength, PREFIX_LENGTH_MIN);
    const size = 2 ** (32 - length);
    const start = Math.floor(numberOf(address) / size) * size;
    // Skip the network and broadcast addresses, which a /31 does not have (RFC 3021).
    const edge = length === 31 ? 0 : 1;
    const name = `${textOf(start)}/${length}`;
    networks.set(name, { name, first: start + edge, last: start + size - 1 - edge });
  }
  return [...networks.values()];
}

/**
 * Returns the private networks that are larger than their scan, such as `10.0.1.7/22`.
 * @param host - the address at which the node is known. If an interface has it, other networks do not count, such as those of containers.
 */
export function partlyScanned(interfaces: readonly InterfaceAddress[], host: string): string[] {
  const own = interfaces.filter(({ address, internal }) => !internal && address === host);
  return (own.length > 0 ? own : interfaces)
    .filter(({ address, prefixLength }) => isPrivate(address) && prefixLength < PREFIX_LENGTH_MIN)
    .map(({ address, prefixLength }) => `${address}/${prefixLength}`);
}

/** The distinct addresses to scan, without those of this machine. */
export function* scanTargets(
  networks: readonly ScanNetwork[],
  interfaces: readonly InterfaceAddress[],
): Generator<string, undefined, undefined> {
  const done = new Set(interfaces.filter(({ address }) => isIPv4(address)).map(({ address }) => numberOf(address)));
  for (const { first, last } of networks) {
    for (let number = first; number <= last; number++) {
      if (done.has(number)) continue; // Skips the addresses of this machine, and repetitions from overlapping networks.
      done.add(number);
      yield textOf(number);
    }
  }
  return undefined;
}

function isPrivate(address: string): boolean {
  if (!isIPv4(address)) return false;
  return PRIVATE.some(([first, length]) => {
    const size = 2 ** (32 - length);
    return Math.floor(numberOf(address) / size) * size === numberOf(first);
  });
}

function numberOf(address: string): number {
  return address.split(".").reduce((number, part) => number * 256 + Number(part), 0);
}

function textOf(number: number): string {
  return [24, 16, 8, 0].map((bits) => Math.floor(number / 2 ** bits) % 256).join(".");
}
