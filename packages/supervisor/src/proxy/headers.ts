/**
 * Writes the messages that leave the proxy. Headers keep their spelling, order, and repetitions. The framing is always the proxy's
 * own, so a program never sees the lengths and chunks that a visitor has written.
 */
import { STATUS_CODES } from "node:http";
import { BlockList, isIPv6 } from "node:net";
import { type Field, fieldValue, type ReplyHead, type RequestHead } from "./message-head.ts";
import type { MessageReader } from "./message-reader.ts";

/** Headers that describe one connection, or the framing of a message on it. The proxy writes its own. */
const HOP_BY_HOP = new Set([
  ...["connection", "keep-alive", "proxy-connection", "te", "upgrade", "http2-settings", "expect"],
  ...["content-length", "transfer-encoding", "trailer"],
]);
/** Headers that say who the original caller is. CGI and WSGI read an underscore in a name as a hyphen. */
const FORWARDING = /^(?:x[-_]forwarded[-_]|x[-_]real[-_]ip$|forwarded$)/;
/** The most items of a `Connection` header that are read. */
const OPTIONS_MAX = 16;

/**
 * Returns a function that says whether an address is on loopback, or among some addresses and CIDR ranges. Throws for an invalid one.
 * @param loopback - the IPv4 addresses that count as loopback.
 */
export function trustedAddresses(peers: readonly string[], loopback = "127.0.0.0/8"): (address: string) => boolean {
  const familyOf = (address: string) => (isIPv6(address) ? "ipv6" : "ipv4");
  const list = new BlockList();
  for (const peer of [loopback, "::1", ...peers]) {
    const [address = "", bits] = peer.split("/");
    if (bits === undefined) list.addAddress(address, familyOf(address));
    else list.addSubnet(address, Number.parseInt(bits, 10), familyOf(address));
  }
  // Test for 127.0.0.1 first. It is the usual caller, and a lookup in the list costs more than all other work on its headers.
  return (address) => address === "127.0.0.1" || list.check(address, familyOf(address));
}

/** Whether the sender of a message wants to keep the connection for another request. */
export function wantsKeepAlive({ fields, isHttp10 }: RequestHead | ReplyHead): boolean {
  const options = connectionOptions(fields);
  return !options.includes("close") && (!isHttp10 || options.includes("keep-alive"));
}

/**
 * Returns the protocol for which a request may get a tunnel. Other upgrades are forwarded as ordinary requests: a tunnel to HTTP/2
 * (h2c) would carry requests whose headers the proxy never sees, and the body of an upgrade could hide a request. HTTP/1.0 may
 * upgrade, because nginx sends that version by default.
 */
export function upgradeOf({ fields, framing }: RequestHead): string | undefined {
  const protocol = fieldValue(fields, "upgrade");
  if (protocol === undefined || framing !== 0 || /h2/i.test(protocol)) return undefined;
  return connectionOptions(fields).includes("upgrade") ? protocol : undefined;
}

/**
 * Returns the head of a request for the program, up to its {@link lastHeader}.
 * @param untrustedPeer - the address of the caller. Undefined if the caller is trusted, so that its own forwarding headers are
 * kept.
 */
export function requestText(request: RequestHead, untrustedPeer: string | undefined): string {
  const { method, target, fields, framing } = request;
  const host = fieldValue(fields, "host");
  let text = endToEnd(fields, untrustedPeer === undefined);
  // HTTP/1.0 does not require a Host, but the program gets HTTP/1.1.
  if (host === undefined) text += "Host: localhost\r\n";
  if (untrustedPeer !== undefined) {
    const node = isIPv6(untrustedPeer) ? `"[${untrustedPeer}]"` : untrustedPeer;
    text += `X-Forwarded-For: ${untrustedPeer}\r\nX-Real-IP: ${untrustedPeer}\r\nX-Forwarded-Proto: http\r\n`;
    text += `Forwarded: for=${node};proto=http\r\n`;
    if (host !== undefined) text += `X-Forwarded-Host: ${host}\r\n`;
  }
  if (framing === "chunked") text += chunkedHeaders(fields);
  else if (fieldValue(fields, "content-length") !== undefined) text += `Content-Length: ${framing}\r\n`;
  const protocol = upgradeOf(request);
  if (protocol !== undefined) text += `Upgrade: ${protocol}\r\n`;
  // Unlike `+`, `join` returns a plain string, which needs no more memory than its length.
  return [`${method} ${target} HTTP/1.1\r\n`, text].join("");
}

