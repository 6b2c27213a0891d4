import { isDeepStrictEqual } from "node:util";
import { NODE_CHECKS_SERVICE, nodeNameOf } from "@dister/model/consul-catalog";
import { definitionOf, memberMachine, redactInstance } from "@dister/model/services";
import { DisterError, LIMITS, type ServiceInstance, type ServiceSpec } from "@dister/types";
import {
  type BackendCall,
  type InstanceName,
  type MachineSetCommand,
  machineNeeds,
  type Permission,
  registrationNeeds,
  type ServiceReport,
  withoutLoopback,
} from "@dister/types/internal";
import { serviceIdOf } from "../base/ids.ts";
import type { ConsulCall } from "../calls/call.ts";
import type { Lookup } from "../calls/catalog.ts";
import { nodeWrite, orPolicy } from "../calls/policy-needs.ts";
import type { RouteParts } from "../calls/route.ts";
import { allCheckIdsOf, type CheckStatus, type Entry } from "../definitions/checks.ts";
import { Draft } from "../definitions/draft.ts";

/** What `catalog/register` does to a node. There is no command if the node stays as it is. */
export interface NodeChange {
  readonly needs: readonly Permission[];
  readonly command: MachineSetCommand | undefined;
}

/** Writes the changes of instances and nodes that the agent API and the catalog API request. */
export class Registrar {
  readonly #parts: RouteParts;
  #last: Promise<unknown> = Promise.resolve();
  /** For each token with pending changes, the last of them. */
  readonly #lastOf = new Map<ConsulCall["secret"], Promise<void>>();

  constructor(parts: RouteParts) {
    this.#parts = parts;
  }

