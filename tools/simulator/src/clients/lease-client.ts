import type { LeaseId } from "@dister/types";
import type { Cluster } from "../simulation/cluster.ts";
import type { Random } from "../simulation/random.ts";
import { type CallResult, call, checkedWrite, type Server } from "./call.ts";

/** Creates one lease after the other and renews it through any node, often just before its expiry, until it abandons it. */
export class LeaseClient {
  readonly #cluster: Cluster;
  readonly #name: string;
  readonly #random: Random;
  readonly #staysAtLeader: boolean;
  #leaseCount = 0;
  #isStopped = false;
  readonly done: Promise<void>;

  constructor(cluster: Cluster, number: number) {
    this.#cluster = cluster;
    this.#name = `lease client ${number}`;
    this.#random = cluster.simulation.random(this.#name);
    this.#staysAtLeader = number === 0;
    this.done = this.#run().catch((error: Error) => cluster.simulation.fail(error));
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #run(): Promise<void> {
    const { settings, invariants } = this.#cluster;
    while (!this.#isStopped) {
      await this.#sleep(this.#random.between(10, 100));
      // Far below the limits of the API, so that leases expire during the faults.
      const ttlMs = Math.round(settings.raft.electionTimeoutMs * this.#random.between(1, 4));
      const command = { type: "leaseAdd", lease: { ttlMs, name: `${this.#name}.${++this.#leaseCount}` } } as const;
      const startedAt = invariants.leases.readClocks();
      const result = await this.#call((server) => checkedWrite(this.#cluster, server, { command }));
      if (result.outcome !== "ok") continue;
      invariants.leases.renewed(result.value.logId, ttlMs, startedAt);
      const id = result.value.logId;
      await (this.#staysAtLeader ? this.#keepAtOneLeader(id, ttlMs) : this.#keep(id, ttlMs));
    }
  }

  async #keep(id: LeaseId, ttlMs: number): Promise<void> {
    const { simulation, invariants } = this.#cluster;
    let share = this.#random.between(0.1, 1.2);
    while (!this.#isStopped && this.#random.chance(0.9)) {
      await this.#sleep(share * ttlMs);
      const startedAt = invariants.leases.readClocks();
      const result = await this.#call(({ member }) => member.leases.renew([id]));
      if (result.outcome === "refused" && result.code === "DISTER_ERR_LEASE_NOT_FOUND") {
        simulation.coverage.reached("renewal of an expired lease");
        return invariants.leases.reportedEnded(id);
      }
      share = result.outcome === "ok" ? this.#random.between(0.1, 1.2) : 0.1;
      if (result.outcome !== "ok") continue;
      simulation.coverage.reached("lease renewed");
      invariants.leases.renewed(id, ttlMs, startedAt);
    }
  }

  /** Renews often, and abandons the lease when the leader changes, so that the last renewal can be one of a deposed leader. */
  async #keepAtOneLeader(id: LeaseId, ttlMs: number): Promise<void> {
    const { leader, invariants } = this.#cluster;
    while (!this.#isStopped && leader?.isAlive && leader.status.role === "leader") {
      const startedAt = invariants.leases.readClocks();
      const result = await call({ machine: this.#cluster.machineOf(leader), random: this.#random }, ({ member }) =>
        member.leases.renew([id]),
      );
      if (result.outcome === "ok") invariants.leases.renewed(id, ttlMs, startedAt);
      else if (result.outcome === "refused" && result.code === "DISTER_ERR_LEASE_NOT_FOUND") return;
      await this.#sleep(0.1 * ttlMs);
    }
  }

  #call<T>(action: (server: Server) => Promise<T>): Promise<CallResult<T>> {
    const { machines, clientPreference } = this.#cluster;
    const isPreferred = clientPreference !== null && this.#random.chance(0.6);
    const machine = isPreferred ? clientPreference.machine : this.#random.pick(machines);
    return call({ machine, random: this.#random }, action);
  }

  #sleep(ms: number): Promise<void> {
    return this.#cluster.simulation.sleep(ms, `${this.#name} sleeps`);
  }
}
