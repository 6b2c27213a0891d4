import { DisterError } from "@dister/types";
import { NoQuerySchema, parseOrThrow } from "@dister/types/schemas";
import type {
  FastifyBaseLogger,
  FastifyInstance,
  FastifyTypeProvider,
  RawReplyDefaultExpression,
  RawRequestDefaultExpression,
  RawServerDefault,
} from "fastify";
import type { BodyLimits } from "../transport/json-body.ts";

export type Schema = Parameters<typeof parseOrThrow>[0];

/** A body with a validation of its own, for speed or for better errors. */
export interface CustomBody<Output = unknown> {
  /** Describes the same bodies in `/openapi.json`. */
  readonly schema: Schema;
  /** @throws DisterError `DISTER_ERR_INVALID`, `DISTER_ERR_BODY`. */
  readonly validate: (body: unknown) => Output;
}

/** Gives `request.query` and `request.body` the types of the route's schemas. */
interface SchemaTypes extends FastifyTypeProvider {
  validator: this["schema"] extends CustomBody<infer Output>
    ? Output
    : this["schema"] extends { _output: infer Output }
      ? Output
      : unknown;
}

/** Fastify with typed queries and bodies. A route without a query schema accepts no parameters. */
export type Routes = FastifyInstance<
  RawServerDefault,
  RawRequestDefaultExpression,
  RawReplyDefaultExpression,
  FastifyBaseLogger,
  SchemaTypes
>;

declare module "fastify" {
  interface FastifyContextConfig {
    /** Limits of the request body; default `SMALL_BODY`. */
    readonly body?: BodyLimits;
  }
  /** Documentation for `/openapi.json`, next to the schemas of the query and the body. */
  interface FastifySchema {
    /** One line. A route without it is not in the document. */
    summary?: string;
    /** Schema of a successful reply in JSON. */
    reply?: Schema;
    /** Media types of other successful replies. */
    otherTypes?: readonly string[];
  }
}

/** Validates queries and bodies by the schemas of their route and records the methods of each path. */
export class RouteTable {
  readonly #methods = new Map<string, string[]>();

  constructor(server: FastifyInstance) {
    server.setValidatorCompiler<Schema>(({ schema, httpPart }) => (query) => {
      // Fastify validates the body before the query, and a missing one as null.
      if (httpPart === "body") return true;
      try {
        return { value: parseOrThrow(schema, query, "query") };
      } catch (error) {
        return { error: error as Error };
      }
    });
    server.addHook("onRoute", (route) => {
      route.schema = { querystring: NoQuerySchema, ...route.schema };
      const body = route.schema.body as Schema | CustomBody | undefined;
      if (body !== undefined) {
        route.preHandler = async (request) => {
          request.body = "schema" in body ? body.validate(request.body) : parseOrThrow(body, request.body, "body");
        };
      }
      const methods = this.#methods.get(route.url) ?? [];
      this.#methods.set(route.url, methods.concat(route.method));
    });
  }

  /** Error for a request without a route: unknown path or method. */
  notFound(method: string, path: string): DisterError {
    const known = this.#methods.get(path) ?? this.#methods.get(path.replace(/\/$/, ""));
    if (known === undefined) return new DisterError("DISTER_ERR_ROUTE", { method, path });
    return new DisterError("DISTER_ERR_METHOD", { method, path, allowed: known.join(", ") });
  }
}
