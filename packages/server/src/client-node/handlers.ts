import {
  type Consistency,
  type OperationInput,
  type OperationName,
  type OperationReply,
  ROUTES,
} from "@dister/types/internal";
import { operationNamed, SMALL_BODY, type WaitingRead } from "@dister/types/internal/api";
import type { Self } from "../cluster/identity/self.ts";
import type { Call, Handler, Handlers } from "../dispatch/call.ts";
import { bodyBytes } from "../dispatch/input.ts";
import { share } from "../dispatch/json-chunks.ts";
import type { ApiRequest, Reply } from "../dispatch/request.ts";
import { Shared } from "../dispatch/shared.ts";
import { nodeHandlers } from "../features/admin/node-handlers.ts";
import { found, replyWithValue } from "../features/keys/handlers.ts";
import { type BalanceParts, balanceHandlers, correctingField } from "../features/services/balance-handlers.ts";
import { noteFollowedService } from "../features/services/followed-service.ts";
import { serviceReadHandlers } from "../features/services/read-handlers.ts";
import { watchHandlers } from "../features/watches/handlers.ts";
import type { Metrics } from "../metrics/metrics.ts";
import type { ClientOperations } from "./client-operations.ts";
import { type ClientReads, NOT_CACHED } from "./client-reads.ts";
import { ForwardedWatches } from "./forwarded-watches.ts";
import { type Forwarder, replyData } from "./forwarder.ts";
import type { Heartbeat } from "./heartbeat.ts";
import { SharedReads } from "./shared-requests.ts";
import { explainUncheckedToken } from "./unchecked-tokens.ts";

/** How long the status waits for that of a server, in milliseconds. It is then returned without it. */
const STATUS_HOLD_MS = 1_200;
/** Operations that neither return nor change keys. */
const OF_SERVICES = /^(?:service|machine|balance|subscriber)\./;

type CachedQuery = WaitingRead & { consistency?: Consistency; maxStaleMs?: number; prefix?: string };

interface ClientParts extends BalanceParts {
  readonly reads: ClientReads;
  readonly forwarder: Forwarder;
  readonly heartbeat: Pick<Heartbeat, "hasTokens" | "following" | "ageMs">;
  readonly operations: ClientOperations;
  readonly metrics: Pick<Metrics, "text">;
  readonly self: Pick<Self, "info">;
  /** Whether this is the node's own token, while no server can check it. */
  readonly isOwnWithoutServer: (secret: string | undefined) => boolean;
}

/** Returns the handlers of a client node. They answer questions about the node itself and cached reads, and forward the rest. */
export function clientHandlers(parts: ClientParts) {
  const { reads, heartbeat, operations } = parts;

  const forward = forwarding(parts);

  /**
   * True if the cache should answer a read. Long polls are forwarded, because the cache cannot wait for a given state. So are
   * reads of a prefix while a server is available, because the token may lack the right to watch all services.
   */
  const isCacheable = ({ consistency = "local", from, minLogId, maxStaleMs, prefix }: CachedQuery): boolean => {
    if (consistency !== "local" || (from ?? minLogId) !== undefined) return false;
    return heartbeat.following === null || (!prefix && (maxStaleMs === undefined || heartbeat.ageMs! <= maxStaleMs));
  };
  const cached =
    <Name extends OperationName>(handler: Handler<Name>): Handler<Name> =>
    (input, call) => {
      const read = async (): Promise<unknown> => handler(input, call);
      const orForward = (error: unknown) => (error === NOT_CACHED ? forward(call) : Promise.reject(error));
      const answer = isCacheable(input.query as CachedQuery) ? read().catch(orForward) : forward(call);
      return answer as ReturnType<Handler<Name>>;
    };

  const readKey = async ({ key, maxStaleMs }: OperationInput<"kv.value">["query"], call: Call) =>
    found(call.accept(await reads.kv(key, call), maxStaleMs), key);
  const readValue = async ({ query }: Pick<OperationInput<"kv.value">, "query">, call: Call) =>
    replyWithValue(await readKey(query, call), call);
  const services = { ...serviceReadHandlers(reads), ...balanceHandlers(parts) };
  const watches = new ForwardedWatches(parts);
  const node = nodeHandlers({ ...parts, health: () => operations.health() });

  const handlers: Partial<Handlers> = {
    ...node,
    "node.metrics": async (_input, call) => {
      await assertMayObserve(parts, call);
      return parts.metrics.text();
    },
    "cluster.status": async (_input, call) => {
      const { secret } = call.auth.caller;
      if (parts.isOwnWithoutServer(secret)) return operations.ownStatus(secret);
      const { members, quorum, memberEvents, nodeProblems } = await clusterStatus(parts, call);
      return { ...operations.view, members, quorum, memberEvents, nodeProblems: operations.problemsWith(nodeProblems) };
    },
    "kv.value": cached<"kv.value">(readValue),
    "kv.get": cached<"kv.get">(({ query }, call) => readKey(query, call)),
    "service.get": cached<"service.get">(services["service.get"]),
    "service.list": cached<"service.list">(services["service.list"]),
    "balance.pick": cached<"balance.pick">(services["balance.pick"]),
    "balance.pickMany": cached<"balance.pickMany">(services["balance.pickMany"]),
    "balance.explain": cached<"balance.explain">(services["balance.explain"]),
    "balance.corrections": cached<"balance.corrections">(services["balance.corrections"]),
    "subscriber.acknowledge": async ({ query }, call) => {
      const reply = (await forward(call)) as OperationReply<"subscriber.acknowledge">;
      void noteFollowedService(parts, query, call);
      // The server's word on corrections stays, because this node learns of a missed outage only with its first heartbeat.
      return { ...reply, ...(await correctingField(parts.corrections)) };
    },
    ...watchHandlers((call, signal) => watches.of({ secret: call.auth.caller.secret, signal })),
  };
  return { handlers, forward };
}

