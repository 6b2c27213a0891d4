import { type OperationName, operationsByRoute, ROUTES } from "@dister/types/internal";
import {
  type AnyOperation,
  ErrorReplySchema,
  envelopeSchema,
  operationNamed,
  RequestIdSchema,
} from "@dister/types/internal/api";
import { type JsonSchema, jsonSchemaOf } from "@dister/types/internal/schemas";

const ERROR = { $ref: "#/components/responses/Error" };
const REQUEST_ID = { $ref: "#/components/parameters/RequestId" };
const STREAM_TYPES = { events: "text/event-stream", bytes: "application/octet-stream" };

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
    name: "x-request-id",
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
      schemas: describer.named,
      responses: { Error: error },
      parameters: { RequestId: requestId },
      securitySchemes: { token: { type: "http", scheme: "bearer" } },
    },
  };
  return JSON.parse(JSON.stringify(document).replaceAll("#/$defs/", "#/components/schemas/"));
}

class Describer {
  /** The schemas that have an id, which go into `components.schemas`. */
  readonly named: Record<string, JsonSchema> = {};

  route(method: string, path: string, names: readonly OperationName[]): object {
    const operations = names.map(operationNamed);
    const { summary, needs, body } = operations.at(-1)!;
    const words = path
      .replace("{k}", "key")
      .split(/\W+/)
      .filter((word) => word !== "");
    return {
      operationId: method.toLowerCase() + words.map((word) => word[0]!.toUpperCase() + word.slice(1)).join(""),
      summary: names.length === 1 ? summary : `${summary}, or as the parameters select`,
      description: names.map((name) => `- \`${name}\`: ${operationNamed(name).summary}`).join("\n"),
      tags: [words[0]],
      ...(needs === "public" && { security: [] }),
      parameters: [
        ...this.#parameters(operations, path),
        ...(ROUTES[names[0]!].effect === "command" ? [REQUEST_ID] : []),
      ],
      ...(body !== undefined && { requestBody: this.#body(body) }),
      responses: { 200: { description: "Success", content: this.#replies(operations) }, "4XX": ERROR, "5XX": ERROR },
    };
  }

  schema(schema: Schema): JsonSchema {
    const { $defs, ...json } = jsonSchemaOf(schema);
    Object.assign(this.named, $defs);
    return json;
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

  #body({ schema, limits }: NonNullable<AnyOperation["body"]>): object {
    if (limits.valuesMax === undefined) return { required: true, content: { "*/*": {} } };
    const content = { "application/json": { schema: this.schema(schema) } };
    return { required: !schema.safeParse(undefined).success, content };
  }

  #replies(operations: readonly AnyOperation[]): object {
    const content: Record<string, object> = {};
    const anyOf: JsonSchema[] = [];
    for (const { reply, bare, stream } of operations) {
      const type = stream === undefined ? bare?.split(";", 1)[0] : STREAM_TYPES[stream];
      if (type === undefined) anyOf.push(this.schema(envelopeSchema(reply)));
      else if (type === "application/json") anyOf.push(this.schema(reply));
      else content[type] = {};
    }
    if (anyOf.length > 0) content["application/json"] = { schema: anyOf.length === 1 ? anyOf[0] : { anyOf } };
    return content;
  }
}
