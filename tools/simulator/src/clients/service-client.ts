import { type Command, ERRORS, type Service, type ServiceSpec } from "@dister/types";
import { INSTANCE_MODES, type InstanceConfig, NEW_LEASE, REDACTED } from "@dister/types/internal";
import type { Cluster } from "../simulation/cluster.ts";
import type { Random } from "../simulation/random.ts";
import { call } from "./call.ts";

const NAMES = ["web", "db"];
const IDS = ["1", "2", "3", "4", "5"];

/**
 * Registers services, reports results of their checks, and sets modes of instances. Records no history: the invariants
 * check that all nodes have the same outcomes, changes, and final state.
 */
export class ServiceClient {
  readonly #cluster: Cluster;
  readonly #random: Random;
  #isStopped = false;
  readonly done: Promise<void>;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#random = cluster.simulation.random("services");
    this.done = this.#run();
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #run(): Promise<void> {
    const { simulation } = this.#cluster;
    while (!this.#isStopped) {
      await simulation.sleep(this.#random.between(10, 250), "service client sleeps");
      if (!this.#isStopped) await this.#write();
    }
  }

  async #write(): Promise<void> {
    const { simulation, machines, leader } = this.#cluster;
    const isAtLeader = leader !== undefined && this.#random.chance(0.8);
    const machine = isAtLeader ? this.#cluster.machineOf(leader) : this.#random.pick(machines);
    const command = this.#command(leader?.state.inner.services() ?? []);
    const result = await call({ machine, random: this.#random }, ({ member }) => member.gateway.write(command));
    if (result.outcome === "refused" && result.code !== "unreachable" && !ERRORS[result.code].retryable)
      simulation.coverage.reached("service command rejected by the state machine");
  }

  #command(services: readonly Service[]): Command {
    if (services.some(({ instances }) => instances.some(({ health }) => health === "unreachable")))
      this.#cluster.simulation.coverage.reached("instance unreachable");
    const name = this.#random.pick(NAMES);
    if (this.#random.chance(0.35)) return this.#leaseCommand();
    const kind = this.#random.next();
    if (kind < 0.15) return { type: "serviceSet", services: [this.#service(name, IDS)] };
    if (kind < 0.65) return this.#statusChange(services);
    if (kind < 0.75) return { type: "instanceSet", services: [this.#service(name, this.#someIds())] };
    if (kind < 0.9) {
      const mode = this.#random.pick(INSTANCE_MODES);
      return { type: "instanceMode", changes: [{ service: name, id: this.#random.pick(IDS), mode }] };
    }
    if (kind < 0.97) return { type: "instanceDelete", instances: [{ service: name, id: this.#random.pick(IDS) }] };
    return { type: "serviceDelete", names: [name] };
  }

  /** Takes, releases, and loses locks, and writes with leases and conditions. */
  #leaseCommand(): Command {
    const { leader, simulation } = this.#cluster;
    // Leases with a name belong to other clients.
    const leases = [...(leader?.state.inner.leases() ?? [])]
      .filter(({ name }) => name === undefined)
      .map(({ id }) => id);
    if (leases.length > 0 && this.#random.chance(leases.length > 3 ? 0.5 : 0.1)) {
      return { type: "leaseEnd", leases: [this.#random.pick(leases)], isExpiry: this.#random.chance(0.5) };
    }
    const isNew = leases.length === 0 || this.#random.chance(0.4);
    const lease = isNew ? NEW_LEASE : this.#random.pick(leases);
    const name = this.#random.pick(NAMES);
    const claims = leader?.state.inner.lock(name)?.claims ?? [];
    if (claims.length > 1) simulation.coverage.reached("lock with waiting claims");
    const lock = { type: "lock", name, lease, value: "", delayMs: this.#random.pick([0, 500]), waits: true } as const;
    return {
      type: "txn",
      // Mostly true; false if the lock was released in the meantime.
      compare: claims.length > 0 ? [{ field: "token", name, is: "=", to: claims[0]!.token }] : [],
      then: [lock, { type: "put", key: `lease/${name}`, value: "", lease }],
      else: [{ type: "delete", key: `lease/${name}` }],
      ...(isNew ? { ttlMs: 1_000 } : {}),
    };
  }

  /** The same new status for most instances of all services, as after a network failure or its end. */
  #statusChange(services: readonly Service[]): Command {
    const status = this.#random.chance(0.5) ? "passing" : this.#random.chance(0.9) ? "critical" : "unknown";
    const isAffected = (): boolean => this.#random.chance(0.7);
    const changes = services.flatMap(({ name: service, instances }) =>
      instances
        .filter(isAffected)
        .map(({ id, definedIndex }) => ({ service, id, check: "1", definedIndex, status }) as const),
    );
    return { type: "serviceStatus", changes };
  }

  #service(name: string, ids: readonly string[]): ServiceSpec {
    const instances = ids.map((id): InstanceConfig => {
      const pass = this.#random.chance(0.1) ? { pass: REDACTED } : {};
      const host = this.#random.chance(0.9) ? "h" : "g";
      return { id, host, port: Number(id), weight: 100, checks: [{ type: "tcp", ...pass }] };
    });
    return { name, instances };
  }

  #someIds(): string[] {
    const some = IDS.filter(() => this.#random.chance(0.3));
    return some.length === 0 ? [IDS[0]!] : some;
  }
}
