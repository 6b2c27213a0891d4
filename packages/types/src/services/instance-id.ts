import { writtenAddress } from "../addresses/host-and-port.ts";

/** The characters in the name of a service. */
export const SERVICE_NAME = /^[\p{L}\p{M}\p{N}_.:@%-]+$/u;

/** Fields with the address of an instance. */
interface Addressed {
  readonly id?: string | undefined;
  readonly host?: string | undefined;
  readonly port?: number | undefined;
  readonly local?: string | undefined;
}

/**
 * Returns distinct ids for a list of instances, in order: the configured id, otherwise the address, otherwise the
 * position (`instance-0`). A repeated address, for example with a different URL path, becomes `address#2`.
 * The id of a local instance contains the address of its machine, because all machines have the same loopback address.
 */
export function instanceIds(instances: readonly Addressed[]): string[] {
  const taken = new Set(instances.map(({ id }) => id).filter((id) => id !== undefined));
  // Next suffix per address: counting from the start each time would be quadratic for thousands of equal addresses.
  const next = new Map<string, number>();
  return instances.map((instance, position) => {
    if (instance.id !== undefined) return instance.id;
    const { host, port } = instance;
    const base = host === undefined ? `instance-${position}` : writtenAddress(instance.local ?? host, port);
    let id = base;
    let nth = next.get(base) ?? 2;
    for (; taken.has(id); nth++) id = `${base}#${nth}`;
    next.set(base, nth);
    taken.add(id);
    return id;
  });
}
