import type { CoreStatus } from "@dister/raft/internal";
import type { NodeId } from "@dister/types";
import type { Process } from "../simulation/process.ts";
import type { Invariant } from "./invariant.ts";

/** There is at most one leader per term (Raft figure 3). */
export class ElectionSafety implements Invariant {
  readonly name = "01-election-safety";
  readonly #leaderOf = new Map<number, NodeId>();

  stepped({ machine }: Process, { role, term }: CoreStatus): void {
    if (role !== "leader") return;
    const other = this.#leaderOf.get(term);
    if (other === undefined) this.#leaderOf.set(term, machine.id);
    else if (other !== machine.id) throw new Error(`${other} and ${machine.id} are both leaders of term ${term}`);
  }
}
