import { execFileSync, spawnSync } from "node:child_process";
import { closeSync, ftruncateSync, mkdirSync, openSync, rmSync, statfsSync, writeSync } from "node:fs";
import { join } from "node:path";
import { isInSandbox } from "./sandbox.ts";

/** Enough space for the log of a long run. The image is sparse, so unused space costs nothing. */
const DISK_BYTES = 1024 * 1024 * 1024;
const BALLAST = "ballast";

/** The disk of a node: its own file system if possible, otherwise a directory. */
export type DiskKind = "ext4" | "tmpfs" | "directory";

/** The best kind that works on this machine. `ext4` has a real journal and real syncs; `tmpfs` works without root. */
export function bestDiskKind(scratch: string): DiskKind {
  if (!isInSandbox()) return "directory";
  for (const kind of ["ext4", "tmpfs"] as const) {
    const disk = new SmallDisk(kind, join(scratch, `try-${kind}`));
    try {
      disk.mount();
      disk.unmount();
      return kind;
    } catch {
      disk.unmount();
    }
  }
  return "directory";
}

/** The disk of one node, which can be filled and freed while the node runs. */
export class SmallDisk {
  readonly kind: DiskKind;
  readonly path: string;

  constructor(kind: DiskKind, path: string) {
    this.kind = kind;
    this.path = path;
  }

  mount(): void {
    mkdirSync(this.path, { recursive: true });
    if (this.kind === "tmpfs") command("mount", ["-t", "tmpfs", "-o", `size=${DISK_BYTES}`, "tmpfs", this.path]);
    if (this.kind !== "ext4") return;
    const image = `${this.path}.img`;
    const file = openSync(image, "w");
    ftruncateSync(file, DISK_BYTES);
    closeSync(file);
    command("mkfs.ext4", ["-q", "-m", "0", "-E", "lazy_itable_init=1,lazy_journal_init=1", image]);
    command("mount", ["-o", "loop", image, this.path]);
  }

  unmount(): void {
    if (this.kind === "directory") return;
    spawnSync("umount", ["-l", this.path], { stdio: "ignore" });
    rmSync(`${this.path}.img`, { force: true });
  }

  /** Fills the disk up to the last block. */
  fill(): void {
    const path = join(this.path, BALLAST);
    const { bavail, bsize } = statfsSync(this.path);
    spawnSync("fallocate", ["-l", String(Math.max(bsize, (bavail - 64) * bsize)), path], { stdio: "ignore" });
    const file = openSync(path, "a");
    try {
      for (let bytes = 1024 * 1024; bytes >= 4_096;) {
        try {
          if (writeSync(file, Buffer.alloc(bytes, 0xee)) < bytes) bytes /= 2;
        } catch (error) {
          if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
          bytes /= 2;
        }
      }
    } finally {
      closeSync(file);
    }
  }

  free(): void {
    rmSync(join(this.path, BALLAST), { force: true });
  }
}

function command(name: string, args: readonly string[]): void {
  execFileSync(name, args, { stdio: "ignore" });
}
