import { dirname, join } from "node:path";
import { crc32 } from "node:zlib";
import {
  type ClusterId,
  DisterError,
  type FileSystem,
  isDisterError,
  type LogPlace,
  type LogStore,
  type Membership,
  type NodeId,
  type Rng,
} from "@dister/types";
import { assertFormat, drawHexId, isHexId, NO_MEMBERSHIP } from "@dister/types/internal";
import {
  CONTRACT_CHECKS,
  checkFunction,
  checkHexId,
  checkNoSurplus,
  checkString,
} from "@dister/types/internal/arguments";
import { systemRng } from "@dister/types/system";
import { replaceDurably, replaceDurablyNow } from "../durable-file.ts";
import { TaskQueue } from "../task-queue.ts";
import { checkKnownCluster, checkMakeParts, checkOpenOptions, checkProposal } from "./identity-arguments.ts";

/** A proposal to create a new cluster, with its id and its initial members. */
export interface BootstrapProposal {
  readonly clusterId: ClusterId;
  readonly membership: Membership;
}

/**
 * The permanent identity of a node, and the bootstrap proposal that it has accepted. Each field is on disk before another node
 * sees it.
 */
export interface Identity {
  readonly nodeId: NodeId;
  readonly group: string;
  /** Cluster that the node belongs to; empty for none. Set once. */
  readonly clusterId: ClusterId;
  /**
   * The only bootstrap proposal that the node ever accepts.
   * @internal
   */
  readonly accepted: BootstrapProposal | null;
  /**
   * True once the log has been created. From then on, an empty log directory means that votes and entries were lost.
   * @internal
   */
  readonly logMade: boolean;
  /**
   * The permanent address of a replica, as `host:port`. It is absent for the nodes of dister, which can move.
   * @internal
   */
  readonly address?: string;
  /**
   * The secret with which the node proves its identity as an agent. It is absent until it is first needed.
   * @internal
   */
  readonly agentKey?: string;
  /**
   * The name under which the agent has last joined.
   * @internal
   */
  readonly agentName?: string;
  /**
   * The cluster whose data `restore` or `recover` has put into this directory, with the addresses of its members. It is present only
   * until the node has made sure that no other cluster of the group runs.
   * @internal
   */
  readonly origin?: KnownCluster;
  /**
   * The cluster that a client node follows.
   * @internal
   */
  readonly followed?: KnownCluster;
  /**
   * The configured `Ip`, once an interface of the machine has had it. An `Ip` that the machine has never had is that of a NAT.
   * @internal
   */
  readonly ownIp?: string | undefined;
}

/**
 * A cluster to which the node does not belong, with the addresses of its members.
 * @internal
 */
interface KnownCluster {
  readonly cluster: ClusterId;
  readonly addresses: readonly { host: string; raftPort: number }[];
}

const FORMAT = 3;

/**
 * The identity file `identity.json`. Each change replaces the file atomically: after a crash, the old or the new
 * version is complete.
 */
export class IdentityFile {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  #identity: Identity;
  readonly #updates = new TaskQueue();

  /**
   * Reads the identity of a data directory, or creates one.
   * @throws DisterError `DISTER_ERR_IDENTITY` if the directory belongs to another group or the file is not readable;
   *   `DISTER_ERR_NEWER` if it has the format of another release.
   */
  static open(
    options: { fileSystem: FileSystem; rng?: Rng; directory: string; group: string },
    ...surplus: undefined[]
  ): IdentityFile {
    checkNoSurplus(surplus);
    checkOpenOptions("options", options);
    const { fileSystem, directory, group, rng = systemRng } = options;
    fileSystem.makeDirectory(directory);
    const path = `${directory}/identity.json`;
    if (fileSystem.exists(path)) {
      const identity = readIdentity(fileSystem, path);
      if (identity.group !== group) {
        const reason = `it belongs to the group ${identity.group}, the configured group is ${group}. Correct Group, or run \`dister node reset\` to leave the group ${identity.group}`;
        throw new DisterError("DISTER_ERR_IDENTITY", { reason });
      }
      return new IdentityFile(fileSystem, directory, identity);
    }
    const nodeId = drawHexId(rng);
    const file = new IdentityFile(fileSystem, directory, {
      nodeId,
      group,
      clusterId: "",
      accepted: null,
      logMade: false,
    });
    file.#save(file.#identity);
    // Sync the new directory, too. Without this, a power loss could remove it, and the node would restart with another id.
    fileSystem.syncDirectory(dirname(directory));
    return file;
  }

