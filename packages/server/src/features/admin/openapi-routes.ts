import { setImmediate } from "node:timers/promises";
import {
  ErrorReplySchema,
  type JsonSchema,
  jsonSchemaOf,
  KeySchema,
  REPLIES,
  RequestIdSchema,
} from "@dister/types/schemas";
import type { RouteOptions } from "fastify";
import { callOf, rightOf } from "../../access/route-rights.ts";
import type { ApiNode } from "../../api/api-node.ts";
import type { CustomBody, Routes, Schema } from "../../api/routes.ts";

/** `/openapi.json`: the document of this route and of all that are declared after it, if they have a summary. */
export function openApiRoutes(server: Routes, { version }: Pick<ApiNode, "version">): void {
  const routes: RouteOptions[] = [];
  server.addHook("onRoute", (route) => {
    if (route.schema?.summary !== undefined && route.method !== "HEAD") routes.push(route);
  });
  let document: Promise<string> | undefined;
  const schema = { summary: "Returns this document", reply: REPLIES.document };
  server.get("/openapi.json", { schema }, async (_request, reply) => {
    document ??= new OpenApi().documentOf(routes, version);
    return reply.type("application/json").send(await document);
  });
}

const ERROR = { $ref: "#/components/responses/Error" };
const REQUEST_ID = { $ref: "#/components/parameters/RequestId" };

/** Creates an OpenAPI 3.1 document from the schemas that validate requests. */
class OpenApi {
  /** Schemas with an id. */
  readonly #schemas: Record<string, JsonSchema> = {};

  async documentOf(routes: readonly RouteOptions[], version: string): Promise<string> {
    const paths: Record<string, Record<string, object>> = {};
    for (const route of routes) {
      // All schemas together take up to 100 ms.
      await setImmediate();
      const path = route.url.replace("*", "{key}");
      for (const method of [route.method].flat()) {
        paths[path] = { ...paths[path], [method.toLowerCase()]: this.#operation(route, method, path) };
      }
    }
    const error = { description: "An error", content: this.#json(ErrorReplySchema) };
    const requestId = {
      ...{ name: "x-request-id", in: "header", schema: this.#schemaOf(RequestIdSchema) },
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
        schemas: this.#schemas,
        responses: { Error: error },
        parameters: { RequestId: requestId },
        securitySchemes: { token: { type: "http", scheme: "bearer" } },
      },
    };
    return JSON.stringify(document).replaceAll("#/$defs/", "#/components/schemas/");
  }

  #operation({ schema = {}, config, url }: RouteOptions, method: string, path: string): object {
    const { summary, reply, otherTypes = [] } = schema;
    const words = path.split(/\W+/).filter((word) => word !== "");
    const name = words.map((word) => word[0]!.toUpperCase() + word.slice(1)).join("");
    const body = schema.body as Schema | CustomBody | undefined;
    return {
      ...{ operationId: method.toLowerCase() + name, summary, tags: [words[0]] },
      ...(rightOf(callOf(method, url)) === "public" && { security: [] }),
      parameters: [
        ...(path.includes("{key}")
          ? [{ name: "key", in: "path", required: true, schema: this.#schemaOf(KeySchema) }]
          : []),
        ...this.#parameters(schema.querystring as Schema),
        ...(method === "GET" ? [] : [REQUEST_ID]),
      ],
      ...(body !== undefined && { requestBody: this.#body("schema" in body ? body.schema : body) }),
      ...(config?.body?.isRaw && { requestBody: { required: true, content: { "*/*": {} } } }),
      responses: {
        200: {
          description: "Success",
          content: { ...this.#json(reply), ...Object.fromEntries(otherTypes.map((type) => [type, {}])) },
        },
        "4XX": ERROR,
        "5XX": ERROR,
      },
    };
  }

  #parameters(query: Schema): object[] {
    const { properties = {}, required = [] } = this.#schemaOf(query);
    return Object.entries(properties).map(([name, { description, ...schema }]) => ({
      ...{ name, in: "query", required: required.includes(name), schema },
      ...(description !== undefined && { description }),
    }));
  }

  #body(schema: Schema): object {
    const isOptional = schema.safeParse(undefined).success;
    return { required: !isOptional, content: this.#json(schema) };
  }

  #json(schema: Schema | undefined): object {
    return schema === undefined ? {} : { "application/json": { schema: this.#schemaOf(schema) } };
  }

  #schemaOf(schema: Schema): JsonSchema {
    const { $defs, ...json } = jsonSchemaOf(schema);
    Object.assign(this.#schemas, $defs);
    return json;
  }
}
