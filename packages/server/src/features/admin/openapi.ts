import { isDeepStrictEqual } from "node:util";
import { compareText } from "@dister/model/collections";
import { invariant, type OperationName, ROUTES } from "@dister/types/internal";
import { type AnyOperation, operationNamed, ProblemDetailsSchema, RequestIdSchema } from "@dister/types/internal/api";
import { type JsonSchema, jsonSchemaOf } from "./json-schema.ts";
import { type ApiDescription, openLists } from "./openapi-lists.ts";

const ERROR = { $ref: "#/components/responses/Error" };
const IDEMPOTENCY_KEY = { $ref: "#/components/parameters/IdempotencyKey" };
const STREAM_TYPES = { events: "text/event-stream", bytes: "application/octet-stream" };
const TEXT = { type: "string" };
const BYTES = { type: "string", format: "binary" };
const INTEGER = { type: "integer", format: "int64" };
const HEADERS = {
  "x-dister-logid": { description: "The state includes everything up to this log id.", schema: INTEGER },
  "x-dister-stale": {
    description: "Recent changes may be missing. The age of the data in milliseconds, or `unknown`.",
    schema: TEXT,
  },
  "x-dister-cached": {
    description: "The key is from the cache of a client node, and this many milliseconds old.",
    schema: INTEGER,
  },
};
const READ_HEADERS = Object.fromEntries(
  Object.keys(HEADERS).map((name) => [name, { $ref: `#/components/headers/${name}` }]),
);
const SEVERAL = "To name several, put `-` into the path, and repeat this parameter in the query.";

/** The sections of the document, with the first words of the names of their operations. */
const TAGS = [
  { name: "keys", description: "Keys, counters, and transactions", subjects: ["kv", "counter", "txn"] },
  { name: "watches", description: "Watches and their subscribers", subjects: ["watch", "subscriber"] },
  { name: "leases", description: "Leases and locks", subjects: ["lease", "lock"] },
  {
    name: "services",
    description: "Services, checks, and balancing",
    subjects: ["service", "instance", "check", "balance"],
  },
  {
    name: "access",
    description: "Access control",
    subjects: ["token", "role", "audit", "owner", "invitation", "certificate"],
  },
  {
    name: "cluster",
    description: "Machines, members, and the node",
    subjects: ["machine", "zone", "member", "cluster", "node"],
  },
];

type Schema = AnyOperation["reply"];

/** Creates the OpenAPI 3.1 document from the table of operations. */
export function openApiDocument(version: string): Record<string, unknown> {
  const describer = new Describer();
  const paths: Record<string, Record<string, object>> = {};
  for (const name of Object.keys(ROUTES) as OperationName[]) {
    const [method, path] = ROUTES[name].route.split(" ") as [string, string];
    paths[path] = { ...paths[path], [method.toLowerCase()]: describer.operation(name) };
  }
  const error = {
    description: "An error",
    content: { "application/problem+json": { schema: describer.schema(ProblemDetailsSchema) } },
  };
  const requestId = {
    name: "Idempotency-Key",
    in: "header",
    schema: describer.schema(RequestIdSchema),
    description:
      "Within 15 minutes, or one minute for a token at its quota, a repeated write with the same key has no effect and returns the first reply. Another write with that key is refused.",
  };
  const document = {
    openapi: "3.1.1",
    info: { title: "dister", version, license: { name: "MIT", identifier: "MIT" } },
    servers: [{ url: "/" }],
    // No token is necessary until the cluster has one.
    security: [{ token: [] }, {}],
    tags: TAGS.map(({ name, description }) => ({ name, description })),
    paths,
    components: {
      schemas: Object.fromEntries([...describer.named].sort(([a], [b]) => compareText(a, b))),
      headers: HEADERS,
      responses: { Error: error },
      parameters: { IdempotencyKey: requestId },
      securitySchemes: { token: { type: "http", scheme: "bearer" } },
    },
  };
  const described: ApiDescription = JSON.parse(
    JSON.stringify(document).replaceAll("#/$defs/", "#/components/schemas/"),
  );
  openLists(described);
  return { ...described };
}

