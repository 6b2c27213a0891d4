import { DisterError, type OperationName, operationsByRoute, type Route } from "@dister/types/internal";
import { operationNamed } from "@dister/types/internal/api";
import createRouter from "find-my-way";
import type { ApiRequest } from "../dispatch/request.ts";

/** The operation, route, and query parameters that a URL stands for. */
export type Match = Pick<ApiRequest, "operation" | "route" | "query">;

interface RouteTarget {
  readonly route: Route;
  readonly operations: OperationName[];
}

const METHODS = ["GET", "HEAD", "POST", "PUT", "DELETE"] as const;
type Method = (typeof METHODS)[number];

/**
 * Finds operations by method and URL. A trailing slash is ignored, except where the rest of the path is a key. So `/kv/$KEY` with
 * an empty variable is refused, and is never the operation of `/kv`, which acts on other keys.
 */
export class Router {
  readonly #router = createRouter();

  constructor() {
    const routes = operationsByRoute();
    for (const [route, operations] of routes) {
      const [method, path] = route.split(" ") as [Method, string];
      // Streams of bytes get no HEAD route, because HEAD would generate the whole stream and discard it.
      const hasHead = method === "GET" && operationNamed(operations[0]!).stream !== "bytes";
      const target: RouteTarget = { route, operations };
      const takesKey = path.endsWith("*") || routes.has(`${route}/*`);
      for (const form of takesKey ? [path] : [path, `${path}/`]) {
        this.#router.on(hasHead ? [method, "HEAD"] : method, form, () => undefined, target);
      }
    }
  }

  find(method: string, url: string): Match | undefined {
    const found = this.#router.find(method as Method, url);
    if (found === null) return undefined;
    const { route, operations } = found.store as RouteTarget;
    const query: Record<string, unknown> = found.searchParams;
    const key = found.params["*"];
    if (key === "" && !("k" in query)) return undefined;
    // A key in both the path and the query becomes a list, which fails validation like any other repeated parameter.
    if (key) query["k"] = "k" in query ? [key, query["k"]] : key;
    const operation = operations.find((name) => operationNamed(name).when?.(query) ?? true)!;
    return { operation, route, query };
  }

  /** The error for a URL without an operation: an unknown path, a missing key, or a wrong method. */
  notFound(method: string, url: string): DisterError {
    const path = url.split("?", 1)[0]!.slice(0, 200);
    if (!isDecodable(url))
      return new DisterError("DISTER_ERR_INVALID", { field: "path", got: path, allowed: "percent-encoded UTF-8" });
    if (this.#router.find(method as Method, url)?.params["*"] === "")
      return new DisterError("DISTER_ERR_INVALID", { field: "path", got: path, allowed: "a key after the slash" });
    const allowed = METHODS.filter((other) => this.#router.find(other, url) !== null).join(", ");
    if (allowed === "") return new DisterError("DISTER_ERR_ROUTE", { method, path });
    return new DisterError("DISTER_ERR_METHOD", { method, path, allowed });
  }
}

function isDecodable(url: string): boolean {
  try {
    decodeURI(url.split("?", 1)[0]!);
    return true;
  } catch {
    return false;
  }
}
