import * as z from "zod";

/** A string of at most `max` UTF-16 code units, which is how the store counts. Zod's own `max` counts code points. */
export function chars(max: number): z.ZodString {
  return z
    .string()
    .max(max)
    .refine((text) => text.length <= max, { error: `at most ${max} UTF-16 code units` });
}
