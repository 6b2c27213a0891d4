import { isDeepStrictEqual } from "node:util";
import { compareText } from "@dister/model";
import { invariant, type OperationName, operationsByRoute, ROUTES } from "@dister/types/internal";
import {
  type AnyOperation,
  EnvelopeSchema,
  ErrorReplySchema,
  operationNamed,
  RequestIdSchema,
} from "@dister/types/internal/api";
import { type JsonSchema, jsonSchemaOf } from "@dister/types/internal/schemas";

const ERROR = { $ref: "#/components/responses/Error" };
const REQUEST_ID = { $ref: "#/components/parameters/RequestId" };
const STREAM_TYPES = { events: "text/event-stream", bytes: "application/octet-stream" };
const TEXT = { type: "string" };
const BYTES = { type: "string", format: "binary" };
const LOG_ID_HEADER = {
  description: "In replies to reads: the state includes everything up to this log id.",
  schema: { type: "integer", format: "int64" },
};
const READ_HEADERS = { "x-dister-logid": { $ref: "#/components/headers/LogId" } };

type Schema = AnyOperation["reply"];

/** Creates the OpenAPI 3.1 document from the table of operations. Operations with the same route are merged into one. */
export function openApiDocument(version: string): Record<string, unknown> {
  const describer = new Describer();
  const paths: Record<string, Record<string, object>> = {};
  for (const [route, names] of operationsByRoute()) {
    const [method, path] = route.replace("*", "{k}").split(" ") as [string, string];
    paths[path] = { ...paths[path], [method.toLowerCase()]: describer.route(method, path, names) };
  }
  const error = {
    description: "An error",
    content: { "application/json": { schema: describer.schema(ErrorReplySchema) } },
  };
  const requestId = {
    name: "Idempotency-Key",
    in: "header",
    schema: describer.schema(RequestIdSchema),
    description: "Within 15 minutes, a repeated write with the same id has no effect and returns the first reply.",
  };
  const document = {
    openapi: "3.1.1",
    info: { title: "dister", version, license: { name: "MIT", identifier: "MIT" } },
    servers: [{ url: "/" }],
    // No token is necessary until the cluster has one.
    security: [{ token: [] }, {}],
    paths,
    components: {
      schemas: Object.fromEntries([...describer.named].sort(([a], [b]) => compareText(a, b))),
      headers: { LogId: LOG_ID_HEADER },
      responses: { Error: error },
      parameters: { RequestId: requestId },
      securitySchemes: { token: { type: "http", scheme: "bearer" } },
    },
  };
  return JSON.parse(JSON.stringify(document).replaceAll("#/$defs/", "#/components/schemas/"));
}

/**
 * Describes routes, and collects their schemas under the names that generators give to types. A schema with an `id` has that name.
 * Other names come from the operation: `lock.acquire` has `LockAcquireBody` and `LockAcquireReply`, with `LockAcquireData` in it.
 * If a route has several operations, the union of their replies is named after the route, such as `GetLockReply`.
 */
class Describer {
  /** The content of `components.schemas`. */
  readonly named = new Map<string, object>();