  /**
   * Reads the identity of a data directory of any group.
   * @throws DisterError `DISTER_ERR_IDENTITY` if there is none or it is not readable.
   * @internal
   */
  static read(fileSystem: FileSystem, directory: string): Identity {
    CONTRACT_CHECKS.fileSystem("fileSystem", fileSystem);
    checkString("directory", directory);
    const path = `${directory}/identity.json`;
    if (fileSystem.exists(path)) return readIdentity(fileSystem, path);
    throw new DisterError("DISTER_ERR_IDENTITY", { reason: `there is no ${path}` });
  }

  /**
   * Creates the identity of a data directory that already belongs to a cluster; durable on return.
   * @internal
   */
  static make(parts: { fileSystem: FileSystem; directory: string; identity: Identity }): void {
    checkMakeParts("parts", parts);
    new IdentityFile(parts.fileSystem, parts.directory, parts.identity).#save(parts.identity);
  }

  private constructor(fileSystem: FileSystem, directory: string, identity: Identity) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
    this.#identity = identity;
  }

  /** The identity that is on disk now. Each change replaces the object. */
  get current(): Identity {
    return this.#identity;
  }

  /**
   * First membership of the cluster; empty for a node that joined later.
   * @internal
   */
  get bootstrapMembership(): Membership {
    const { accepted, clusterId } = this.#identity;
    return accepted !== null && accepted.clusterId === clusterId ? accepted.membership : NO_MEMBERSHIP;
  }

  /**
   * Accepts a bootstrap proposal. A node can do this only once.
   * @internal
   */
  accept(proposal: BootstrapProposal): Promise<void> {
    return this.#update((identity) => {
      checkProposal("proposal", proposal);
      if (identity.accepted === null && identity.clusterId === "") return { ...identity, accepted: proposal };
      throw new DisterError("DISTER_ERR_BOOTSTRAP", { reason: "this node has accepted another proposal" });
    });
  }

  /** @internal */
  setCluster(clusterId: ClusterId): Promise<void> {
    return this.#update((identity) => {
      checkHexId("clusterId", clusterId);
      const known = identity.clusterId;
      if (known === clusterId) return identity;
      if (known === "") return { ...identity, clusterId };
      throw new DisterError("DISTER_ERR_IDENTITY", { reason: `it belongs to cluster ${known}, not to ${clusterId}` });
    });
  }

  /**
   * Stores the key of the agent, unless a key is already stored.
   * @internal
   */
  async setAgentKey(agentKey: string): Promise<void> {
    checkString("agentKey", agentKey);
    return this.#update((identity) => (identity.agentKey === undefined ? { ...identity, agentKey } : identity));
  }

  /** @internal */
  async setAgentName(agentName: string): Promise<void> {
    checkString("agentName", agentName);
    return this.#update((identity) => (identity.agentName === agentName ? identity : { ...identity, agentName }));
  }

  /** @internal */
  async setFollowed(followed: KnownCluster): Promise<void> {
    checkKnownCluster("followed", followed);
    return this.#update((identity) => ({ ...identity, followed }));
  }

  /** @internal */
  async setOwnIp(ownIp: string | undefined): Promise<void> {
    if (ownIp !== undefined) checkString("ownIp", ownIp);
    return this.#update((identity) => ({ ...identity, ownIp }));
  }

  /** @internal */
  forgetOrigin(): Promise<void> {
    return this.#update(({ origin: _origin, ...identity }) => identity);
  }

  /**
   * Stores the address of a replica, unless an address is already stored.
   * @internal
   */
  async setAddress(address: string): Promise<void> {
    checkString("address", address);
    return this.#update((identity) => (identity.address === undefined ? { ...identity, address } : identity));
  }

  /**
   * Opens the log of this node, and records that the log exists. It blocks on the disk, so it is only for the start of the node.
   * @param open - opens or creates a log, and refuses the log of another owner.
   * @throws DisterError `DISTER_ERR_DAMAGED` if the node has had a log, and that log is gone. The node could otherwise vote twice in
   *   one term, or for a candidate that lacks committed entries (Raft §5.2, §5.4.1).
   */
  async openLog<Log extends LogStore>(open: (place: LogPlace) => Promise<Log>): Promise<Log> {
    checkFunction("open", open);
    const { group, nodeId, clusterId, logMade } = this.#identity;
    const directory = join(this.#directory, "log");
    const names = this.#fileSystem.exists(directory) ? this.#fileSystem.list(directory) : [];
    if (logMade && names.every((name) => name === "lock")) {
      const reason = `${directory} is missing, including the votes of this node`;
      throw new DisterError("DISTER_ERR_DAMAGED", { path: this.#directory, reason });
    }
    // A Raft node gets lost entries from its leader, and refuses to start if no other voter can have them.
    const log = await open({ directory, identity: { group, nodeId, clusterId }, canRepair: true });
    try {
      if (!logMade) this.#save({ ...this.#identity, logMade: true });
      return log;
    } catch (error) {
      await log.close().catch(() => undefined);
      throw error;
    }
  }

  /** Changes the file as {@link #save} does, but without blocking. Updates run one after the other. */
  #update(change: (identity: Identity) => Identity): Promise<void> {
    return this.#updates.run(async () => {
      const identity = change(this.#identity);
      if (identity === this.#identity) return;
      await replaceDurably(this.#fileSystem, `${this.#directory}/identity.json`, [[0, encodeIdentity(identity)]]);
      this.#identity = identity;
    });
  }

  #save(identity: Identity): void {
    replaceDurablyNow(this.#fileSystem, `${this.#directory}/identity.json`, [[0, encodeIdentity(identity)]]);
    this.#identity = identity;
  }
}

function encodeIdentity(identity: Identity): Uint8Array {
  return Buffer.from(`${JSON.stringify({ format: FORMAT, ...identity, check: checkOf(identity) }, null, 2)}\n`);
}

/** CRC-32 of the fields in a fixed order, eight hexadecimal digits. */
function checkOf(identity: Identity): string {
  const { nodeId, group, clusterId, accepted, logMade, agentKey, agentName, origin, address, followed, ownIp } =
    identity;
  const optional = [agentKey, agentName, origin, address, followed, ownIp];
  return crc32(JSON.stringify([nodeId, group, clusterId, accepted, logMade, ...optional]))
    .toString(16)
    .padStart(8, "0");
}

function checkFields({ nodeId, group, clusterId, logMade }: Identity): void {
  if (!isHexId(nodeId) || typeof group !== "string" || typeof logMade !== "boolean")
    throw new Error("missing or invalid field");
  if (clusterId !== "" && !isHexId(clusterId)) throw new Error("invalid cluster id");
}

function readIdentity(fileSystem: FileSystem, path: string): Identity {
  const file = fileSystem.open(path, "read");
  const bytes = new Uint8Array(file.size());
  try {
    file.readAt(bytes, 0);
  } finally {
    file.close();
  }
  try {
    const text = new TextDecoder("utf-8", { fatal: true }).decode(bytes);
    const read = JSON.parse(text) as Identity & { format: number; check: string };
    const { nodeId, group, clusterId, accepted, logMade, agentKey, agentName, origin, address, followed, ownIp } = read;
    assertFormat(`the format of ${path}`, { got: read.format, supported: FORMAT });
    if (read.format !== FORMAT) throw new Error("missing or invalid format");
    checkFields(read);
    const identity = {
      nodeId,
      group,
      clusterId,
      accepted: accepted ?? null,
      logMade,
      ...(agentKey !== undefined && { agentKey }),
      ...(agentName !== undefined && { agentName }),
      ...(origin !== undefined && { origin }),
      ...(address !== undefined && { address }),
      ...(followed !== undefined && { followed }),
      ...(ownIp !== undefined && { ownIp }),
    };
    // An id with a wrong digit is still valid, so only the checksum detects it.
    if (read.check !== checkOf(identity)) throw new Error("damaged file: wrong checksum");
    return identity;
  } catch (cause) {
    if (isDisterError(cause, "DISTER_ERR_NEWER")) throw cause;
    const wayOut =
      "if it is damaged, move the data aside (`dister node reset` does that for a node of dister), and let the node join as a new member";
    throw new DisterError(
      "DISTER_ERR_IDENTITY",
      { reason: `${path}: ${(cause as Error).message}; ${wayOut}` },
      { cause },
    );
  }
}
