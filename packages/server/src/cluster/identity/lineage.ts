// A lineage is a cluster, and all clusters that are restored or recovered from its data. Their ids start with the same digits, so
// every handshake and every backup already shows the lineage.
import type { ClusterId, Rng } from "@dister/types";
import { drawHexId } from "@dister/types/internal";

/** Half of the 16 hexadecimal digits of an id. */
const LINEAGE_DIGITS = 8;

/** Draws the id of a cluster that starts with the data of `origin`. */
export function drawSuccessorId(origin: ClusterId, rng: Rng): ClusterId {
  return origin.slice(0, LINEAGE_DIGITS) + drawHexId(rng).slice(LINEAGE_DIGITS);
}

export function isSameLineage(a: ClusterId, b: ClusterId): boolean {
  return a.slice(0, LINEAGE_DIGITS) === b.slice(0, LINEAGE_DIGITS);
}
