/** One address of an interface of this machine. */
export interface InterfaceAddress {
  readonly address: string;
  /** Length of the network prefix, 0 to 32 for IPv4 and 0 to 128 for IPv6. */
  readonly prefixLength: number;
  /** True for loopback. */
  readonly internal: boolean;
}

/**
 * Access to the network configuration of this machine.
 *
 * Duties:
 * 1. `lookup` resolves a name, not an address, to all its distinct addresses, IPv6 without brackets. It rejects if
 *    there are none or if the lookup fails.
 * 2. `interfaces` returns the current addresses; they can differ between calls.
 */
export interface HostNetwork {
  /** Resolves with all distinct addresses of a name, and rejects if there are none. */
  lookup(name: string): Promise<readonly string[]>;
  /** Returns the present addresses of this machine, including loopback. */
  interfaces(): readonly InterfaceAddress[];
}
