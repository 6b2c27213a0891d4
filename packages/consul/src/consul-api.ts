import { posix } from "node:path";
import { DisterError, isDisterError, LIMITS, type Logger, type Rng } from "@dister/types";
import {
  type AccountName,
  type AdapterReply,
  type AdapterRequest,
  ANONYMOUS,
  type Backend,
  type BackendCall,
  type Effect,
  type HttpAdapter,
} from "@dister/types/internal";
import { absentRoute } from "./acl/acl-call.ts";
import { policyRoutes } from "./acl/policy-routes.ts";
import { tokenRoutes } from "./acl/token-routes.ts";
import { ConsulError, errorReply, unsupported } from "./base/errors.ts";
import { bodyText, Fields, parseJson } from "./base/fields.ts";
import { decodedPath, pathOf } from "./base/ids.ts";
import { assertDefaultScope } from "./base/known-fields.ts";
import { BlockingQueries } from "./calls/blocking-queries.ts";
import type { ConsulCall } from "./calls/call.ts";
import { Catalog } from "./calls/catalog.ts";
import { ChangeIndexes } from "./calls/change-indexes.ts";
import { type OwnResultComponents, OwnResults } from "./calls/own-results.ts";
import { assertPathName } from "./calls/path-name.ts";
import type { Routes } from "./calls/route.ts";
import { Sessions } from "./calls/sessions.ts";
import { kvRoutes } from "./kv/kv-routes.ts";
import { sessionRoutes } from "./kv/session-routes.ts";
import { briefingRoutes } from "./outage/briefing.ts";
import { confirmationRoutes } from "./outage/confirmation.ts";
import { agentHealthRoutes } from "./services/agent-health-routes.ts";
import { agentRoutes } from "./services/agent-routes.ts";
import { CatalogChanges } from "./services/catalog-changes.ts";
import { catalogReads } from "./services/catalog-reads.ts";
import { catalogRoutes } from "./services/catalog-routes.ts";
import { type Daemon, daemonRoutes } from "./services/daemon-routes.ts";
import { healthRoutes } from "./services/health-routes.ts";
import { urlWithFormat } from "./services/instance-health.ts";
import type { DnsListener } from "./services/own-listeners.ts";
import { Registrar } from "./services/registrar.ts";
import { statusRoutes } from "./services/status-routes.ts";

export interface ConsulComponents extends OwnResultComponents {
  readonly backend: Backend;
  readonly rng: Pick<Rng, "next">;
  readonly logger: Logger;
  /**
   * The process that serves the API. Without it, the routes `agent/reload`, `agent/token`, `agent/leave`, and
   * `agent/force-leave` do not exist.
   */
  readonly daemon?: Daemon;
}

export interface ConsulOptions {
  /** Name of the only datacenter; default: `dc1`. */
  readonly datacenter?: string;
  /**
   * Accepts GET to deregister and to report checks, as Consul before 1.0 did. Default: false, because a mere link could send such
   * a request.
   */
  readonly legacyGet?: boolean;
  /** Where this node answers DNS, for `agent/self`. */
  readonly dns?: DnsListener;
}

export const LEGACY_GET = /^agent\/(?:service|check)\/(?:deregister|pass|warn|fail)\/$/;
const RENEWAL = /\/(?:session\/renew|check\/(?:pass|warn|fail|update))\/$/;
/** Routes that every caller can use, even without a valid token. */
const OPEN = /^GET \/v1\/(?:status\/|catalog\/datacenters)/;
/** Routes with lists, which are empty for a caller without a token. */
const LISTS = /^GET \/v1\/(?:kv\/|catalog\/|health\/|session\/|agent\/(?:services|checks|members|dister-briefing)$)/;
/** No route is longer, so the rest of a path is a name. */
const ROUTE_CHARS_MAX = 64;
/** Query parameters that are refused, because ignoring them would give a wrong result. */
const UNSUPPORTED = ["hash", "peer", "sameness-group"];

/** The query of all requests without one. Nothing changes a query. */
const NO_QUERY = new URLSearchParams();

