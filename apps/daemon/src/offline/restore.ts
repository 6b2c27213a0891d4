import { dirname, join, resolve } from "node:path";
import { instanceKey } from "@dister/model/services";
import { IdentityFile } from "@dister/server";
import { drawSuccessorId, machineNetwork } from "@dister/server/internal";
import { encodeCommand } from "@dister/store";
import { inspectBackup, restoreBackup, startIndex } from "@dister/store/internal";
import {
  type Config,
  DisterError,
  type LogId,
  logIdIndex,
  logIdOf,
  type Membership,
  ROLE,
  type Service,
} from "@dister/types";
import { type BackupHead, drawHexId, NO_MEMBERSHIP, type StatusChange } from "@dister/types/internal";
import { openingSecrets } from "../config/secrets.ts";
import {
  allowMove,
  assertNoData,
  dataDirectories,
  prepareDirectory,
  putInPlace,
  unusable,
} from "./data-directories.ts";
import { forceConfiguration, onlyVoter } from "./forced-configuration.ts";
import type { OfflineParts } from "./offline-parts.ts";

/** Status changes per command: far below the size limit of an entry. */
const STATUSES_PER_COMMAND = 5_000;
/** An older backup makes no instance a last resort, because it could bring back a primary that has been replaced since. */
const RECENT_MS = 600_000;

export interface RestoreOptions {
  /** Path of the backup. */
  readonly from: string;
  readonly config: Config;
  /** Allow a group other than that of the backup. */
  readonly otherGroup: boolean;
  /** If true, the encrypted passwords of health checks are left out, so that the secret that encrypted them is not needed. */
  readonly withoutPasswords?: boolean;
  /** A log id that the new cluster must start above. */
  readonly above?: LogId | undefined;
  /**
   * Verifies that the cluster of the backup no longer runs. It rejects if that cluster, or another one, still answers. If it is
   * given, the restored node checks that again at its first start.
   */
  readonly assertAlone?: ((head: BackupHead) => Promise<void>) | undefined;
}

export interface Restored {
  /**
   * Whether the passwords and HTTP headers of health checks were `restored` from the backup or `omitted`; `none` if there were
   * none.
   */
  readonly passwords: "none" | "restored" | "omitted";
  /** Metadata of the backup. */
  readonly head: BackupHead;
  /** The id of the new cluster. `node` is the id of its first node. */
  readonly cluster: string;
  readonly node: string;
  readonly group: string;
  readonly directory: string;
  /** The log id at which the new cluster starts. */
  readonly start: LogId;
}

/**
 * Creates a data directory from a backup: the only node of a new cluster, with the state of the backup. The directory is built
 * under a temporary name and renamed when it is complete and durable.
 * @throws DisterError `DISTER_ERR_SNAPSHOT` for a damaged backup, `DISTER_ERR_IDENTITY` for a directory with data or a backup of
 *   another group, `DISTER_ERR_CONFIG` for a `Secret` that does not decrypt its passwords or as {@link startIndex}, `DISTER_ERR_LOCKED` during another
 *   restore, and errors of the disk. In these cases there is no data directory.
 */
export async function restore(parts: OfflineParts, options: RestoreOptions): Promise<Restored> {
  const { fileSystem } = parts;
  const { config, from } = options;
  if (config.Role !== ROLE.server) {
    throw new DisterError("DISTER_ERR_CONFIG", {
      key: "Role",
      got: config.Role,
      allowed: "server, because the first node must vote",
    });
  }
  const place = dataDirectories(config.SavePath);
  assertEmptyPlace(parts, place);
  // Verifies the complete backup before any change.
  const { head } = await inspectBackup(parts.readFile(from));
  assertGroup(head, options);
  assertSecret(head, options);
  await options.assertAlone?.(head);
  const old = { index: head.index, dataMs: head.timeMs, nowMs: parts.wallMs(), above: options.above };
  const start = logIdOf(startIndex(old), 0);
  fileSystem.makeDirectory(place.savePath);
  fileSystem.syncDirectory(dirname(resolve(place.savePath)));
  const unlock = prepareDirectory(parts, place.restoring);
  try {
    const cluster = drawSuccessorId(head.cluster, parts.rng);
    const node = drawHexId(parts.rng);
    const passwords = passwordsOf(head, options);
    const restored = { head, cluster, node, group: config.Group, directory: place.directory, passwords, start };
    await build(parts, place.restoring, restored, options);
    fileSystem.syncDirectory(place.restoring);
    allowMove(unlock);
    putInPlace(parts, place, place.restoring);
    return restored;
  } catch (error) {
    allowMove(unlock);
    parts.removeTree(place.restoring);
    throw error;
  } finally {
    unlock();
  }
}

function assertEmptyPlace({ fileSystem }: OfflineParts, place: ReturnType<typeof dataDirectories>): void {
  assertNoData(fileSystem, place);
  if (fileSystem.exists(place.recovering)) {
    throw unusable(`a recovery was interrupted (${place.recovering}): run dister recover again to complete it`);
  }
}

