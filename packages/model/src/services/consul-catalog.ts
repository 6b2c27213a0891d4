// Derives Consul's catalog from dister's machines, services, and instances. The Consul API and DNS share it
// (docs/reference/consul.md).

import { type Member, ROLE, type Service, type ServiceInstance, type StateReader } from "@dister/types";
import type { Backend, InstanceSpec, PublicMachine } from "@dister/types/internal";
import { groupsOf } from "../collections/groups.ts";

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

/** The inverse of {@link escapedId}. */
export function unescapedId(id: string): string {
  return id.replaceAll(/%(?:20|25|40)/g, decodeURIComponent);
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

type NodesState = Pick<Backend["state"], "service" | "machines"> & Partial<Pick<StateReader, "machine">>;

/**
 * The nodes of Consul's catalog at one moment: the members and the machines. Names are case-insensitive. A node is built when it is
 * first asked for, because every change of a machine begins a new moment.
 */
export class CatalogNodes {
  readonly #state: NodesState;
  readonly #members: readonly Member[];
  readonly #machines: readonly PublicMachine[];
  readonly #service: Service | undefined;
  // The keys of these maps are names in lower case.
  readonly #nodes = new Map<string, CatalogNode>();
  #machinesByName: ReadonlyMap<string, PublicMachine> | undefined;
  #checksByNode: ReadonlyMap<string, readonly ServiceInstance[]> | undefined;

  /** Returns the current nodes. If nothing has changed, it returns `known` again. */
  static of(backend: Pick<Backend, "members"> & { state: NodesState }, known?: CatalogNodes): CatalogNodes {
    const { state } = backend;
    const members = backend.members();
    const hasSameChecks = known !== undefined && known.#service === state.service(NODE_CHECKS_SERVICE);
    if (hasSameChecks && known.#members === members && known.#machines === state.machines()) return known;
    const nodes = new CatalogNodes(members, state);
    if (hasSameChecks) nodes.#checksByNode = known.#checksByNode;
    return nodes;
  }

  private constructor(members: readonly Member[], state: NodesState) {
    this.#state = state;
    this.#members = members;
    this.#machines = state.machines();
    this.#service = state.service(NODE_CHECKS_SERVICE);
  }

  all(): CatalogNode[] {
    const names = new Set([...this.#machines, ...this.#members].map(({ name }) => name.toLowerCase()));
    return Array.from(names, (name) => this.get(name)!);
  }

  get(name: string): CatalogNode | undefined {
    const key = name.toLowerCase();
    const known = this.#nodes.get(key);
    if (known !== undefined) return known;
    const node = this.#build(key);
    if (node !== undefined) this.#nodes.set(key, node);
    return node;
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

  #build(key: string): CatalogNode | undefined {
    const machine = this.#machine(key);
    const member = this.#members.findLast(({ name }) => name.toLowerCase() === key);
    const ofMachine = machine && { name: machine.name, address: machine.address, machine };
    const node = member ? { ...ofMachine, name: member.name, address: member.address.host, member } : ofMachine;
    const service = this.#service;
    if (node === undefined || service === undefined) return node;
    this.#checksByNode ??= groupsOf(service.instances, (one) => [nodeNameOf(one).toLowerCase()]);
    // Node checks from the agent of another machine are ignored, so that one machine cannot make another look unhealthy.
    const instance = this.#checksByNode
      .get(key)
      ?.findLast(({ agent }) => agent === undefined || agent === machine?.agent);
    return instance ? { ...node, checks: { service, instance } } : node;
  }

  /** Uses the index of the state, if the state has one and its machines have not changed since this moment. */
  #machine(key: string): PublicMachine | undefined {
    const state = this.#state;
    if (state.machine !== undefined && state.machines() === this.#machines) return state.machine(key);
    this.#machinesByName ??= new Map(this.#machines.map((machine) => [machine.name.toLowerCase(), machine]));
    return this.#machinesByName.get(key);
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
