import * as z from "zod";

/** A schema in JSON Schema 2020-12. */
export interface JsonSchema {
  readonly type?: string;
  readonly description?: string;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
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
    },
  });
  return json as JsonSchema;
}
