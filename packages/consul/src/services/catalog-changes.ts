import { isDeepStrictEqual } from "node:util";
import {
  type CatalogNode,
  FrozenNodes,
  impliedNode,
  NODE_CHECKS_SERVICE,
  nodeNameOf,
  SERVERS_SERVICE,
} from "@dister/model/consul-catalog";
import { isAdvertised } from "@dister/model/services";
import { type ChangeEvent, logIdIndex, type Member, ROLE, type Service, type ServiceInstance } from "@dister/types";
import type { BackendState, InstanceChange, ServiceChange } from "@dister/types/internal";
import { foldedName } from "../base/ids.ts";
import type { Catalog } from "../calls/catalog.ts";
import type { TopicSource, Topics } from "../calls/topics.ts";
import { type Entry, STATUSES } from "../definitions/checks.ts";
import { CheckViews, viewNode, viewService } from "./views.ts";
import { WeightUnits } from "./weight-units.ts";

/** A change of more instances than this always counts as visible, without comparing them. */
const COMPARED_INSTANCES_MAX = 100;
/** These views are only compared. They have secrets, because a new secret changes the answers for an administrator. */
const VIEWS = new CheckViews(new FrozenNodes([]), { showsSecrets: true });

type ShownCheck = ReturnType<CheckViews["ofEntry"]>[number];

/**
 * Tells which answers under `catalog` and `health` an event changes, by comparing what they show before and after it. A change of
 * `CreateIndex` or `ModifyIndex` alone does not count, because several records share these numbers.
 *
 * The state can already include later entries of a batch. So each decision follows from the event and from indexes that follow the
 * events, or else a later event of the batch changes the same answer.
 */
export class CatalogChanges implements TopicSource {
  readonly #state: BackendState;
  readonly #catalog: Catalog;
  readonly #units = new WeightUnits();
  #members: readonly Member[] = [];

  constructor(state: BackendState, catalog: Catalog) {
    this.#state = state;
    this.#catalog = catalog;
    this.reset();
  }

  reset(): void {
    this.#members = this.#state.appliedMembers();
    this.#units.reset(this.#state.services());
  }

  changed(event: ChangeEvent, topics: Topics): void {
    if (event.type === "service") topics.add("numbers/list", "health/state");
    if (event.type === "machine") this.#machineChanged(event, topics);
    else if (event.type === "members") this.#membersChanged(event.membership.members, topics);
    else if (event.type === "service" && event.name === NODE_CHECKS_SERVICE) this.#nodeChecksChanged(event, topics);
    else if (event.type === "service") this.#serviceChanged(event, topics);
  }

  #machineChanged({ machine, previous }: ChangeEvent & { type: "machine" }, topics: Topics): void {
    const { name } = (machine ?? previous)!;
    const [before, after] = [previous, machine].map((one) => this.#catalog.nodes.withMachine(name, one ?? undefined));
    const [oldView, view] = [before, after].map((node) => node && withoutIndexes(viewNode(node, "")));
    topics.add("numbers/list", "catalog/nodes");
    this.#changeNumbers(name, topics);
    const isRenamed = before?.name !== after?.name;
    if (!isDeepStrictEqual(oldView, view)) this.#describeNode(name, { isRenamed }, topics);
    this.#changeNodeChecks(name, changedStatuses(checksOfNode(before), checksOfNode(after)), topics);
    // The parameter `node-meta` selects checks by the metadata of their node.
    if (!isDeepStrictEqual(oldView?.Meta ?? {}, view?.Meta ?? {})) this.#changeAllChecksAt(name, topics);
  }

  #membersChanged(members: readonly Member[], topics: Topics): void {
    const lists = [this.#members, members].map((list) =>
      list.map(({ id, name, role, address }) => ({ id, name, role, address })),
    );
    this.#members = members;
    for (const member of lists.flat()) {
      if (lists.every((list) => list.some((one) => isDeepStrictEqual(one, member)))) continue;
      this.#describeNode(member.name, { isRenamed: true }, topics);
      this.#changeNodeChecks(member.name, STATUSES, topics);
      if (member.role === ROLE.server) addService(SERVERS_SERVICE, topics);
    }
  }

  #nodeChecksChanged(change: ServiceChange, topics: Topics): void {
    const service = recordOf(change);
    const checksWith = (instance: ServiceInstance) =>
      checksOfNode({ ...impliedNode(instance), checks: { service, instance } });
    for (const { instance, previous } of change.instances) {
      const isSameHolder = instance !== null && previous !== null && hasSamePlace(instance, previous);
      // Other checks of the node can take the place of those that come or go.
      const statuses = isSameHolder ? changedStatuses(checksWith(previous), checksWith(instance)) : STATUSES;
      for (const one of [instance, previous].filter((checks) => checks !== null)) {
        this.#changeNodeChecks(nodeNameOf(one), statuses, topics);
        this.#changeNumbers(nodeNameOf(one), topics);
      }
    }
  }

  #serviceChanged(change: ChangeEvent & { type: "service" }, topics: Topics): void {
    const { name, service, previous, instances, logId } = change;
    if (service === null || previous === null) this.#createOrDelete(name, topics);
    const comparison: Comparison = {
      service: recordOf(change),
      // One entry can redefine a service twice, and the second time leaves its `definedIndex` as it is.
      isRedefined: service?.definedIndex !== previous?.definedIndex || service?.definedIndex === logIdIndex(logId),
      isTooLarge: instances.length > COMPARED_INSTANCES_MAX,
    };
    for (const one of instances) addInstanceChange(one, comparison, topics);
    const converted = comparison.isRedefined ? this.#units.changed(change) : [];
    if (converted.length > 0) addService(name, topics);
    for (const node of converted) topics.add("catalog/node", node);
  }

  /** A service can hide another one whose name differs only in case, or the built-in service of the servers. */
  #createOrDelete(name: string, topics: Topics): void {
    addService(name, topics);
    topics.add("health/checks", foldedName(name));
    if (name !== SERVERS_SERVICE) return;
    for (const member of this.#catalog.nodes.servers().instances) topics.add("catalog/node", nodeKeyOf(member));
  }

  /** The id, the address, or the metadata of a node has changed. @param isRenamed - true if checks can show another name for it. */
  #describeNode(name: string, { isRenamed }: { isRenamed: boolean }, topics: Topics): void {
    topics.add("catalog/nodes");
    topics.add("catalog/node", name.toLowerCase());
    for (const service of this.#servicesAt(name)) addService(service, topics);
    if (isRenamed && this.#catalog.serviceNamesAt(name).length > 0) this.#changeAllChecksAt(name, topics);
  }

  #changeAllChecksAt(node: string, topics: Topics): void {
    addChecks(node.toLowerCase(), STATUSES, topics);
    for (const service of this.#servicesAt(node)) topics.add("health/checks", foldedName(service));
  }

  #changeNodeChecks(name: string, statuses: readonly string[], topics: Topics): void {
    if (statuses.length === 0) return;
    addChecks(name.toLowerCase(), statuses, topics);
    for (const service of this.#servicesAt(name)) topics.add("health/service", foldedName(service));
  }

  #changeNumbers(node: string, topics: Topics): void {
    for (const service of this.#servicesAt(node)) topics.add("numbers/service", foldedName(service));
  }

  #servicesAt(node: string): string[] {
    const names = this.#catalog.serviceNamesAt(node);
    return this.#catalog.nodes.get(node)?.member?.role === ROLE.server ? [...names, SERVERS_SERVICE] : names;
  }
}

