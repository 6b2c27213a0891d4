import { join } from "node:path";
import { DisterError, type LogStore, type NodeId, type NodeInfo, type StateMachine } from "@dister/types";
import { CONTRACT_CHECKS, checkNoSurplus } from "@dister/types/internal/arguments";
import { assertNodeVersion } from "@dister/types/internal/platform";
import { IdentityFile } from "../identity/identity-file.ts";
import { openStateMachine, storedIndexOf } from "../simple-state-machine.ts";
import { makeDurableDirectory } from "../snapshot-file.ts";
import { parseAddress } from "./address.ts";
import { guardedFunctions } from "./guarded-functions.ts";
import { Lifetime } from "./lifetime.ts";
import type { Replica } from "./replica.ts";
import { type ReplicaOptions, type ReplicaSettings, replicaSettings } from "./replica-options.ts";
import { RunningReplica } from "./running-replica.ts";

/** The group in the identity file, which keeps a replica and a dister node from opening each other's directories. */
const GROUP = "replica.raft.dister";

/**
 * Starts one replica of a state. It resolves when the replica listens and has restored the state from its own disk, and does not wait
 * for the other replicas.
 *
 * At its first start, the replica stores a random id and its address. It then stores the first cluster that it bootstraps or is added
 * to, and never takes commands from another cluster.
 * @throws DisterError `DISTER_ERR_INVALID` for a wrong option; `DISTER_ERR_IDENTITY` if the directory, a part of it, or the stored
 *   state belongs to another replica; `DISTER_ERR_DAMAGED` or `DISTER_ERR_LOG_CORRUPT` if data is missing; `DISTER_ERR_LOCKED` if the
 *   directory is in use; `DISTER_ERR_CONFIG` if Node.js is too old, the port is in use, or the host name resolves to loopback;
 *   `DISTER_ERR_STOPPED` if `apply` or `restore` throws;
 *   `DISTER_ERR_DISK`, `DISTER_ERR_DISK_FULL`. Nothing stays open then.
 * @example
 * ```js
 * let lines = [];
 * await using replica = await startReplica({
 *   address: "10.0.0.1:7000",
 *   bootstrap: ["10.0.0.1:7000", "10.0.0.2:7000", "10.0.0.3:7000"],
 *   storage: diskStorage("data"),
 *   network: tcpNetwork({ secret: process.env.SECRET }),
 *   stateMachine: {
 *     appliedIndex: "in-memory",
 *     apply: (command) => lines.push(command.toString()),
 *     snapshot: () => JSON.stringify(lines),
 *     restore: (snapshot) => (lines = JSON.parse(snapshot.toString())),
 *   },
 * });
 * await replica.propose("hello");
 * ```
 */
export async function startReplica<Result>(
  options: ReplicaOptions<Result>,
  ...surplus: undefined[]
): Promise<Replica<Result>> {
  checkNoSurplus(surplus);
  assertNodeVersion(process.versions.node, "@dister/raft");
  const settings = replicaSettings(options);
  const lifetime = new Lifetime();
  try {
    const data = await openData(settings, lifetime);
    const connections = await listen(settings, data.identity, lifetime);
    // An address on which this machine cannot listen is not stored, so a typo can still be corrected.
    await data.identity.setAddress(settings.address);
    return await RunningReplica.start({ ...settings, ...data, ...connections, lifetime });
  } catch (error) {
    await lifetime.close().catch(() => undefined);
    throw lifetime.failure ?? error;
  }
}

async function openData<Result>(
  { address, storage, functions, rng, logger }: ReplicaSettings<Result>,
  lifetime: Lifetime,
) {
  const { fileSystem, directory } = storage;
  makeDurableDirectory(fileSystem, directory);
  lifetime.onClose(fileSystem.lock(join(directory, "lock")));
  if (fileSystem.exists(join(directory, "log")) && !fileSystem.exists(join(directory, "identity.json"))) {
    const reason =
      "it has a log, but no identity.json. Call removeMember, start with an empty directory, and call addMember";
    throw new DisterError("DISTER_ERR_DAMAGED", { path: directory, reason });
  }
  const identity = IdentityFile.open({ fileSystem, rng, directory, group: GROUP });
  const { nodeId, address: stored = address } = identity.current;
  if (stored !== address) {
    const reason = `${directory} belongs to the replica at ${stored}, and not to ${address}. To move a member, start a replica with an empty directory, and call addMember and removeMember`;
    throw new DisterError("DISTER_ERR_IDENTITY", { reason });
  }
  const log = await identity.openLog((place) => storage.openLog(place, logger));
  lifetime.onClose(() => log.close());
  const watch = await storage.watch?.([join(directory, "lock"), join(directory, "log")], (error) =>
    lifetime.fail(error),
  );
  lifetime.onClose(() => watch?.close());
  const guarded = guardedFunctions(functions, lifetime);
  const stateMachine = await openStateMachine(guarded, { fileSystem, directory, owner: nodeId });
  lifetime.onClose(() => stateMachine.close());
  lifetime.onClose(() => (lifetime.failure === undefined ? stateMachine.saveAtClose() : undefined));
  assertStateIsFromLog(storedIndexOf(guarded), log, stateMachine);
  return { identity, log, stateMachine };
}

/** Only durable entries are applied, so a state that is ahead of the log comes from another log. Its index would hide new commands. */
function assertStateIsFromLog(appliedIndex: number, log: LogStore, stateMachine: StateMachine): void {
  const lastIndex = Math.max(log.lastIndex(), log.repairPoint().index, stateMachine.applied().index);
  if (appliedIndex <= lastIndex) return;
  const reason = `stateMachine.appliedIndex is ${appliedIndex}, but the log ends at ${lastIndex}. Use the directory that belongs to this state, or start with an empty state`;
  throw new DisterError("DISTER_ERR_IDENTITY", { reason });
}

async function listen(
  { address, network, logger }: ReplicaSettings<unknown>,
  identity: IdentityFile,
  lifetime: Lifetime,
) {
  const { host: ip, ports } = parseAddress("options.address", address);
  const greetings = new Map<NodeId, NodeInfo>();
  const peers = await network.listen({
    self: () => ({ id: identity.current.nodeId, cluster: identity.current.clusterId, ip, ports }),
    onInfo: (info) => void greetings.set(info.id, info),
    logger,
  });
  CONTRACT_CHECKS.rpc("result of network.listen", peers);
  lifetime.onClose(() => peers.close());
  return { peers, greetings };
}
