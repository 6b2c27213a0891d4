import { DisterError, type OperationName, operationsByRoute, type Route } from "@dister/types/internal";
import { operationNamed } from "@dister/types/internal/api";
import createRouter from "find-my-way";
import type { ApiRequest } from "../dispatch/request.ts";

/** The operation, route, and query parameters that a URL stands for. */
export type Match = Pick<ApiRequest, "operation" | "route" | "query">;

interface Target {
  readonly route: Route;
  readonly operations: OperationName[];
}

const METHODS = ["GET", "HEAD", "POST", "PUT", "DELETE"] as const;
type Method = (typeof METHODS)[number];

/** Finds operations by method and URL. */
export class Router {
  readonly #router = createRouter({ ignoreTrailingSlash: true });

  constructor() {
    for (const [route, operations] of operationsByRoute()) {
      const [method, path] = route.split(" ") as [Method, string];
      // Streams of bytes get no HEAD route, because HEAD would generate the whole stream and discard it.
      const hasHead = method === "GET" && operationNamed(operations[0]!).stream !== "bytes";
      this.#router.on(hasHead ? [method, "HEAD"] : method, path, () => undefined, {
        route,
        operations,
      } satisfies Target);
    }
  }

  find(method: string, url: string): Match | undefined {
    const found = this.#router.find(method as Method, url);
    if (found === null) return undefined;
    const { route, operations } = found.store as Target;
    const query: Record<string, unknown> = found.searchParams;
    const key = found.params["*"];
    // A key in both the path and the query becomes a list, which fails validation like any other repeated parameter.
    if (key !== undefined) query["k"] = "k" in query ? [key, query["k"]] : key;
    const operation = operations.find((name) => operationNamed(name).when?.(query) ?? true)!;
    return { operation, route, query };
  }

  /** The error for a URL without an operation: an unknown path, or a wrong method. */
  notFound(method: string, url: string): DisterError {
    const path = url.split("?", 1)[0]!.slice(0, 200);
    if (!isDecodable(url))
      return new DisterError("DISTER_ERR_INVALID", { field: "path", got: path, allowed: "percent-encoded UTF-8" });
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
