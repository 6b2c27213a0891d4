// Derives Consul's catalog from dister's machines, services, and instances. The Consul API and DNS share it
// (docs/reference/consul.md).

import { type Member, ROLE, type Service, type ServiceInstance, type StateReader } from "@dister/types";
import type { InstanceChange, InstanceSpec, PublicMachine } from "@dister/types/internal";
import { NODE_CHECKS_SERVICE, NODES_SCOPE } from "../access/policies.ts";
import { compareText } from "../collections/compare-text.ts";

export { NODE_CHECKS_SERVICE, NODES_SCOPE };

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
  readonly checks?:
    | { readonly service: Service; readonly instance: ServiceInstance; readonly modifyIndex?: number }
    | undefined;
}

/** Escapes an id from Consul. Consul's ids may contain spaces, and dister's may not. */
export function escapedId(id: string): string {
  // A replacement by a function is slow even without a match, and lists call this several times for each instance.
  return /[ %@]/.test(id) ? id.replaceAll(/[ %@]/g, encodeURIComponent) : id;
}

/** The inverse of {@link escapedId}. */
export function unescapedId(id: string): string {
  return id.includes("%") ? id.replaceAll(/%(?:20|25|40)/g, decodeURIComponent) : id;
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

/** The part of a state from which nodes are built. */
export interface NodesState extends Pick<StateReader, "service" | "onChange" | "onReset"> {
  machine(name: string): PublicMachine | undefined;
  machines(): readonly PublicMachine[];
  onMachineChange(listener: (change: PublicMachineChange) => void): () => void;
}

/** A machine after and before a change; null where it does not exist. */
export interface PublicMachineChange {
  readonly machine: PublicMachine | null;
  readonly previous: PublicMachine | null;
}

/** Finds nodes by their names, ignoring case. */
export abstract class Nodes {
  abstract get(name: string): CatalogNode | undefined;

  /** Returns the node of an instance. If there is no such node, it makes one up with the address of the instance. */
  nodeOf(instance: InstanceSpec): CatalogNode {
    return this.get(nodeNameOf(instance)) ?? impliedNode(instance);
  }
}

/** Some nodes as they were at one moment, for a reply that is generated while it is sent. */
export class FrozenNodes extends Nodes {
  readonly #byName: ReadonlyMap<string, CatalogNode>;

  constructor(nodes: readonly CatalogNode[]) {
    super();
    this.#byName = new Map(nodes.map((node) => [node.name.toLowerCase(), node]));
  }

  get(name: string): CatalogNode | undefined {
    return this.#byName.get(name.toLowerCase());
  }

  all(): CatalogNode[] {
    return [...this.#byName.values()];
  }
}

/** The current nodes of Consul's catalog: the members and the machines. Finding one node takes no time for the others. */
export class CatalogNodes extends Nodes {
  readonly #state: NodesState;
  readonly #members: () => readonly Member[];
  /** The instances of {@link NODE_CHECKS_SERVICE}, by the name of their node in lower case. */
  readonly #checks = new Map<string, readonly ServiceInstance[]>();
  /** For each of those nodes, the index of the last change of its checks, or a later one from before the start. */
  readonly #modifyIndexes = new Map<string, number>();
  readonly #stopListening: readonly (() => void)[];
  /** All nodes, until one of them changes. */
  #all: { readonly members: readonly Member[]; readonly nodes: FrozenNodes } | undefined;

  constructor(state: NodesState, members: () => readonly Member[]) {
    super();
    this.#state = state;
    this.#members = members;
    this.#load();
    this.#stopListening = [
      state.onReset(() => this.#load()),
      state.onMachineChange(() => {
        this.#all = undefined;
      }),
      state.onChange((event) => {
        if (event.type === "service" && event.name === NODE_CHECKS_SERVICE)
          this.#changeChecks(event.instances, event.service?.modifyIndex);
      }),
    ];
  }

  get(name: string): CatalogNode | undefined {
    return this.withMachine(name, this.#state.machine(name));
  }

  /** Returns a node as it would be with this record of its machine. */
  withMachine(name: string, machine: PublicMachine | undefined): CatalogNode | undefined {
    const key = name.toLowerCase();
    const member = this.#members().findLast((one) => one.name.toLowerCase() === key);
    const ofMachine = machine && { name: machine.name, address: machine.address, machine };
    const node = member ? { ...ofMachine, name: member.name, address: member.address.host, member } : ofMachine;
    // Node checks from the agent of another machine are ignored, so that one machine cannot make another look unhealthy.
    const instance = this.#checks.get(key)?.findLast(({ agent }) => agent === undefined || agent === machine?.agent);
    const service = instance && this.#state.service(NODE_CHECKS_SERVICE);
    return node && instance && service
      ? { ...node, checks: { service, instance, modifyIndex: this.#modifyIndexes.get(key)! } }
      : node;
  }

  /** Returns the nodes with these names as they are now. */
  frozen(names: Iterable<string>): FrozenNodes {
    return new FrozenNodes([...new Set(names)].flatMap((name) => this.get(name) ?? []));
  }

  /** Returns all nodes as they are now, sorted by name. */
  allFrozen(): FrozenNodes {
    const members = this.#members();
    if (this.#all?.members !== members) {
      const names = [...this.#state.machines(), ...members].map(({ name }) => name.toLowerCase());
      this.#all = { members, nodes: this.frozen(names.sort(compareText)) };
    }
    return this.#all.nodes;
  }

  /** Builds the service {@link SERVERS_SERVICE}. As in Consul, each server is listed with its Raft port. */
  servers(): Service {
    const servers = this.#members().filter(({ role }) => role === ROLE.server);
    const instances = servers.map(serverInstance);
    const indexes = { definedIndex: 1, modifyIndex: 1, nextPosition: instances.length };
    return { name: SERVERS_SERVICE, instances, ...indexes };
  }

  stop(): void {
    for (const stop of this.#stopListening) stop();
  }

  #load(): void {
    const { instances = [], modifyIndex } = this.#state.service(NODE_CHECKS_SERVICE) ?? {};
    this.#checks.clear();
    this.#modifyIndexes.clear();
    this.#changeChecks(
      instances.map((instance) => ({ id: instance.id, instance, previous: null })),
      modifyIndex,
    );
  }

  #changeChecks(changes: readonly InstanceChange[], modifyIndex = 1): void {
    this.#all = undefined;
    for (const { id, instance, previous } of changes) {
      if (previous !== null) this.#replaceChecks(nodeNameOf(previous).toLowerCase(), id, []);
      if (instance !== null) this.#replaceChecks(nodeNameOf(instance).toLowerCase(), id, [instance]);
      if (instance !== null) this.#modifyIndexes.set(nodeNameOf(instance).toLowerCase(), modifyIndex);
    }
  }

  #replaceChecks(key: string, id: string, added: readonly ServiceInstance[]): void {
    const others = this.#checks.get(key)?.filter((one) => one.id !== id) ?? [];
    const instances = [...others, ...added].sort((a, b) => a.position - b.position);
    if (instances.length > 0) this.#checks.set(key, instances);
    else for (const map of [this.#checks, this.#modifyIndexes]) map.delete(key);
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

/** Returns the node of an instance that is at no member and no machine. */
export function impliedNode(instance: InstanceSpec): CatalogNode {
  return { name: nodeNameOf(instance), address: instance.host ?? "" };
}
