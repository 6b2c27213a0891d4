// Derives Consul's catalog from dister's machines, services, and instances. The Consul API and DNS share it
// (docs/reference/consul.md).

import {
  type Backend,
  type InstanceSpec,
  type Member,
  type PublicMachine,
  ROLE,
  type Service,
  type ServiceInstance,
} from "@dister/types/internal";

/** The service for Consul's checks without a `ServiceID`. It has one instance for each node with such checks. */
export const NODE_CHECKS_SERVICE = "consul.checks";

/** The name for which a caller needs `service:read` to list Consul's nodes, and `service:write` to register external ones. */
export const NODES_SCOPE = "consul.";

/**
 * The name of the service that lists the cluster's servers, as in Consul. This service is computed and not stored. If someone
 * registers a service with this name, it replaces the computed one.
 */
export const SERVERS_SERVICE = "consul";

/** A machine with instances. */
export interface CatalogNode {
  readonly name: string;
  readonly address: string;
  readonly member?: Member | undefined;
  readonly machine?: PublicMachine | undefined;
  /**
   * The Consul checks that belong to this node instead of a service. They are stored as an instance of
   * {@link NODE_CHECKS_SERVICE}.
   */
  readonly checks?: { readonly service: Service; readonly instance: ServiceInstance } | undefined;
}

/** Escapes an id from Consul. Consul's ids may contain spaces, and dister's may not. */
export function escapedId(id: string): string {
  return id.replaceAll(/[ %@]/g, encodeURIComponent);
}

/** Returns the id of the instance of {@link NODE_CHECKS_SERVICE} that holds the Consul checks of the node with this name. */
export function nodeInstanceId(name: string): string {
  return escapedId(name.toLowerCase());
}

/**
 * Returns the name of the Consul node at which an instance was registered. For an instance that was not registered through the
 * Consul API, it returns the instance's host.
 */
export function nodeNameOf({ machine, host }: InstanceSpec): string {
  return machine ?? host ?? "";
}

export function weightsOf({ weight, consul }: InstanceSpec): { passing: number; warning: number } {
  return { passing: weight, warning: consul?.warningWeight ?? weight };
}

/** The nodes of Consul's catalog at one moment: the members and the machines. Names are case-insensitive. */
export class CatalogNodes {
  readonly #members: readonly Member[];
  readonly #machines: readonly PublicMachine[];
  readonly #service: Service | undefined;
  readonly #byName = new Map<string, CatalogNode>();

  /** Returns the current nodes. If nothing has changed, it returns `known` again. */
  static of(
    backend: Pick<Backend, "members"> & { state: Pick<Backend["state"], "service" | "machines"> },
    known?: CatalogNodes,
  ): CatalogNodes {
    const { state } = backend;
    const members = backend.members();
    const machines = state.machines();
    const service = state.service(NODE_CHECKS_SERVICE);
    return known && known.#members === members && known.#machines === machines && known.#service === service
      ? known
      : new CatalogNodes(members, machines, service);
  }

  private constructor(members: readonly Member[], machines: readonly PublicMachine[], service: Service | undefined) {
    this.#members = members;
    this.#machines = machines;
    this.#service = service;
    for (const machine of machines) this.#add({ name: machine.name, address: machine.address, machine });
    for (const member of members)
      this.#add({ ...this.get(member.name), name: member.name, address: member.address.host, member });
    for (const instance of service?.instances ?? []) {
      const node = this.get(nodeNameOf(instance));
      // Node checks from the agent of another machine are ignored, so that one machine cannot make another look unhealthy.
      const isOwn = instance.agent === undefined || instance.agent === node?.machine?.agent;
      if (node !== undefined && isOwn) this.#add({ ...node, checks: { service: service!, instance } });
    }
  }

  all(): CatalogNode[] {
    return [...this.#byName.values()];
  }

  get(name: string): CatalogNode | undefined {
    return this.#byName.get(name.toLowerCase());
  }

  /** Returns the node of an instance. If that node is not in the catalog, it makes one up with the address of the instance. */
  nodeOf(instance: InstanceSpec): CatalogNode {
    return this.get(nodeNameOf(instance)) ?? impliedBy(instance);
  }

  /** Builds the service {@link SERVERS_SERVICE}. As in Consul, each server is listed with its Raft port. */
  servers(): Service {
    const instances = this.#members.filter(({ role }) => role === ROLE.server).map(serverInstance);
    const indexes = { definedIndex: 1, modifyIndex: 1, nextPosition: instances.length };
    return { name: SERVERS_SERVICE, instances, ...indexes };
  }

  #add(node: CatalogNode): void {
    this.#byName.set(node.name.toLowerCase(), node);
  }
}

function serverInstance({ name, address }: Member, position: number): ServiceInstance {
  return {
    id: `${SERVERS_SERVICE}@${name}`,
    host: address.host,
    port: address.ports.raft,
    weight: 1,
    machine: name,
    consul: { usesNodeAddress: true },
    checks: [],
    checkStates: [],
    health: "passing",
    mode: "active",
    position,
    definedIndex: 1,
    statusChangedAtMs: 0,
    sinceMs: 0,
  };
}

function impliedBy(instance: InstanceSpec): CatalogNode {
  return { name: nodeNameOf(instance), address: instance.host ?? "" };
}
