import {
  type NodeInfo,
  type Optional,
  RAFT_ROLE,
  type RaftRole,
  ROLE,
  type Role,
  STATUS,
  type Status,
} from "@dister/types";
import { checkNodeInfo, checkObject, invalidArgument, withDefaults } from "@dister/types/internal/arguments";
import type { MessageReader } from "./message-reader.ts";
import { badMessage, type MessageWriter } from "./message-writer.ts";

const ID_BYTES = 8;
/** Longest text in a node info, in bytes of UTF-8: 128 characters of 4 bytes. */
const TEXT_BYTES_MAX = 512;
const FIXED_BYTES = 4 * 2 + ID_BYTES + 3 + 2 * 8 + 3 * 2 + 1 + 1 + ID_BYTES;
const TEXT_FIELDS = ["name", "group", "ip", "version"] as const;
const NO_ID = "0000000000000000";

const INFO_DEFAULTS: NodeInfo = Object.freeze({
  name: "",
  group: "",
  id: NO_ID,
  ip: "",
  status: STATUS.alive,
  role: ROLE.server,
  raft: RAFT_ROLE.follower,
  logid: 0,
  serviceid: 0,
  version: "",
  ports: { raft: 0, repl: 0, api: 0 },
  cluster: "",
  stateVersion: 1,
  boot: NO_ID,
});

/** A `NodeInfo` that is prepared for writing into a message: `texts` has its encoded strings, and `bytes` is its encoded size. */
export interface PackedNodeInfo {
  readonly info: NodeInfo;
  readonly texts: readonly Uint8Array[];
  readonly bytes: number;
}

/**
 * Adds the defaults to what a caller says about a node, and checks the result.
 * @throws DisterError `DISTER_ERR_INVALID`.
 */
export function completeNodeInfo(field: string, given: Optional<NodeInfo>, more?: Partial<NodeInfo>): NodeInfo {
  checkObject(field, given);
  const info = withDefaults({ ...INFO_DEFAULTS, ...more }, given);
  checkNodeInfo(field, info);
  for (const name of TEXT_FIELDS) {
    if (Buffer.byteLength(info[name]) <= TEXT_BYTES_MAX) continue;
    throw invalidArgument(`${field}.${name}`, info[name], `at most ${TEXT_BYTES_MAX} bytes`);
  }
  return info;
}

/** Encodes the texts of a checked node info, and measures its size. */
export function packNodeInfo(info: NodeInfo): PackedNodeInfo {
  const texts = TEXT_FIELDS.map((name) => Buffer.from(info[name], "utf8"));
  let bytes = FIXED_BYTES + (info.cluster === "" ? 0 : ID_BYTES);
  for (const text of texts) bytes += text.length;
  return { info, texts, bytes };
}

/** Writes a node info in the order of packages/wire/docs/message.md. */
export function writeNodeInfo(out: MessageWriter, { info, texts }: PackedNodeInfo): void {
  for (const text of texts) {
    out.u16(text.length);
    out.raw(text);
  }
  out.raw(Buffer.from(info.id, "hex"));
  out.u8(info.status);
  out.u8(info.role);
  out.u8(info.raft);
  out.u53(info.logid);
  out.u53(info.serviceid);
  for (const port of [info.ports.raft, info.ports.repl, info.ports.api]) out.u16(port);
  out.u8(info.cluster === "" ? 0 : 1);
  if (info.cluster !== "") out.raw(Buffer.from(info.cluster, "hex"));
  out.u8(info.stateVersion);
  out.raw(Buffer.from(info.boot, "hex"));
}

/**
 * Reads a node info.
 * @throws DisterError `DISTER_ERR_MESSAGE`.
 */
export function readNodeInfo(input: MessageReader): NodeInfo {
  const name = readText(input);
  const group = readText(input);
  const ip = readText(input);
  const version = readText(input);
  const id = readId(input);
  const status = readUpTo(input, 1, "status") as Status;
  const role = readUpTo(input, 2, "role") as Role;
  const raft = readUpTo(input, 2, "raft role") as RaftRole;
  const logid = input.u53();
  const serviceid = input.u53();
  const ports = { raft: input.u16(), repl: input.u16(), api: input.u16() };
  const cluster = readUpTo(input, 1, "cluster mark") === 1 ? readId(input) : "";
  const stateVersion = input.u8();
  if (stateVersion === 0) throw badMessage("state version 0 is unknown");
  const boot = readId(input);
  return { name, group, id, ip, status, role, raft, logid, serviceid, version, ports, cluster, stateVersion, boot };
}

function readText(input: MessageReader): string {
  const length = input.u16();
  if (length > TEXT_BYTES_MAX) throw badMessage(`a text of ${length} bytes is too long`);
  return input.text(length);
}

function readId(input: MessageReader): string {
  return Buffer.from(input.raw(ID_BYTES)).toString("hex").toUpperCase();
}

function readUpTo(input: MessageReader, most: number, what: string): number {
  const value = input.u8();
  if (value > most) throw badMessage(`${what} ${value} is unknown`);
  return value;
}
