// Describes JSON Schemas in words and in table rows.

import { code, formatNumber, linkTo, prose, type Row } from "./markdown.ts";

/** The keywords that the references show. */
export interface Schema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly description?: string | undefined;
  readonly default?: unknown;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly "x-extensible-enum"?: readonly string[];
  readonly "x-internal"?: true;
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | boolean;
  readonly required?: readonly string[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly maxLength?: number;
  readonly minItems?: number;
  readonly maxItems?: number;
}

/** Returns the name of the schema to which a `$ref` points. */
export function referredName(reference: string): string {
  return reference.split("/").at(-1)!;
}

/** Returns a phrase such as "array of string (1 to 100 items)". A named schema becomes a link. */
export function typeOf(schema: Schema): string {
  if (schema.$ref !== undefined) return linkTo(referredName(schema.$ref));
  const literals = schema.const === undefined ? (schema.enum ?? schema["x-extensible-enum"]) : [schema.const];
  if (literals !== undefined) return alternatives(literals.map(literal));
  const bounds = boundsOf(schema);
  if (schema.items !== undefined) return `array${bounds} of ${typeOf(schema.items)}`;
  if (schema.properties === undefined && typeof schema.additionalProperties === "object") {
    return `map of ${typeOf(schema.additionalProperties)}`;
  }
  const types = (schema.anyOf ?? schema.oneOf)?.map(typeOf) ?? [schema.type ?? "any"].flat();
  return alternatives(types) + bounds;
}

/** Returns the name, type, and meaning of each field. The fields of unnamed inner objects follow as `a.b` or `a[].b`. */
export function fieldRows({ properties = {}, required = [] }: Schema, prefix = ""): Row[] {
  return Object.entries(properties).flatMap(([name, field]) => {
    const path = prefix + name;
    const inner = field.items === undefined ? fieldRows(field, `${path}.`) : fieldRows(field.items, `${path}[].`);
    return [fieldRow(path, field, required.includes(name)), ...inner];
  });
}

export function fieldRow(name: string, field: Schema, isRequired: boolean): Row {
  const fallback = field.default === undefined ? "" : `Default: ${literal(field.default)}.`;
  return [code(name), typeOf(field), isRequired ? "yes" : "", `${prose(field.description)} ${fallback}`.trim()];
}

function literal(value: unknown): string {
  return code(typeof value === "string" && value !== "" ? value : JSON.stringify(value));
}

function alternatives(texts: readonly string[]): string {
  return new Intl.ListFormat("en", { type: "disjunction" }).format(new Set(texts));
}

function boundsOf({ minimum, maximum, minItems, maxItems, maxLength }: Schema): string {
  if (maxItems !== undefined) return ` (${range(minItems, maxItems)} items)`;
  if (maxLength !== undefined) return ` (${range(undefined, maxLength)} characters)`;
  if (maximum !== undefined) return ` (${range(minimum, maximum)})`;
  return minimum !== undefined && minimum > 0 ? ` (from ${formatNumber(minimum)})` : "";
}

function range(least: number | undefined, most: number): string {
  return `${least === undefined ? "up" : formatNumber(least)} to ${formatNumber(most)}`;
}
