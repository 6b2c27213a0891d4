// Answers a request under `/v1/agent` from an inventory, as `services/agent-routes.ts` does from the state of a server.
// `test/outage.test.ts` compares the two.

import type { CatalogNode } from "@dister/model/consul-catalog";
import { DisterError } from "@dister/types";
import { type AdapterReply, type Right, registrationNeeds } from "@dister/types/internal";
import { ConsulError } from "../base/errors.ts";
import { Fields, parseJson } from "../base/fields.ts";
import { decodedPath, foldedName } from "../base/ids.ts";
import { assertKnownFields } from "../base/known-fields.ts";
import { EMPTY, json, jsonFields } from "../calls/route.ts";
import { checkDefinitionOf, checksIn } from "../definitions/check-definition.ts";
import {
  type CheckStatus,
  checkIdsOf,
  checksOfEntry,
  type Entry,
  MAINTENANCE_ID,
  maintenanceCheck,
} from "../definitions/checks.ts";
import { assertPlainService, Draft } from "../definitions/draft.ts";
import { Filter } from "../filter/filter.ts";
import { SELECTORS } from "../filter/selectors.ts";
import { reasonOf, replacesChecks, unknownId, updatedStatus } from "../services/agent-routes.ts";
import { checksOfInstance, type HealthRequest, healthReply } from "../services/instance-health.ts";
import { oneLine } from "../services/registrar.ts";
import { viewCheck, viewService } from "../services/views.ts";
import {
  hasRight,
  type Inventory,
  type ListedCheck,
  type ListedService,
  listedCheck,
  type Rights,
} from "./briefing.ts";

const READS =
  /^GET \/v1\/agent\/(self$|services$|checks$|health\/service\/(?:id|name)\/|service\/(?!register$|deregister\/|maintenance\/))(.*)/;
const WRITES =
  /^PUT \/v1\/agent\/(maintenance$|(?:service|check)\/(?:register$|deregister\/)|service\/maintenance\/|check\/(?:pass|warn|fail|update)\/)(.*)/;

export interface LocalRequest {
  /** The path after `/v1/agent/`, up to the id of a service or check. */
  readonly route: string;
  readonly id: string;
  readonly query: URLSearchParams;
}

export interface Sent {
  readonly url: string;
  readonly body: string;
  readonly secret?: string | undefined;
}

/** Parses a Consul request that a client node can answer by itself during an outage. Returns undefined for any other request. */
export function localRequestOf(method: string, url: string): LocalRequest | undefined {
  const [path = ""] = url.split("?", 1);
  const [, route, id] = READS.exec(`${method} ${path}`) ?? WRITES.exec(`${method} ${path}`) ?? [];
  if (route === undefined) return undefined;
  return { route, id: decodedPath(id!), query: new URLSearchParams(url.slice(path.length)) };
}

/** Whether a request reports the status of a TTL check. */
export function isReport({ route }: LocalRequest): boolean {
  return /^check\/(?:pass|warn|fail|update)\//.test(route);
}

/** Whether a request asks for the health of a service. */
export function asksForHealth({ route }: LocalRequest): boolean {
  return route.startsWith("health/");
}

/**
 * Executes one Consul request during an outage, with the rights of its caller, on a copy of this machine's services and checks
 * (the inventory). It changes only its own fields, which hold the result unless {@link run} throws.
 */
export class LocalCall {
  inventory: Inventory;
  /** The TTL checks to which the request has given a status. */
  readonly reported: ListedCheck[] = [];
  /** The id of the service that the request has changed; empty if it has changed the machine. */
  serviceId = "";
  readonly #rights: Rights;
  readonly #node: CatalogNode;

  constructor(inventory: Inventory, rights: Rights) {
    this.inventory = inventory;
    this.#rights = rights;
    this.#node = { name: inventory.self.Member.Name, address: inventory.self.Member.Addr };
  }

  /** Executes the request, and returns its reply. @throws DisterError with the status that a server would return. */
  run({ route, id, query }: LocalRequest, body: string): AdapterReply {
    const fields = () => new Fields(parseJson(body));
    const note = query.get("note") ?? "";
    const writes: Record<string, () => void> = {
      "service/register": () => this.#registerService(fields(), replacesChecks({ query })),
      "service/deregister/": () => this.#removeService(id),
      "service/maintenance/": () => this.#setMaintenance(id, reasonOf({ query })),
      maintenance: () => this.#setMaintenance(undefined, reasonOf({ query })),
      "check/register": () => this.#registerCheck(fields()),
      "check/deregister/": () => this.#removeCheck(id),
      "check/pass/": () => this.#report(id, "passing", note),
      "check/warn/": () => this.#report(id, "warning", note),
      "check/fail/": () => this.#report(id, "critical", note),
      "check/update/": () => this.#report(id, updatedStatus(fields()), fields().text("Output") ?? note),
    };
    const write = writes[route];
    if (write === undefined) return this.#read({ route, id, query });
    write();
    return EMPTY;
  }

