// MySQL blocks a host after 100 bare connections, so a node never connects to it. It connects to another port of the same machine.

import type { ProbeResult } from "@dister/health";
import type { ServiceInstance } from "@dister/types";
import { DEFAULT_PORTS } from "@dister/types/internal";
import type { PortState } from "./correct.ts";
import { type Address, answerOf, type PortAnswer, PortWatch, type PortWatchParts } from "./port-watch.ts";

const MYSQL_PORT = 3306;
/** Nothing needs to listen at this port, because a refusal also shows that the machine is there. */
export const WITNESS_PORT: number = DEFAULT_PORTS.raft;
/** The time between two connections to a witness while the node is up to date, in milliseconds. */
const SURVEY_MS = 600_000;
/** For how long an answer counts, in milliseconds. The last connection before an outage may find the machine lost already. */
const ANSWER_MS = SURVEY_MS + 60_000;

/** Whether the witness of an instance's machine gets the connections in place of the instance. */
export function needsWitness({ port, checks }: ServiceInstance): boolean {
  return port === MYSQL_PORT || checks.some(({ type }) => type === "mysql");
}

/**
 * Knows which witnesses answer this node. A *witness* is the port `WITNESS_PORT` of a machine. Its silence shows a lost machine only
 * after an answer, because a firewall may always drop the packets. A lost site is silent from the start of an outage, so the node
 * surveys the witnesses while it is up to date.
 */
export class Witnesses {
  readonly #parts: PortWatchParts;
  /** The time of the last answer, by host. Only a survey removes entries, so they last for a whole outage. */
  readonly #answeredAtMs = new Map<string, number>();
  #survey: PortWatch | undefined;

  constructor(parts: PortWatchParts) {
    this.#parts = parts;
  }

  /** Connects to these witnesses from now on, and forgets all others. */
  survey(addresses: readonly Address[]): void {
    const hosts = new Set(addresses.map(({ host }) => host));
    const oldestMs = this.#parts.clock.nowMs() - ANSWER_MS;
    for (const [host, atMs] of this.#answeredAtMs) {
      if (atMs < oldestMs || !hosts.has(host)) this.#answeredAtMs.delete(host);
    }
    this.#survey ??= new PortWatch({ ...this.#parts, connect: (address) => this.connect(address) }, SURVEY_MS);
    this.#survey.keepOnly(addresses);
    this.#survey.add(addresses, []);
  }

  endSurvey(): void {
    this.#survey?.stop();
    this.#survey = undefined;
  }

  /** Connects to any port, and notes the answer of a witness. */
  async connect(address: Address): Promise<ProbeResult> {
    const result = await this.#parts.connect(address);
    const answer = answerOf(result);
    if (address.port === WITNESS_PORT && (answer === "accepted" || answer === "refused")) {
      this.#answeredAtMs.set(address.host, this.#parts.clock.nowMs());
    }
    return result;
  }

  /** Returns what the last connection to a witness says about the other ports of its machine. */
  stateAfter(host: string, answer: PortAnswer | undefined): PortState | undefined {
    if (answer === undefined || !this.#answeredAtMs.has(host)) return undefined;
    return answer === "silent" ? "closed" : "open";
  }
}
