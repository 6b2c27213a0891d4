import { join } from "node:path";
import type { DiskLog } from "@dister/log";
import { type Identity, IdentityFile } from "@dister/server";
import { drawSuccessorId, type SavedOutage } from "@dister/server/internal";
import { decodeEntry, startIndex } from "@dister/store/internal";
import {
  type Config,
  DisterError,
  type FileSystem,
  isDisterError,
  LIMITS,
  type LogId,
  type LogPosition,
  logIdIndex,
  logIdOf,
  type Membership,
  ROLE,
} from "@dister/types";
import {
  allowMove,
  backupName,
  type DataDirectories,
  dataDirectories,
  hasData,
  LOCK_NAME,
  moveDirectory,
  OUTAGE_NAME,
  PORTS_NAME,
  prepareDirectory,
  putInPlace,
  unusable,
} from "./data-directories.ts";
import { forceConfiguration, onlyVoter } from "./forced-configuration.ts";
import type { OfflineParts } from "./offline-parts.ts";
import { planRecovery, type RecoverableData, type RecoveryPlan } from "./recovery-plan.ts";

const COPY_BYTES = 1024 * 1024;

export interface RecoverOptions {
  readonly config: Config;
  /** Continue although damage of the log may have lost acknowledged entries. */
  readonly acceptDamage: boolean;
  /** A log id that the new cluster must start above. */
  readonly above?: LogId | undefined;
  /** Shows the plan and asks for confirmation; rejects to cancel without changes. */
  readonly confirm: (found: RecoverFound) => Promise<void>;
}

/** What a recovery has found in the data directory of the surviving node, and what it plans to do. */
export interface RecoverFound {
  readonly identity: Identity;
  readonly plan: RecoveryPlan;
  readonly logId: number;
  readonly keys: number;
  readonly services: number;
  /** The log id at which the new cluster starts. */
  readonly start: LogId;
}

export interface Recovered {
  /** The id of the new cluster. */
  readonly cluster: string;
  readonly node: string;
  readonly directory: string;
  /** New path of the unchanged old data directory; null if an earlier run has moved it. */
  readonly before: string | null;
}

/**
 * Turns a node that has survived the loss of the majority into a new cluster. A new directory gets the node's state with the rest of
 * its log applied, higher log ids, a new cluster id, and a membership with only this node in a new term. When that directory is
 * complete and durable, the old directory is renamed and the new one replaces it. After a crash, either the old node is unchanged,
 * or its start fails with a message on how to continue.
 * @throws DisterError `DISTER_ERR_LOCKED` while the node runs, `DISTER_ERR_IDENTITY` if there is nothing to recover; errors of
 * the log and the database.
 */
export async function recover(parts: OfflineParts, options: RecoverOptions): Promise<Recovered> {
  const { fileSystem } = parts;
  const { config } = options;
  const place = dataDirectories(config.SavePath);
  if (config.Role !== ROLE.server) {
    throw new DisterError("DISTER_ERR_CONFIG", {
      key: "Role",
      got: config.Role,
      allowed: "server, because this node must vote",
    });
  }
  if (!hasData(fileSystem, place.directory) && fileSystem.exists(place.recovering)) return finish(parts, place, null);
  if (!hasData(fileSystem, place.directory)) throw unusable(`nothing to recover: ${place.directory} has no data`);
  const unlock = fileSystem.lock(join(place.directory, LOCK_NAME));
  try {
    // Remove the directory of an interrupted run, because its data can be outdated.
    if (fileSystem.exists(place.recovering)) parts.removeTree(place.recovering);
    const identity = identityIn(parts, place, config);
    const cluster = drawSuccessorId(identity.clusterId, parts.rng);
    await prepare(parts, place, { ...options, identity, cluster });
    moveDirectory(fileSystem, place, { from: place.recoveringDraft, to: place.recovering });
    const before = backupName(fileSystem, place.directory, "before-recover", parts.wallMs());
    allowMove(unlock);
    moveDirectory(fileSystem, place, { from: place.directory, to: before });
    return finish(parts, place, before);
  } catch (error) {
    // The old directory is still in place: remove the temporary directories.
    if (hasData(fileSystem, place.directory))
      for (const left of [place.recoveringDraft, place.recovering]) parts.removeTree(left);
    throw error;
  } finally {
    unlock();
  }
}

