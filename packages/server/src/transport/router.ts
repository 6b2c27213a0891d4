import { DisterError } from "@dister/types";
import { NAME_IN_QUERY, type OperationName, ROUTES } from "@dister/types/internal";
import { operationNamed } from "@dister/types/internal/api";
import { nearest } from "@dister/types/internal/arguments";
import createRouter from "find-my-way";
import type { ApiRequest } from "../dispatch/request.ts";

/** The operation, route, and parameters that a URL stands for. */
export type Match = Pick<ApiRequest, "operation" | "route" | "query">;

interface RouteTarget extends Pick<Match, "operation" | "route"> {
  /** The parameter that takes the rest of the path, with its slashes. */
  readonly rest: string | undefined;
}

const METHODS = ["GET", "HEAD", "POST", "PUT", "DELETE"] as const;
type Method = (typeof METHODS)[number];
const ALL_ROUTES = Object.values(ROUTES).map(({ route }) => route);
/** Longer than any word of a route. It limits the work for a caller without a token. */
const SEGMENT_CHARS_MAX = 24;
const LAST_PARAMETER = /\{(\w+)\}$/;
const routeOf = (operation: OperationName) => ROUTES[operation].route;
/** Advice for calls that look right, but do not exist. The key is the method, and the operation that reads the same path. */
const ADVICE: Readonly<Record<string, string>> = {
  "POST kv.list": `To write one key, use ${routeOf("kv.set")}. To write several, use ${routeOf("kv.setMany")}`,
  "POST service.list": `To write one service, use ${routeOf("service.set")}. To write several, use ${routeOf("service.setMany")}`,
  "POST member.list": `To add members, use ${routeOf("member.add")}`,
  "PUT lock.get": `To acquire a lock, use ${routeOf("lock.acquire")}`,
};

/**
 * Finds operations by method and URL. It resolves no dots, and ignores no slash. So a name that is empty, or that a URL parser
 * has removed, never turns a call for an instance into a call for its whole service.
 */
export class Router {
  // The schemas limit the lengths of names.
  readonly #router = createRouter({ maxParamLength: Number.MAX_SAFE_INTEGER });

  constructor() {
    for (const operation of Object.keys(ROUTES) as OperationName[]) {
      const { route } = ROUTES[operation];
      const [method, path] = route.split(" ") as [Method, string];
      // Streams of bytes get no HEAD route, because HEAD would generate the whole stream and discard it.
      const hasHead = method === "GET" && operationNamed(operation).stream !== "bytes";
      const hasRoutesBelow = ALL_ROUTES.some((other) => other.includes(`${path}/`));
      const rest = hasRoutesBelow ? undefined : LAST_PARAMETER.exec(path)?.[1];
      const pattern = (rest ? path.replace(LAST_PARAMETER, "*") : path).replace(/\{(\w+)\}/g, ":$1");
      const target: RouteTarget = { operation, route, rest };
      this.#router.on(hasHead ? [method, "HEAD"] : method, pattern, () => undefined, target);
    }
  }

  find(method: string, url: string): Match | undefined {
    const found = this.#router.find(method as Method, url);
    if (found === null) return undefined;
    const { operation, route, rest } = found.store as RouteTarget;
    const query: Record<string, unknown> = found.searchParams;
    for (const parameter in found.params) {
      const field = parameter === "*" ? rest! : parameter;
      const name = found.params[parameter];
      if (name === "" || (field in query && name !== NAME_IN_QUERY)) return undefined;
      query[field] ??= name;
    }
    return { operation, route, query };
  }

  /** The error for a URL without an operation: an unknown path, a missing or repeated name, or a wrong method. */
  notFound(method: string, url: string): DisterError {
    const path = url.split("?", 1)[0]!.slice(0, 200);
    const invalid = (allowed: string) => new DisterError("DISTER_ERR_INVALID", { field: "path", got: path, allowed });
    if (!isDecodable(url)) return invalid("percent-encoded UTF-8");
    const found = this.#router.find(method as Method, url);
    if (found !== null) {
      const isEmpty = Object.values(found.params).includes("");
      return invalid(isEmpty ? "a name after the slash" : `${NAME_IN_QUERY} in place of a name that the query gives`);
    }
    const allowed = METHODS.filter((other) => this.#router.find(other, url) !== null).join(", ");
    if (allowed !== "") {
      const error = new DisterError("DISTER_ERR_METHOD", { method, path, allowed });
      const advice = ADVICE[`${method} ${this.#router.find("GET", url)?.store.operation}`];
      if (advice === undefined) return error;
      return new DisterError(error.code, error.details, { message: `${error.message}. ${advice}` });
    }
    const message = `unknown endpoint: ${method} ${path}. ${nearestRoutes(path)}`;
    return new DisterError("DISTER_ERR_ROUTE", { method, path }, { message });
  }
}

/** Follows a path through the route table as far as it resembles a route, and names the routes that are left. */
function nearestRoutes(path: string): string {
  let routes = ALL_ROUTES;
  for (const [at, segment] of segmentsOf(path).entries()) {
    const known = routes.map((route) => segmentsOf(route)[at] ?? "");
    const close = nearest(segment.slice(0, SEGMENT_CHARS_MAX), [...new Set(known)].filter(Boolean));
    const left = routes.filter((_route, position) => known[position] === close || known[position]!.startsWith("{"));
    if (left.length === 0) break;
    routes = left;
  }
  if (routes !== ALL_ROUTES) return `The nearest routes: ${routes.join(", ")}`;
  const resources = new Set(routes.filter((route) => route.includes("/api/v1/")).map((route) => segmentsOf(route)[0]));
  return `/api/v1/ has ${[...resources].join(", ")}. /openapi.json lists all routes`;
}

/** Splits a path or a route, without its method and its version. */
function segmentsOf(path: string): string[] {
  return path
    .replace(/^[^/]*(?:\/api)?(?:\/v\d+)?/, "")
    .split("/")
    .filter(Boolean);
}

function isDecodable(url: string): boolean {
  try {
    decodeURI(url.split("?", 1)[0]!);
    return true;
  } catch {
    return false;
  }
}
