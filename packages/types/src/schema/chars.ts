import * as z from "zod";

/** Text of at most `max` UTF-16 code units, as the store counts. The limit of zod alone counts code points. */
export function chars(max: number): z.ZodString {
  return z
    .string()
    .max(max)
    .refine((text) => text.length <= max, { error: `at most ${max} UTF-16 code units` });
}
