// Starts a server or monitor. A client node does not load this file. In the bundle of `disterd`, it therefore loads neither Raft,
// nor the log, nor the store.
import { join } from "node:path";
import { openLog } from "@dister/log";
import { FileWatch } from "@dister/log/internal";
import { MemberNode } from "@dister/server";
import type { MemberSettings, NodeComponents } from "@dister/server/internal";
import { openStore, type Store } from "@dister/store";
import { moveDatabaseAside } from "@dister/store/internal";
import { type DisterError, type FileSystem, isDisterError } from "@dister/types";
import { systemClock as clock, systemRng as rng } from "@dister/types/system";
import type { TcpPeers } from "@dister/wire";
import { applicationRules } from "../deploys/application-rules.ts";
import { reportMetrics } from "../deploys/report-metrics.ts";
import { partLogger } from "../logging/part-logger.ts";
import { type DamagedStart, isDamage } from "../offline/damaged-start.ts";
import { LOCK_NAME } from "../offline/data-directories.ts";
import { offlineParts } from "../offline/offline-parts.ts";
import { reset } from "../offline/reset.ts";
import { addPendingTokens } from "../offline/token-reset.ts";
import { openMemberAdapters } from "./adapters.ts";
import { BackupSchedule } from "./backup-schedule.ts";
import type { Handshakes } from "./handshakes.ts";
import { refuseRemovedClients } from "./removed-clients.ts";

/** Time between two verifications of the database. */
const SCRUB_MS = 3_600_000;

type Parts = Omit<NodeComponents, "log" | "state"> & { readonly rpc: TcpPeers };

/** The parts that `node.ts` has already opened, as it does for a node of any role. */
interface Start {
  readonly fileSystem: FileSystem;
  /** The data directory. */
  readonly directory: string;
  readonly damagedStart: DamagedStart;
  readonly handshakes: Handshakes;
  readonly adapters: Parameters<typeof openMemberAdapters>[1];
  /** Closes all parts of the node. */
  readonly close: () => Promise<void>;
}

/** Starts a node that stores the cluster's data (role `server` or `monitor`), after opening its log and its database. */
export async function startMember(
  parts: Parts,
  options: Omit<MemberSettings, "onFatal">,
  { fileSystem, directory, damagedStart, handshakes, adapters, close }: Start,
): Promise<{ node: MemberNode; url: string; failed: Promise<never> }> {
  const { rpc, logger } = parts;
  const { closers } = adapters;
  const refuse = async (error: unknown): Promise<never> => {
    throw isDamage(error) ? await damagedStart.failure(error, { directory, rpc, clock }) : error;
  };
  const { log, store } = await openData({ ...parts, fileSystem, directory }, closers).catch(refuse);
  closers.push(refuseRemovedClients(store, rpc));

  const { promise: failed, reject: fail } = Promise.withResolvers<never>();
  failed.catch(() => undefined);
  let schedule: BackupSchedule | undefined;
  const host = parts.host && { ...parts.host, backups: () => schedule };
  const components = { ...parts, host, log, store, applicationRules, serviceMetrics: reportMetrics(store) };
  const node = new MemberNode({ ...components, ...options, onFatal: (error) => fail(error) });
  handshakes.attach(node);
  closers.push(() => node.stop());
  const url = await node.start().catch(refuse);
  handshakes.started();
  const watch = await watchData(directory, store, (error) => {
    logger.error("the node stops itself", { error });
    fail(error);
    // Close the node, because a program that embeds it keeps running, and the node must not acknowledge further writes.
    setImmediate(() => void close().catch(() => undefined));
  });
  closers.push(() => watch.close());
  await openMemberAdapters(node, adapters);
  const { Backups } = adapters.config;
  if (Backups.directory !== "") {
    const { self } = parts;
    schedule = new BackupSchedule(
      { node: self.id, cluster: () => self.cluster, backup: () => node.backup(), fileSystem, clock, logger },
      Backups,
    );
    closers.push(() => schedule?.stop());
  }
  const running = new AbortController();
  closers.push(() => running.abort());
  void addPendingTokens({ fileSystem, node, clock, rng, logger, audit: options.api.audit }, directory, running.signal);
  return { node, url, failed };
}

/**
 * Moves the data directory of a stopped member aside. The function is in this module because a member has loaded it at its start. A
 * module that is imported only now could come from a newer version of dister that was installed meanwhile.
 */
export function moveDataAside(savePath: string): ReturnType<typeof reset> {
  return reset(offlineParts(), { savePath, remove: false, confirm: async () => {} });
}

/** Opens the log and the database of a member. */
async function openData(parts: Parts & Pick<Start, "fileSystem" | "directory">, closers: (() => unknown)[]) {
  const { fileSystem, directory, identity, logger } = parts;
  const log = await identity.openLog((place) => openLog({ ...place, fileSystem, logger: partLogger(logger, "log") }));
  closers.push(() => log.close());
  const path = join(directory, "state.db");
  const open = (): Promise<Store> =>
    openStore({ path, scheduler: parts.scheduler, logger: partLogger(logger, "store") });
  const store = await open().catch(async (error: unknown) => {
    // A damaged database can be rebuilt only if the log was never compacted, and so still contains every write.
    if (!isDisterError(error, "DISTER_ERR_DAMAGED") || log.base().index > 0) throw error;
    const aside = await moveDatabaseAside(path);
    logger.error("damaged database moved aside, applying the log again", { reason: error.message, aside });
    return open();
  });
  const scrubs = setInterval(() => void store.scrub(), SCRUB_MS).unref();
  closers.push(async () => {
    clearInterval(scrubs);
    // Verify the database before closing it. This is the last chance to repair the file from memory.
    await store.scrub();
    await store.close();
  });
  return { log, store };
}

/** Watches one file in each part that can be removed separately: data directory, log, and database. */
function watchData(directory: string, store: Store, onLost: (error: DisterError) => void): Promise<FileWatch> {
  const paths = [join(directory, LOCK_NAME), join(directory, "log", LOCK_NAME), join(directory, "state.db")];
  return FileWatch.start(paths, { clock, onLost, version: () => store.fileNumber });
}