/** A handler, with what follows from its route. */
interface Endpoint {
  /** Such as `GET /v1/kv/`. */
  readonly route: string;
  readonly handler: Routes[keyof Routes];
  readonly effect: Effect;
  readonly isOpen: boolean;
  readonly isList: boolean;
}

/** Serves the HTTP API of Consul by translating each request into dister's own reads and writes (docs/reference/consul.md). */
export class ConsulApi implements HttpAdapter {
  readonly #components: ConsulComponents;
  readonly #queries: BlockingQueries;
  readonly #catalog: Catalog;
  /** The handlers by path, then by method. */
  readonly #handlers = new Map<string, Map<string, Endpoint>>();

  constructor(components: ConsulComponents, { datacenter = "dc1", legacyGet = false, dns }: ConsulOptions = {}) {
    const { backend, daemon } = components;
    this.#components = components;
    // The catalog listens first, so that its indexes are up to date when the queries hear of a change.
    const catalog = new Catalog(backend, datacenter);
    const indexes = new ChangeIndexes(backend.state, catalog);
    const sessions = new Sessions(backend);
    const sources = [sessions, new CatalogChanges(backend.state, catalog)];
    this.#catalog = catalog;
    this.#queries = new BlockingQueries({ ...components, indexes, sources });
    const parts = { backend, catalog, indexes, sessions, ownResults: new OwnResults(components) };
    const registrar = new Registrar(parts);
    for (const routesOf of [
      (): Routes => statusRoutes(parts, dns),
      kvRoutes,
      sessionRoutes,
      agentRoutes,
      agentHealthRoutes,
      catalogRoutes,
      catalogReads,
      healthRoutes,
      briefingRoutes,
      confirmationRoutes,
      (): Routes => policyRoutes(parts, components.rng),
      (): Routes => tokenRoutes(parts, components.clock),
      (): Routes => (daemon === undefined ? {} : daemonRoutes(parts, daemon)),
    ]) {
      for (const [route, handler] of Object.entries(routesOf(parts, registrar))) {
        const [method, path] = route.split(" ") as [string, string];
        const methods = this.#handlers.getOrInsertComputed(path, () => new Map());
        methods.set(method, endpointOf(method, path, handler));
        if (legacyGet && LEGACY_GET.test(path)) methods.set("GET", endpointOf("GET", path, handler));
      }
    }
  }

