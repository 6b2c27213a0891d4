import type { GroupMachine } from "../bootstrap/group-machine.ts";
import type { Random } from "../simulation/random.ts";
import type { Fleet } from "./fleet.ts";
import type { LifecycleInvariants } from "./lifecycle-invariants.ts";

const ACCIDENTS = 10;
/**
 * The pauses after an accident. In 2 s no election ends, in 20 s a server catches up, in 30 s a missing leader is noticed, and in
 * 72 s a server loses its vote. Most cycles of a return and a failure fit into the minute for which a silent voter is waited for.
 */
const PAUSES_MS = {
  firstFailure: [2_000, 30_000, 72_000, 72_000, 72_000],
  furtherFailure: [2_000, 2_000, 30_000, 30_000, 30_000, 72_000],
  return: [2_000, 20_000, 20_000, 20_000, 30_000, 72_000],
} as const;
/** A server that has been down for this long may have lost its vote. The rest of the minute is for stopping and reconnecting. */
const MAY_LOSE_VOTE_MS = 45_000;
/** A server has had the time to catch up when the cluster has acknowledged this many writes since the server's start. */
const CATCH_UP_WRITES = 6;

/**
 * Lets servers fail and return with their disks, while no operator waits for anything. Writes must go on whenever a majority of the
 * servers runs. The only exception is the price in docs/guides/members.md: a server that may have lost its vote counts again only
 * after it has run beside a leader. Nothing here reads who votes, so a vote that comes late is no excuse.
 */
export class Accidents {
  readonly #fleet: Fleet;
  readonly #invariants: LifecycleInvariants;
  readonly #random: Random;
  readonly #steps: string[];
  /** For each server that has not caught up since it failed, how long it has been down. */
  readonly #downMs = new Map<GroupMachine, number>();
  /** For each server that has returned, the number of acknowledged writes at its start. */
  readonly #writesAtStart = new Map<GroupMachine, number>();

  constructor(parts: { fleet: Fleet; invariants: LifecycleInvariants; random: Random; steps: string[] }) {
    this.#fleet = parts.fleet;
    this.#invariants = parts.invariants;
    this.#random = parts.random;
    this.#steps = parts.steps;
  }

  /** In the end, all servers run and are ready. */
  async happen(): Promise<void> {
    const servers = this.#fleet.withRole("server");
    for (let count = 0; count < ACCIDENTS; count++) {
      const accident = await this.#failOrReturn(servers);
      const hasMajority = servers.filter((server) => this.#counts(server)).length > servers.length / 2;
      const pauseMs = this.#random.pick(PAUSES_MS[accident]);
      this.#steps.push(`wait ${pauseMs / 1_000} s${hasMajority ? "" : ", in which writes may fail"}`);
      this.#invariants.demandWrites(hasMajority);
      await this.#pause(pauseMs);
    }
    for (const server of servers) if (server.running === undefined) await server.start();
    this.#invariants.demandWrites(true);
    for (const server of servers) await this.#fleet.untilReady(server);
  }

  /** Most accidents keep the cluster at the edge: as many servers are down as it can spare, or one fewer. */
  async #failOrReturn(servers: readonly GroupMachine[]): Promise<keyof typeof PAUSES_MS> {
    const down = servers.filter(({ running }) => running === undefined);
    const up = servers.filter(({ running }) => running !== undefined);
    const canSpareOne = up.length - 1 > servers.length / 2;
    if (down.length === 0 || (up.length > 1 && this.#random.chance(canSpareOne ? 0.8 : 0.2))) {
      const server = this.#random.pick(up);
      this.#steps.push(`${server.config.name} fails`);
      this.#downMs.set(server, this.#downMs.get(server) ?? 0);
      await this.#fleet.stop(server);
      return down.length === 0 ? "firstFailure" : "furtherFailure";
    }
    const [longestDown] = down.toSorted((a, b) => this.#downMs.get(b)! - this.#downMs.get(a)!);
    const server = this.#random.chance(0.5) ? longestDown! : this.#random.pick(down);
    this.#steps.push(`${server.config.name} returns`);
    this.#writesAtStart.set(server, this.#invariants.acknowledged.length);
    await server.start();
    return "return";
  }

  async #pause(pauseMs: number): Promise<void> {
    await this.#fleet.wait(pauseMs);
    const writes = this.#invariants.acknowledged.length;
    for (const [server, downMs] of this.#downMs) {
      if (server.running === undefined) this.#downMs.set(server, downMs + pauseMs);
      else if (writes - this.#writesAtStart.get(server)! >= CATCH_UP_WRITES) this.#downMs.delete(server);
    }
  }

  #counts(server: GroupMachine): boolean {
    return server.running !== undefined && (this.#downMs.get(server) ?? 0) < MAY_LOSE_VOTE_MS;
  }
}