function finish(parts: OfflineParts, place: DataDirectories, before: string | null): Recovered {
  const { clusterId: cluster, nodeId: node } = IdentityFile.read(parts.fileSystem, place.recovering);
  putInPlace(parts, place, place.recovering);
  return { cluster, node, directory: place.directory, before };
}

function identityIn({ fileSystem }: OfflineParts, { directory }: DataDirectories, config: Config): Identity {
  const identity = IdentityFile.read(fileSystem, directory);
  if (identity.group !== config.Group) {
    throw unusable(`this node belongs to the group ${identity.group}, but the configured Group is ${config.Group}`);
  }
  if (identity.clusterId === "") {
    throw unusable("nothing to recover: the node belongs to no cluster; run dister node reset to start over");
  }
  return identity;
}

type Preparation = RecoverOptions & { readonly identity: Identity; readonly cluster: string };

/** Reads the survivor, asks for confirmation, and creates the new directory. */
async function prepare(parts: OfflineParts, place: DataDirectories, preparation: Preparation): Promise<void> {
  const { identity } = preparation;
  const { nodeId, clusterId, group } = identity;
  const log = await openOldLog(parts, place, { nodeId, clusterId, group }, identity);
  try {
    const found = await readSurvivor(parts, place, log, preparation);
    await preparation.confirm(found);
    const unlock = prepareDirectory(parts, place.recoveringDraft);
    try {
      await build(parts, place, { ...preparation, log, ...found });
    } finally {
      unlock();
    }
  } finally {
    await log.close();
  }
}

function openOldLog(
  parts: OfflineParts,
  { directory }: DataDirectories,
  id: { nodeId: string; clusterId: string; group: string },
  { logMade }: Identity,
): Promise<DiskLog> {
  const logDirectory = join(directory, "log");
  if (logMade && !hasData(parts.fileSystem, logDirectory)) {
    throw unusable(`${logDirectory} is missing or empty: recover another node, or restore a backup`);
  }
  return parts.openLog(logDirectory, id);
}

/** Reads log and state, and plans the recovery. Closes the database, so that it consists of a single file. */
async function readSurvivor(
  parts: OfflineParts,
  { directory }: DataDirectories,
  log: DiskLog,
  { identity, acceptDamage, above }: Preparation,
): Promise<RecoverFound> {
  const store = await parts.openStore(join(directory, "state.db"));
  try {
    const applied = store.applied();
    const inState = store.membership();
    const initial = identity.accepted?.clusterId === identity.clusterId ? identity.accepted.membership : undefined;
    const known = inState === undefined || inState.members.length === 0 ? initial : inState;
    const termAtApplied = log.termAt(applied.index);
    // A log that conflicts with the state is dropped, including its memberships.
    const tail = readTail(log, applied.index + 1);
    const inLog = termAtApplied === applied.term ? tail.membership : undefined;
    const survivor: RecoverableData = {
      nodeId: identity.nodeId,
      hardState: log.hardState(),
      base: log.base(),
      last: { index: tail.lastIndex, term: log.termAt(tail.lastIndex) ?? 0 },
      poison: tail.poison,
      repairPoint: log.repairPoint(),
      applied,
      restoredFrom: store.restoredFrom(),
      termAtApplied,
      membership: inLog ?? known ?? { members: [] },
    };
    const plan = planRecovery(survivor);
    if (typeof plan === "string") throw unusable(plan);
    if (plan.lostUpTo > 0 && !acceptDamage) {
      const entries = `entries ${applied.index + 1} to ${plan.lostUpTo}`;
      const damage = `the log is damaged: ${entries} may be missing or outdated`;
      throw unusable(`${damage}. Recover another surviving member, or use --accept-damage if there is none`);
    }
    const counts = { keys: store.kvCount(), services: store.services().length, logId: store.appliedLogId() };
    const nowMs = parts.wallMs();
    const index = Math.max(plan.last.index, plan.lostUpTo, log.lastIndex());
    return { identity, plan, ...counts, start: logIdOf(startIndex({ index, dataMs: nowMs, nowMs, above }), 0) };
  } finally {
    await store.close();
  }
}