/**
 * Describes routes, and collects their schemas under the names that generators give to types. A schema with an `id` has that name.
 * Other names come from the operation: `lock.acquire` has `LockAcquireBody` and `LockAcquireReply`.
 */
class Describer {
  /** The content of `components.schemas`. */
  readonly named = new Map<string, object>();

  operation(name: OperationName): object {
    const { summary, rights, needs, body } = operationNamed(name);
    const { isInternal } = ROUTES[name];
    return {
      operationId: name.replace(/\.\w+/, (verb) => pascalCase(verb.slice(1))),
      summary: isInternal ? `Internal. ${summary}` : summary,
      description: `Rights: ${rights}.`,
      "x-operation": name,
      ...(isInternal && { "x-internal": true }),
      tags: [TAGS.find(({ subjects }) => subjects.includes(name.split(".")[0]!))!.name],
      ...(needs === "public" && { security: [] }),
      parameters: [...this.#parameters(name), ...(ROUTES[name].effect === "command" ? [IDEMPOTENCY_KEY] : [])],
      ...(body !== undefined && { requestBody: this.#body(name, body) }),
      responses: { ...this.#success(name), "4XX": ERROR, "5XX": ERROR },
    };
  }

  schema(schema: Schema): JsonSchema {
    const { $defs, ...json } = jsonSchemaOf(schema);
    for (const [name, definition] of Object.entries($defs ?? {})) this.#component(name, definition);
    return json;
  }

  /** Adds a schema to the components, and returns a reference to it. */
  #component(name: string, schema: object): object {
    const earlier = this.named.getOrInsert(name, schema);
    invariant(isDeepStrictEqual(earlier, schema), `two different schemas are named ${name}`);
    return { $ref: `#/components/schemas/${name}` };
  }

  #parameters(operation: OperationName): object[] {
    const { properties = {}, required = [] } = this.schema(operationNamed(operation).query);
    return Object.entries(properties).map(([name, declared]) => {
      const isInPath = ROUTES[operation].route.includes(`{${name}}`);
      const { description, "x-internal": isInternal, ...schema } = declared.items ?? declared;
      return {
        name,
        in: isInPath ? "path" : "query",
        required: isInPath || required.includes(name),
        schema,
        "x-internal": isInternal,
        description: declared.items ? `${description ?? ""} ${SEVERAL}`.trim() : description,
      };
    });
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

  #success(name: OperationName): object {
    const { reply, stream, mediaType } = operationNamed(name);
    const success = { description: "Success", ...(ROUTES[name].effect === "read" && { headers: READ_HEADERS }) };
    if (stream === "events") {
      // The reply is a batch, as the WebSocket sends it. Over HTTP, each event is a message of its own.
      const schema = this.schema(reply).properties!["events"]!.items;
      return { 200: { ...success, content: { [STREAM_TYPES.events]: { schema } } } };
    }
    const rawType = stream === undefined ? mediaType?.split(";", 1)[0] : STREAM_TYPES[stream];
    if (rawType !== undefined) return { 200: { ...success, content: this.#rawContent(rawType) } };
    const described = this.schema(reply);
    if (described.type === "null") return { 204: success };
    const schema = "$ref" in described ? described : this.#component(`${pascalCase(name)}Reply`, described);
    return { 200: { ...success, content: { "application/json": { schema } } } };
  }

  /** Describes a body or a reply that is not JSON. */
  #rawContent(type: string): object {
    const schema = type === STREAM_TYPES.bytes ? this.#component("Bytes", BYTES) : this.#component("Text", TEXT);
    return { [type]: { schema } };
  }
}

/** Converts a name such as `balance.pickMany` to `BalancePickMany`. */
function pascalCase(name: string): string {
  return name
    .split(".")
    .map((word) => word[0]!.toUpperCase() + word.slice(1))
    .join("");
}
