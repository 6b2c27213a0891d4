import * as z from "zod";

/** A schema in JSON Schema 2020-12. */
export interface JsonSchema {
  readonly anyOf?: readonly JsonSchema[];
  readonly items?: JsonSchema;
  readonly type?: string;
  readonly description?: string;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly "x-internal"?: true;
  readonly required?: readonly string[];
  /** Schemas with an `id`, by that id. */
  readonly $defs?: Readonly<Record<string, JsonSchema>>;
}

/** Converts a schema to JSON Schema: it describes what the schema accepts, not what it returns. */
export function jsonSchemaOf(schema: z.ZodType): JsonSchema {
  const { $schema: _dialect, ...json } = z.toJSONSchema(schema, {
    io: "input",
    override: ({ jsonSchema }) => {
      if (jsonSchema.maximum === Number.MAX_SAFE_INTEGER) delete jsonSchema.maximum;
      addNumberFormat(jsonSchema);
    },
  });
  return json as JsonSchema;
}

/** Gives a number its format of OpenAPI. Without one, generators choose 32 bits, which log ids and times exceed. */
function addNumberFormat(schema: z.core.JSONSchema.BaseSchema): void {
  if (schema.type !== "number" && schema.type !== "integer") return;
  const literals = schema.const === undefined ? schema.enum : [schema.const];
  if (literals?.every(Number.isInteger)) schema.type = "integer";
  if (schema.type === "number") schema.format = "double";
  else schema.format = (literals ?? [schema.minimum, schema.maximum]).every(isInt32) ? "int32" : "int64";
}

function isInt32(value: unknown): boolean {
  return typeof value === "number" && value >= -(2 ** 31) && value < 2 ** 31;
}
