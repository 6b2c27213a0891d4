/**
 * Decides which headers pass the proxy. All lists have the form of `rawHeaders`, with names and values in turn, so that their
 * spelling, order, and repetitions stay as they were sent.
 */
import type { IncomingMessage } from "node:http";
import { BlockList, isIPv6 } from "node:net";

/** The limit for the headers of a request or a reply. nginx allows 32 kB by default, and adds some headers of its own. */
export const HEADER_BYTES_MAX = 64 * 1_024;

/** Headers that describe one connection, or the framing of a message on it. The proxy writes its own. */
const HOP_BY_HOP = new Set([
  ...["connection", "keep-alive", "proxy-connection", "te", "upgrade", "http2-settings", "expect"],
  ...["content-length", "transfer-encoding", "trailer"],
]);
/** Headers that say who the original caller is. CGI and WSGI read an underscore in a name as a hyphen. */
const FORWARDING = /^(x[-_]forwarded[-_].*|x[-_]real[-_]ip|forwarded)$/;
/**
 * The methods whose requests need no Content-Length. With any other method, Node.js would send a request without a length as
 * chunked, which some programs cannot read.
 */
const USUALLY_WITHOUT_BODY = new Set(["GET", "HEAD", "DELETE", "OPTIONS", "TRACE"]);

/** Returns a function that says whether an address is on loopback, or among some addresses and CIDR ranges. Throws for an invalid one. */
export function trustedAddresses(peers: readonly string[]): (address: string) => boolean {
  const familyOf = (address: string) => (isIPv6(address) ? "ipv6" : "ipv4");
  const list = new BlockList();
  for (const peer of ["127.0.0.0/8", "::1", ...peers]) {
    const [address = "", bits] = peer.split("/");
    if (bits === undefined) list.addAddress(address, familyOf(address));
    else list.addSubnet(address, Number.parseInt(bits, 10), familyOf(address));
  }
  // Test for 127.0.0.1 first. It is the usual caller, and a lookup in the list costs more than all other work on its headers.
  return (address) => address === "127.0.0.1" || list.check(address, familyOf(address));
}

/** Returns the status for a request that the parser has accepted but that a program could misread, or else undefined. */
export function refusalOf(request: IncomingMessage): number | undefined {
  if (request.method === "CONNECT") return 405;
  if (request.httpVersionMajor !== 1) return 505;
  const isHost = (text: string, index: number) => index % 2 === 0 && text.length === 4 && text.toLowerCase() === "host";
  if (request.rawHeaders.filter(isHost).length > 1 || /[\s/\\]/.test(request.headers.host ?? "")) return 400;
  if (request.headers["transfer-encoding"] !== undefined && request.httpVersionMinor === 0) return 400;
  return hasUnknownCoding(request) ? 501 : undefined;
}

/** Says whether a message has a transfer coding other than `chunked`, which the proxy can neither decode nor pass on. */
export function hasUnknownCoding(message: IncomingMessage): boolean {
  return (message.headers["transfer-encoding"] ?? "chunked").toLowerCase() !== "chunked";
}

export function hasBody({ headers }: IncomingMessage): boolean {
  return headers["transfer-encoding"] !== undefined || Number(headers["content-length"] ?? 0) > 0;
}

/**
 * Returns the headers of a request for the program, without `Connection`.
 * @param untrustedPeer - the address of the caller. Undefined if the caller is trusted, so that its own forwarding headers are
 * kept.
 */
export function requestHeaders(request: IncomingMessage, untrustedPeer: string | undefined): string[] {
  const { host, connection, "transfer-encoding": coding, "content-length": length } = request.headers;
  const headers = endToEnd(request.rawHeaders, connection, untrustedPeer === undefined);
  // HTTP/1.0 does not require a Host, but the program gets HTTP/1.1.
  if (host === undefined) headers.push("Host", "localhost");
  if (untrustedPeer !== undefined) {
    const node = isIPv6(untrustedPeer) ? `"[${untrustedPeer}]"` : untrustedPeer;
    headers.push("X-Forwarded-For", untrustedPeer, "X-Real-IP", untrustedPeer, "X-Forwarded-Proto", "http");
    headers.push("Forwarded", `for=${node};proto=http`);
    if (host !== undefined) headers.push("X-Forwarded-Host", host);
  }
  if (coding !== undefined) headers.push(...chunkedHeaders(request));
  else if (length !== undefined || !USUALLY_WITHOUT_BODY.has(request.method!))
    headers.push("Content-Length", length ?? "0");
  return headers;
}

/** Returns the headers of a program's reply for the caller of a request. */
export function replyHeaders(reply: IncomingMessage, request: IncomingMessage): string[] {
  const { connection, trailer, "content-length": length } = reply.headers;
  const headers = endToEnd(reply.rawHeaders, connection, true);
  const isEmpty = request.method === "HEAD" || reply.statusCode === 204 || reply.statusCode === 304;
  // The length must come last, because Node.js changes the bytes of a Content-Disposition that follows it.
  if (length !== undefined) headers.push("Content-Length", length);
  else if (trailer !== undefined && !isEmpty && request.httpVersionMinor > 0) headers.push(...chunkedHeaders(reply));
  return headers;
}

/** Returns the trailers of a message as pairs, without those that a program could mistake for headers that the proxy has checked. */
export function trailersOf(message: IncomingMessage): [string, string][] {
  return pairsOf(endToEnd(message.rawTrailers, undefined, false)).filter(([name]) => name.toLowerCase() !== "host");
}

/** Serializes an informational (1xx) HTTP reply. Node.js has no method that sends such a reply with arbitrary headers. */
export function interimReply(reply: Pick<IncomingMessage, "statusCode" | "statusMessage" | "rawHeaders">): Buffer {
  const lines = pairsOf(reply.rawHeaders).map(([name, value]) => `${name}: ${value}\r\n`);
  return Buffer.from(`HTTP/1.1 ${reply.statusCode} ${reply.statusMessage}\r\n${lines.join("")}\r\n`, "latin1");
}

/** Removes the hop-by-hop headers, including those that `Connection` names. */
function endToEnd(raw: readonly string[], connection: string | undefined, keepsForwarding: boolean): string[] {
  const named =
    connection
      ?.toLowerCase()
      .split(",")
      .map((name) => name.trim()) ?? [];
  const kept: string[] = [];
  for (let index = 0; index < raw.length; index += 2) {
    const name = raw[index]!.toLowerCase();
    // `Connection` cannot remove Host or the forwarding headers of a balancer, even if it names them.
    const isKept = FORWARDING.test(name)
      ? keepsForwarding
      : name === "host" || !(HOP_BY_HOP.has(name) || named.includes(name));
    if (isKept) kept.push(raw[index]!, raw[index + 1]!);
  }
  return kept;
}

function chunkedHeaders({ headers: { trailer } }: IncomingMessage): string[] {
  return ["Transfer-Encoding", "chunked", ...(trailer === undefined ? [] : ["Trailer", trailer])];
}

function pairsOf(raw: readonly string[]): [string, string][] {
  return Array.from({ length: raw.length / 2 }, (_, index) => [raw[2 * index]!, raw[2 * index + 1]!]);
}