  #read({ route, id, query }: LocalRequest): AdapterReply {
    const { self, services, checks } = this.inventory;
    const isVisible = ({ scope }: { scope: string }): boolean => hasRight(this.#rights, "service:read", scope);
    const view = ({ shown }: ListedService) => ({ ...shown, Datacenter: self.Config.Datacenter });
    if (route === "services") {
      const selected = new Filter({ query }, SELECTORS.service).select(services.filter(isVisible), (one) => [
        view(one),
      ]);
      return jsonFields(selected, (some) => some.map((one) => [one.ID, one]));
    }
    if (route === "checks") {
      const selected = new Filter({ query }, SELECTORS.check).select(checks.filter(isVisible), ({ shown }) => [shown]);
      return jsonFields(selected, (some) => some.map((one) => [one.CheckID, one]));
    }
    if (asksForHealth({ route, id, query })) {
      const by = route === "health/service/id/" ? "id" : "name";
      const onMachine = checks.map(({ shown }) => shown);
      const instances = this.#servicesBy(by, id).map((one) => ({
        Service: view(one),
        Checks: checksOfInstance(one.shown.ID, onMachine),
      }));
      return healthReply({ by, name: id, query }, instances);
    }
    if (route === "service/") return json(view(this.#service(id, "service:read")));
    if (this.#rights.readsAgent === false) throw denied("a policy that reads this agent");
    return json({ ...self, Stats: { ...self.Stats, consul: { ...self.Stats.consul, leader_addr: "" } } });
  }

  #registerService(fields: Fields, replaces: boolean): void {
    assertPlainService(fields);
    const storedName = (name: string) =>
      hasRight(this.#rights, "service:write", foldedName(name)) ? foldedName(name) : name;
    const draft = Draft.ofService(fields, this.#node, "Name", storedName);
    this.#require("service:write", draft.service);
    draft.setChecks(checksIn(fields).map(([check, id]) => checkDefinitionOf(check, id)));
    const entry = this.#entryOf(draft);
    const shown = viewService(entry);
    this.serviceId = shown.ID;
    const old = this.inventory.services.find((one) => one.shown.ID === shown.ID);
    if (old !== undefined && old.scope !== draft.service) this.#removeService(shown.ID);
    const added = this.#addChecks(entry);
    const isReplaced = ({ ServiceID, CheckID, Type }: ListedCheck["shown"]): boolean =>
      ServiceID === shown.ID && Type !== "maintenance" && !added.includes(CheckID);
    if (replaces) this.#dropChecks(isReplaced);
    const services = [...this.inventory.services.filter((one) => one !== old), { shown, scope: draft.service }];
    this.inventory = { ...this.inventory, services };
  }

  #removeService(id: string): void {
    const service = this.#service(id, "service:write");
    this.inventory = { ...this.inventory, services: this.inventory.services.filter((one) => one !== service) };
    this.#dropChecks(({ ServiceID }) => ServiceID === id);
  }

  #registerCheck(fields: Fields): void {
    assertKnownFields(fields, "check");
    const name = fields.text("Name");
    if (name === undefined) throw new ConsulError(400, "Missing check name");
    const draft = this.#draftOf(fields.text("ServiceID"));
    this.#require("service:write", draft.service);
    draft.setChecks([checkDefinitionOf(fields, name)]);
    this.#addChecks(this.#entryOf(draft));
  }

  #removeCheck(id: string): void {
    const { node, service } = MAINTENANCE_ID;
    if (id === node) this.#setMaintenance(undefined, undefined);
    else if (id.startsWith(service)) this.#setMaintenance(id.slice(service.length), undefined);
    else this.serviceId = this.#check(id).shown.ServiceID;
    this.#dropChecks(({ CheckID }) => CheckID === id);
  }

  /**
   * Starts or ends the maintenance of a service or, without `serviceId`, of the machine. Without `reason`, the maintenance ends.
   */
  #setMaintenance(serviceId: string | undefined, reason: string | undefined): void {
    if (serviceId === undefined && !this.#rights.ownsMachine) throw denied("the right operate");
    const entry = serviceId === undefined ? undefined : this.#entryOf(this.#draftOf(serviceId));
    const check = maintenanceCheck(serviceId, oneLine(reason ?? ""));
    if (reason === undefined) this.#dropChecks(({ CheckID }) => CheckID === check.id);
    else this.#setCheck(listedCheck(viewCheck(check, this.#node, entry), entry));
  }

  #report(id: string, Status: CheckStatus, output: string): void {
    const old = this.#check(id);
    if (old.ttlMs === undefined) throw new ConsulError(404, `CheckID "${id}" does not have associated TTL`);
    const check = { ...old, shown: { ...old.shown, Status, Output: oneLine(output) } };
    this.#setCheck(check);
    this.reported.push(check);
  }

  /** Adds the checks of an instance to the inventory, and returns their ids. A check that is registered again keeps its status. */
  #addChecks(entry: Entry): string[] {
    return checksOfEntry(entry).map((state) => {
      const old = this.inventory.checks.find(({ shown }) => shown.CheckID === state.id);
      if (old !== undefined) this.#require("service:write", old.scope);
      const isKnown = old?.shown.ServiceID === this.serviceId && old.shown.Type === state.type;
      const current = isKnown ? { ...state, status: old.shown.Status, output: old.shown.Output } : state;
      const check = listedCheck(viewCheck(current, this.#node, entry), entry);
      this.#setCheck(isKnown ? { ...check, probeKey: old.probeKey } : check);
      if (!isKnown && check.ttlMs !== undefined) this.reported.push(check);
      return state.id;
    });
  }

  #setCheck(check: ListedCheck): void {
    this.#dropChecks(({ CheckID }) => CheckID === check.shown.CheckID);
    this.inventory = { ...this.inventory, checks: [...this.inventory.checks, check] };
  }

  #dropChecks(isDropped: (shown: ListedCheck["shown"]) => boolean): void {
    this.inventory = { ...this.inventory, checks: this.inventory.checks.filter(({ shown }) => !isDropped(shown)) };
  }

  /** Returns a draft of a registered service or, without `serviceId`, of the machine. The draft has no checks. */
  #draftOf(serviceId: string | undefined): Draft {
    if (serviceId === undefined) return Draft.ofNode(this.#node);
    const { shown, scope } = this.#service(serviceId, "service:write");
    return Draft.ofService(new Fields(shown), this.#node, "Service", () => scope);
  }

  /**
   * Validates a new instance definition, checks the caller's right to register it, and converts it to a catalog entry. The entry
   * is not stored, so its log indexes and times are 0.
   */
  #entryOf(draft: Draft): Entry {
    const service = draft.validated();
    for (const need of registrationNeeds([service]))
      if (need.right !== "lease" && need.right !== "policy") this.#require(need.right, need.name);
    const config = service.instances[0]!;
    const ids = checkIdsOf({ instance: config });
    const times = { statusChangedAtMs: 0, sinceMs: 0 };
    const checkStates = draft.given.map(({ status }, at) => ({ id: ids[at]!, status, output: "", ...times }));
    const state = { health: "passing", mode: "active", definedIndex: 0, position: 0 } as const;
    const instance = { ...config, ...state, ...times, checkStates };
    return {
      service: { ...service, instances: [instance], definedIndex: 0, modifyIndex: 0, nextPosition: 1 },
      instance,
    };
  }

  #service(id: string, right: Right): ListedService {
    const service = this.inventory.services.find(({ shown }) => shown.ID === id);
    if (service === undefined) throw unknownId("service", id);
    this.#require(right, service.scope);
    this.serviceId = id;
    return service;
  }

  /** Returns the services with an id or a name, if the caller can read them. An exact spelling of the name takes precedence. */
  #servicesBy(by: HealthRequest["by"], name: string): ListedService[] {
    const { services } = this.inventory;
    const exact = services.filter(({ shown, scope }) => (by === "id" ? shown.ID : scope) === name);
    const isAlike = ({ scope }: ListedService): boolean => by === "name" && foldedName(scope) === foldedName(name);
    const found = exact.length > 0 ? exact : services.filter(isAlike);
    for (const { scope } of found) this.#require("service:read", scope);
    if (found.length === 0 && by === "name") this.#require("service:read", name);
    return found;
  }

  #check(id: string): ListedCheck {
    const check = this.inventory.checks.find(({ shown }) => shown.CheckID === id);
    if (check === undefined) throw unknownId("check", id);
    this.#require("service:write", check.scope);
    return check;
  }

  /** Throws unless the caller has a right. The error does not name the service, which the caller may not be allowed to see. */
  #require(right: Right, name?: string): void {
    if (!hasRight(this.#rights, right, name)) throw denied(`the right ${right} for this request`);
  }
}

function denied(need: string): DisterError {
  return new DisterError("DISTER_ERR_DENIED", { caller: "the caller", need });
}