/** @throws DisterError as {@link clusterStatus}. */
async function assertMayObserve({ forwarder, heartbeat }: ClientParts, call: Call): Promise<void> {
  const { secret } = call.auth.caller;
  if (secret !== undefined || heartbeat.hasTokens) replyData(await forwarder.read("member.list", {}, { secret }));
}

/**
 * Reads the members and the problems at a server. In a cluster without tokens, they are empty if no server answers.
 * @throws DisterError unless a server confirms that the caller has the right `observe`, which a client node cannot check.
 */
async function clusterStatus({ forwarder, heartbeat }: ClientParts, call: Call) {
  const { secret } = call.auth.caller;
  if (secret !== undefined || heartbeat.hasTokens)
    return replyData(await forwarder.read("cluster.status", {}, { secret }).catch(explainUncheckedToken));
  const reading = forwarder.read("cluster.status", {}, { secret, holdMs: STATUS_HOLD_MS });
  return reading.then(replyData).catch(() => ({ members: [], quorum: null, memberEvents: [], nodeProblems: [] }));
}

/** Returns the handler that forwards an operation to a server. Equal long polls share one request, and the bytes of its reply. */
function forwarding({ reads, forwarder, zones, clock }: ClientParts) {
  const polls = new SharedReads<Reply>();
  return async (call: Call, sent?: unknown): Promise<unknown> => {
    const { operation, query, caller } = call.request;
    const body = bodyBytes(sent, operationNamed(operation).body?.limits ?? SMALL_BODY);
    // Only commands have ids. They go to the server as the caller has sent them.
    const { requestId, numberedId }: Partial<ApiRequest> = call.requestId === undefined ? {} : call.request;
    const { fingerprint } = call;
    const asked = operation.startsWith("balance.") ? withZoneApart(call, zones) : { query };
    const request = { operation, ...asked, body, secret: caller.secret, requestId, numberedId, fingerprint };
    const endMs = clock.nowMs() + call.waitMs;
    const poll = async (signal: AbortSignal): Promise<Reply> => {
      const reply = await forwarder.send({ ...request, wait: { ms: Math.max(1, endMs - clock.nowMs()), signal } });
      return reply.body.code !== undefined
        ? reply
        : { ...reply, body: { ...reply.body, data: share(reply.body.data) } };
    };
    const wait = call.waitMs > 0 ? { ms: call.waitMs, signal: call.signal } : undefined;
    const reply = await (wait !== undefined && ROUTES[operation].effect === "read"
      ? polls.read(JSON.stringify([operation, query, caller.secret]), call.signal, poll)
      : forwarder.send({ ...request, wait }));
    const { data, ...metadata } = reply.body.code === undefined ? reply.body : { data: null };
    if (data instanceof Shared) {
      data.addReply();
      await call.turn();
    }
    if (reply.logId !== undefined) reads.answered(reply.logId, OF_SERVICES.test(operation) ? ["services"] : undefined);
    call.logId = reply.logId;
    call.metadata = metadata;
    return replyData(reply);
  };
}

/** Returns the valid query of a balancing call without `zone`, and the zone that this node prefers for the call. */
function withZoneApart(call: Call, zones: ClientParts["zones"]): { query: unknown; zone: string | undefined } {
  const { zone, ...query } = call.request.query as { readonly zone?: string };
  return { query, zone: zones.of(call, zone) };
}
