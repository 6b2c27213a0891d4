import type { Service } from "@dister/client";
import { isInUse, logIdIndex } from "@dister/types";
import type { Status } from "./status.ts";

const WINDOW_MS = 300_000;

export type Figure = "entriesPerSecond" | "lag" | "keys" | "diskBytes" | "inUse" | "critical";

/** The figures at one moment; undefined if the node or the token does not provide one. */
export type Sample = Readonly<
  Record<Figure | "index", number | undefined> & { wallMs: number; cluster: string | null | undefined }
>;

/** Adds a sample, and drops those that are older than five minutes. */
export function withSample(
  samples: readonly Sample[],
  wallMs: number,
  status: Status | undefined,
  services: readonly Service[] | undefined,
): Sample[] {
  const last = samples.at(-1);
  const index = status && logIdIndex(status.appliedLogId);
  const instances = services?.flatMap((service) => service.instances);
  const sample = {
    wallMs,
    cluster: status?.cluster,
    index,
    entriesPerSecond:
      index && last?.index && last.cluster === status?.cluster
        ? (Math.max(0, index - last.index) * 1_000) / Math.max(1_000, wallMs - last.wallMs)
        : undefined,
    lag: status && Math.max(0, ...status.members.map(({ lag }) => lag ?? 0)),
    keys: status?.keys,
    diskBytes: status?.disk ? status.disk.logBytes + status.disk.stateBytes : undefined,
    inUse: instances?.filter(isInUse).length,
    critical: instances?.filter((one) => one.state === "critical").length,
  };
  return [...samples.filter((one) => one.wallMs > wallMs - WINDOW_MS), sample];
}