  /** All routes, such as `GET kv/`. */
  get routes(): string[] {
    return [...this.#handlers].flatMap(([path, methods]) => [...methods.keys()].map((method) => `${method} ${path}`));
  }

  async handle(request: AdapterRequest): Promise<AdapterReply> {
    const { backend, logger } = this.#components;
    let access: BackendCall | undefined;
    const location = cleanedUrl(request.url);
    if (location !== undefined) return { status: 301, headers: { Location: location }, body: [] };
    try {
      const { endpoint, name, query } = this.#match(request.method, urlWithFormat(request));
      const { route, handler } = endpoint;
      const secret = secretOf(request, query);
      access = backend.open({ ...request.caller, secret }, route);
      // A caller on another machine, or behind a proxy, always needs a token for a list.
      const needsToken = request.caller.channel === "tls" || request.caller.channel === "proxy";
      const isOpen = endpoint.isOpen || (endpoint.isList && secret === undefined && !needsToken);
      const admitting = request.admit(isOpen ? accountOrAnonymous(access) : access.identify(), endpoint.effect);
      if (admitting !== undefined) await admitting;
      this.#assertSupported(query, request);
      assertPathName(route, name);
      const body = async (bytesMax: number) => Buffer.from(await request.body(bytesMax));
      const fields = async () => new Fields(parseJson(bodyText(await body(LIMITS.consulBodyBytesMax))));
      const node = () => this.#catalog.ownNode(request.node);
      const joinAgent = async () => request.joinAgent?.();
      const ending = access.endEarlierAttempts();
      const call: ConsulCall = {
        earlier: ending && (await ending),
        name,
        query,
        access,
        isRelayed: request.node !== undefined,
        address: request.caller.address,
        secret,
        body,
        fields,
        node,
        joinAgent,
      };
      const result = handler(call);
      const reply = await ("target" in result ? this.#queries.answer(result, call, request) : result);
      access.end("ok");
      return reply;
    } catch (error) {
      access?.end(isDisterError(error) ? error.code : "DISTER_ERR_INTERNAL");
      if (!isDisterError(error) && !request.signal.aborted) {
        logger.error("request failed", { path: pathOf(request.url).slice(0, 200), error });
      }
      return errorReply(error);
    }
  }

  errorReply(error: unknown): AdapterReply {
    return errorReply(error);
  }

  stop(): void {
    this.#queries.stop();
    this.#catalog.stop();
  }

  #match(method: string, url: string) {
    const encoded = pathOf(url);
    const rest = encoded.startsWith("/v1/") ? decodedPath(encoded.slice("/v1/".length)) : "";
    const path = this.#handlers.has(rest) ? rest : this.#prefixOf(`${rest}/`);
    if (path === undefined && rest.startsWith("acl/")) throw absentRoute(rest);
    if (path === undefined) throw new ConsulError(404, unsupported(encoded.slice(0, 200)).message);
    const methods = this.#handlers.get(path)!;
    const endpoint = methods.get(method);
    if (endpoint === undefined) {
      throw new DisterError("DISTER_ERR_METHOD", {
        method,
        path: `/v1/${path}`,
        allowed: [...methods.keys()].join(","),
      });
    }
    const query = url === encoded ? NO_QUERY : new URLSearchParams(url.slice(encoded.length));
    return { endpoint, name: rest.slice(path.length), query };
  }

  /** Returns the longest route that ends with a slash, and with which a path starts. */
  #prefixOf(path: string): string | undefined {
    for (let slash = path.lastIndexOf("/", ROUTE_CHARS_MAX); slash > 0; slash = path.lastIndexOf("/", slash - 1)) {
      const prefix = path.slice(0, slash + 1);
      if (this.#handlers.has(prefix)) return prefix;
    }
    return undefined;
  }

  #assertSupported(query: URLSearchParams, { headers }: AdapterRequest): void {
    for (const name of ["x-consul-namespace", "x-consul-partition"]) assertDefaultScope(name, headers[name]);
    if (query.size === 0) return;
    for (const name of ["ns", "partition"]) assertDefaultScope(`?${name}`, query.getAll(name));
    this.#catalog.assertDatacenter(query.get("dc") ?? query.get("datacenter"));
    const name = UNSUPPORTED.find((one) => query.getAll(one).some(Boolean));
    if (name !== undefined) throw unsupported(`?${name}`);
    const max = LIMITS.consulParametersMax;
    if (query.size > max) throw unsupported(`A query with more than ${max} parameters`);
  }
}

function endpointOf(method: string, path: string, handler: Endpoint["handler"]): Endpoint {
  const route = `${method} /v1/${path}`;
  return { route, handler, effect: effectOf(route), isOpen: OPEN.test(route), isList: LISTS.test(route) };
}

/** Returns no promise in the usual case, because a call is charged twice if its account is not known at once. */
function accountOrAnonymous(access: BackendCall): AccountName | Promise<AccountName> {
  try {
    const account = access.identify();
    return account instanceof Promise ? account.catch(anonymousAfter) : account;
  } catch (error) {
    return anonymousAfter(error);
  }
}

function anonymousAfter(error: unknown): AccountName {
  if (isDisterError(error, "DISTER_ERR_TOKEN")) return ANONYMOUS;
  throw error;
}

/** Returns the URL to which Consul redirects a path with `//`, `/./`, or `/../`. Undefined for any other path. */
function cleanedUrl(url: string): string | undefined {
  if (!/\/[/.]/.test(url)) return undefined;
  const path = pathOf(url);
  const cleaned = posix.normalize(path);
  return cleaned !== path && cleaned.startsWith("/v1/") ? cleaned + url.slice(path.length) : undefined;
}

/** Returns the token of a request: from `?token`, the header `X-Consul-Token`, or the header `Authorization`. */
export function secretOf({ headers, caller }: AdapterRequest, query: URLSearchParams): string | undefined {
  return query.get("token") || headers["x-consul-token"]?.toString() || caller.secret;
}

export function effectOf(route: string): Effect {
  if (RENEWAL.test(route)) return "renewal";
  return route.startsWith("GET ") ? "read" : "command";
}
