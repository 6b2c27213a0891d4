import * as z from "zod";

const COMPILED = new WeakMap<z.ZodType, z.ZodType>();

/**
 * Returns the same schema as one generated function, for the small inputs that every call has. Invalid input is parsed a second
 * time to find its error, so it is not for bodies. Compiles at the first use, which keeps the start of a node short.
 */
export function compiled<Schema extends z.ZodType>(schema: Schema): Schema {
  if (!COMPILED.has(schema)) COMPILED.set(schema, z.compile(schema));
  return COMPILED.get(schema) as Schema;
}
