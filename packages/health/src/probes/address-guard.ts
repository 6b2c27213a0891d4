import { lookup } from "node:dns/promises";
import { BlockList, isIP, type LookupFunction } from "node:net";
import { isOwnMachine } from "@dister/types/internal/addresses";
import { accepts, checkString } from "@dister/types/internal/arguments";
import { CannotRun } from "./cannot-run.ts";

/** Decides whether a connection is allowed, by its resolved address and by the host in the definition of the check. */
export type AllowAddress = (address: string, host: string) => boolean;

/** Resolves a name to all its addresses. */
export type NameLookup = (name: string) => Promise<readonly { readonly address: string; readonly family: number }[]>;

/** The resolver of the operating system. */
export const systemLookup: NameLookup = (name) => lookup(name, { all: true });

/** Link-local addresses, where clouds serve the credentials of a machine, and metadata addresses outside that range. */
const REFUSED = new BlockList();
refuseIpv4("169.254.0.0", 16);
refuseIpv4("100.100.100.200", 32);
refuseIpv4("168.63.129.16", 32);
refuseIpv4("192.0.0.192", 32);
REFUSED.addSubnet("fe80::", 10, "ipv6");
// AWS serves metadata at ::254 and container credentials at ::23. The entire range belongs to the cloud, so refuse all of it.
REFUSED.addSubnet("fd00:ec2::", 32, "ipv6");
REFUSED.addAddress("fd20:ce::254", "ipv6");

/**
 * Refuses an IPv4 range in all its forms. `BlockList` itself matches it inside `::ffff:0:0/96`; the others are the form
 * without ffff, SIIT, NAT64 with its two prefixes, and 6to4.
 */
function refuseIpv4(address: string, prefix: number): void {
  REFUSED.addSubnet(address, prefix, "ipv4");
  for (const before of ["::", "::ffff:0:", "64:ff9b::", "64:ff9b:1::"])
    REFUSED.addSubnet(before + address, 96 + prefix, "ipv6");
  const [a, b, c, d] = address.split(".").map(Number) as [number, number, number, number];
  REFUSED.addSubnet(`2002:${(a * 256 + b).toString(16)}:${(c * 256 + d).toString(16)}::`, 16 + prefix, "ipv6");
}

/**
 * The default filter: refuses link-local and metadata addresses in any notation, and anything that is not an address.
 * Private addresses are allowed, because services use them.
 */
export function allowAddress(address: string): boolean {
  return isIP(address) !== 0 && !isIn(REFUSED, address);
}

function isIn(list: BlockList, address: string): boolean {
  // A zone, as in fe80::1%eth0, names an interface and is not part of the address.
  const bare = address.split("%", 1)[0]!;
  return list.check(bare, isIP(bare) === 6 ? "ipv6" : "ipv4");
}

/**
 * Returns a filter that allows only these targets, and never what {@link allowAddress} refuses.
 * @param targets - networks (`10.0.0.0/8`, `fd00::/8`), addresses, and names. A check whose host is one of the names
 *   may connect to all addresses of that name.
 */
export function allowTargets(targets: readonly string[]): AllowAddress {
  accepts.arrayOf(checkString)("targets", targets);
  const networks = new BlockList();
  const names = new Set<string>();
  for (const target of targets) {
    const [address, prefix] = target.split("/", 2) as [string, string?];
    const family = isIP(address);
    if (family === 0) names.add(target.toLowerCase());
    else networks.addSubnet(address, Number(prefix ?? (family === 4 ? 32 : 128)), family === 4 ? "ipv4" : "ipv6");
  }
  return (address, host) => allowAddress(address) && (names.has(host.toLowerCase()) || isIn(networks, address));
}

/**
 * Returns the filter that decides which addresses a node's health checks may connect to: {@link allowTargets}, or
 * {@link allowAddress} if there are no targets. It also refuses a host name that resolves to this machine, unless the name is one
 * of the targets. Such a name would bypass access control: a check of this machine needs a special right, but registration
 * demands that right only if the check's host is visibly a loopback address.
 * @param loopbackNames - further names that may resolve to this machine, for checks that were registered with that right.
 */
export function allowChecks(targets: readonly string[], loopbackNames: readonly string[] = []): AllowAddress {
  const allow = targets.length === 0 ? allowAddress : allowTargets(targets);
  const listed = new Set([...targets, ...loopbackNames].map((target) => target.toLowerCase()));
  return (address, host) =>
    allow(address, host) && (!isOwnMachine(address) || isOwnMachine(host) || listed.has(host.toLowerCase()));
}

/**
 * Guards a new connection to `host`.
 *
 * A name is checked when the connection resolves it, not before, so a name that resolves differently the second time
 * does not bypass the filter. An address is never resolved, so it is checked immediately.
 * @throws Error with code `address refused` for a refused address; for a name, the lookup fails with this error.
 */
export function guardedLookup(
  host: string,
  allow: AllowAddress = allowAddress,
  lookup: NameLookup = systemLookup,
): LookupFunction {
  if (isIP(host) !== 0 && !allow(host, host)) throw new CannotRun("address refused");
  const allowed = async (name: string) => (await lookup(name)).filter(({ address }) => allow(address, host));
  return (name, options, done) => {
    allowed(name).then(
      (addresses) => {
        const first = addresses[0];
        if (first === undefined) done(new CannotRun("address refused"), []);
        else if (options.all === true) done(null, addresses);
        else done(null, first.address, first.family);
      },
      (error: Error) => done(error, []),
    );
  };
}
