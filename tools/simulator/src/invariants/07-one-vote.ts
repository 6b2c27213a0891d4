import type { NodeId, RaftMessage } from "@dister/types";
import type { Process } from "../simulation/process.ts";
import type { Invariant } from "./invariant.ts";

/** A node votes for at most one candidate per term, also across restarts. A vote counts as soon as it is sent. */
export class OneVote implements Invariant {
  readonly name = "07-one-vote";
  readonly #voteOf = new Map<string, NodeId>();

  sent({ machine }: Process, to: NodeId, message: RaftMessage): void {
    if (message.type === "vote" && !message.pre) this.#recordVote(machine.id, message.term, machine.id);
    if (message.type === "voteReply" && !message.pre && message.granted) this.#recordVote(machine.id, message.term, to);
  }

  #recordVote(voter: NodeId, term: number, candidate: NodeId): void {
    const key = `${voter} ${term}`;
    const previous = this.#voteOf.get(key);
    if (previous === undefined) this.#voteOf.set(key, candidate);
    else if (previous !== candidate) throw new Error(`${voter} voted for ${previous} and ${candidate} in term ${term}`);
  }
}
