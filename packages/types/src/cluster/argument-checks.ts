// Checks of the arguments that `wire`, `raft`, and `server` share. Each throws `DISTER_ERR_INVALID`.

import { checkBoolean, checkInteger, checkOneOf, invalidArgument } from "../base/arguments.ts";
import { isHexId } from "../base/ids.ts";
import { LIMITS } from "../base/limits.ts";
import { type ArgumentCheck, accepts } from "../base/shapes.ts";
import { HOST_CHARS_MAX, type Member, type Membership } from "./membership.ts";
import { type NodeInfo, type Ports, RAFT_ROLE, ROLE, STATUS } from "./node-info.ts";

/** Accepts the id of a node or of a cluster. */
export function checkHexId(field: string, value: unknown): void {
  if (typeof value !== "string" || !isHexId(value)) {
    throw invalidArgument(field, value, "16 hexadecimal digits in upper case, such as 00000000000000A1");
  }
}

export function checkPort(field: string, value: unknown): void {
  checkInteger(field, value, 0, 65_535);
}

/** Accepts the ports of a node. The port of the API may be absent. */
export const checkPorts = accepts.fields<Ports>({ raft: checkPort, repl: checkPort, api: accepts.optional(checkPort) });

const checkPeerAddress = accepts.fields({ host: textOfAtMost(HOST_CHARS_MAX), ports: checkPorts });

export const checkNodeInfo = accepts.fields<NodeInfo>({
  name: accepts.string(0),
  group: accepts.string(0),
  id: checkHexId,
  ip: accepts.string(0),
  status: (field, value) => checkOneOf(field, value, Object.values(STATUS)),
  role: (field, value) => checkOneOf(field, value, Object.values(ROLE)),
  raft: (field, value) => checkOneOf(field, value, Object.values(RAFT_ROLE)),
  logid: checkInteger,
  serviceid: checkInteger,
  version: accepts.string(0),
  ports: accepts.fields<Ports>({ raft: checkPort, repl: checkPort, api: checkPort }),
  cluster: (field, value) => {
    if (value !== "") checkHexId(field, value);
  },
  stateVersion: accepts.integer(1, 255),
  boot: checkHexId,
});

/** Accepts a membership whose members have at least an id and an address. */
export const checkMembership = accepts.fields<Membership>({
  members: accepts.arrayOf(
    accepts.fields<Member>({
      id: checkHexId,
      name: accepts.optional(textOfAtMost(LIMITS.nameCharsMax)),
      role: accepts.optional((field, value) => checkOneOf(field, value, [ROLE.server, ROLE.monitor])),
      voter: accepts.optional(checkBoolean),
      address: checkPeerAddress,
    }),
  ),
  stateVersion: accepts.optional(accepts.integer(1, 255)),
});

/** Checks that an object has the methods of a contract. */
export const CONTRACT_CHECKS = Object.freeze({
  clock: accepts.methods("nowMs", "wallMs", "setTimer"),
  rng: accepts.methods("next", "bytes"),
  logger: accepts.methods("debug", "info", "warn", "error"),
  fileSystem: accepts.methods("makeDirectory", "list", "exists", "open", "remove", "rename", "syncDirectory"),
  log: accepts.methods("firstIndex", "lastIndex", "base", "hardState", "termAt", "read", "append", "compact", "reset"),
  stateMachine: accepts.methods("applied", "durable", "membership", "apply", "checkpoint", "outgoing", "restore"),
  transport: accepts.methods("bind", "setPeer", "removePeer", "isUp", "send", "sendSnapshot"),
  rpc: accepts.methods("serve", "call", "hello", "ports"),
});

function textOfAtMost(charsMax: number): ArgumentCheck {
  return (field, value) => {
    if (typeof value !== "string" || value.length > charsMax) {
      throw invalidArgument(field, value, `a string of at most ${charsMax} characters`);
    }
  };
}
