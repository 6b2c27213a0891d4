import { SECTOR_BYTES } from "@dister/testing";
import type { Cluster } from "../simulation/cluster.ts";
import { NORMAL_DISK } from "../simulation/disk.ts";
import type { Machine } from "../simulation/machine.ts";
import type { FaultInjector } from "./fault-injector.ts";
import type { Fault } from "./plan.ts";
import { targetOf } from "./process-faults.ts";

const DIRECTORY = "/data/log";
const LOG_FILE = /^\d+\.dlog$/;
/** Most records are smaller. */
const TYPICAL_RECORD_BYTES = 128;

function slowDown(cluster: Cluster, fault: Fault, syncMsMax: number): void {
  const { disk, name } = targetOf(cluster, fault);
  disk.setSpeed({ syncMsMin: syncMsMax / 4, syncMsMax });
  cluster.simulation.after(fault.durationMs, `disk of ${name} is fast again`, () => disk.setSpeed(NORMAL_DISK));
}

/** Offset after the last byte that is not zero. The rest of the file is unused. */
function endOfData(bytes: Uint8Array): number {
  let end = bytes.length;
  while (end > 0 && bytes[end - 1] === 0) end--;
  return end;
}

/** Content of a file, and the bytes that replace a part of it. */
interface FileChange {
  readonly bytes: Uint8Array;
  readonly offset: number;
  readonly changed: Uint8Array;
}

/**
 * Returns true if the damage may look like an interrupted batch, which the log does not detect
 * (packages/log/docs/log-file.md): damage to a last record whose last sector may hold only zeros, or damage that leaves a
 * sector with only zeros.
 */
function looksTorn({ bytes, offset, changed }: FileChange): boolean {
  const end = endOfData(bytes);
  const bytesToSector = (SECTOR_BYTES - (end % SECTOR_BYTES)) % SECTOR_BYTES;
  if (end - offset < TYPICAL_RECORD_BYTES && bytesToSector < TYPICAL_RECORD_BYTES) return true;
  const result = Uint8Array.from(bytes);
  result.set(changed, offset);
  for (let from = offset - (offset % SECTOR_BYTES); from < offset + changed.length; from += SECTOR_BYTES) {
    if (result.subarray(from, from + SECTOR_BYTES).every((byte) => byte === 0)) return true;
  }
  return false;
}

/** Damages a log file of a stopped machine, unless the log cannot detect the damage. */
function damageFile(machine: Machine, path: string, change: FileChange): void {
  if (looksTorn(change)) return;
  machine.disk.files.damage(path, change.offset, change.changed);
  machine.damage = "log";
}

/** Last log file of a machine, and the offset after its last record; undefined if it has none. */
export function endOfLog({ disk: { files } }: Machine): { readonly path: string; readonly end: number } | undefined {
  if (!files.exists(DIRECTORY)) return undefined;
  const name = files.list(DIRECTORY).findLast((each) => LOG_FILE.test(each));
  if (name === undefined) return undefined;
  const path = `${DIRECTORY}/${name}`;
  return { path, end: endOfData(files.contents(path)) };
}

/** Damages one byte of the last records of a stopped machine, at a distance from their end. */
export function damageTail(machine: Machine, bytesFromEnd: number): void {
  const tail = endOfLog(machine);
  if (tail !== undefined) damageAt(machine, tail.path, tail.end - 1 - bytesFromEnd);
}

/** Damages one byte of the records of a stopped machine. */
export function damageAt(machine: Machine, path: string, offset: number): void {
  const { files } = machine.disk;
  // The bytes before the records are index items, which are rebuilt from the records.
  if (offset < 4_096 || !files.exists(path)) return;
  const bytes = files.contents(path);
  if (offset >= endOfData(bytes)) return;
  damageFile(machine, path, { bytes, offset, changed: Uint8Array.of(bytes[offset]! ^ 0x10) });
}

/** Damages a byte or a sector at a random place in the log of a stopped machine. */
function damageAnywhere(machine: Machine, fault: Fault): void {
  const { files } = machine.disk;
  if (!files.exists(DIRECTORY)) return;
  // Sometimes the copy of the hard state instead. A node cannot recover if both copies are damaged.
  const isCopy = (fault.extra * 7919) % 1 < 0.15;
  const names = files.list(DIRECTORY).filter((name) => (isCopy ? name === "state" : LOG_FILE.test(name)));
  const name = names[Math.floor(fault.variant * names.length)];
  if (name === undefined) return;
  const path = `${DIRECTORY}/${name}`;
  const bytes = files.contents(path);
  const end = endOfData(bytes);
  if (end === 0) return;
  const offset = Math.floor(fault.extra * end);
  const length = fault.target < 0.5 ? 1 : Math.min(SECTOR_BYTES, end - offset);
  const changed = bytes
    .slice(offset, offset + length)
    .map((byte, at) => (length === 1 ? byte ^ 0x10 : at % 2 ? 0 : byte ^ 0xff));
  damageFile(machine, path, { bytes, offset, changed });
}

export const DISK_FAULTS = {
  "disk.slow": (cluster, fault) => slowDown(cluster, fault, 5 + fault.variant * 200),
  "disk.all-slow": ({ machines, simulation, settings }, fault) => {
    const syncMsMax = settings.raft.electionTimeoutMs * (0.02 + fault.variant);
    for (const { disk } of machines) disk.setSpeed({ syncMsMin: fault.extra * syncMsMax, syncMsMax });
    simulation.after(3 * fault.durationMs, "disks are fast again", () => {
      for (const { disk } of machines) disk.setSpeed(NORMAL_DISK);
    });
  },
  "disk.hang": (cluster, fault) =>
    slowDown(cluster, { ...fault, target: fault.target / 3 }, 2_000 + fault.variant * 3_000),
  "disk.failed-sync": (cluster, fault) => {
    const { disk } = targetOf(cluster, fault);
    disk.failSync(1 + Math.floor(fault.variant * 5));
  },
  "disk.failed-write": (cluster, fault) => {
    const { disk } = targetOf(cluster, fault);
    disk.failWrite(1 + Math.floor(fault.variant * 8), fault.extra);
  },
  "disk.full": (cluster, fault) => {
    const { disk, name } = targetOf(cluster, fault);
    disk.setFull(true);
    cluster.simulation.after(fault.durationMs, `disk of ${name} has space again`, () => disk.setFull(false));
  },
  "disk.damage": (cluster, fault) => {
    const machine = targetOf(cluster, fault);
    if (!cluster.hasIntactMajorityWithout([machine])) return;
    machine.restartAtMs = cluster.simulation.nowMs + fault.durationMs;
    machine.crash("kill");
    damageAnywhere(machine, fault);
  },
} as const satisfies Record<string, FaultInjector>;
