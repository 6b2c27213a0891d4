import { CATALOG_META, type CatalogNode, isAway, NODE_CHECKS_SERVICE, publicMeta, weightsOf } from "@dister/model";
import { HOST_NAME, instanceAddress, type ServiceInstance } from "@dister/types/internal";
import { serviceIdOf, serviceNameOf } from "../base/ids.ts";
import type { Catalog } from "../calls/catalog.ts";
import {
  type CheckState,
  checksOfEntry,
  type Entry,
  FAILED_SERF_CHECK,
  maintenanceCheck,
  metaJson,
  SERF_CHECK,
} from "../definitions/checks.ts";

export function nodeIdOf({ member, machine }: Pick<CatalogNode, "member" | "machine">): string {
  const id = (member?.id ?? machine?.agent)?.toLowerCase();
  return id ? `00000000-0000-4000-${id.slice(0, 4)}-${id.slice(4)}` : (machine?.meta[CATALOG_META.nodeId] ?? "");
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
      ...taggedAddresses(machine, isHost),
    },
    Meta: publicMeta(machine),
    CreateIndex: machine?.modifyIndex ?? 1,
    ModifyIndex: machine?.modifyIndex ?? 1,
  };
}

export function viewService({ service, instance }: Entry) {
  const { host, port } = instanceAddress(instance);
  const { passing, warning } = weightsOf(instance);
  return {
    ID: serviceIdOf(instance),
    Service: serviceNameOf({ service, instance }),
    Tags: instance.tags ?? [],
    Address: instance.meta?.[CATALOG_META.nodeAddress] === undefined ? (host ?? "") : "",
    TaggedAddresses: taggedAddresses(instance, isServiceAddress),
    Meta: publicMeta(instance),
    Port: Number(port),
    Weights: { Passing: passing, Warning: warning },
    EnableTagOverride: instance.meta?.[CATALOG_META.tagOverride] !== undefined,
    CreateIndex: instance.definedIndex,
    ModifyIndex: service.definedIndex,
  };
}

/**
 * Returns the stored tagged addresses that have the right type. A single wrong value would make a Go client fail on the whole
 * list.
 */
function taggedAddresses(
  record: Pick<ServiceInstance, "meta"> | undefined,
  isValid: (value: unknown) => boolean,
): object {
  const read = metaJson(record?.meta?.[CATALOG_META.taggedAddresses] ?? "{}") ?? {};
  return Object.fromEntries(Object.entries(read).filter(([, value]) => isValid(value)));
}

function isServiceAddress(value: unknown): boolean {
  const { Address, Port } = (value ?? {}) as Record<string, unknown>;
  return isHost(Address) && Number.isSafeInteger(Port);
}

/** Builds the Consul views of checks. It uses the nodes as they were when this object was created. */
export class CheckViews {
  readonly nodes: Catalog["nodes"];

  constructor(catalog: Catalog) {
    this.nodes = catalog.nodes;
  }

  /** Iterates over the checks of each node, and then of each instance. */
  *ofAll(entries: Iterable<Entry>, nodes: readonly CatalogNode[]) {
    for (const node of nodes) yield this.ofNode(node);
    for (const entry of entries) yield this.ofEntry(entry);
  }

  ofNode(node: CatalogNode) {
    const { machine } = node;
    const checks = node.checks === undefined ? [] : this.ofEntry(node.checks);
    if (machine?.mode === "draining") checks.push(viewCheck(maintenanceCheck(undefined, machine.reason), node));
    const serf = isAway(machine) ? FAILED_SERF_CHECK : SERF_CHECK;
    return checks.some(({ CheckID }) => CheckID === SERF_CHECK.id) ? checks : [viewCheck(serf, node), ...checks];
  }

  ofEntry(entry: Entry) {
    const node = this.nodes.nodeOf(entry.instance);
    return checksOfEntry(entry).map((check) => viewCheck(check, node, entry));
  }
}

export function viewCheck({ id, name, status, notes, output, type }: CheckState, node: CatalogNode, entry?: Entry) {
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
    CreateIndex: entry?.instance.definedIndex ?? 1,
    ModifyIndex: entry?.service.modifyIndex ?? 1,
  };
}

function isHost(value: unknown): boolean {
  return typeof value === "string" && (value === "" || HOST_NAME.test(value));
}
