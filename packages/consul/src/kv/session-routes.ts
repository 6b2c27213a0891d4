import { isAway } from "@dister/model/services";
import { isDisterError, type Lease, LIMITS, logIdIndex } from "@dister/types";
import { type LeaseDependency, type LeaseOptions, leaseNeeds, type Permission } from "@dister/types/internal";
import { NS_PER_MS } from "../base/duration.ts";
import { ConsulError, unsupported } from "../base/errors.ts";
import type { Fields } from "../base/fields.ts";
import { leaseIdOf, sessionIdOf } from "../base/session-id.ts";
import type { ConsulCall } from "../calls/call.ts";
import type { Catalog } from "../calls/catalog.ts";
import { json, jsonList, type Query, type RouteParts, type Routes, waitsFor } from "../calls/route.ts";
import type { Topic } from "../calls/topics.ts";
import { checkIdsOf, checkStatus, type Entry, SERF_CHECK } from "../definitions/checks.ts";

export const SESSION_TTL_MS = Object.freeze({ min: 10_000, max: 86_400_000 });
/** A session's lease lasts this many times its TTL. Consul also ends a session after twice its TTL, and Patroni relies on that. */
const TTL_FACTOR = 2;
const LOCK_DELAY_MS = 15_000;
const LOCK_DELAY_MS_MAX = 60_000;
const NAME_CHARS_MAX = 512;

/** Returns the routes under `/v1/session`. Each Consul session is implemented as a dister lease. */
export function sessionRoutes(parts: RouteParts): Routes {
  const { backend, catalog, sessions } = parts;
  const { state } = backend;
  const query = (topic: Topic, leases: () => Lease[], needs?: Permission[]): Query => ({
    ...(needs && { needs }),
    right: "observe",
    orPolicy: "session",
    ...waitsFor(topic, parts),
    reply: (visible) =>
      jsonList(leases(), (lease) => (needs || visible.has(sessions.nodeOf(lease)) ? [viewSession(lease, parts)] : [])),
  });
  return {
    "PUT session/create": async (call) => {
      await call.access.require([{ right: "lease" }]);
      if (call.earlier !== undefined) return json({ ID: sessionIdOf(call.earlier.logId) });
      const fields = await call.fields();
      const agent = await call.joinAgent();
      await backend.sync("linearizable");
      const lease = leaseOf(fields, catalog, { ...call, hasAgent: agent !== undefined });
      const { logId } = await call.access.write({ type: "leaseAdd", lease });
      return json({ ID: sessionIdOf(logId) });
    },
    "PUT session/renew/": async ({ name, access }) => {
      const id = leaseIdOf(name);
      const gone = () => new ConsulError(404, `Session id '${name}' not found`);
      if (id === undefined) throw gone();
      // Catch up before checking the token. A renewal is not a command, so the state machine cannot refuse a revoked token.
      await backend.sync("linearizable");
      await access.require(leaseNeeds(id));
      const lease = await backend.renew(id).catch((error: unknown) => {
        throw isDisterError(error, "DISTER_ERR_LEASE_NOT_FOUND") ? gone() : error;
      });
      return json([viewSession(lease, parts)]);
    },
    "PUT session/destroy/": async ({ name, access }) => {
      const id = leaseIdOf(name);
      await access.require(leaseNeeds(id));
      if (id !== undefined) await access.write({ type: "leaseEnd", leases: [id], isExpiry: false });
      return json(true);
    },
    "GET session/info/": ({ name }) => {
      const id = leaseIdOf(name);
      return query(
        { route: "session/info", name: String(id ?? 0) },
        () => [state.lease(id ?? 0) ?? []].flat(),
        leaseNeeds(id),
      );
    },
    "GET session/list": () => query({ route: "session/list", name: "" }, () => sessions.all()),
    "GET session/node/": ({ name }) =>
      query({ route: "session/node", name: name.toLowerCase() }, () => sessions.atNode(name)),
  };
}