interface Tail {
  /** The last entry before the first one that cannot be applied, or the last entry of the log. */
  readonly lastIndex: number;
  readonly poison: string | undefined;
  /** The members of the cluster, according to the newest membership entry at or before the log index `lastIndex`. */
  readonly membership: Membership | undefined;
}

/** Reads the log from an index to the first entry that cannot be applied. */
function readTail(log: DiskLog, from: number): Tail {
  let membership: Membership | undefined;
  for (const entry of entriesOf(log, Math.max(from, log.firstIndex()), log.lastIndex())) {
    try {
      membership = decodeEntry(entry).membership ?? membership;
    } catch (error) {
      if (!isDisterError(error, "DISTER_ERR_ENTRY")) throw error;
      return { lastIndex: entry.index - 1, poison: String(error.details["reason"]), membership };
    }
  }
  return { lastIndex: log.lastIndex(), poison: undefined, membership };
}

function* entriesOf(log: DiskLog, from: number, to: number) {
  for (let index = from; index <= to;) {
    const entries = log.read(index, to, LIMITS.appendBytesMax);
    yield* entries;
    index += entries.length;
  }
}

async function build(
  parts: OfflineParts,
  place: DataDirectories,
  work: Preparation & RecoverFound & { readonly log: DiskLog },
): Promise<void> {
  const { fileSystem, rng } = parts;
  const { identity, cluster: clusterId, config, plan } = work;
  const { nodeId, group } = identity;
  const directory = place.recoveringDraft;
  const pathsOf = (name: string) => ({ from: join(place.directory, name), to: join(directory, name) });
  await copyFile(fileSystem, pathsOf("state.db"));
  // The node also starts without these files, or with a part of them.
  await keepOutage(fileSystem, pathsOf(OUTAGE_NAME)).catch(() => undefined);
  await copyFile(fileSystem, pathsOf(PORTS_NAME)).catch(() => undefined);
  const after = await completeState(parts, join(directory, "state.db"), work);
  const membership = onlyVoter(nodeId, config, { membership: plan.membership, host: plan.self.address.host });
  const addresses = plan.removedMembers.map(({ address }) => ({ host: address.host, raftPort: address.ports.raft }));
  const origin = { cluster: identity.clusterId, addresses };
  const newIdentity = { nodeId, group, clusterId, accepted: { clusterId, membership }, logMade: true, origin };
  IdentityFile.make({ fileSystem, directory, identity: newIdentity });
  const log = await parts.openLog(join(directory, "log"), { group, nodeId, clusterId });
  try {
    await log.reset(after);
    await forceConfiguration(log, { term: plan.term, after, membership, commands: [] }, rng);
  } finally {
    await log.close();
  }
  fileSystem.syncDirectory(directory);
}

/** Applies the retained entries to the copy of the state, and returns its position in the new cluster. */
async function completeState(
  parts: OfflineParts,
  path: string,
  { log, plan, start }: RecoverFound & { readonly log: DiskLog },
): Promise<LogPosition> {
  const store = await parts.openStore(path);
  try {
    for (const entry of entriesOf(log, store.applied().index + 1, plan.last.index)) await store.apply([entry]);
    store.renumber(logIdIndex(start));
    return store.applied();
  } finally {
    await store.close();
  }
}

/** A recovery ends an outage, also one that this node has not seen because it was down. */
async function keepOutage(fileSystem: FileSystem, paths: { from: string; to: string }): Promise<void> {
  if (fileSystem.exists(paths.from)) return copyFile(fileSystem, paths);
  const target = fileSystem.open(paths.to, "create");
  try {
    target.writeAt([Buffer.from(JSON.stringify({ machineCount: 0, instances: [] } satisfies SavedOutage))], 0);
    await target.datasync();
  } finally {
    target.close();
  }
}

/** Copies a file, and syncs its content. The caller must sync the directory to make the name durable. */
async function copyFile(fileSystem: FileSystem, { from, to }: { from: string; to: string }): Promise<void> {
  const source = fileSystem.open(from, "read");
  const target = fileSystem.open(to, "create");
  try {
    const buffer = new Uint8Array(COPY_BYTES);
    for (let at = 0; ;) {
      const count = source.readAt(buffer, at);
      if (count === 0) break;
      target.writeAt([buffer.subarray(0, count)], at);
      at += count;
    }
    await target.datasync();
  } finally {
    source.close();
    target.close();
  }
}