/** Returns the head of a program's reply for its caller. */
export function replyText(reply: ReplyHead, sending: { isChunked: boolean; keepsAlive: boolean }): string {
  const { status, statusText, fields, length } = reply;
  let text = `HTTP/1.1 ${status} ${statusText}\r\n${endToEnd(fields, true)}`;
  if (length !== undefined) text += `Content-Length: ${length}\r\n`;
  if (sending.isChunked) text += chunkedHeaders(fields);
  return text + lastHeader(sending.keepsAlive ? "keep-alive" : "close");
}

/** Returns a reply with a status below 200, with all its headers. */
export function interimText({ status, statusText, fields }: ReplyHead): string {
  return `HTTP/1.1 ${status} ${statusText}\r\n${fields.map(({ line }) => `${line}\r\n`).join("")}\r\n`;
}

/** Returns a whole reply of the proxy itself. */
export function ownReplyText(status: number, sending: { hasBody: boolean; keepsAlive: boolean }): string {
  const body = `${status} ${STATUS_CODES[status]}\n`;
  const headers = `Content-Type: text/plain\r\nContent-Length: ${body.length}\r\nCache-Control: no-store\r\n`;
  const head = `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\n${headers}${lastHeader(sending.keepsAlive ? "keep-alive" : "close")}`;
  return sending.hasBody ? head + body : head;
}

/**
 * Reads the next part of a body, and returns it with its framing, so that it can be sent in one write.
 * @param head - the head of the message if that was not sent yet, and otherwise an empty text.
 * @throws BadMessage as {@link MessageReader.readBody}.
 */
export function nextBytes(head: string, reader: MessageReader, isChunked: boolean): Buffer {
  const data = reader.readBody();
  const isChunk = isChunked && data.length > 0;
  const before = isChunk ? `${head}${data.length.toString(16)}\r\n` : head;
  const after = (isChunk ? "\r\n" : "") + (isChunked && reader.isBodyComplete ? lastChunk(reader.takeTrailers()) : "");
  if (before === "" && after === "") return data;
  const bytes = Buffer.allocUnsafeSlow(before.length + data.length + after.length);
  bytes.write(before, "latin1");
  bytes.set(data, before.length);
  if (after !== "") bytes.write(after, before.length + data.length, "latin1");
  return bytes;
}

/** Leaves out the trailers that a program could mistake for headers that the proxy has checked. */
function lastChunk(trailers: readonly Field[]): string {
  const harmless = trailers.filter(({ key }) => key !== "host");
  return `0\r\n${endToEnd(harmless, false)}\r\n`;
}

/** Returns the lines of all headers but the hop-by-hop headers, which include those that `Connection` names. */
function endToEnd(fields: readonly Field[], keepsForwarding: boolean): string {
  const named = connectionOptions(fields);
  let text = "";
  for (const { key, line } of fields) {
    // `Connection` cannot remove Host or the forwarding headers of a balancer, even if it names them.
    const isKept = FORWARDING.test(key)
      ? keepsForwarding
      : key === "host" || !(HOP_BY_HOP.has(key) || named.includes(key));
    if (isKept) text += `${line}\r\n`;
  }
  return text;
}

function connectionOptions(fields: readonly Field[]): string[] {
  const items = fieldValue(fields, "connection")?.toLowerCase().split(",", OPTIONS_MAX) ?? [];
  return items.map((item) => item.trim());
}

function chunkedHeaders(fields: readonly Field[]): string {
  const trailer = fieldValue(fields, "trailer");
  return `Transfer-Encoding: chunked\r\n${trailer === undefined ? "" : `Trailer: ${trailer}\r\n`}`;
}

/** Returns the header `Connection`, and the empty line that ends a head. */
export function lastHeader(option: "keep-alive" | "close" | "Upgrade"): string {
  return `Connection: ${option}\r\n\r\n`;
}
