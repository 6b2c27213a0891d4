import {
  invariant,
  type LeaseId,
  leaseNeeds,
  type Need,
  type Right,
  registrationNeeds,
  type ServiceConfig,
  type TxnCommand,
  type WatchTarget,
} from "@dister/types";
import type { KvWriteQuery, LockRequest } from "@dister/types/schemas";
import { each, keyWriteNeeds, txnNeeds, watchNeeds } from "./needs.ts";

/** A request after its validation. */
interface Call<Body = unknown, Query = KvWriteQuery> {
  readonly body: Body;
  readonly query: Query;
  readonly params: { readonly "*": string };
}
type Read<Query> = Call<unknown, Query>;
type Named = { readonly name: string };

/** What a route needs; `public`: not even a token. */
type RouteRight = "public" | ((call: never) => readonly Need[]);

const anyToken = (): Need[] => [];
const only = (right: Right) => (): Need[] => [{ right }];
const forNames =
  (right: Right) =>
  ({ body }: Call<string[]>) =>
    each(right, body);
const forNamed =
  (right: Right) =>
  ({ body }: Call<Named | Named[]>) =>
    [body].flat().map(({ name }): Need => ({ right, name }));
const readsNamed =
  (right: Right) =>
  ({ query }: Read<{ name?: string; prefix?: string }>) =>
    each(right, [query.name || query.prefix || ""]);
const writesPairs = ({ body, query }: Call<[string, string][]>) =>
  keyWriteNeeds(
    body.map(([key]) => key),
    query,
  );
const writesPath = ({ params, query }: Call) => keyWriteNeeds([params["*"]], query);
const registers = ({ body }: Call<ServiceConfig[]>) => registrationNeeds(body);
const locks = ({ body }: Call<LockRequest | LockRequest[]>) =>
  [body].flat().flatMap(({ name, lease }) => [...each("kv:write", [name]), ...leaseNeeds(lease)]);
const ownsLeases = ({ body }: Call<LeaseId[]>) => body.flatMap(leaseNeeds);

/** Every route and what it needs. A node does not start with a route that is missing here. */
export const ROUTE_RIGHTS: Readonly<Record<string, RouteRight>> = Object.freeze({
  "GET /health": "public",
  "GET /health/live": "public",
  "GET /health/ready": "public",
  "GET /openapi.json": "public",
  "GET /ui": "public",
  "GET /ui/*": "public",
  // Only once, and on the loopback interface of a member.
  "POST /token/bootstrap": "public",
  "GET /token/self": anyToken,

  "GET /kv": ({ query }: Read<{ k?: string; prefix?: string }>) => each("kv:read", [query.k ?? query.prefix ?? ""]),
  "GET /kv/*": ({ params }: Call) => each("kv:read", [params["*"]]),
  "POST /kv": writesPairs,
  "PUT /kv": writesPairs,
  "DELETE /kv": ({ body, query }: Call<string[]>) => keyWriteNeeds(body, query),
  "PUT /kv/*": writesPath,
  "DELETE /kv/*": writesPath,
  "POST /txn": ({ body }: Call<TxnCommand>) => txnNeeds(body),
  "GET /watch": ({ query }: Read<{ target: WatchTarget }>) => watchNeeds(query.target),

  "GET /lease": ({ query: { id } }: Read<{ id?: LeaseId }>): Need[] =>
    id === undefined ? [{ right: "operate" }] : leaseNeeds(id),
  "POST /lease": (): Need[] => [{ right: "lease" }],
  "POST /lease/renew": ownsLeases,
  "DELETE /lease": ownsLeases,
  "GET /lock": readsNamed("kv:read"),
  "POST /lock": locks,
  "DELETE /lock": locks,

  "GET /service": readsNamed("service:read"),
  "GET /service/checks": readsNamed("service:read"),
  "GET /balance": readsNamed("service:read"),
  "POST /service": registers,
  "PUT /service": registers,
  "POST /service/instance": registers,
  "PUT /service/instance": registers,
  "DELETE /service": forNames("service:write"),
  "DELETE /service/instance": forNamed("service:write"),
  "POST /service/mode": forNamed("service:write"),
  "POST /service/report": forNamed("service:write"),

  "GET /metrics": only("operate"),
  "GET /cluster/status": only("operate"),
  "POST /cluster/transfer": only("operate"),
  "GET /node": only("operate"),
  "POST /node": forNames("operate"),
  "DELETE /node": forNames("operate"),

  "GET /cluster/snapshot": only("admin"),
  "GET /audit": only("admin"),
  "GET /token": only("admin"),
  "POST /token": forNamed("admin"),
  "DELETE /token": forNames("admin"),
  "GET /role": only("admin"),
  "POST /role": forNamed("admin"),
  "DELETE /role": forNames("admin"),
});

/** Calls that the leader serves without a command, so that the state machine cannot verify them. They need a current state. */
export const WITHOUT_COMMAND: ReadonlySet<string> = new Set([
  ...["POST /lease/renew", "POST /service/report", "GET /service/checks", "POST /cluster/transfer", "DELETE /node"],
]);

/** Heartbeats, which the audit trail omits unless they are refused. */
export const HEARTBEATS: ReadonlySet<string> = new Set(["POST /lease/renew", "POST /service/report"]);

/** Name of a route in the table and in the audit trail. */
export function callOf(method: string, url: string): string {
  return `${method === "HEAD" ? "GET" : method} ${url}`;
}

export function rightOf(call: string): RouteRight {
  // The route by which a client node forwards everything else: a server decides.
  const right = call.endsWith(" /*") ? anyToken : ROUTE_RIGHTS[call];
  invariant(right !== undefined, `no right for route ${call}`);
  return right;
}
