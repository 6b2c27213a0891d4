import { LIMITS } from "@dister/types";
import { Fields, parseJson } from "../base/fields.ts";
import { MAINTENANCE_ID } from "../definitions/checks.ts";
import { reasonOf } from "../services/agent-routes.ts";
import type { Inventory } from "./briefing.ts";
import { isReport, type LocalRequest, localRequestOf, type Sent } from "./local-call.ts";

/** A request that a cluster has accepted. */
export interface Written extends Sent {
  /** A backup that reaches this log id contains the effect of the request. */
  readonly logId?: number | undefined;
}

interface Accepted extends Written {
  /** Empty if the request changes the machine, or names only a check. */
  readonly serviceId: string;
  readonly isRemoval: boolean;
}

/**
 * The writes about its own machine that a client node has passed to the cluster since its start, so that it can repeat them if the
 * cluster is restored from a backup. They contain tokens, so they stay in memory. Beyond `LIMITS.agentKeptBytesMax`, the oldest go.
 */
export class AcceptedRequests {
  #requests: Accepted[] = [];
  /** The latest report of each TTL check, by the id of the check. */
  readonly #reports = new Map<string, Sent & { readonly wallMs: number }>();

  add({ url: given, body, secret, logId }: Written, wallMs: number): void {
    const url = plainUrl(given);
    const request = localRequestOf("PUT", url)!;
    if (isReport(request)) return void this.#reports.set(request.id, { url, body, secret, wallMs });
    const serviceId = serviceIdOf(request, body);
    const isRemoval = request.route === "service/deregister/";
    const first = this.#requests.find((one) => one.serviceId === serviceId);
    // Many programs repeat their registration periodically. The first one stays, because later requests can depend on it.
    const isReplaced = (one: Accepted): boolean =>
      isRemoval || one.isRemoval || (one !== first && one.url === url && one.body === body);
    const others = this.#requests.filter((one) => one.serviceId !== serviceId || !isReplaced(one));
    this.#requests = withinLimit([...others, { url, body, secret, logId, serviceId, isRemoval }]);
  }

  /**
   * Adds the removals and the changes of modes that others have made since the requests, so that a repetition ends with those
   * changes instead of undoing them. Each gets the token of the request that it overrules.
   * @param logId - that of the inventory.
   */
  follow({ services, checks }: Inventory, logId: number | undefined): void {
    const serviceIds = new Set(["", ...services.map(({ shown }) => shown.ID)]);
    const notes = new Map(checks.map(({ shown }) => [shown.CheckID, shown.Notes]));
    const registered = new Set(this.#requests.filter(isRegistration).map(({ serviceId }) => serviceId));
    // Forget the removal of a service that has returned, and requests about a missing service that this node has not registered.
    this.#requests = this.#requests.filter(({ serviceId, isRemoval }) =>
      serviceIds.has(serviceId) ? !isRemoval : isRemoval || registered.has(serviceId),
    );
    for (const [serviceId, requests] of Map.groupBy(this.#requests, (one) => one.serviceId)) {
      if (requests.at(-1)!.isRemoval) continue;
      const reason = notes.get(serviceId === "" ? MAINTENANCE_ID.node : MAINTENANCE_ID.service + serviceId);
      const change = serviceIds.has(serviceId) ? modeChange(requests, reason) : removal(requests.at(-1)!);
      if (change !== undefined) this.add({ ...change, logId }, 0);
    }
    for (const id of this.#reports.keys()) if (!notes.has(id)) this.#reports.delete(id);
  }

  /** Removes and returns the requests in their order, and then the reports of the checks in `inventory`. */
  take(inventory: Inventory | undefined) {
    const requests = this.#requests.splice(0).map(({ isRemoval: _isRemoval, ...request }) => request);
    const reports = (inventory?.checks ?? []).flatMap(({ shown: { CheckID: checkId }, ttlMs }) => {
      const report = this.#reports.get(checkId);
      if (report === undefined || ttlMs === undefined) return [];
      const { wallMs, ...sent } = report;
      return [{ ...sent, report: { checkId, wallMs, ttlMs } }];
    });
    this.#reports.clear();
    return { requests, reports };
  }
}

function removal({ serviceId, secret }: Accepted): Sent {
  return { url: `/v1/agent/service/deregister/${encodeURIComponent(serviceId)}`, body: "", secret };
}

/**
 * Returns the request that gives a service or the machine its present mode, unless its requests end with that mode.
 * @param reason - that of the present maintenance or drain; undefined if there is none.
 */
function modeChange(requests: readonly Accepted[], reason: string | undefined): Sent | undefined {
  const parsed = ({ url }: Accepted): LocalRequest => localRequestOf("PUT", url)!;
  const last = requests.findLast((one) => isMaintenance(parsed(one)));
  const { serviceId, secret } = last ?? requests.at(-1)!;
  // A token that has only registered checks of the machine may lack the right to drain it.
  if (serviceId === "" && last === undefined) return undefined;
  const wasEnabled = last !== undefined && reasonOf(parsed(last)) !== undefined;
  return wasEnabled === (reason !== undefined)
    ? undefined
    : { url: maintenanceUrl(serviceId, reason), body: "", secret };
}

function isRegistration({ url }: Sent): boolean {
  return localRequestOf("PUT", url)!.route === "service/register";
}

function isMaintenance({ route }: LocalRequest): boolean {
  return route === "maintenance" || route === "service/maintenance/";
}

/** Turns the removal of a maintenance check into the end of that maintenance, which has the same effect. */
function plainUrl(url: string): string {
  const { route, id } = localRequestOf("PUT", url)!;
  if (route !== "check/deregister/") return url;
  if (id === MAINTENANCE_ID.node) return maintenanceUrl("", undefined);
  return id.startsWith(MAINTENANCE_ID.service)
    ? maintenanceUrl(id.slice(MAINTENANCE_ID.service.length), undefined)
    : url;
}

/** @param reason - undefined ends the maintenance. */
function maintenanceUrl(serviceId: string, reason: string | undefined): string {
  const path = serviceId === "" ? "maintenance" : `service/maintenance/${encodeURIComponent(serviceId)}`;
  const query = new URLSearchParams(reason === undefined ? { enable: "false" } : { enable: "true", reason });
  return `/v1/agent/${path}?${query.toString()}`;
}

function serviceIdOf({ route, id }: LocalRequest, body: string): string {
  if (!route.endsWith("/register")) return route.startsWith("service/") ? id : "";
  const fields = new Fields(parseJson(body));
  return (route === "check/register" ? fields.text("ServiceID") : (fields.text("ID") ?? fields.text("Name"))) ?? "";
}

/** Removals go first, because a machine whose services come and go collects any number of them. */
function withinLimit(requests: Accepted[]): Accepted[] {
  const charsOf = ({ url, body, secret = "" }: Sent): number => url.length + body.length + secret.length;
  let chars = requests.reduce((sum, one) => sum + charsOf(one), 0);
  while (chars > LIMITS.agentKeptBytesMax) {
    const removalAt = requests.findIndex(({ isRemoval }) => isRemoval);
    chars -= charsOf(requests.splice(Math.max(0, removalAt), 1)[0]!);
  }
  return requests;
}
