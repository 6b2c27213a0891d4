/**
 * What an operation does to the cluster. Retries, the moment of the access check, and the audit trail follow from it.
 *
 * | effect | can be repeated | rights are checked | audited |
 * | --- | --- | --- | --- |
 * | `read` | freely | before, and again before each reply | denials, and calls that need `admin` |
 * | `command` | with its request id | before, and in the state machine | always |
 * | `renewal` | freely | after a read barrier | denials |
 * | `once` | only if it was certainly not executed | after a read barrier | always |
 */
export type Effect = "read" | "command" | "renewal" | "once";

/** Method and path. A name in braces is a parameter. */
export type Route = `${"GET" | "POST" | "PUT" | "DELETE"} /${string}`;

const effect = (effect: Effect) => (route: Route) => ({ effect, route, isInternal: false, isBatched: false });
const read = effect("read");
const command = effect("command");
const renewal = effect("renewal");
const once = effect("once");
/** Marks an operation that only dister's own programs call. OpenAPI and the references then promise nothing about it. */
const internal = (entry: ReturnType<typeof read>) => ({ ...entry, isInternal: true });
/** Marks a frequent renewal that may wait briefly, so that it shares its round trips to the leader with others. */
const batched = (entry: ReturnType<typeof read>) => ({ ...entry, isBatched: true });

/**
 * The route table: the names of all operations, with what a client needs to send them. `OPERATIONS` of
 * `@dister/types/internal/api` has their schemas and rights.
 */
export const ROUTES = Object.freeze({
  "kv.list": read("GET /api/v1/keys"),
  "kv.get": read("GET /api/v1/keys/{key}"),
  "kv.set": command("PUT /api/v1/keys/{key}"),
  "kv.delete": command("DELETE /api/v1/keys/{key}"),
  "kv.value": read("GET /api/v1/values/{key}"),
  "kv.history": read("GET /api/v1/history/{key}"),
  "kv.setMany": command("POST /api/v1/batch/set-keys"),
  "kv.deleteMany": command("POST /api/v1/batch/delete-keys"),
  "kv.purge": command("POST /api/v1/batch/purge-keys"),
  "counter.add": command("POST /api/v1/counters/{key}"),
  "txn.run": command("POST /api/v1/transactions"),

  "watch.follow": read("GET /api/v1/watch"),
  "watch.state": read("GET /api/v1/watch/state"),
  "watch.changes": read("GET /api/v1/watch/changes"),
  "subscriber.list": read("GET /api/v1/subscribers"),
  "subscriber.acknowledge": internal(read("POST /api/v1/subscribers/acknowledge")),

  "lease.list": read("GET /api/v1/leases"),
  "lease.create": command("POST /api/v1/leases"),
  "lease.get": read("GET /api/v1/leases/{id}"),
  "lease.end": command("DELETE /api/v1/leases/{id}"),
  "lease.renew": batched(renewal("POST /api/v1/leases/{id}/renew")),
  "lease.renewMany": batched(renewal("POST /api/v1/batch/renew-leases")),
  "lock.list": read("GET /api/v1/locks"),
  "lock.get": read("GET /api/v1/locks/{name}"),
  "lock.acquire": command("POST /api/v1/locks/{name}"),
  "lock.release": command("DELETE /api/v1/locks/{name}"),

  "service.list": read("GET /api/v1/services"),
  "service.setMany": command("POST /api/v1/batch/set-services"),
  "service.get": read("GET /api/v1/services/{name}"),
  "service.set": command("PUT /api/v1/services/{name}"),
  "service.delete": command("DELETE /api/v1/services/{name}"),
  "instance.set": command("PUT /api/v1/services/{name}/instances/{id}"),
  "instance.delete": command("DELETE /api/v1/services/{name}/instances/{id}"),
  "instance.setMode": command("PUT /api/v1/services/{name}/instances/{id}/mode"),
  "instance.deleteMany": command("POST /api/v1/batch/delete-instances"),
  "check.report": renewal("POST /api/v1/services/{name}/instances/{id}/report"),
  "check.list": read("GET /api/v1/services/{name}/checks"),
  "balance.pick": read("GET /api/v1/services/{name}/balance"),
  "balance.pickMany": read("GET /api/v1/services/{name}/balance/many"),
  "balance.explain": read("GET /api/v1/services/{name}/balance/explain"),
  "balance.corrections": internal(read("GET /api/v1/services/{name}/balance/corrections")),
  "service.targets": read("GET /api/v1/prometheus/targets"),

  "token.list": read("GET /api/v1/tokens"),
  "token.create": once("POST /api/v1/tokens"),
  "token.self": read("GET /api/v1/tokens/self"),
  "token.revoke": command("DELETE /api/v1/tokens/{id}"),
  "token.bootstrap": once("POST /api/v1/tokens/bootstrap"),
  "token.forServer": internal(once("POST /api/v1/tokens/server")),
  "role.list": read("GET /api/v1/roles"),
  "role.set": command("PUT /api/v1/roles/{name}"),
  "role.delete": command("DELETE /api/v1/roles/{name}"),
  "audit.list": read("GET /api/v1/audit"),
  "owner.list": read("GET /api/v1/owners"),
  "owner.remove": once("DELETE /api/v1/owners/{name}"),
  "invitation.create": once("POST /api/v1/invitations"),
  "invitation.use": internal(once("POST /api/v1/invitations/use")),
  "certificate.issue": internal(read("POST /api/v1/certificates")),
  "certificate.rotate": once("POST /api/v1/certificates/rotate"),

  "machine.list": read("GET /api/v1/machines"),
  "machine.setMode": command("PUT /api/v1/machines/{name}/mode"),
  "zone.list": read("GET /api/v1/zones"),
  "zone.setMode": command("PUT /api/v1/zones/{name}/mode"),
  "machine.leave": internal(once("POST /api/v1/machines/leave")),
  "member.list": read("GET /api/v1/members"),
  "member.add": once("POST /api/v1/batch/add-members"),
  "member.remove": once("DELETE /api/v1/members/{name}"),
  "cluster.status": read("GET /api/v1/cluster/status"),
  "cluster.clients": read("GET /api/v1/cluster/clients"),
  "cluster.transfer": once("POST /api/v1/cluster/transfer"),
  "cluster.upgrade": once("POST /api/v1/cluster/upgrade"),
  "cluster.snapshot": read("GET /api/v1/cluster/snapshot"),
  "node.live": read("GET /health/live"),
  "node.ready": read("GET /health/ready"),
  "node.metrics": read("GET /metrics"),
  "node.openapi": read("GET /openapi.json"),
});
export type OperationName = keyof typeof ROUTES;

