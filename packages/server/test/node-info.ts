import type { NodeInfo } from "@dister/types";
import { DEFAULT_PORTS } from "@dister/types/internal";

/** A server without a cluster. */
export const nodeInfo = (fields: Partial<NodeInfo>): NodeInfo => ({
  name: "b",
  group: "g",
  id: "00000000000000BB",
  ip: "",
  status: 1,
  role: 0,
  raft: 0,
  logid: 0,
  serviceid: 0,
  version: "0",
  ports: DEFAULT_PORTS,
  cluster: "",
  stateVersion: 1,
  boot: "B",
  ...fields,
});
