import { LIMITS } from "@dister/types";
import { Fields, parseJson } from "../base/fields.ts";
import type { Inventory } from "./briefing.ts";
import { isReport, type LocalRequest, type Sent } from "./local-call.ts";

interface Accepted extends Sent {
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

  add(request: LocalRequest, { url, body, secret }: Sent, wallMs: number): void {
    if (isReport(request)) return void this.#reports.set(request.id, { url, body, secret, wallMs });
    const serviceId = serviceIdOf(request, body);
    const isRemoval = request.route === "service/deregister/";
    const first = this.#requests.find((one) => one.serviceId === serviceId);
    // Many programs repeat their registration periodically. The first one stays, because later requests can depend on it.
    const isReplaced = (one: Accepted): boolean =>
      isRemoval || one.isRemoval || (one !== first && one.url === url && one.body === body);
    const others = this.#requests.filter((one) => one.serviceId !== serviceId || !isReplaced(one));
    this.#requests = withinLimit([...others, { url, body, secret, serviceId, isRemoval }]);
  }

  /** Forgets the services and checks that have been removed in another way than through this node. */
  keepOnly({ services, checks }: Inventory): void {
    const serviceIds = new Set(["", ...services.map(({ shown }) => shown.ID)]);
    const checkIds = new Set(checks.map(({ shown }) => shown.CheckID));
    this.#requests = this.#requests.filter(({ serviceId, isRemoval }) => isRemoval || serviceIds.has(serviceId));
    for (const id of this.#reports.keys()) if (!checkIds.has(id)) this.#reports.delete(id);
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