export function isOperationName(name: string): name is OperationName {
  return Object.hasOwn(ROUTES, name);
}

export const SOCKET_PATH = "/api/v1/ws";
/** The WebSocket subprotocol in which a frame contains any number of messages, one per line. */
export const SOCKET_PROTOCOL = "dister.1";

/**
 * The internal header in which the library sends the request ids that it has numbered. Only a client that never shares its session
 * with another process can number its requests, so all others send `Idempotency-Key`.
 */
export const NUMBERED_ID_HEADER = "x-dister-numbered-id";

/** Takes the place of a name in a path while the query has that name: `/api/v1/keys/-?key=..`. */
export const NAME_IN_QUERY = "-";

/** The parameters of a call, both those of its path and those of its query. */
export type CallParameters = Readonly<
  Record<string, string | number | boolean | readonly (string | number)[] | undefined>
>;

/** A name that no URL parser or proxy changes. They resolve `.` and `..`, and some decode `%2F` first. */
const PLAIN_NAME = /^\w[\w.:@-]*$/;

/** Returns the method of an operation, and its path with the query. Only a single plain name goes into the path. */
export function requestTarget(name: OperationName, parameters: CallParameters = {}): { method: string; path: string } {
  const [method, template] = ROUTES[name].route.split(" ") as [string, string];
  const unused = new Map<string, string[]>();
  for (const [field, value] of Object.entries(parameters)) {
    if (value !== undefined && value !== null)
      unused.set(field, Array.isArray(value) ? value.map(String) : [String(value)]);
  }
  const path = template.replace(/\{(\w+)\}/g, (_, field: string) => {
    const [first, ...others] = unused.get(field) ?? [];
    // Without a name in the query, the dash would itself be the name. A node refuses an empty name.
    if (first === undefined) unused.set(field, [""]);
    if (first === undefined || others.length > 0 || !PLAIN_NAME.test(first)) return NAME_IN_QUERY;
    unused.delete(field);
    return first;
  });
  const pairs: string[] = [];
  for (const [field, values] of unused) for (const value of values) pairs.push(`${field}=${encodeURIComponent(value)}`);
  return { method, path: pairs.length === 0 ? path : `${path}?${pairs.join("&")}` };
}
