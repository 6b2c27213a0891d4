// The certificate of a client node outlasts its token. The state remembers the deleted tokens, so that servers can refuse such a certificate.

import { compareText } from "@dister/model/collections";
import { LIMITS } from "@dister/types";
import type { CertifiedNode } from "@dister/types/internal";
import { Attachments } from "../core/attachments.ts";
import { RowMap, type Rows } from "../core/row-map.ts";

/** The first state version that remembers removed client nodes. */
export const REMOVED_NODES_VERSION = 6;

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
