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

/** Method and path. A final `*` is the parameter `k`: `/kv/color` means `/kv?k=color`. */
export type Route = `${"GET" | "POST" | "PUT" | "DELETE"} /${string}`;

const effect =
  (effect: Effect) =>
  (...routes: readonly [Route, ...Route[]]) => ({ effect, routes });
const read = effect("read");
const command = effect("command");
const renewal = effect("renewal");
const once = effect("once");

/**
 * The names of all operations, with what a client needs to send them. `OPERATIONS` of `@dister/types/internal/api` has their schemas and
 * rights. Of several operations with one route, the first whose `when` is true gets the request.
 */
export const ROUTES = Object.freeze({
  "kv.history": read("GET /kv"),
  "kv.raw": read("GET /kv/*"),
  "kv.record": read("GET /kv", "GET /kv/*"),
  "kv.get": read("GET /kv", "GET /kv/*"),
  "kv.list": read("GET /kv"),
  "kv.all": read("GET /kv"),
  "kv.set": command("POST /kv", "PUT /kv"),
  "kv.delete": command("DELETE /kv"),
  "kv.purge": command("POST /purge"),
  "key.put": command("PUT /kv/*"),
  "key.delete": command("DELETE /kv/*"),
  "counter.add": command("POST /counter"),
  "txn.run": command("POST /txn"),

  "watch.changes": read("GET /watch"),
  "watch.state": read("GET /watch"),
  "watch.follow": read("GET /watch"),
  "subscriber.list": read("GET /follower"),
  "subscriber.acknowledge": read("GET /follower/acknowledge"),

  "lease.get": read("GET /lease"),
  "lease.list": read("GET /lease"),
  "lease.create": command("POST /lease"),
  "lease.renew": renewal("POST /lease/renew"),
  "lease.end": command("DELETE /lease"),
  "lock.get": read("GET /lock"),
  "lock.list": read("GET /lock"),
  "lock.acquire": command("POST /lock"),
  "lock.release": command("DELETE /lock"),

  "service.targets": read("GET /service"),
  "service.get": read("GET /service"),
  "service.list": read("GET /service"),
  "service.all": read("GET /service"),
  "service.set": command("POST /service", "PUT /service"),
  "service.delete": command("DELETE /service"),
  "instance.set": command("POST /service/instance", "PUT /service/instance"),
  "instance.delete": command("DELETE /service/instance"),
  "instance.setMode": command("POST /service/mode"),
  "check.list": read("GET /service/checks"),
  "check.report": renewal("POST /service/report"),
  "balance.explain": read("GET /balance"),
  "balance.pickMany": read("GET /balance"),
  "balance.pick": read("GET /balance"),

  "token.bootstrap": once("POST /token/bootstrap"),
  "token.forServer": once("POST /token/server"),
  "token.create": once("POST /token"),
  "token.list": read("GET /token"),
  "token.self": read("GET /token/self"),
  "token.revoke": command("DELETE /token"),
  "role.list": read("GET /role"),
  "role.set": command("POST /role"),
  "role.delete": command("DELETE /role"),
  "audit.list": read("GET /audit"),
  "owner.list": read("GET /owner"),
  "owner.remove": once("DELETE /owner"),
  "invitation.create": once("POST /invitation"),
  "invitation.use": once("POST /invitation/use"),
  "certificate.issue": read("GET /certificate"),
  "certificate.rotate": once("POST /certificate/rotate"),

  "machine.list": read("GET /machine"),
  "machine.setMode": command("POST /machine/mode"),
  "machine.leave": once("POST /machine/leave"),
  "member.list": read("GET /node"),
  "member.add": once("POST /node"),
  "member.remove": once("DELETE /node"),
  "cluster.transfer": once("POST /cluster/transfer"),
  "cluster.upgrade": once("POST /cluster/upgrade"),
  "cluster.status": read("GET /cluster/status"),
  "cluster.snapshot": read("GET /cluster/snapshot"),
  "node.live": read("GET /health/live"),
  "node.ready": read("GET /health", "GET /health/ready"),
  "node.metrics": read("GET /metrics"),
  "node.openapi": read("GET /openapi.json"),
});
export type OperationName = keyof typeof ROUTES;

export function isOperationName(name: string): name is OperationName {
  return Object.hasOwn(ROUTES, name);
}

/** The WebSocket subprotocol of `/ws`, in which a frame contains any number of messages, one per line. */
export const SOCKET_PROTOCOL = "dister.1";

/** The operations of each route, in the order in which they are tried. */
export function operationsByRoute(): Map<Route, OperationName[]> {
  const byRoute = new Map<Route, OperationName[]>();
  for (const name of Object.keys(ROUTES) as OperationName[]) {
    for (const route of ROUTES[name].routes) byRoute.set(route, [...(byRoute.get(route) ?? []), name]);
  }
  return byRoute;
}
