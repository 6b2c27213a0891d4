import type { IdentityFile } from "@dister/raft/internal/identity";
import {
  type ClusterId,
  entryLogId,
  type LogStore,
  type NodeInfo,
  type Optional,
  type Ports,
  RAFT_ROLE,
  type RaftRole,
  type Role,
  STATUS,
  type StateReader,
} from "@dister/types";
import { drawHexId } from "@dister/types/internal";
import {
  CONTRACT_CHECKS,
  checkFunction,
  checkMethods,
  checkNoSurplus,
  withDefaults,
} from "@dister/types/internal/arguments";
import { checkBoundPorts, completeSelfOptions, type SelfDetails } from "./self-arguments.ts";

/** Provides the `NodeInfo` that this node reports about itself. The information is built anew for each call. */
export class Self {
  readonly #identity: IdentityFile;
  readonly #fixed: Pick<NodeInfo, "name" | "ip" | "role" | "version" | "stateVersion" | "boot">;
  #ports: Ports;
  #sources: { log: LogStore; state: StateReader } | null = null;
  #raftRole: () => RaftRole = () => RAFT_ROLE.follower;

  /**
   * Only `identity` is required. By default, the node is a server with the name of its host.
   * @throws DisterError `DISTER_ERR_INVALID`, which names the field.
   */
  constructor(options: { identity: IdentityFile } & Optional<SelfDetails>, ...surplus: undefined[]) {
    checkNoSurplus(surplus);
    const { name, ip, role, version, ports, stateVersion, rng } = completeSelfOptions(options);
    this.#identity = options.identity;
    this.#fixed = { name, ip, role, version, stateVersion, boot: drawHexId(rng) };
    this.#ports = ports;
  }

  /** @internal */
  attach(log: LogStore, state: StateReader): void {
    CONTRACT_CHECKS.log("log", log);
    checkMethods("state", state, ["serviceLogId", "appliedLogId"]);
    this.#sources = { log, state };
  }

  /** Records the ports that are bound, which differ from configured ports of 0. */
  setPorts(bound: Partial<Ports>): void {
    checkBoundPorts("bound", bound);
    this.#ports = withDefaults(this.#ports, bound);
  }

  /** @internal */
  setRaftRole(raftRole: () => RaftRole): void {
    checkFunction("raftRole", raftRole);
    this.#raftRole = raftRole;
  }

  /** The stored id of the node, 16 hexadecimal digits. */
  get id(): string {
    return this.#identity.current.nodeId;
  }

  /** Id of this node's cluster, empty for none. */
  get cluster(): ClusterId {
    return this.#identity.current.clusterId;
  }

  get role(): Role {
    return this.#fixed.role;
  }

  /** @internal */
  get stateVersion(): number {
    return this.#fixed.stateVersion;
  }

  /** Returns what the node says about itself now. Give `() => self.info()` to the transport, which calls it for each handshake. */
  info(): NodeInfo {
    const { nodeId, group, clusterId } = this.#identity.current;
    return {
      ...this.#fixed,
      group,
      id: nodeId,
      status: STATUS.alive,
      raft: this.#raftRole(),
      logid: this.#lastLogId(),
      serviceid: this.#sources?.state.serviceLogId() ?? 0,
      ports: this.#ports,
      cluster: clusterId,
    };
  }

  #lastLogId(): number {
    const log = this.#sources?.log;
    if (log === undefined) return 0;
    const last = log.lastIndex();
    if (last < log.firstIndex()) return this.#sources!.state.appliedLogId();
    return entryLogId(log.read(last, last, 1)[0]!);
  }
}
