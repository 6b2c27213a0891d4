/** The characters in the name of a service. */
export const SERVICE_NAME = /^[\p{L}\p{M}\p{N}_.:@%-]+$/u;

/** The pattern of a host name or an IP address. A program cannot mistake such a text for an option, nor a shell for code. */
export const HOST_NAME = /^(?!-)[\w.:%-]+$/;

/** The start of a URL whose host is an IPv6 address, or has labels of at most 63 ASCII characters. */
const PLAIN_URL =
  /^[a-z]+:\/\/(?:[^/?#\\]*@)?(?:\[[\da-f:.]+\]|(?:[\w-]{1,63}\.){0,127}[\w-]{0,63})(?::\d*)?(?:[/?#]|$)/i;

/** Fields with the address of an instance. */
interface Addressed {
  readonly id?: string | undefined;
  readonly host?: string | undefined;
  readonly port?: number | undefined;
  readonly local?: string | undefined;
}

/**
 * Parses a URL from a caller; returns null if the text is none. A host with other characters than those of DNS is refused first,
 * because converting the international names of one request to Punycode can block a node for seconds.
 */
export function parseUrl(text: string): URL | null {
  return PLAIN_URL.test(text) ? URL.parse(text) : null;
}

/** Returns the host and the port that a URL leads to; undefined if the text is no URL. */
export function urlAddress(text: string): { host: string; port: number } | undefined {
  const url = parseUrl(text);
  if (url === null) return undefined;
  const { hostname, port, protocol } = url;
  const host = hostname.startsWith("[") ? hostname.slice(1, -1) : hostname;
  return { host, port: port !== "" ? Number(port) : protocol === "https:" ? 443 : 80 };
}

/** Formats `host:port`, with IPv6 addresses in brackets. */
export function writtenAddress(host: string, port?: number | null): string {
  const bracketed = host.includes(":") ? `[${host}]` : host;
  return port === undefined || port === null ? bracketed : `${bracketed}:${port}`;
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
