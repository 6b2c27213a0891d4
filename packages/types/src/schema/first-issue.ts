// Zod validates all of an input, and writes a message for each issue. Only the first issue is reported, and an input with 10,000
// mistakes must not cost more than a valid one. This file is the only one that depends on how Zod runs a schema.
// Zod's public API cannot replace it: `safeParse` never stops early, and `validate` returns no issue.

import * as z from "zod";

type Schema = z.core.$ZodType;
type Parsed<S extends Schema> =
  { readonly data: z.output<S>; readonly issue?: undefined } | { readonly issue: z.core.$ZodIssue };

const PREPARED = new WeakSet<Schema>();

/**
 * Parses an input, and stops at the first invalid item of a list. It does not stop within a record or a plain union, so those must
 * limit their size first. A refinement that loops over a list must stop by itself.
 * @param describe - can replace the message of the issue. It is called at most once.
 */
export function parseUntilIssue<S extends Schema>(schema: S, input: unknown, describe: z.core.$ZodErrorMap): Parsed<S> {
  prepare(schema);
  const context = { async: false, abortEarly: true };
  const { value, issues } = schema._zod.run({ value: input, issues: [] }, context) as z.core.ParsePayload<z.output<S>>;
  if (issues.length === 0) return { data: value };
  return { issue: z.util.finalizeIssue(issues[0]!, { error: describe }, z.config()) };
}

/**
 * Changes a schema and its parts, so that `abortEarly` takes effect. By itself, that option stops only at a wrong type, and not at
 * an unknown field or a failed check. The schema accepts the same inputs afterwards, and has the same first issue.
 */
function prepare(schema: Schema): void {
  if (PREPARED.has(schema)) return;
  PREPARED.add(schema);
  // A plain union reports the issue of the one option that has not stopped, so its options must stay as they are.
  if (schema instanceof z.ZodUnion && !(schema instanceof z.ZodDiscriminatedUnion)) return;
  const { def } = schema._zod;
  // No regular expression or refinement runs on a text that is too long.
  for (const { _zod: check } of def.checks ?? []) if (check.def.check === "max_length") check.def.abort = true;
  if (schema instanceof z.ZodArray) stopAtInvalid(schema._zod.def.element);
  const shape = schema instanceof z.ZodObject ? schema._zod.def.shape : {};
  for (const part of [...Object.values(def), ...Object.values(shape)].flat())
    if (part instanceof z.ZodType) prepare(part);
}

/** Makes an invalid item end its list, and keeps only its first issue. */
function stopAtInvalid({ _zod: item }: Schema): void {
  const run = item.run.bind(item);
  item.run = (payload, context) => {
    const result = run(payload, context) as z.core.ParsePayload;
    // A second issue is needed, because a transform still runs after unknown fields, and would get an incomplete value.
    if (context.abortEarly && result.issues.length > 0)
      result.issues = [result.issues[0]!, { code: "custom", input: undefined, continue: false }];
    return result;
  };
}
