import type { z } from "zod";
import { DisterError } from "../base/errors.ts";
import { LIMITS } from "../base/limits.ts";
import type { Permission } from "../base/permission.ts";
import { parseOrThrow, shown } from "./problem.ts";
import { NoQuerySchema } from "./query.ts";

/** Limits of a request body. */
export interface BodyLimits {
  readonly bytesMax: number;
  /** Number of JSON values, including nested ones; parsing 20,000 takes up to 10 ms. Absent for bytes of any content type. */
  readonly valuesMax?: number;
}
/** The limits for a small body, such as a list of names. */
export const SMALL_BODY: BodyLimits = { bytesMax: LIMITS.httpSmallBodyBytesMax, valuesMax: 2_000 };
/**
 * The size limits for a request body that contains keys. `valuesMax` is deliberately higher than the limit on keys per write, so
 * that a body with too many keys is still parsed, and the error can state their number.
 */
export const KEYS_BODY: BodyLimits = { bytesMax: LIMITS.httpBodyBytesMax, valuesMax: 2 * LIMITS.keysPerWriteMax };

/** The body of a request: a client sends the input of `schema`, the handler gets `Parsed`. */
export interface Body<Schema extends z.ZodType = z.ZodType, Parsed = unknown, Query = never> {
  readonly schema: Schema;
  readonly limits: BodyLimits;
  /** @throws DisterError `DISTER_ERR_INVALID`, `DISTER_ERR_BODY`. */
  readonly parse: (body: unknown, query: Query) => Parsed;
}

export function jsonBody<Schema extends z.ZodType>(
  schema: Schema,
  limits = SMALL_BODY,
): Body<Schema, z.output<Schema>, unknown> {
  return { schema, limits, parse: (body) => parseOrThrow(schema, body, "body") };
}

/**
 * Returns the body of a `PUT` with the name from its path. The body may repeat that name, so that a reply can be written back.
 * @throws DisterError `DISTER_ERR_BODY` unless the body is an object; `DISTER_ERR_INVALID` if it has another name.
 */
export function withPathName(body: unknown, field: string, name: string): Record<string, unknown> {
  if (typeof body !== "object" || body === null || Array.isArray(body))
    throw new DisterError("DISTER_ERR_BODY", { reason: "it is not a JSON object" });
  const named = body as Record<string, unknown>;
  named[field] ??= name;
  if (named[field] === name) return named;
  throw new DisterError("DISTER_ERR_INVALID", {
    field,
    got: shown(named[field]),
    allowed: `${shown(name)}, as in the path`,
  });
}

/** An operation of the API. Its name, route, and effect are in {@link ROUTES}. */
export interface Operation<Query extends z.ZodType, Sent extends z.ZodType, Parsed, Reply extends z.ZodType> {
  /** A description of the operation in one line. */
  readonly summary: string;
  /** The parameters of the path and of the query, each as text. */
  readonly query: Query;
  readonly body?: Body<Sent, Parsed, z.output<Query>>;
  /** A successful reply; null for none. New versions can add fields. */
  readonly reply: Reply;
  /** The permissions that an authenticated caller needs. `public` means that not even a token is needed. */
  readonly needs: "public" | ((input: { query: z.output<Query>; body: Parsed }) => readonly Permission[]);
  /** What `needs` and the handler require, in words for OpenAPI and the reference. */
  readonly rights: string;
  /** Milliseconds for which the node can hold the request on purpose. */
  readonly waitMs?: (query: z.output<Query>) => number;
  /** The media type of a reply that is a text, and not JSON. Base64 data is sent as its bytes. */
  readonly mediaType?: string;
  /** The reply is a stream of values of `reply`. */
  readonly stream?: "events" | "bytes";
  /**
   * Lets an operation that must not be repeated (effect `once`) work on a node that has no cluster. Before such an operation, a
   * node normally catches up with the leader to check the caller's rights. With this flag, it skips that step while no tokens
   * exist.
   */
  readonly worksAlone?: true;
}

/** Declares an operation, by default without parameters. */
export function operation<
  Reply extends z.ZodType,
  Query extends z.ZodType = typeof NoQuerySchema,
  Sent extends z.ZodType = z.ZodUndefined,
  Parsed = undefined,
>(
  declared: Omit<Operation<Query, Sent, Parsed, Reply>, "query"> & { readonly query?: Query },
): NoInfer<Operation<Query, Sent, Parsed, Reply>> {
  return { query: NoQuerySchema as z.ZodType as Query, ...declared };
}
