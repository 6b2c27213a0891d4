import { drawSuccessorId } from "@dister/server/internal";
import type { Store } from "@dister/store";
import { STATE_VERSION, startIndex } from "@dister/store/internal";
import { MemoryLogStore, MemoryNetwork } from "@dister/testing";
import { type ChangeEvent, ENTRY_KIND, type LogId, type Member, type Membership, ROLE } from "@dister/types";
import { DEFAULT_PORTS, encodeMembership, hexIdOf, membershipOf } from "@dister/types/internal";
import { type Backup, fromBackup, openReplica, saveBackup } from "../restores/replica.ts";
import type { Random } from "../simulation/random.ts";
import type { Simulation } from "../simulation/simulation.ts";
import { History } from "./history.ts";
import { Host } from "./host.ts";
import { Server } from "./server.ts";

const START_WALL_MS = Date.UTC(2027, 0, 1);

/** The servers at a fixed list of addresses. A restore replaces them with those of a new cluster. */
export class Cluster {
  readonly size: number;
  readonly network: MemoryNetwork;
  readonly histories: History[] = [];
  readonly listeners = new Set<(event: ChangeEvent) => void>();
  servers: readonly Server[] = [];
  readonly #simulation: Simulation;
  readonly #random: Random;
  #id = "";
  readonly #all: Server[] = [];
  /** Servers that are cut off from the others, or have slow links. */
  readonly #disturbed = new Set<Server>();

  constructor(simulation: Simulation, size: number) {
    this.size = size;
    this.#simulation = simulation;
    this.#random = simulation.random("cluster");
    const { clock } = new Host(simulation, "network", (error) => simulation.fail(error as Error));
    this.network = new MemoryNetwork({ clock, rng: this.#random, delayMsMin: 0.2, delayMsMax: 3, reconnectMs: 200 });
  }

  get history(): History {
    return this.histories.at(-1)!;
  }

  historyOf(logId: LogId): History {
    return this.histories.findLast(({ startLogId }) => startLogId <= logId)!;
  }

  get leader(): Server | undefined {
    return this.servers.find((one) => one.running?.node.status?.role === "leader" && !this.#disturbed.has(one));
  }

  /** True if the server at an address can complete a write without delay. */
  isUsable(position: number): boolean {
    const isHealthy = (server: Server): boolean =>
      server.running !== undefined && server.running.node.notReady === undefined && !this.#disturbed.has(server);
    const server = this.servers[position]!;
    const leader = this.leader;
    if (leader === undefined || !isHealthy(leader) || !isHealthy(server)) return false;
    return (
      server.running!.node.status?.leader === leader.member.id && this.servers.filter(isHealthy).length > this.size / 2
    );
  }

  backup(): Promise<Backup> {
    return saveBackup(this.history.state, this.#wallMs);
  }

  /** Bootstraps a cluster, empty or from a backup, whose servers are not started yet. */
  async create(backup?: Backup): Promise<void> {
    const state = backup === undefined ? await openReplica() : await fromBackup(backup);
    const members = Array.from({ length: this.size }, (_, position) => this.#newMember(position));
    const membership = membershipOf(members, STATE_VERSION);
    if (backup !== undefined) {
      state.renumber(startIndex({ index: state.applied().index, dataMs: backup.timeMs, nowMs: this.#wallMs }));
      state.doubtResults(Math.round(this.#wallMs));
    }
    await state.checkpoint();
    const logs = await Promise.all(members.map(() => startLog(state, backup && membership)));
    const history = new History(state, (event) => {
      for (const listener of this.listeners) listener(event);
    });
    const parts = { simulation: this.#simulation, network: this.network, history, random: this.#random };
    this.#id = backup === undefined ? hexIdOf(this.#random.bytes(8)) : drawSuccessorId(this.#id, this.#random);
    const cluster = { clusterId: this.#id, membership };
    for (const server of this.servers) server.retire();
    this.histories.push(history);
    this.servers = members.map((member, at) => new Server(parts, { member, cluster, log: logs[at]!, state }));
    this.#all.push(...this.servers);
  }

  /** Cuts a server off from the others, or delays what it receives. Returns the function that ends this. */
  disturb(server: Server, delayMs?: number): () => void {
    if (this.#disturbed.has(server)) return () => undefined;
    const network = this.network;
    const { id } = server.member;
    const others = this.servers.filter((other) => other !== server).map(({ member }) => member.id);
    this.#disturbed.add(server);
    for (const other of others) {
      if (delayMs !== undefined) network.setLink(other, id, { delayMsMin: delayMs, delayMsMax: delayMs });
      else {
        network.cut(id, other);
        network.cut(other, id);
      }
    }
    return () => {
      this.#disturbed.delete(server);
      for (const other of others) {
        network.setLink(other, id, {});
        network.heal(id, other);
        network.heal(other, id);
        // TCP loses nothing without closing the connection.
        if (delayMs === undefined) network.reset(id, other);
      }
    };
  }

  async close(): Promise<void> {
    await Promise.all(this.#all.map((server) => server.close()));
  }

  get #wallMs(): number {
    return START_WALL_MS + Math.floor(this.#simulation.nowMs);
  }

  #newMember(position: number): Member {
    const address = { host: hostAt(position), ports: DEFAULT_PORTS };
    const id = hexIdOf(this.#random.bytes(8));
    const name = `node${position + 1}`;
    return { id, name, role: ROLE.server, voter: true, address };
  }
}

export function hostAt(position: number): string {
  return `127.0.1.${position + 1}`;
}

/** The log of a restored cluster starts with its membership, as after `disterd restore`. */
async function startLog(state: Store, restored: Membership | undefined): Promise<MemoryLogStore> {
  const log = new MemoryLogStore();
  if (restored === undefined) return log;
  const index = state.applied().index + 1;
  const term = state.applied().term + 1;
  const entry = { index, term, r: 0, kind: ENTRY_KIND.membership, payload: encodeMembership(restored) };
  await log.reset(state.applied());
  await log.append({ entries: [entry], hardState: { term, vote: null, commit: index } });
  return log;
}