/** How the instances of one event are compared. */
interface Comparison {
  readonly service: Service;
  /** False if only the health or the modes of instances have changed. */
  readonly isRedefined: boolean;
  readonly isTooLarge: boolean;
}

function addInstanceChange(change: InstanceChange, comparison: Comparison, topics: Topics): void {
  const { service, isRedefined, isTooLarge } = comparison;
  const [before, after] = [change.previous, change.instance].map((instance) =>
    instance !== null && isAdvertised(instance) ? { service, instance } : undefined,
  );
  const nodes = [before, after].flatMap((entry) => (entry === undefined ? [] : [nodeKeyOf(entry.instance)]));
  if (nodes.length === 0) return;
  if (isRedefined && (isTooLarge || !isDeepStrictEqual(definitionOf(before), definitionOf(after)))) {
    addService(service.name, topics);
    for (const node of nodes) topics.add("catalog/node", node);
  }
  const statuses = isTooLarge ? STATUSES : changedStatuses(checksOf(before), checksOf(after));
  if (statuses.length === 0) return;
  for (const route of ["health/service", "health/checks"] as const) topics.add(route, foldedName(service.name));
  for (const node of nodes) addChecks(node, statuses, topics);
}

/** Adds the answers that show the definitions of a service's instances, and their nodes. */
function addService(name: string, topics: Topics): void {
  // The list has only names and tags. But APISIX watches only this route to find changes, and a filter can read any field.
  topics.add("catalog/services");
  for (const route of ["catalog/service", "health/service"] as const) topics.add(route, foldedName(name));
}

function addChecks(node: string, statuses: readonly string[], topics: Topics): void {
  topics.add("health/node", node);
  for (const state of ["any", ...statuses]) topics.add("health/state", state);
}

/** Returns the statuses for which two lists have different checks; at least one if the lists differ at all. */
function changedStatuses<Check extends Pick<ShownCheck, "Status">>(before: Check[], after: Check[]): readonly string[] {
  if (isDeepStrictEqual(before, after)) return [];
  const changed = STATUSES.filter((status) => {
    const [old, next] = [before, after].map((checks) => checks.filter(({ Status }) => Status === status));
    return !isDeepStrictEqual(old, next);
  });
  return changed.length > 0 ? changed : STATUSES;
}

function definitionOf(entry: Entry | undefined) {
  if (entry === undefined) return undefined;
  const { instance } = entry;
  return [withoutIndexes(viewService(entry)), impliedNode(instance), instance.position];
}

function checksOf(entry: Entry | undefined) {
  if (entry === undefined) return [];
  return VIEWS.ofEntry(entry).map((check) => ({ ...withoutIndexes(check), position: entry.instance.position }));
}

function checksOfNode(node: CatalogNode | undefined) {
  return node === undefined ? [] : VIEWS.ofNode(node).map(withoutIndexes);
}

function withoutIndexes<View extends Pick<ShownCheck, "CreateIndex" | "ModifyIndex">>(view: View) {
  const { CreateIndex: _created, ModifyIndex: _modified, ...rest } = view;
  return rest;
}

function hasSamePlace(a: ServiceInstance, b: ServiceInstance): boolean {
  return a.agent === b.agent && a.position === b.position && nodeNameOf(a) === nodeNameOf(b);
}

/** Returns the service of an event without instances, so that a view reads no other instance. */
function recordOf({ service, previous }: ServiceChange): Service {
  return { ...(service ?? previous)!, instances: [] };
}

function nodeKeyOf(instance: ServiceInstance): string {
  return nodeNameOf(instance).toLowerCase();
}
