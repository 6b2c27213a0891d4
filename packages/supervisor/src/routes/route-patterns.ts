// Names routes by the patterns of the setting `routes`, and by the default rule where no pattern matches.

import { pathToRegexp } from "path-to-regexp";
import { isRoutePattern } from "../core/route-pattern.ts";
import { decodedPath, METHODS, methodName, pathOf, routeName } from "./route-name.ts";

interface Pattern {
  readonly text: string;
  readonly regexp: RegExp;
  /** The name of the route for each method that the pattern covers. */
  readonly names: ReadonlyMap<string, string>;
}

/** A list of patterns such as `POST /orders/:id/refund`. The first that matches a request names its route. */
export class RoutePatterns {
  readonly texts: readonly string[];
  readonly #patterns: readonly Pattern[];
  readonly #names: ReadonlySet<string>;

  /** @param texts - an invalid pattern matches nothing, so that it cannot stop a proxy. */
  constructor(texts: readonly string[] = []) {
    this.texts = texts;
    this.#patterns = texts.filter(isRoutePattern).map(compile);
    this.#names = new Set(this.#patterns.flatMap(({ names }) => [...names.values()]));
  }

  /** Returns the name of a request's route. */
  routeOf(method: string, path: string): string {
    return this.#find(method, path)?.names.get(methodName(method)) ?? routeName(method, path);
  }

  /** Returns the pattern that names a request's route, or undefined if the default rule does. */
  patternOf(method: string, path: string): string | undefined {
    return this.#find(method, path)?.text;
  }

  /** Whether a pattern gives this name, which therefore contains nothing that a caller has written. */
  declares(route: string): boolean {
    return this.#names.has(route);
  }

  /** Whether a pattern gives the requests of a route another name. */
  replaces(route: string): boolean {
    const { method = "", path } = readRequest(route);
    return !this.declares(route) && this.#find(method, path) !== undefined;
  }

  /** Returns the routes that a person means by a request, a route, or a pattern. Without a method, it means every method. */
  routesMeantBy(given: string): string[] {
    const { method, path } = readRequest(given);
    return (method === undefined ? METHODS : [method]).flatMap((one) => {
      if (!path.includes("*")) return this.routeOf(one, path);
      const route = `${one} ${path}`;
      return this.replaces(route) ? [route, this.routeOf(one, path)] : route;
    });
  }

  #find(method: string, path: string): Pattern | undefined {
    if (this.#patterns.length === 0) return undefined;
    const name = methodName(method);
    const decoded = decodedPath(path);
    return this.#patterns.find(({ names, regexp }) => names.has(name) && regexp.test(decoded));
  }
}

/** Reads a request as a person writes it: an optional method, and a path or a URL. */
export function readRequest(given: string): { readonly method: string | undefined; readonly path: string } {
  const [, method, target = ""] = /^(?:([A-Za-z]+) +)?(.*)$/s.exec(given.trim())!;
  const path = pathOf(target.startsWith("/") || target.includes("//") ? target : `/${target}`);
  return { method: method?.toUpperCase(), path };
}

/** A name has the same form as those of the default rule, so a route keeps its baseline if a pattern only confirms it. */
function compile(text: string): Pattern {
  const { method, path: written } = readRequest(text);
  const path = written === "/" ? written : written.replace(/\/$/, "");
  const name = path.replace(/\*\w+/, "**").replace(/:\w+/g, "*");
  const methods = method === undefined ? METHODS : [method];
  return { text, regexp: pathToRegexp(path).regexp, names: new Map(methods.map((one) => [one, `${one} ${name}`])) };
}
