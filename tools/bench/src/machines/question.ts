// Asks a node for a service, by DNS or through the API.

import type { LocalNode } from "./local-node.ts";

export interface Answer {
  /** The address of one instance. */
  readonly address: string;
  readonly isStale: boolean;
}

/** A header with one question and one additional record. */
const HEADER = Buffer.of(0, 1, 0, 0, 0, 1, 0, 0, 0, 0, 0, 1);
const TYPE_A_CLASS_IN = Buffer.of(0, 1, 0, 1);
/** The record of EDNS, for replies of 4,096 bytes. Without it, a reply is not marked as stale. */
const EDNS = Buffer.of(0, 0, 41, 16, 0, 0, 0, 0, 0, 0, 0);
/** The extended error "Stale Answer", with which a stale reply ends. */
const STALE = Buffer.of(0, 15, 0, 2, 0, 3);
/** The type, the class, the TTL, and the length of a record. */
const RECORD_FIELDS_BYTES = 10;

export async function askByApi(node: LocalNode, name: string, tags?: string): Promise<Answer> {
  const { status, data, isStale } = await node.call("balance.pick", { name, ...(tags && { tags }) });
  if (status !== 200) throw new Error(`the API answers with ${status}: ${JSON.stringify(data)}`);
  return { address: (data as { host: string }).host, isStale };
}

export async function askByDns(node: LocalNode, service: string, tag?: string): Promise<Answer> {
  const labels = [...(tag === undefined ? [] : [tag]), service, "service", "consul", ""];
  const name = Buffer.from(labels.map((label) => String.fromCharCode(label.length) + label).join(""));
  const question = Buffer.concat([HEADER, name, TYPE_A_CLASS_IN]);
  const reply = (await node.resolve(Buffer.concat([question, EDNS])))!;
  if (reply.readUInt16BE(6) === 0) throw new Error(`DNS answers with the code ${reply[3]! & 0xf}, and no address`);
  const isPointer = reply[question.length]! >= 0xc0;
  const addressAt = question.length + (isPointer ? 2 : name.length) + RECORD_FIELDS_BYTES;
  return {
    address: reply.subarray(addressAt, addressAt + 4).join("."),
    isStale: reply.subarray(-STALE.length).equals(STALE),
  };
}
