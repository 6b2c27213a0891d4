import { describePolicyRule, findPolicyWithoutSpelling } from "@dister/model/access";
import {
  type CatalogNode,
  CatalogNodes,
  NODE_CHECKS_SERVICE,
  nodeNameOf,
  SERVERS_SERVICE,
} from "@dister/model/consul-catalog";
import { isAdvertised, ServiceIndex } from "@dister/model/services";
import { DisterError, type Service, type ServiceInstance } from "@dister/types";
import type { AdapterRequest, AgentNode, Backend, BackendCall } from "@dister/types/internal";
import { isLoopback } from "@dister/types/internal/addresses";
import { ConsulError, nameTaken } from "../base/errors.ts";
import { foldedName, serviceIdOf } from "../base/ids.ts";
import { allCheckIdsOf, type Entry } from "../definitions/checks.ts";
import type { ConsulCall } from "./call.ts";
import { instanceReadNeed } from "./policy-needs.ts";
import type { VisibleNames } from "./visible-names.ts";

/** Identifies an instance by its Consul service id, or by the id of one of its checks. */
export interface Lookup {
  readonly kind: "service" | "check";
  readonly id: string;
  /** The name of the node to search. Default: all nodes. */
  readonly node?: string;
}

/** Finds nodes, instances, and checks by the names that they have in Consul. */
export class Catalog {
  readonly datacenter: string;
  readonly nodes: CatalogNodes;
  readonly #backend: Backend;
  readonly #index: ServiceIndex;

  constructor(backend: Backend, datacenter: string) {
    this.datacenter = datacenter;
    this.#backend = backend;
    this.#index = new ServiceIndex(backend.state, keysOf);
    this.nodes = new CatalogNodes(backend.state, () => backend.members());
  }

  /** The node at which a request has arrived: a client node that has relayed it, or else this member. */
  ownNode(client: AdapterRequest["node"]): CatalogNode {
    if (client !== undefined) return this.#clientNode(client);
    const member = this.#backend.members().find(({ id }) => id === this.#backend.self);
    if (member === undefined) throw new DisterError("DISTER_ERR_NOT_FORMED", { reason: "it has not joined yet" });
    return { ...this.nodes.get(member.name), name: member.name, address: member.address.host, member };
  }

  assertDatacenter(name: string | null | undefined): void {
    if (name && name !== this.datacenter) throw new ConsulError(500, "No path to datacenter");
  }