function assertGroup({ group }: BackupHead, { config, otherGroup }: RestoreOptions): void {
  if (group === config.Group || otherGroup) return;
  const reason = `the backup is of the group ${group}, but the configured Group is ${config.Group}`;
  throw unusable(`${reason}; use --Group=${group} or --other-group`);
}

function assertSecret({ secrets }: BackupHead, { config, withoutPasswords = false }: RestoreOptions): void {
  if (secrets !== "encrypted" || withoutPasswords || openingSecrets(config).length > 0) return;
  const allowed = "the Secret of the cluster at the time of the backup, or --without-passwords";
  throw new DisterError(
    "DISTER_ERR_CONFIG",
    { key: "Secret", got: "nothing for encrypted passwords", allowed },
    {
      message:
        "the backup contains encrypted passwords, but no Secret is configured. Set the Secret that the cluster had at the time of the backup, or add --without-passwords",
    },
  );
}

function passwordsOf({ secrets }: BackupHead, { withoutPasswords = false }: RestoreOptions): Restored["passwords"] {
  if (secrets === "encrypted") return withoutPasswords ? "omitted" : "restored";
  return secrets;
}

async function build(
  parts: OfflineParts,
  directory: string,
  restored: Restored,
  options: RestoreOptions,
): Promise<void> {
  const { config } = options;
  const { fileSystem, rng } = parts;
  const { node: nodeId, cluster: clusterId, group } = restored;
  const index = logIdIndex(restored.start);
  const term = restored.head.term;
  const isRecent = Math.abs(parts.wallMs() - restored.head.timeMs) < RECENT_MS;
  const { services, inState } = await fillState(parts, { path: join(directory, "state.db"), index, isRecent }, options);
  const membership = onlyVoter(nodeId, config, { membership: inState, host: ownHostIn(restored.head) });
  const identity = { nodeId, group, clusterId, accepted: { clusterId, membership }, logMade: true };
  const origin = options.assertAlone && { cluster: restored.head.cluster, addresses: restored.head.addresses ?? [] };
  IdentityFile.make({ fileSystem, directory, identity: { ...identity, ...(origin && { origin }) } });
  const log = await parts.openLog(join(directory, "log"), { group, nodeId, clusterId });
  try {
    await log.reset({ index, term });
    const commands = uncheckedCommands(services, `restore.${clusterId}`);
    await forceConfiguration(log, { term: term + 1, after: { index, term }, membership, commands }, rng);
  } finally {
    await log.close();
  }
}

/** Returns the address in the backup that belongs to this machine, if the machine was a member. */
function ownHostIn({ addresses = [] }: BackupHead): string | undefined {
  const own = new Set(machineNetwork.interfaces().map(({ address }) => address));
  return addresses.find(({ host }) => own.has(host))?.host;
}

/** @returns `services` without the instances that are last resorts until their first results. */
async function fillState(
  parts: OfflineParts,
  { path, index, isRecent }: { path: string; index: number; isRecent: boolean },
  { from, config, withoutPasswords = false }: RestoreOptions,
): Promise<{ services: readonly Service[]; inState: Membership }> {
  const store = await parts.openStore(path);
  try {
    const secrets = withoutPasswords ? [] : openingSecrets(config);
    await restoreBackup(parts.readFile(from), store, secrets);
    store.renumber(index);
    const doubted = isRecent ? store.doubtResults(parts.wallMs()) : new Set();
    const services = store.services().map((service) => ({
      ...service,
      instances: service.instances.filter(({ id }) => !doubted.has(instanceKey({ service: service.name, id }))),
    }));
    return { services, inState: store.membership() ?? NO_MEMBERSHIP };
  } finally {
    await store.close();
  }
}

/**
 * Resets the status of instances, because the results in the backup can be outdated. Instances are used after their first
 * successful check, or immediately with `"start": "passing"`.
 */
function uncheckedCommands(services: readonly Service[], requestId: string): Uint8Array[] {
  const changes = services.flatMap(({ name: service, instances }) =>
    instances.flatMap(({ id, definedIndex, health, checkStates }) =>
      checkStates
        .filter(({ status }) => health !== "unknown" || status !== "unknown")
        .map(({ id: check }): StatusChange => ({ service, id, check, definedIndex, status: "unknown" })),
    ),
  );
  const count = Math.ceil(changes.length / STATUSES_PER_COMMAND);
  return Array.from({ length: count }, (_, at) => {
    const part = changes.slice(at * STATUSES_PER_COMMAND, (at + 1) * STATUSES_PER_COMMAND);
    return encodeCommand({
      requestId: `${requestId}.${at}`,
      timeMs: 0,
      wallMs: 0,
      command: { type: "serviceStatus", changes: part },
    });
  });
}
