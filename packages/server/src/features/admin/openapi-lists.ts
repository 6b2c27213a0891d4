// A later release can add a value to any list in a reply, such as the error codes. A client that was generated before must still read
// that reply, so the OpenAPI document closes no such list.

/** An object in the document, with the keywords that this file reads or changes. */
interface Part {
  $ref?: string;
  const?: unknown;
  enum?: unknown;
  oneOf?: Part[];
  properties?: Record<string, Part>;
  discriminator?: { propertyName: string; mapping: Record<string, string> };
  "x-extensible-enum"?: readonly string[];
}

export interface ApiDescription {
  readonly paths: Record<string, Record<string, { readonly responses: object }>>;
  readonly components: { readonly schemas: Record<string, Part> };
}

/** A list of strings in the document. */
interface List {
  readonly part: Part;
  readonly values: readonly string[];
  readonly open: () => void;
}

const SCHEMAS = "#/components/schemas/";

/**
 * Opens each list of strings that a reply can contain. A request with the same list is opened too, so that a program can write back
 * what it has read. Other lists of requests stay closed.
 */
export function openLists(document: ApiDescription): void {
  const replies = Object.values(document.paths).flatMap((methods) =>
    Object.values(methods).map((one) => one.responses),
  );
  const inReplies = partsOf(document, replies);
  const lists = listsOf(document);
  const nameOf = ({ values }: List): string => JSON.stringify(values.toSorted());
  const growing = new Set(lists.filter(({ part }) => inReplies.has(part)).map(nameOf));
  for (const list of lists) if (growing.has(nameOf(list))) list.open();
}

/** Returns the enums, and the unions whose branches differ in one field. Such a field is no list of its own. */
function listsOf(document: ApiDescription): List[] {
  const unions: List[] = [];
  const tags = new Set<Part>();
  for (const [name, part] of Object.entries(document.components.schemas)) {
    const branches = part.oneOf?.map((branch) => resolve(document, branch).properties ?? {}) ?? [];
    const field = Object.keys(branches[0] ?? {}).find((key) => branches.every((one) => valuesOf(one[key]).length > 0));
    if (field === undefined) continue;
    for (const branch of branches) tags.add(branch[field]!);
    const values = branches.flatMap((branch) => valuesOf(branch[field]));
    unions.push({ part, values, open: () => openUnion(document, name, field) });
  }
  const enums = [...partsOf(document, document)].filter((part) => !tags.has(part) && valuesOf(part).length > 0);
  return [...unions, ...enums.map((part) => ({ part, values: valuesOf(part), open: () => openEnum(part) }))];
}

/** Leaves a plain string, which every generator understands, and keeps the known values for readers. */
function openEnum(part: Part): void {
  part["x-extensible-enum"] = valuesOf(part);
  delete part.enum;
  delete part.const;
}

/** Adds a branch for all other values of the field. With the discriminator, a generated type is still narrowed by that field. */
function openUnion(document: ApiDescription, name: string, field: string): void {
  const { schemas } = document.components;
  const union = schemas[name]!;
  const known = union.oneOf!.flatMap((branch) =>
    valuesOf(resolve(document, branch).properties![field]).map((value) => [value, branch.$ref!] as const),
  );
  const other = `Unknown${name}`;
  const schema = {
    type: "object",
    description: `Has a \`${field}\` that a later release has added. Handle it in the default case, and do not compare its \`${field}\`.`,
    properties: { [field]: { type: "string", not: { enum: known.map(([value]) => value) } } },
    required: [field],
    additionalProperties: true,
  };
  schemas[other] = schema as Part;
  union.oneOf!.push({ $ref: SCHEMAS + other });
  union.discriminator = { propertyName: field, mapping: { ...Object.fromEntries(known), [other]: SCHEMAS + other } };
}

/** Returns the strings to which a schema is limited; none if it has no such limit. */
function valuesOf(part: Part | undefined): string[] {
  const values: unknown[] = Array.isArray(part?.enum) ? part.enum : [part?.const];
  return values.every((value) => typeof value === "string") ? values : [];
}

/** Returns all objects in a value, and in the components to which it refers. */
function partsOf(document: ApiDescription, value: object): Set<Part> {
  const parts = new Set<Part>([value]);
  // The loop also visits what it adds.
  for (const part of parts) {
    for (const child of [resolve(document, part), ...Object.values(part)] as unknown[]) {
      if (typeof child === "object" && child !== null) parts.add(child);
    }
  }
  return parts;
}

function resolve(document: ApiDescription, part: Part): Part {
  if (part.$ref === undefined) return part;
  const [kind, name] = part.$ref.split("/").slice(2) as [string, string];
  return (document.components as Record<string, Record<string, Part>>)[kind]![name]!;
}