  /**
   * Returns the services that the caller is allowed to see. The built-in service that lists the cluster's servers comes first,
   * followed by the registered services, sorted by name.
   */
  services(visible: VisibleNames): Service[] {
    const all = [...this.#servers(), ...this.#backend.state.services()];
    return all.filter(({ name }) => name !== NODE_CHECKS_SERVICE && visible.has(name));
  }

  /** Returns the name in dister of the service that a query names, ignoring case. Rights apply to the returned name. */
  storedName(name: string): string {
    const { state } = this.#backend;
    if (state.service(name) !== undefined) return name;
    const folded = foldedName(name);
    return (state.service(folded) ?? this.#index.get(`name ${folded}`)[0])?.name ?? name;
  }

  /**
   * Returns the name in dister under which a service is registered. The name is lowercased, unless the service already exists
   * with another spelling, the caller can write only the given spelling, or a policy allows more for the other one.
   * @throws DisterError `DISTER_ERR_DENIED` if the policies of the caller do not allow this spelling.
   */
  registeredName(name: string, access: BackendCall): string {
    if (!access.allows({ right: "policy", resource: "service", access: "write", name })) {
      const need = describePolicyRule({
        resource: "service",
        access: "write",
        name: name.slice(0, 200),
        isPrefix: false,
      });
      throw new DisterError("DISTER_ERR_DENIED", { caller: "the caller", need });
    }
    const folded = foldedName(name);
    const mayWrite = (one: string): boolean => access.allows({ right: "service:write", name: one });
    const { state } = this.#backend;
    const fits = (service: string): boolean =>
      mayWrite(service) &&
      findPolicyWithoutSpelling(state.access().roles.values(), { service, spelling: name }) === undefined;
    const stored = this.storedName(name);
    if (state.service(stored) !== undefined && fits(stored)) return stored;
    const needsEncoding = folded !== name.toLowerCase();
    return fits(folded) || needsEncoding || !mayWrite(name) ? folded : name;
  }

  /** Returns the instances of a service, in the order of their registration. */
  ofService(name: string): Entry[] {
    const service = this.#listed(name);
    if (service !== undefined) return entriesOf(service);
    return foldedName(name) === SERVERS_SERVICE ? this.#servers().flatMap(entriesOf) : [];
  }

  /** The instances of a service at one node. */
  atNode(name: string, node: string): Entry[] {
    const stored = this.#listed(name);
    if (stored === undefined)
      return this.ofService(name).filter(({ instance }) => nodeKey(nodeNameOf(instance)) === nodeKey(node));
    return this.#instancesWith(nodeKey(node), stored).map((instance) => ({ service: stored, instance }));
  }

  /** Returns the built-in instance that represents a server, if the node is a server and the caller can see it. */
  ofServer(node: string, visible: VisibleNames): Entry[] {
    return visible.has(SERVERS_SERVICE) && this.#servers().length > 0 ? this.atNode(SERVERS_SERVICE, node) : [];
  }

  /** The registered instances of a node. @param visible - default: all. */
  ofNode(name: string, visible?: VisibleNames): Iterable<Entry> {
    const key = nodeKey(name);
    const services = this.#index
      .get(key)
      .filter((one) => one.name !== NODE_CHECKS_SERVICE && (visible?.has(one.name) ?? true));
    const found = services.map((service) => ({ service, instances: this.#instancesWith(key, service) }));
    return {
      *[Symbol.iterator]() {
        for (const { service, instances } of found) for (const instance of instances) yield { service, instance };
      },
    };
  }

  /** Returns the names of the services that have registered instances at a node, in no defined order. */
  serviceNamesAt(node: string): string[] {
    return this.#index.names(nodeKey(node)).filter((name) => name !== NODE_CHECKS_SERVICE);
  }

  findAll({ kind, id, node }: Lookup): Entry[] {
    const { state } = this.#backend;
    const names = this.#index.instances(`${kind} ${id}`, node === undefined ? undefined : nodeKey(node));
    return names.map((name) => ({ service: state.service(name.service)!, instance: state.instance(name)! }));
  }

  /**
   * Finds the instance that a caller means by an id. Services that the caller can write take precedence, because another team can
   * choose the same id.
   * @throws DisterError if the id is ambiguous, or belongs to a service that the caller must not see.
   */
  find(lookup: Required<Lookup>, access: BackendCall): Entry | undefined {
    const all = this.findAll(lookup);
    const [entry, another] = visible(all, access);
    if (another !== undefined)
      throw new ConsulError(400, `Ambiguous ${lookup.kind} ID "${lookup.id}": several instances have it`);
    if (entry !== undefined || all.length === 0) return entry;
    throw new DisterError("DISTER_ERR_DENIED", { caller: "the caller", need: "the rights for the service of this ID" });
  }

  /**
   * Finds an instance for a request to the agent API. It looks on this node first, and then for a single match on the caller's
   * machine, whichever node registered it. Other machines are ignored, because the same id there is usually another instance.
   */
  findForAgent(
    lookup: Omit<Lookup, "node">,
    { address, access, node }: Pick<ConsulCall, "address" | "access" | "node">,
  ): Entry | undefined {
    const ownNode = node();
    const { nodes } = this;
    const own = this.find({ ...lookup, node: ownNode.name }, access);
    if (own !== undefined) return own;
    const machine = isLoopback(address) ? ownNode.address : address.replace(/^::ffff:/, "");
    const near = visible(this.findAll(lookup), access).filter(({ instance }) =>
      [nodes.nodeOf(instance).address, instance.host].includes(machine),
    );
    return near.length === 1 ? near[0] : undefined;
  }

  stop(): void {
    this.#index.stop();
    this.nodes.stop();
  }

  /** Returns the stored service that a query names, unless that is the hidden one for the checks of nodes. */
  #listed(name: string): Service | undefined {
    const stored = this.storedName(name);
    return stored === NODE_CHECKS_SERVICE ? undefined : this.#backend.state.service(stored);
  }

  /** Returns a service's instances with a key of the index, in the order of their registration. It does not read the others. */
  #instancesWith(key: string, { name: service }: Service): ServiceInstance[] {
    const instances = this.#index
      .ids(key, service)
      .flatMap((id) => this.#backend.state.instance({ service, id }) ?? []);
    return instances.sort((a, b) => a.position - b.position);
  }

  #servers(): Service[] {
    return this.#backend.state.service(SERVERS_SERVICE) === undefined ? [this.nodes.servers()] : [];
  }

  /**
   * Returns the catalog node of a client node.
   * @throws ConsulError if another node uses the same name, because the client node must not act on that node's instances.
   */
  #clientNode({ name, address, conflict }: AgentNode): CatalogNode {
    if (conflict !== undefined) throw nameTaken(conflict);
    return { ...this.nodes.get(name), name, address };
  }
}

function keysOf(service: string, instance: ServiceInstance): readonly string[] {
  if (!isAdvertised(instance)) return [];
  const keys = [nodeKey(nodeNameOf(instance)), ...allCheckIdsOf(instance).map((id) => `check ${id}`)];
  if (service !== NODE_CHECKS_SERVICE) keys.push(`service ${serviceIdOf(instance)}`, `name ${foldedName(service)}`);
  return keys;
}

/**
 * Returns the instances of a service that Consul's clients can see. This leaves out instances that listen only on loopback, and
 * installed instances that are not running.
 */
export function entriesOf(service: Service): Entry[] {
  return service.instances.filter(isAdvertised).map((instance) => ({ service, instance }));
}

/** Returns the matching instances of some services lazily, because collecting 10,000 at once would block the event loop. */
export function entriesIn(services: readonly Service[], has: (entry: Entry) => boolean = () => true): Iterable<Entry> {
  return {
    *[Symbol.iterator]() {
      for (const service of services) {
        for (const entry of entriesOf(service)) if (has(entry)) yield entry;
      }
    },
  };
}

/** Returns the entries that the caller can write or, if there are none, the entries that it can read. */
function visible(entries: readonly Entry[], access: BackendCall): Entry[] {
  const own = entries.filter(({ service }) => access.allows({ right: "service:write", name: service.name }));
  return own.length > 0 ? own : entries.filter(({ service }) => access.allows(instanceReadNeed(service.name)));
}

function nodeKey(name: string): string {
  return `node ${name.toLowerCase()}`;
}
