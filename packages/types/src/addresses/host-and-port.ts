/** The pattern of a host name or an IP address. A program cannot mistake such a text for an option, nor a shell for code. */
export const HOST_NAME = /^(?!-)[\w.:%-]+$/;

/** The start of a URL whose host is an IPv6 address, or has labels of at most 63 ASCII characters. */
const PLAIN_URL =
  /^[a-z]+:\/\/(?:[^/?#\\]*@)?(?:\[[\da-f:.]+\]|(?:[\w-]{1,63}\.){0,127}[\w-]{0,63})(?::\d*)?(?:[/?#]|$)/i;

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
