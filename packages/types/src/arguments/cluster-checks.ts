// Checks of the arguments that `wire`, `raft`, and `server` share. Each throws `DISTER_ERR_INVALID`.

import { checkInteger, checkOneOf, invalidArgument } from "../base/arguments.ts";
import { isHexId } from "../base/ids.ts";
import { type NodeInfo, type Ports, RAFT_ROLE, ROLE, STATUS } from "../cluster/node-info.ts";
import { accepts } from "./shapes.ts";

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
