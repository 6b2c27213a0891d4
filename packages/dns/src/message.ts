import packet, { type Answer, type OptAnswer, type Question } from "dns-packet";
import { isDnsName } from "./host.ts";
import { HEADER_BYTES, ReplyBytes } from "./reply-bytes.ts";

/** The response codes of DNS (RFC 1035 §4.1.1, RFC 6891 §9). */
export const RCODE = Object.freeze({ ok: 0, formErr: 1, servFail: 2, nxDomain: 3, notImp: 4, refused: 5, badVers: 16 });

const RESPONSE_BIT = 0x8000;
const OPCODE_BITS = 0x7800;
/** The longest query that is accepted. Even a question with every option of EDNS is far shorter. */
export const QUERY_BYTES_MAX = 1_024;
const UDP_BYTES = 512;
export const TCP_BYTES = 65_535;
/** The extended error "Stale Answer" (RFC 8914 §4.4). */
const STALE_ANSWER = { code: 15, data: Buffer.of(0, 3) };
/** The extended error "Prohibited" (RFC 8914 §4.19). */
const PROHIBITED = { code: 15, data: Buffer.of(0, 18) };

export interface Query {
  readonly id: number;
  readonly flags: number;
  readonly question?: Question;
  readonly edns?: OptAnswer | undefined;
  /** The DNS error code to reply with. Present only if the query cannot be answered. */
  readonly rcode?: number;
}

/**
 * One record for the answer section of a DNS reply, followed by its records for the additional section, such as the address of an
 * SRV target. A reply includes all records of an item, or none of them.
 */
export type Item = readonly [answer: Answer, ...additionals: Answer[]];

export interface Resolution {
  readonly rcode: number;
  /** The answers. They are generated lazily, so only those that fit into the reply are built. */
  readonly items?: Iterable<Item> | undefined;
  /** The SOA record to send if the reply has no answers (RFC 2308). */
  readonly soa?: Answer | undefined;
  /** True if the name is denied because the asker may not read it. */
  readonly isProhibited?: boolean | undefined;
}

interface ReplyOptions {
  readonly transport: "udp" | "tcp";
  readonly bytesMax: number;
  /** True if the answers may be outdated. The reply then marks them as stale, and resolvers must not cache them. */
  readonly isStale: boolean;
}

/**
 * Decodes a query. Returns undefined for a message that must get no reply, such as a response: two servers could otherwise answer
 * each other's errors forever.
 */
export function decodeQuery(bytes: Buffer): Query | undefined {
  if (bytes.length < HEADER_BYTES || bytes.readUInt16BE(2) & RESPONSE_BIT) return undefined;
  const id = bytes.readUInt16BE(0);
  const flags = bytes.readUInt16BE(2);
  if (flags & OPCODE_BITS) return { id, flags, rcode: RCODE.notImp };
  const { questions: [question] = [], additionals = [] } = sectionsOf(bytes) ?? {};
  if (question === undefined || (question.name !== "." && !isDnsName(question.name)))
    return { id, flags, rcode: RCODE.formErr };
  const edns = additionals.find((one) => one.type === "OPT");
  const query = { id, flags, question, edns };
  if (edns !== undefined && edns.ednsVersion !== 0) return { ...query, rcode: RCODE.badVers };
  const isServed = (question.class === "IN" || question.class === "ANY") && !question.type.endsWith("XFR");
  return isServed ? query : { ...query, rcode: RCODE.refused };
}

function sectionsOf(bytes: Buffer): packet.Packet | undefined {
  // Check the counts in the header first, because the decoder allocates lists of those sizes.
  const hasOneQuestion = bytes.readUInt16BE(4) === 1 && bytes.readUInt32BE(6) === 0 && bytes.readUInt16BE(10) <= 2;
  try {
    return hasOneQuestion && bytes.length <= QUERY_BYTES_MAX ? packet.decode(bytes) : undefined;
  } catch {
    return undefined;
  }
}

/** The size of a reply over UDP: what the question allows, up to a limit. */
export function udpBytesOf({ edns }: Query, limit: number): number {
  return Math.min(Math.max(edns?.udpPayloadSize ?? 0, UDP_BYTES), limit);
}

/**
 * Encodes a DNS reply with as many answers as fit into `bytesMax`. If some do not fit, a reply over UDP gets the truncation flag
 * (TC). A reply over TCP does not, because no transport has more room, and nginx would discard the reply.
 */
export function encodeReply(
  { id, flags, question, edns }: Query,
  resolution: Resolution,
  { transport, bytesMax, isStale }: ReplyOptions,
): Buffer {
  const { rcode, items = [], soa } = resolution;
  const reply = new ReplyBytes(question);
  const opt = edns && optOf(edns, resolution, isStale);
  const answers: Answer[] = [];
  const additionals = new Map<string, Answer>();
  let length = reply.headBytes + (opt ? reply.lengthOf(opt) : 0);
  let isTruncated = false;
  for (const [answer, ...others] of items) {
    let needed = length + reply.lengthOf(answer);
    for (const other of others) if (!additionals.has(other.name)) needed += reply.lengthOf(other);
    isTruncated = needed > bytesMax;
    if (isTruncated) break;
    length = needed;
    answers.push(isStale ? uncached(answer) : answer);
    for (const other of others) additionals.set(other.name, isStale ? uncached(other) : other);
  }
  const hasSoa = answers.length === 0 && !isTruncated && soa !== undefined && length + reply.lengthOf(soa) <= bytesMax;
  const isAuthoritative = rcode === RCODE.ok || rcode === RCODE.nxDomain;
  const replyFlags =
    (flags & (OPCODE_BITS | packet.RECURSION_DESIRED)) |
    (isAuthoritative ? packet.AUTHORITATIVE_ANSWER : 0) |
    ((isTruncated || length > bytesMax) && transport === "udp" ? packet.TRUNCATED_RESPONSE : 0) |
    (rcode & 0xf);
  const last = [...additionals.values()];
  if (opt) last.push(opt);
  return reply.encode({ id, flags: replyFlags }, [answers, hasSoa ? [soa] : [], last]);
}

/** Returns the record of EDNS for the reply to a query that has one. */
function optOf(edns: OptAnswer, { rcode, isProhibited }: Resolution, isStale: boolean): OptAnswer {
  return {
    type: "OPT",
    name: ".",
    udpPayloadSize: QUERY_BYTES_MAX,
    extendedRcode: rcode >> 4,
    // A reply repeats the DO bit of its query, also from a zone without signatures (RFC 3225 §3).
    flags: edns.flags & packet.DNSSEC_OK,
    options: [...(isStale ? [STALE_ANSWER] : []), ...(isProhibited ? [PROHIBITED] : [])],
  } as OptAnswer;
}

function uncached(answer: Answer): Answer {
  return { ...answer, ttl: 0 } as Answer;
}
