import { type CatalogNode, NODE_CHECKS_SERVICE, type Nodes } from "@dister/model/consul-catalog";
import { hasConsulWeight, inConsulUnit, isAway } from "@dister/model/services";
import type { Service } from "@dister/types";
import { serviceIdOf, serviceNameOf } from "../base/ids.ts";
import {
  type CheckState,
  checksOfEntry,
  type Entry,
  FAILED_SERF_CHECK,
  maintenanceCheck,
  SERF_CHECK,
} from "../definitions/checks.ts";
import { checksOfInstance } from "./instance-health.ts";

export function nodeIdOf({ member, machine }: Pick<CatalogNode, "member" | "machine">): string {
  const id = (member?.id ?? machine?.agent)?.toLowerCase();
  return id ? `00000000-0000-4000-${id.slice(0, 4)}-${id.slice(4)}` : (machine?.consul?.id ?? "");
}

export function viewNode(node: CatalogNode, datacenter: string) {
  const { name, address, machine } = node;
  const family = address.includes(":") ? "ipv6" : "ipv4";
  // A Consul agent always has these tagged addresses, and templates and relabeling rules read them.
  const tags = (node.member ?? machine?.agent) ? ["lan", `lan_${family}`, "wan", `wan_${family}`] : [];
  return {
    ID: nodeIdOf(node),
    Node: name,
    Address: address,
    Datacenter: datacenter,
    TaggedAddresses: {
      ...Object.fromEntries(tags.map((tag) => [tag, address])),
      ...machine?.consul?.taggedAddresses,
    },
    Meta: machine?.meta ?? {},
    CreateIndex: machine?.modifyIndex ?? 1,
    ModifyIndex: machine?.modifyIndex ?? 1,
  };
}

/** A change makes a new object of its service, so an entry never goes out of date. */
const MIXED = new WeakMap<Service, boolean>();

/** Whether a service has weights in Consul's unit. If it has none, its other weights need no rounding to that unit. */
function isMixed(service: Service): boolean {
  return MIXED.getOrInsertComputed(service, ({ instances }) => instances.some(hasConsulWeight));
}

export function viewService({ service, instance }: Entry) {
  const { host = "", port = 0, consul } = instance;
  const tagged = Object.entries(consul?.taggedAddresses ?? {});
  const weight = hasConsulWeight(instance) || !isMixed(service) ? instance.weight : inConsulUnit(instance.weight);
  return {
    ID: serviceIdOf(instance),
    Service: serviceNameOf({ service, instance }),
    Tags: instance.tags ?? [],
    Address: consul?.usesNodeAddress ? "" : host,
    TaggedAddresses: Object.fromEntries(tagged.map(([tag, one]) => [tag, { Address: one.host, Port: one.port }])),
    Meta: instance.meta ?? {},
    Port: port,
    Weights: { Passing: weight, Warning: consul?.warningWeight ?? weight },
    EnableTagOverride: consul?.enableTagOverride ?? false,
    CreateIndex: instance.definedIndex,
    ModifyIndex: service.definedIndex,
  };
}

/** Builds the Consul views of checks. */
export class CheckViews {
  readonly #nodes: Nodes;
  readonly #showsSecrets: boolean;

  /** @param nodes - frozen ones, if the views are built while a reply is sent. */
  constructor(nodes: Nodes, { showsSecrets } = { showsSecrets: false }) {
    this.#nodes = nodes;
    this.#showsSecrets = showsSecrets;
  }

  /** Iterates over the checks of each node, and then of each instance. */
  *ofAll(entries: Iterable<Entry>, nodes: readonly CatalogNode[]) {
    for (const node of nodes) yield this.ofNode(node);
    for (const entry of entries) yield this.ofEntry(entry);
  }

  /** Returns all checks that decide whether an instance is healthy, those of its node first. */
  ofInstance(entry: Entry): ReturnType<typeof viewCheck>[] {
    const onMachine = [...this.ofNode(this.#nodes.nodeOf(entry.instance)), ...this.ofEntry(entry)];
    return checksOfInstance(serviceIdOf(entry.instance), onMachine);
  }

  ofNode(node: CatalogNode) {
    const { machine } = node;
    const checks = node.checks === undefined ? [] : this.ofEntry(node.checks);
    if (machine?.mode === "draining") checks.push(viewCheck(maintenanceCheck(undefined, machine.reason), node));
    const serf = isAway(machine) ? FAILED_SERF_CHECK : SERF_CHECK;
    return checks.some(({ CheckID }) => CheckID === SERF_CHECK.id) ? checks : [viewCheck(serf, node), ...checks];
  }

  ofEntry(entry: Entry) {
    const node = this.#nodes.nodeOf(entry.instance);
    return checksOfEntry(entry, this.#showsSecrets).map((check) => viewCheck(check, node, entry));
  }
}

export function viewCheck(check: CheckState, node: CatalogNode, entry?: Entry) {
  const { id, name, status, notes, output, type, definition } = check;
  const ofService = entry?.service.name === NODE_CHECKS_SERVICE ? undefined : entry;
  return {
    Node: node.name,
    CheckID: id,
    Name: name,
    Status: status,
    Notes: notes,
    Output: output,
    ServiceID: ofService === undefined ? "" : serviceIdOf(ofService.instance),
    ServiceName: ofService === undefined ? "" : serviceNameOf(ofService),
    ServiceTags: ofService?.instance.tags ?? [],
    Type: type,
    ...(definition !== undefined && { Definition: definition }),
    CreateIndex: entry?.instance.definedIndex ?? 1,
    ModifyIndex: entry?.modifyIndex ?? entry?.service.modifyIndex ?? 1,
  };
}
