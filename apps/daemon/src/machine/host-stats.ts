import { readdir, stat, statfs } from "node:fs/promises";
import { join, resolve as resolvePath } from "node:path";
import type { DiskUsage, HostStats } from "@dister/server/internal";
import { DisterError } from "@dister/types";

/** Time limit for measuring the disk, in milliseconds. Metrics and the status must answer even while the disk is blocked. */
const MEASURE_MS = 1_000;

/** Measures the data directory and its file system. */
export function hostStats(directory: string, connections: () => number): HostStats {
  // All callers share one running measurement, so that a blocked disk occupies only one thread.
  let running: Promise<DiskUsage> | undefined;
  return {
    connections,
    disk: () =>
      new Promise((resolve, reject) => {
        const fail = (reason: string): void =>
          reject(new DisterError("DISTER_ERR_DISK", { operation: "measure", path: directory, reason }));
        const timer = setTimeout(fail, MEASURE_MS, `no result within ${MEASURE_MS} ms`);
        running ??= measure(directory).finally(() => {
          running = undefined;
        });
        void running.then(resolve, ({ message }: Error) => fail(message)).finally(() => clearTimeout(timer));
      }),
  };
}

async function measure(directory: string): Promise<DiskUsage> {
  const logBytes = await bytesIn(join(directory, "log"), () => true);
  const stateBytes = await bytesIn(directory, (name) => name.startsWith("state.db"));
  const { bavail, blocks, bsize } = await statfs(directory);
  return {
    directory: resolvePath(directory),
    logBytes,
    stateBytes,
    freeBytes: bavail * bsize,
    totalBytes: blocks * bsize,
  };
}

/** File descriptor limit of the process; undefined if there is none. */
export function openFilesMax(): number | undefined {
  const report: NodeJS.ProcessReport & { excludeNetwork?: boolean } = process.report;
  const { excludeNetwork = false } = report;
  // Exclude the network from the report, which would otherwise make a DNS lookup for every peer.
  report.excludeNetwork = true;
  const { userLimits } = report.getReport() as { userLimits?: { open_files?: { soft: number | "unlimited" } } };
  report.excludeNetwork = excludeNetwork;
  const soft = userLimits?.open_files?.soft;
  return typeof soft === "number" ? soft : undefined;
}

/** Disk space of the files, which can be less than their size. Files that are removed in the meantime count as 0. */
async function bytesIn(directory: string, counts: (name: string) => boolean): Promise<number> {
  let bytes = 0;
  for (const name of (await readdir(directory)).filter(counts)) {
    const found = await stat(join(directory, name)).catch(() => null);
    if (found !== null && !found.isDirectory()) bytes += (found.blocks ?? found.size / 512) * 512;
  }
  return bytes;
}
