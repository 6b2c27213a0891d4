import * as z from "zod";

const COMPILED = new WeakMap<z.ZodType, z.ZodType>();

/**
 * Returns a faster, compiled version of a schema, for small inputs such as queries. Do not use it for bodies, because invalid
 * input is parsed a second time to find the error. A schema is compiled at its first use, so that a node starts quickly.
 */
export function compiled<Schema extends z.ZodType>(schema: Schema): Schema {
  if (!COMPILED.has(schema)) COMPILED.set(schema, z.compile(schema));
  return COMPILED.get(schema) as Schema;
}