  route(method: string, path: string, names: readonly OperationName[]): object {
    const operations = names.map(operationNamed);
    const { summary, needs, body } = operations.at(-1)!;
    const words = path
      .replace("{k}", "key")
      .split(/\W+/)
      .filter((word) => word !== "");
    const operationId = method.toLowerCase() + words.map(pascalCase).join("");
    const { effect } = ROUTES[names[0]!];
    const success = {
      description: "Success",
      ...(effect === "read" && { headers: READ_HEADERS }),
      content: this.#replies(operationId, names),
    };
    return {
      operationId,
      summary: names.length === 1 ? summary : `${summary}, or as the parameters select`,
      description: names.map((name) => `- \`${name}\`: ${operationNamed(name).summary}`).join("\n"),
      "x-operations": names.map(describeOperation),
      tags: [words[0]],
      ...(needs === "public" && { security: [] }),
      parameters: [...this.#parameters(operations, path), ...(effect === "command" ? [REQUEST_ID] : [])],
      ...(body !== undefined && { requestBody: this.#body(names.at(-1)!, body) }),
      responses: { 200: success, "4XX": ERROR, "5XX": ERROR },
    };
  }

  schema(schema: Schema): JsonSchema {
    const { $defs, ...json } = jsonSchemaOf(schema);
    for (const [name, definition] of Object.entries($defs ?? {})) this.#component(name, definition);
    return json;
  }

  /** Adds a schema to the components, and returns a reference to it. */
  #component(name: string, schema: object): object {
    const earlier = this.named.get(name) ?? schema;
    invariant(isDeepStrictEqual(earlier, schema), `two different schemas are named ${name}`);
    this.named.set(name, schema);
    return { $ref: `#/components/schemas/${name}` };
  }

  /** Lists the parameters of a route. A parameter is required if all operations of the route require it. */
  #parameters(operations: readonly AnyOperation[], path: string): object[] {
    const queries = operations.map(({ query }) => this.schema(query));
    const properties = new Map(queries.flatMap((query) => Object.entries(query.properties ?? {})));
    return [...properties].map(([name, { description, ...schema }]) => ({
      name,
      in: path.includes(`{${name}}`) ? "path" : "query",
      required: queries.every(({ required }) => required?.includes(name)),
      schema,
      ...(description !== undefined && { description }),
    }));
  }

  #body(name: OperationName, { schema, limits }: NonNullable<AnyOperation["body"]>): object {
    if (limits.valuesMax === undefined) {
      return {
        required: true,
        content: { ...this.#rawContent(STREAM_TYPES.bytes), ...this.#rawContent("text/plain") },
      };
    }
    const content = { "application/json": { schema: this.#component(`${pascalCase(name)}Body`, this.schema(schema)) } };
    return { required: !schema.safeParse(undefined).success, content };
  }

  #replies(operationId: string, names: readonly OperationName[]): object {
    const content: Record<string, object> = {};
    const anyOf: object[] = [];
    for (const name of names) {
      const { reply } = operationNamed(name);
      const type = bareTypeOf(name);
      const replyName = `${pascalCase(name)}Reply`;
      if (type === undefined) anyOf.push(this.#component(replyName, this.#envelope(name)));
      else if (type === "application/json") anyOf.push(this.#component(replyName, this.schema(reply)));
      else Object.assign(content, this.#rawContent(type));
    }
    if (anyOf.length === 0) return content;
    const schema = anyOf.length === 1 ? anyOf[0] : this.#component(`${pascalCase(operationId)}Reply`, { anyOf });
    return { "application/json": { schema }, ...content };
  }

  /** Describes the successful reply of an operation, with its `data`. */
  #envelope(name: OperationName): object {
    const schema = this.schema(operationNamed(name).reply);
    const needsName = schema.type === "object" || schema.anyOf !== undefined;
    const data = needsName ? this.#component(`${pascalCase(name)}Data`, schema) : schema;
    return { allOf: [this.schema(EnvelopeSchema), { type: "object", properties: { data }, required: ["data"] }] };
  }

  /** Describes a body or a reply that is not JSON. */
  #rawContent(type: string): object {
    const schema = type === STREAM_TYPES.bytes ? this.#component("Bytes", BYTES) : this.#component("Text", TEXT);
    return { [type]: { schema } };
  }
}

/** Describes one of the operations of a route, which OpenAPI itself cannot tell apart. `reply` is the name of a schema. */
function describeOperation(name: OperationName): object {
  const { summary, rights } = operationNamed(name);
  const mediaType = bareTypeOf(name) ?? "application/json";
  return {
    name,
    summary,
    rights,
    mediaType,
    ...(mediaType === "application/json" && { reply: `${pascalCase(name)}Reply` }),
  };
}

/** Returns the media type of a reply that has no envelope, and undefined for any other reply. */
function bareTypeOf(name: OperationName): string | undefined {
  const { bare, stream } = operationNamed(name);
  return stream === undefined ? bare?.split(";", 1)[0] : STREAM_TYPES[stream];
}

/** Converts a name such as `balance.pickMany` to `BalancePickMany`. */
function pascalCase(name: string): string {
  return name
    .split(".")
    .map((word) => word[0]!.toUpperCase() + word.slice(1))
    .join("");
}