function leaseOf(fields: Fields, catalog: Catalog, call: ConsulCall & { readonly hasAgent: boolean }): LeaseOptions {
  const ttlMs = fields.durationMs("TTL") ?? 0;
  if (ttlMs !== 0 && (ttlMs < SESSION_TTL_MS.min || ttlMs > SESSION_TTL_MS.max)) {
    throw new ConsulError(500, `Invalid Session TTL '${ttlMs * NS_PER_MS}', must be between [10s=24h0m0s]`);
  }
  const behavior = fields.text("Behavior") ?? "release";
  if (behavior !== "release" && behavior !== "delete") throw fields.invalid("Behavior", "release or delete");
  const name = fields.text("Name") ?? "";
  if (name.length > NAME_CHARS_MAX) throw fields.invalid("Name", `at most ${NAME_CHARS_MAX} characters`);
  const nodeName = fields.text("Node");
  const node = nodeName === undefined ? call.node() : catalog.nodes.get(nodeName);
  if (node === undefined) throw new ConsulError(500, "Missing node registration");
  const agent = call.hasAgent || nodeName !== undefined ? node.machine?.agent : undefined;
  if (node.member === undefined && agent === undefined) throw unsupported("A session of a node without an agent");
  const instances = dependencies(fields, (id) => catalog.find({ kind: "check", id, node: node.name }, call.access));
  const needsAgent = agent !== undefined && needsSerf(fields);
  if (needsAgent && isAway(node.machine)) throw new ConsulError(500, `Check '${SERF_CHECK.id}' is in critical state`);
  return {
    ttlMs: ttlMs * TTL_FACTOR,
    name,
    ...(node.member && { member: node.member.id }),
    ...(agent && { agent }),
    ...(needsAgent && { needsAgent }),
    lockDelayMs: Math.min(lockDelayOf(fields), LOCK_DELAY_MS_MAX),
    ...(behavior === "release" && { keepsKeys: true }),
    ...(instances.length > 0 && { instances }),
  };
}

/** Whether a session ends with the lease of its agent. As in Consul, `Checks` adds to the default, and `NodeChecks` replaces it. */
function needsSerf(fields: Fields): boolean {
  const lists = ["Checks", "NodeChecks"];
  if (lists.some((name) => fields.texts(name).includes(SERF_CHECK.id))) return true;
  return fields.value("NodeChecks") === undefined && !lists.some((name) => fields.isEmptyList(name));
}

function lockDelayOf(fields: Fields): number {
  const value = fields.value("LockDelay");
  const isSeconds = typeof value === "number" && value < 1_000;
  return isSeconds ? fields.number("LockDelay")! * 1_000 : (fields.durationMs("LockDelay") ?? LOCK_DELAY_MS);
}

function dependencies(fields: Fields, find: (id: string) => Entry | undefined): LeaseDependency[] {
  const ofServices = fields.objects("ServiceChecks").map((check) => check.text("ID") ?? "");
  const ids = new Set([...fields.texts("Checks"), ...fields.texts("NodeChecks"), ...ofServices]);
  ids.delete(SERF_CHECK.id);
  if (ids.size > LIMITS.instanceChecksMax)
    throw unsupported(`A session with more than ${LIMITS.instanceChecksMax} checks`);
  return [...ids].map((id) => {
    const entry = find(id);
    if (entry === undefined) throw new ConsulError(500, `Missing check '${id}' registration`);
    const { service, instance } = entry;
    const at = checkIdsOf(entry).indexOf(id);
    if (checkStatus(instance, at) === "critical") throw new ConsulError(500, `Check '${id}' is in critical state`);
    // A check from `catalog/register` has no state of its own.
    return { service: service.name, id: instance.id, ...(at >= 0 && { check: instance.checkStates[at]!.id }) };
  });
}

function viewSession(lease: Lease, parts: RouteParts) {
  const { id, name = "", ttlMs, lockDelayMs = 0, keepsKeys, instances = [] } = lease;
  const checks = instances.flatMap((one) => {
    const instance = parts.backend.state.instance(one);
    if (instance === undefined) return [];
    return checkIdsOf({ instance }).filter((_id, at) => instance.checkStates[at]!.id === one.check);
  });
  return {
    ID: sessionIdOf(id),
    Name: name,
    Node: parts.sessions.nodeOf(lease),
    LockDelay: lockDelayMs * NS_PER_MS,
    Behavior: keepsKeys ? "release" : "delete",
    TTL: ttlMs === 0 ? "" : `${ttlMs / TTL_FACTOR / 1_000}s`,
    NodeChecks: [...(lease.needsAgent ? [SERF_CHECK.id] : []), ...new Set(checks)],
    ServiceChecks: null,
    CreateIndex: logIdIndex(id),
    ModifyIndex: logIdIndex(id),
  };
}
