import { CatalogNodes, NODE_CHECKS_SERVICE } from "@dister/model/consul-catalog";
import { ServiceCache, ServiceIndex } from "@dister/model/services";
import type { Service } from "@dister/types";
import type { Backend } from "@dister/types/internal";
import { canBeAnswer, Endpoints } from "./endpoints.ts";
import { hostOf } from "./host.ts";
import type { DnsCatalog } from "./zone-options.ts";

/** Finds services, endpoints, and nodes in the state of one catalog, and follows its changes. */
export class CatalogIndex {
  readonly #source: Pick<Backend, "members"> & Pick<DnsCatalog, "state">;
  readonly #services: ServiceIndex;
  readonly #endpoints = new ServiceCache<Endpoints>(({ size }) => size);
  readonly #stopListening: readonly (() => void)[];
  #nodes: CatalogNodes | undefined;
  /** The names above those of `#nodes`. They are collected at the first question for a missing node. */
  #aboveNodes: ReadonlySet<string> | undefined;

  constructor(state: DnsCatalog["state"], members: Backend["members"]) {
    this.#source = { state, members };
    this.#services = new ServiceIndex(state, (name, instance) =>
      name === NODE_CHECKS_SERVICE || !canBeAnswer(instance)
        ? []
        : [`name ${name.toLowerCase()}`, `address ${hostOf(instance.host ?? "")?.hex}`],
    );
    this.#stopListening = [
      state.onReset(() => this.#endpoints.clear()),
      state.onChange((event) => {
        if (event.type !== "service") return;
        if (event.service === null) this.#endpoints.delete(event.name);
        else this.#endpoints.changed(event);
      }),
    ];
  }

  /** @param name - in lower case. */
  service(name: string): Service | undefined {
    // Prefer the exact name: names that differ only in case are different services, possibly of different teams.
    const all = this.#services.get(`name ${name}`);
    return all.find((one) => one.name === name) ?? all[0];
  }

  /** Returns the services that have an instance at an address. @param hex - its bytes. */
  servicesAt(hex: string): Service[] {
    return this.#services.get(`address ${hex}`);
  }

  endpointsOf(service: Service): Endpoints {
    const nodes = this.nodes();
    return this.#endpoints.use(service, "", (last, changes) => {
      const endpoints = last ?? new Endpoints(nodes);
      endpoints.update(service, changes);
      return endpoints;
    });
  }

  servers(): Endpoints {
    const nodes = this.nodes();
    const endpoints = new Endpoints(nodes);
    endpoints.update(nodes.servers(), undefined);
    return endpoints;
  }

  nodes(): CatalogNodes {
    const nodes = CatalogNodes.of(this.#source, this.#nodes);
    if (nodes === this.#nodes) return nodes;
    this.#endpoints.clear();
    this.#aboveNodes = undefined;
    this.#nodes = nodes;
    return nodes;
  }

  /** Whether a node has a DNS name below this one, as `a.test` is below `test`. @param name - in lower case. */
  hasNodeBelow(name: string): boolean {
    // This call forgets the names if the nodes have changed.
    this.nodes();
    const { state, members } = this.#source;
    this.#aboveNodes ??= new Set([...state.machines(), ...members()].flatMap((one) => namesAbove(one.name)));
    return this.#aboveNodes.has(name);
  }

  stop(): void {
    this.#services.stop();
    for (const stop of this.#stopListening) stop();
  }
}

/** Returns `b.c` and `c` for `a.B.c`. */
function namesAbove(name: string): string[] {
  const labels = name.toLowerCase().split(".").slice(1);
  return labels.map((_label, at) => labels.slice(at).join("."));
}
