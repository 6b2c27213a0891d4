import { type CrashChoice, MemoryFileSystem, SECTOR_BYTES } from "@dister/testing";
import { DisterError, type FileHandle, type FileSystem } from "@dister/types";
import type { RunInProcess } from "./machine-clock.ts";
import { processFiles } from "./process-files.ts";
import type { Random } from "./random.ts";
import type { Simulation } from "./simulation.ts";

/** Range of the duration of a sync. */
export interface DiskSpeed {
  readonly syncMsMin: number;
  readonly syncMsMax: number;
}

export const NORMAL_DISK: DiskSpeed = Object.freeze({ syncMsMin: 0.2, syncMsMax: 3 });

/** A process that uses a disk. */
export interface DiskProcess {
  readonly run: RunInProcess;
  readonly isAlive: () => boolean;
  /** Called when an asynchronous sync starts. */
  readonly syncing: () => void;
}

/** Disk of a machine, with sync delays and injected failures. */
export class MachineDisk {
  readonly files = new MemoryFileSystem();
  readonly #simulation: Simulation;
  readonly #name: string;
  readonly #random: Random;
  #speed = NORMAL_DISK;
  /** Last failure injected since the start of the process, which permits the process to stop. */
  injectedFault: "none" | "write" | "sync" = "none";
  isFull = false;
  /** Syncs that wait while the disk is frozen; null if it is not. */
  #frozen: (() => void)[] | null = null;
  #writeFault: { remaining: number; readonly share: number } | null = null;

  constructor(simulation: Simulation, name: string) {
    this.#simulation = simulation;
    this.#name = name;
    this.#random = simulation.random(`disk ${name}`);
  }

  setSpeed(speed: DiskSpeed): void {
    this.#speed = speed;
  }

  /** Completes no sync until {@link MachineDisk.thaw}. */
  freeze(): void {
    this.#frozen ??= [];
  }

  thaw(): void {
    for (const complete of this.#frozen ?? []) this.#simulation.after(0, `${this.#name} synced`, complete);
    this.#frozen = null;
  }

  /** Fails the n-th sync of a file from now on. */
  failSync(nth: number): void {
    this.files.inject({ operation: "sync", nth, error: "EIO" });
    this.injectedFault = "sync";
  }

  /** Fails the n-th write from now on, after writing a share of it, rounded down to whole sectors. */
  failWrite(nth: number, share: number): void {
    this.#writeFault = { remaining: nth, share };
    this.injectedFault = "write";
  }

  /** Permits this number of modifying operations; then everything fails until the process ends. */
  haltAfter(operations: number): void {
    this.files.haltAfter(operations);
    this.injectedFault = "write";
  }

  /** Fills the disk except for 1 KiB, or frees it. Allocated space remains usable. */
  setFull(isFull: boolean): void {
    this.isFull = isFull;
    this.files.setCapacity(isFull ? this.files.usedBytes + 1_024 : Number.POSITIVE_INFINITY);
  }

  /** Removes pending failures. */
  clearFaults(): void {
    this.files.clearFaults();
    this.#writeFault = null;
  }

  /** Ends the use by the current process. `choice` selects the unsynced data that survives. */
  crash(choice: CrashChoice): void {
    this.files.crash(choice);
    this.#writeFault = null;
    this.injectedFault = "none";
  }

  /** File system for one process; it fails after the process has ended. */
  forProcess({ run, isAlive, syncing }: DiskProcess): FileSystem {
    return processFiles(this.files, isAlive, (handle) => this.#withSyncDelay(handle, run, syncing));
  }

  #write(handle: FileHandle, buffers: readonly Uint8Array[], position: number): void {
    const fault = this.#writeFault;
    if (fault === null || --fault.remaining > 0) return handle.writeAt(buffers, position);
    this.#writeFault = null;
    const bytes = Buffer.concat(buffers);
    const end = position + Math.floor(bytes.length * fault.share);
    const written = Math.max(0, Math.floor(end / SECTOR_BYTES) * SECTOR_BYTES - position);
    handle.writeAt([bytes.subarray(0, written)], position);
    throw new DisterError("DISTER_ERR_DISK", { operation: "write", path: handle.path, reason: "EIO" });
  }

  #withSyncDelay(handle: FileHandle, run: RunInProcess, syncing: () => void): FileHandle {
    return {
      path: handle.path,
      size: () => handle.size(),
      writeAt: (buffers, position) => this.#write(handle, buffers, position),
      readAt: (target, position) => handle.readAt(target, position),
      truncate: (size) => handle.truncate(size),
      datasyncNow: () => handle.datasyncNow(),
      close: () => handle.close(),
      // Like `fdatasync`, covers only data that was written before the call.
      datasync: () => {
        const release = this.files.holdSyncs();
        const synced = handle.datasync();
        const { syncMsMin, syncMsMax } = this.#speed;
        this.#simulation.after(this.#random.between(syncMsMin, syncMsMax), `${this.#name} synced`, () => {
          if (this.#frozen === null) run(release);
          else this.#frozen.push(() => run(release));
        });
        syncing();
        return synced;
      },
    };
  }
}
