// The health of an instance as Consul defines it, and the replies of the routes under `agent/health`. A server builds them from its
// state, and a client node without a server from its inventory.

import type { AdapterReply, AdapterRequest } from "@dister/types/internal";
import { ConsulError } from "../base/errors.ts";
import { json, jsonList } from "../calls/route.ts";
import { MAINTENANCE_ID, SERF_CHECK, STATUSES } from "../definitions/checks.ts";

/** The header of a reply that contains the status in a word. */
export const REASON_HEADER = "X-Consul-Reason";

/** The HTTP status for each health status, for load balancers that read only the status of a reply. */
const HTTP_STATUS = { passing: 200, warning: 429, critical: 503, maintenance: 503 } as const;

/** The fields of a check, as the Consul API shows it, that decide the health of an instance. */
interface ShownCheck {
  readonly CheckID: string;
  readonly ServiceID: string;
  readonly Status: (typeof STATUSES)[number];
}

export interface HealthRequest {
  readonly by: "id" | "name";
  readonly name: string;
  readonly query: URLSearchParams;
}

/**
 * Selects from the checks on a machine those that apply to one instance: its own, and those of the machine. A drain or a
 * maintenance of either is a check too.
 */
export function checksOfInstance<Check extends ShownCheck>(id: string, onMachine: readonly Check[]): Check[] {
  return onMachine.filter(({ ServiceID }) => ServiceID === "" || ServiceID === id);
}

/**
 * Returns the reply for the instances that a request names, each with its {@link checksOfInstance}. As in Consul, `serfHealth` does
 * not count, because an agent that answers is alive.
 * @throws ConsulError 404 if there is no instance.
 */
export function healthReply(
  { by, name, query }: HealthRequest,
  instances: readonly { readonly Service: object; readonly Checks: readonly ShownCheck[] }[],
): AdapterReply {
  if (instances.length === 0) throw new ConsulError(404, `Service${by === "id" ? "Id" : "Name"} ${name} not found`);
  const views = instances.map(({ Service, Checks: all }) => {
    const Checks = all.filter(({ CheckID }) => CheckID !== SERF_CHECK.id);
    return { AggregatedStatus: worstOf(Checks), Service, Checks };
  });
  const worst = worstOf(views.flatMap(({ Checks }) => Checks));
  const data = by === "id" ? json(views[0]) : jsonList(views, (view) => [view]);
  const { headers, body } =
    query.get("format") === "text" ? { headers: { "Content-Type": "text/plain" }, body: [worst] } : data;
  return { status: HTTP_STATUS[worst], headers: { ...headers, [REASON_HEADER]: worst }, body };
}

/**
 * Returns the URL of a request, with `format=text` if its header `Accept` asks for a health status as text. The URL then says it all,
 * which matters because a client node relays no headers.
 */
export function urlWithFormat({ url, headers }: Pick<AdapterRequest, "url" | "headers">): string {
  if (!url.startsWith("/v1/agent/health/") || !headers["accept"]?.toString().startsWith("text/plain")) return url;
  return url.includes("?") ? url.replace("?", "?format=text&") : `${url}?format=text`;
}

function worstOf(checks: readonly ShownCheck[]): keyof typeof HTTP_STATUS {
  const { node, service } = MAINTENANCE_ID;
  if (checks.some(({ CheckID }) => CheckID === node || CheckID.startsWith(service))) return "maintenance";
  return STATUSES.findLast((status) => checks.some(({ Status }) => Status === status)) ?? "passing";
}
