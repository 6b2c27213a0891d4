import { compareText } from "@dister/model/collections";
import { type CatalogNode, CatalogNodes, NODE_CHECKS_SERVICE, nodeNameOf } from "@dister/model/consul-catalog";
import { ServiceCache, ServiceIndex } from "@dister/model/services";
import type { Member, Service, ServiceInstance } from "@dister/types";
import type { Backend, ServiceChange } from "@dister/types/internal";
import { canBeAnswer, dependsOnNode, Endpoints } from "./endpoints.ts";
import { hostOf } from "./host.ts";
import { MachineIndex, namesAbove } from "./machine-index.ts";
import type { DnsCatalog } from "./zone-options.ts";

/**
 * Finds services, endpoints, and nodes in the state of one catalog, and follows its changes. A change of a node updates only the
 * endpoints at that node.
 */
export class CatalogIndex {
  readonly #state: DnsCatalog["state"];
  readonly #members: Backend["members"];
  readonly #services: ServiceIndex;
  readonly #nodes: CatalogNodes;
  readonly #machines: MachineIndex;
  readonly #endpoints = new ServiceCache<Endpoints>(({ size }) => size);
  readonly #stopListening: readonly (() => void)[];
  /** The members that the cached endpoints reflect. No event reports their changes on a client node. */
  #knownMembers: readonly Member[] = [];

  constructor(state: DnsCatalog["state"], members: Backend["members"]) {
    this.#state = state;
    this.#members = members;
    // These three listen first, so that they are up to date when the listeners below read them.
    this.#services = new ServiceIndex(state, keysOf);
    this.#nodes = new CatalogNodes(state, members);
    this.#machines = new MachineIndex(state);
    this.#stopListening = [
      state.onReset(() => this.#endpoints.clear()),
      state.onMachineChange(({ machine, previous }) => this.#nodeChanged((machine ?? previous)!.name)),
      state.onChange((event) => {
        if (event.type === "service") this.#serviceChanged(event);
      }),
    ];
  }

  /** @param name - in lower case. */
  service(name: string): Service | undefined {
    // Prefer the exact name: names that differ only in case are different services, possibly of different teams.
    const names = this.#services.names(`name ${name}`);
    const chosen = names.includes(name) ? name : names.sort()[0];
    return chosen === undefined ? undefined : this.#state.service(chosen);
  }

  /** Returns the services that have an instance at an address. @param hex - its bytes. */
  servicesAt(hex: string): Service[] {
    return this.#services.get(`address ${hex}`);
  }

  /** @param preferredZone - of this node, whoever asks. A change of it rebuilds the endpoints. */
  endpointsOf(service: Service, preferredZone: string | undefined): Endpoints {
    this.#followMembers();
    return this.#endpoints.use(service, "", (last, changes) => {
      const isValid = last !== undefined && last.preferredZone === preferredZone;
      const endpoints = isValid ? last : new Endpoints(this.#nodes, preferredZone);
      endpoints.update(service, isValid ? changes : undefined);
      return endpoints;
    });
  }

  servers(): Endpoints {
    const endpoints = new Endpoints(this.#nodes);
    endpoints.update(this.#nodes.servers(), undefined);
    return endpoints;
  }

  node(name: string): CatalogNode | undefined {
    return this.#nodes.get(name);
  }

  /** Returns the nodes at an address: those with a record of their machine by name, and then the other members. */
  nodesAt(hex: string): CatalogNode[] {
    const members = this.#members().map(({ name }) => name);
    const nodes = this.#nodes.frozen([...this.#machines.at(hex), ...members]).all();
    const here = nodes.filter(({ address }) => hostOf(address)?.hex === hex);
    const machines = here
      .filter(({ machine }) => machine)
      .sort((a, b) => compareText(a.machine!.name, b.machine!.name));
    return [...machines, ...here.filter(({ machine }) => !machine)];
  }

  /** Whether a node has a DNS name below this one, as `a.test` is below `test`. @param name - in lower case. */
  hasNodeBelow(name: string): boolean {
    return this.#machines.hasBelow(name) || this.#members().some((member) => namesAbove(member.name).includes(name));
  }

  stop(): void {
    for (const index of [this.#services, this.#nodes, this.#machines]) index.stop();
    for (const stop of this.#stopListening) stop();
  }

  #serviceChanged(change: ServiceChange): void {
    if (change.service === null) this.#endpoints.delete(change.name);
    else this.#endpoints.changed(change);
    if (change.name !== NODE_CHECKS_SERVICE) return;
    for (const checks of change.instances.flatMap(({ instance, previous }) => [instance, previous])) {
      if (checks !== null) this.#nodeChanged(nodeNameOf(checks));
    }
  }

  #followMembers(): void {
    const members = this.#members();
    if (members === this.#knownMembers) return;
    for (const { name } of [...this.#knownMembers, ...members]) this.#nodeChanged(name);
    this.#knownMembers = members;
  }

  #nodeChanged(name: string): void {
    const key = nodeKey(name);
    for (const service of this.#services.names(key)) {
      this.#endpoints.peek(service, "")?.refresh(this.#services.ids(key, service));
    }
  }
}

function keysOf(service: string, instance: ServiceInstance): string[] {
  if (service === NODE_CHECKS_SERVICE || !canBeAnswer(instance)) return [];
  const keys = [`name ${service.toLowerCase()}`, `address ${hostOf(instance.host ?? "")?.hex}`];
  return dependsOnNode(instance) ? [...keys, nodeKey(nodeNameOf(instance))] : keys;
}

function nodeKey(name: string): string {
  return `node ${name.toLowerCase()}`;
}
