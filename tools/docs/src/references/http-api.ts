// A section for each route of the OpenAPI document, and one for each schema that these sections link to.

import { isDeepStrictEqual } from "node:util";
import { fieldRow, fieldRows, referredName, type Schema, typeOf } from "./json-schema.ts";
import { blocks, code, linkTo, prose, table, tableBeyond } from "./markdown.ts";
import type { Regions } from "./regions.ts";

export interface OpenApiDocument {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Route>>>>;
  readonly components: { readonly schemas: Schemas };
}

type Schemas = Readonly<Record<string, Schema>>;

interface Route {
  readonly parameters: readonly (Parameter | { readonly $ref: string })[];
  readonly requestBody?: {
    readonly required: boolean;
    readonly content: Readonly<Record<string, { readonly schema: Schema }>>;
  };
  readonly "x-operations": readonly Operation[];
}

interface Parameter {
  readonly name: string;
  readonly required: boolean;
  readonly description?: string;
  readonly schema: Schema;
}

interface Operation {
  readonly name: string;
  readonly summary: string;
  readonly rights: string;
  readonly mediaType: string;
  /** The name of the schema of a JSON reply. */
  readonly reply?: string;
}

const COLUMNS = ["type", "required", "meaning"];
const FIELD_HEADER = ["field", ...COLUMNS];

/** The schemas that get no section: those of a single operation, and those that the introduction of the page explains. */
const UNLISTED = /(Body|Data|Reply)$|^(Bytes|Text|ErrorCode)$/;

/** Schemas that repeat many fields of another schema. */
const SIMILAR: Readonly<Record<string, string>> = {
  Check: "InstanceDefinition",
  CheckDefinition: "InstanceDefinition",
  ClientStatus: "MemberStatus",
  Instance: "InstanceDefinition",
  KeyItem: "KeyRecord",
  KeyVersion: "KeyRecord",
  NodeInfo: "Node",
  PutEvent: "KeyRecord",
};

export function httpRegions({ paths, components: { schemas } }: OpenApiDocument): Regions {
  const routes = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, route]) => ({ heading: `${method.toUpperCase()} ${path}`, route })),
  );
  const sections = routes.map(({ heading, route }) => {
    const first = routes.find((other) => isDeepStrictEqual(other.route["x-operations"], route["x-operations"]))!;
    const text = first.route === route ? describeRoute(route, schemas) : `The same as ${linkTo(first.heading)}.`;
    return [heading, blocks(`### ${code(heading)}`, text)] as const;
  });
  const listed = Object.keys(schemas).filter((name) => !UNLISTED.test(name));
  return new Map([...sections, ["schemas", blocks(...listed.map((name) => schemaSection(name, schemas)))]]);
}

function describeRoute(route: Route, schemas: Schemas): string {
  const operations = route["x-operations"];
  const parameters = route.parameters
    .filter((parameter) => "name" in parameter)
    .map(({ name, schema, description, required }) => fieldRow(name, { ...schema, description }, required));
  const replies = operations.map((operation) => {
    const label = operations.length === 1 ? "Reply" : `Reply of ${code(operation.name)}`;
    return `**${label}:** ${describeReply(operation, schemas)}`;
  });
  return blocks(
    describeOperations(operations),
    table(["parameter", ...COLUMNS], parameters),
    describeBody(route, schemas),
    ...replies,
  );
}

function describeOperations(operations: readonly Operation[]): string {
  if (operations.length === 1) {
    const { name, summary, rights } = operations[0]!;
    return blocks(`${prose(summary)} (operation ${code(name)}).`, `**Rights:** ${prose(rights)}.`);
  }
  const rows = operations.map(({ name, summary, rights }) => [code(name), prose(summary), prose(rights)]);
  return blocks(
    "The parameters select the first of these operations that fits:",
    table(["operation", "what it does", "rights"], rows),
  );
}

function describeBody({ requestBody }: Route, schemas: Schemas): string {
  if (requestBody === undefined) return "";
  const json = requestBody.content["application/json"];
  const label = requestBody.required ? "Body" : "Optional body";
  return `**${label}:** ${json === undefined ? "text or bytes." : describeValue(json.schema, schemas)}`;
}

function describeReply({ reply, mediaType }: Operation, schemas: Schemas): string {
  if (reply === undefined) return `${code(mediaType)}.`;
  const schema = schemas[reply]!;
  const data = schema.allOf?.at(-1)?.properties?.["data"];
  return data === undefined ? `without the envelope, ${describeValue(schema, schemas)}` : describeValue(data, schemas);
}

function describeValue(schema: Schema, schemas: Schemas): string {
  const name = referredName(schema.$ref ?? "");
  if (UNLISTED.test(name)) return describeValue(schemas[name]!, schemas);
  return blocks(`${typeOf(schema)}.`, table(FIELD_HEADER, fieldRows(schema)));
}

function schemaSection(name: string, schemas: Schemas): string {
  const schema = schemas[name]!;
  const introduction = blocks(`### ${code(name)}`, prose(schema.description));
  if (schema.properties === undefined) return blocks(introduction, `One of ${typeOf(schema)}.`);
  const similar = SIMILAR[name];
  if (similar === undefined) return blocks(introduction, table(FIELD_HEADER, fieldRows(schema)));
  const other = { heading: similar, rows: fieldRows(schemas[similar]!) };
  return blocks(introduction, tableBeyond(FIELD_HEADER, fieldRows(schema), other));
}
