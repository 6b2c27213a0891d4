// A section for each route of the OpenAPI document, and one for each schema that these sections link to.

import { fieldRow, fieldRows, referredName, type Schema, typeOf } from "./json-schema.ts";
import { blocks, code, prose, table, tableBeyond } from "./markdown.ts";
import type { Regions } from "./regions.ts";

export interface OpenApiDocument {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Route>>>>;
  readonly components: { readonly schemas: Schemas };
}

type Schemas = Readonly<Record<string, Schema>>;

type Content = Readonly<Record<string, { readonly schema: Schema }>>;

interface Route {
  readonly "x-operation": string;
  readonly "x-internal"?: true;
  readonly summary: string;
  /** The rights. */
  readonly description: string;
  readonly parameters: readonly (Parameter | { readonly $ref: string })[];
  readonly requestBody?: { readonly required: boolean; readonly content: Content };
  readonly responses: { readonly 200?: { readonly content: Content } };
}

interface Parameter {
  readonly "x-internal"?: true;
  readonly name: string;
  readonly required: boolean;
  readonly description?: string;
  readonly schema: Schema;
}

const COLUMNS = ["type", "required", "meaning"];
const FIELD_HEADER = ["field", ...COLUMNS];

/** The schemas that get no section: those of a single operation, and those that the introduction of the page explains. */
const UNLISTED = /(Body|Reply)$|^(Bytes|Text|ErrorCode)$/;

/** Schemas that repeat many fields of another schema. */
const SIMILAR: Readonly<Record<string, string>> = {
  Check: "InstanceDefinition",
  CheckDefinition: "InstanceDefinition",
  Instance: "InstanceDefinition",
  KeyVersion: "KeyRecord",
  NodeSummary: "Node",
  InstanceSetBody: "InstanceDefinition",
  PutEvent: "KeyRecord",
};

const isUnlisted = (name: string): boolean => UNLISTED.test(name) && !(name in SIMILAR);

export function httpRegions({ paths, components: { schemas } }: OpenApiDocument): Regions {
  const sections = routesOf(paths).map(
    ({ heading, route }) => [heading, blocks(`### ${code(heading)}`, describeRoute(route, schemas))] as const,
  );
  const listed = Object.keys(schemas).filter((name) => !isUnlisted(name));
  const described = blocks(...listed.map((name) => schemaSection(name, schemas)));
  // The codes have a page of their own.
  return new Map([...sections, ["schemas", described.replace("(#errorcode)", "(errors.md)")]]);
}

/** Lists what the document marks as internal, for the page on compatibility. */
export function internalRegions({ paths, components: { schemas } }: OpenApiDocument): Regions {
  const routes = routesOf(paths);
  const parameters = routes.flatMap(({ heading, route }) =>
    route.parameters.flatMap((one) =>
      "name" in one && one["x-internal"] ? [`${code(one.name)} of ${code(heading)}`] : [],
    ),
  );
  const fields = Object.entries(schemas).flatMap(([name, { properties = {} }]) =>
    Object.keys(properties).flatMap((field) => (properties[field]!["x-internal"] ? [code(`${name}.${field}`)] : [])),
  );
  const rows = Object.entries({
    routes: routes.filter(({ route }) => route["x-internal"]).map(({ heading }) => code(heading)),
    parameters,
    schemas: Object.keys(schemas).flatMap((name) => (schemas[name]!["x-internal"] ? [code(name)] : [])),
    "fields, with all that they contain": fields,
  }).map(([kind, names]) => [kind, names.join(", ")]);
  return new Map([["internal parts of the API", table(["what", "names"], rows)]]);
}

function routesOf(paths: OpenApiDocument["paths"]): { heading: string; route: Route }[] {
  return Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, route]) => ({ heading: `${method.toUpperCase()} ${path}`, route })),
  );
}

function describeRoute(route: Route, schemas: Schemas): string {
  const parameters = route.parameters
    .filter((parameter) => "name" in parameter)
    .map(({ name, schema, description, required }) => fieldRow(name, { ...schema, description }, required));
  return blocks(
    `${prose(route.summary)} (operation ${code(route["x-operation"])}).`,
    prose(route.description).replace("Rights:", "**Rights:**"),
    table(["parameter", ...COLUMNS], parameters),
    describeBody(route, schemas),
    `**Reply:** ${describeReply(route, schemas)}`,
  );
}

function describeBody({ requestBody }: Route, schemas: Schemas): string {
  if (requestBody === undefined) return "";
  const json = requestBody.content["application/json"];
  const label = requestBody.required ? "Body" : "Optional body";
  return `**${label}:** ${json === undefined ? "text or bytes." : describeValue(json.schema, schemas)}`;
}

function describeReply({ responses }: Route, schemas: Schemas): string {
  const [first] = Object.entries(responses[200]?.content ?? {});
  if (first === undefined) return "status 204, without a body.";
  const [mediaType, { schema }] = first;
  if (mediaType === "text/event-stream") return `${code(mediaType)} of ${typeOf(schema)}.`;
  return mediaType === "application/json" ? describeValue(schema, schemas) : `${code(mediaType)}.`;
}

function describeValue(schema: Schema, schemas: Schemas): string {
  const name = referredName(schema.$ref ?? "");
  if (isUnlisted(name)) return describeValue(schemas[name]!, schemas);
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
