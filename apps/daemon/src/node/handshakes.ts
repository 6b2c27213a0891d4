import type { NodeId, NodeInfo, ObservedAddress } from "@dister/types";

interface Observer {
  observe(info: NodeInfo, address?: ObservedAddress): void;
}

/**
 * Passes on what peers say about themselves when they connect.
 *
 * The ports are open before the node exists, because opening its data takes time. A peer that connects during that time does not
 * introduce itself again, so its handshake is kept until the node is attached. A node without working `Peers` has no other way to
 * find its cluster.
 */
export class Handshakes {
  #starting: Observer | undefined;
  #node: Observer | undefined;
  readonly #kept = new Map<NodeId, { readonly info: NodeInfo; readonly address: ObservedAddress }>();

  /** @param starting - gets every handshake until {@link started} is called. */
  constructor(starting: Observer) {
    this.#starting = starting;
  }

  observe(info: NodeInfo, address: ObservedAddress): void {
    this.#starting?.observe(info, address);
    if (this.#node === undefined) this.#kept.set(info.id, { info, address });
    else this.#node.observe(info, address);
  }

  /** Gives the node the newest handshake of each peer so far, and all later handshakes. */
  attach(node: Observer): void {
    this.#node = node;
    for (const { info, address } of this.#kept.values()) node.observe(info, address);
    this.#kept.clear();
  }

  started(): void {
    this.#starting = undefined;
  }
}