  /**
   * Runs the changes that arrive at this node one at a time and on a current state, because each replaces whole instances. Tokens
   * take turns, so that the long queue of one token does not delay the others.
   */
  async serialize({ secret }: ConsulCall, change: () => Promise<void>): Promise<void> {
    await this.#parts.backend.sync("linearizable");
    const enqueue = (): Promise<void> => {
      const changed = this.#last.then(change);
      this.#last = changed.catch(() => undefined);
      return changed;
    };
    const done = this.#lastOf.get(secret)?.then(enqueue, enqueue) ?? enqueue();
    this.#lastOf.set(secret, done);
    return done.finally(() => this.#lastOf.get(secret) === done && this.#lastOf.delete(secret));
  }

  /** Returns the instance that is currently registered with this service name and id, if there is one. */
  stored(name: InstanceName): ServiceInstance | undefined {
    return this.#parts.backend.state.instance(name);
  }

  /**
   * Registers instances. Unchanged instances are not written, so they wake no query. The id of an instance or a check is unique
   * on its node, so any earlier instance or check with that id is removed.
   * @param node - a change of their node, which is written first.
   * @throws DisterError `DISTER_ERR_DENIED` if a new id is in use by a service that the caller cannot write.
   */
  async save(access: BackendCall, given: readonly Draft[], node?: NodeChange): Promise<void> {
    const drafts = [...given];
    const moved: Entry[] = [];
    for (const draft of given) {
      const { instances, checks } = this.#displacedBy(access, draft);
      moved.push(...instances);
      for (const [id, entry] of checks) {
        const known = drafts.find((one) => isSame(one, nameOf(entry)));
        const other = known ?? Draft.ofEntry(entry);
        other.deleteCheck(id);
        if (known === undefined) drafts.push(other);
      }
    }
    const validated = drafts.map((draft) => draft.validated());
    const all = access.allows({ right: "checks" }) ? validated : validated.map(withoutLoopback);
    const reports = drafts.flatMap((draft) => this.#firstReports(draft));
    const services = all.filter((service) => !this.#isStored(service));
    await access.require([...registrationNeeds(all), ...writeNeeds(moved), ...(node?.needs ?? [])]);
    if (node?.command !== undefined) await access.write(node.command);
    if (services.length > 0) await access.write({ type: "instanceSet", services });
    if (moved.length > 0) await access.write({ type: "instanceDelete", instances: moved.map(nameOf) });
    if (reports.length > 0) await access.report(reports);
  }

  async remove(access: BackendCall, entries: readonly Entry[]): Promise<void> {
    await access.require(writeNeeds(entries));
    if (entries.length > 0) await access.write({ type: "instanceDelete", instances: entries.map(nameOf) });
  }

  removeCheck(access: BackendCall, entry: Entry, id: string): Promise<void> {
    const isLastOfNode = entry.service.name === NODE_CHECKS_SERVICE && allCheckIdsOf(entry.instance).length === 1;
    if (isLastOfNode) return this.remove(access, [entry]);
    const draft = Draft.ofEntry(entry);
    draft.deleteCheck(id);
    return this.save(access, [draft]);
  }

  /** Starts or ends the maintenance of an instance. @param reason - undefined ends the maintenance. */
  async setMaintenance(access: BackendCall, entry: Entry, reason: string | undefined): Promise<void> {
    const { service, instance } = entry;
    await access.require(writeNeeds([entry]));
    if (reason !== undefined && oneLine(reason) !== (instance.consul?.maintenanceReason ?? "")) {
      const consul = { ...instance.consul, maintenanceReason: oneLine(reason) };
      const instances = [{ ...definitionOf(instance), consul }];
      await access.write({ type: "instanceSet", services: [{ name: service.name, instances }] });
    }
    const mode = reason === undefined ? "active" : "maintenance";
    await access.write({ type: "instanceMode", changes: [{ ...nameOf(entry), mode }] });
  }

  /** Drains the machine at which a call has arrived. @param reason - undefined ends the drain. */
  async setNodeMaintenance({ access, node, joinAgent }: ConsulCall, reason: string | undefined): Promise<void> {
    const { name, member } = node();
    await access.require(orPolicy(machineNeeds(name), nodeWrite(name)));
    await joinAgent();
    const change =
      reason === undefined ? ({ mode: "active" } as const) : ({ mode: "draining", reason: oneLine(reason) } as const);
    await access.write({
      type: "machineMode",
      name,
      ...change,
      member: member && memberMachine(member, node().machine?.aliases),
    });
  }

  #isStored({ name: service, instances: [given] }: ServiceSpec): boolean {
    const old = this.stored({ service, id: given!.id });
    // Compare the checking member too. A node that has rejoined under its name has a new id, and must take over its loopback
    // checks.
    const member = old?.member && (given!.member ?? this.#parts.backend.self);
    const stored = old === undefined ? [] : [definitionOf(old), redactInstance(definitionOf(old))];
    return stored.some((one) => isDeepStrictEqual(one, { ...given, ...(member && { member }) }));
  }

  /** Returns the other instances on a draft's node that use the draft's id, or the id of one of its new checks. */
  #displacedBy(access: BackendCall, draft: Draft) {
    const { catalog } = this.#parts;
    const instance = draft.validated().instances[0]!;
    const old = this.stored(draft);
    const node = nodeNameOf(instance);
    const isWritable = ({ service }: Entry): boolean => access.allows({ right: "service:write", name: service.name });
    const others = (kind: Lookup["kind"], id: string): Entry[] =>
      catalog.findAll({ kind, id, node }).filter((entry) => !isSame(nameOf(entry), draft));
    const isOfAgent = draft.id.includes("@");
    const instances = others("service", serviceIdOf(instance)).filter(
      (one) => isOfAgent && one.instance.id === draft.id,
    );
    const known = old === undefined ? [] : allCheckIdsOf(old);
    const checks = allCheckIdsOf(instance)
      .filter((id) => !known.includes(id))
      .flatMap((id) => others("check", id).map((entry) => [id, entry] as const))
      .filter(([, entry]) => entry.instance.id !== draft.id);
    // An instance that is already registered keeps its id, even if others have registered the same id through dister's own API.
    if (![...(old === undefined ? instances : []), ...checks.map(([, entry]) => entry)].every(isWritable)) {
      const need = "the rights for the service that has this ID on the node";
      throw new DisterError("DISTER_ERR_DENIED", { caller: "the caller", need });
    }
    return { instances: instances.filter(isWritable), checks };
  }

  /**
   * Returns a status report for each TTL check that a registration adds, so that the check starts with its registered status, as
   * in Consul. Without this report, dister would wait for the application to send one.
   */
  #firstReports(draft: Draft): ServiceReport[] {
    const known = this.stored(draft)?.checks.map(({ id, type }) => type === "ttl" && id);
    const added = draft.given.filter(({ check }) => check.type === "ttl" && !known?.includes(check.id));
    return added.map(({ check, status }) => reportOf(draft, { check: check.id!, status, output: "" }));
  }
}

export function reportOf(
  { service: name, id }: InstanceName,
  { check, status, output }: { check: string; status: CheckStatus; output: string },
): ServiceReport {
  return { name, id, check, status, output: oneLine(output) };
}

export function writeNeeds(entries: readonly Entry[]): Permission[] {
  return entries.map(({ service, instance }) => ({
    right: "service:write",
    name: service.name,
    instance: instance.id,
  }));
}

export function nameOf({ service, instance }: Entry): InstanceName {
  return { service: service.name, id: instance.id };
}

function isSame(a: InstanceName, b: InstanceName): boolean {
  return a.service === b.service && a.id === b.id;
}

export function oneLine(text: string): string {
  return text
    .slice(0, LIMITS.reportOutputCharsMax)
    .replaceAll(/\p{Cc}/gu, " ")
    .toWellFormed();
}
