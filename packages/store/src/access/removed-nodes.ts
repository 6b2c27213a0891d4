// The certificate of a client node outlasts its token. The state remembers the deleted tokens, so that servers can refuse such a certificate.

import { compareText } from "@dister/model/collections";
import { LIMITS } from "@dister/types";
import type { CertifiedNode } from "@dister/types/internal";
import { Attachments } from "../core/attachments.ts";
import { RowMap, type Rows } from "../core/row-map.ts";

/** The first state version that remembers removed client nodes. */
export const REMOVED_NODES_VERSION = 6;

const DAY_MS = 86_400_000;
/** The days for which the certificate of a node is valid. */
const CERTIFICATE_DAYS = 90;

/** A client node whose token was deleted. */
export interface RemovedNode extends Required<CertifiedNode> {
  /** The index of the log entry that deleted the token. */
  readonly index: number;
}

/** Stores the most recently removed client nodes, indexed by the id of their token and by their name. */
export class RemovedNodes {
  readonly #byToken = new RowMap<string, RemovedNode>();
  readonly #named = new Attachments<string>();
  readonly #countMax: number;
  /** The removals that this process has applied, by their day. A row has no time, so this is no part of the replicated state. */
  readonly #countByDay = new Map<number, number>();

  constructor(countMax: number = LIMITS.removedNodesMax) {
    this.#countMax = countMax;
  }

  get rows(): Rows<RemovedNode> {
    return this.#byToken;
  }

  /**
   * A certificate of 0.6.0 names no token, so its name decides. That cannot hit a later node of the same name, because every
   * certificate that is issued at this state version names its token.
   */
  has({ name, tokenId }: CertifiedNode): boolean {
    return tokenId === undefined ? this.#named.count(name) > 0 : this.#byToken.has(tokenId);
  }

  /** Adds a node. If there are too many, it forgets the oldest hundredth, so that few removals pay for the search. */
  add(node: RemovedNode): void {
    this.#delete(node.tokenId);
    this.#byToken.set(node.tokenId, node);
    this.#named.add(node.name, node.tokenId);
    if (this.#byToken.size <= this.#countMax) return;
    const oldest = this.#byToken
      .frozen()
      .toSorted(compareAge)
      .slice(0, Math.ceil(this.#countMax / 100));
    for (const { tokenId } of oldest) this.#delete(tokenId);
  }

  /** Counts a removal that has happened at this time. */
  noteRemoval(wallMs: number): void {
    const today = dayOf(wallMs);
    this.#countByDay.set(today, (this.#countByDay.get(today) ?? 0) + 1);
    for (const day of this.#countByDay.keys()) if (day < today - CERTIFICATE_DAYS) this.#countByDay.delete(day);
  }

  /** Returns the number of noted removals whose certificates may still be valid at this time. */
  recentCount(wallMs: number): number {
    const firstDay = dayOf(wallMs) - CERTIFICATE_DAYS;
    return this.#countByDay.entries().reduce((sum, [day, count]) => (day < firstDay ? sum : sum + count), 0);
  }

  #delete(tokenId: string): void {
    const node = this.#byToken.get(tokenId);
    if (node === undefined) return;
    this.#byToken.delete(tokenId);
    this.#named.delete(node.name, tokenId);
  }
}

/** The id breaks a tie, because the order of the rows depends on when a member has loaded its state. */
function compareAge(a: RemovedNode, b: RemovedNode): number {
  return a.index - b.index || compareText(a.tokenId, b.tokenId);
}

function dayOf(wallMs: number): number {
  return Math.floor(wallMs / DAY_MS);
}
