// What a server reads of an instance's report. A compromised program can write anything there.

import { REPORTED_PROBLEMS } from "@dister/model/deploys";
import * as z from "zod";

const COUNT_MAX = 2 ** 40;
const CountSchema = z.int().min(0).max(COUNT_MAX);

const FactsSchema = z.object({
  // The list is cut before it is checked, so that a long list causes no more work than a short list.
  problems: z.preprocess(
    (problems) => (Array.isArray(problems) ? problems.slice(0, REPORTED_PROBLEMS.length) : problems),
    z.array(z.object({ type: z.enum(REPORTED_PROBLEMS) })),
  ),
  /** The requests and errors since the start of the instance's proxy. Absent unless the program speaks HTTP. */
  traffic: z
    .object({ total: z.object({ requests: CountSchema, errors: CountSchema }) })
    .optional()
    .catch(undefined),
});

/** Reads the value of an instance's report. A malformed report has neither problems nor traffic. */
export function reportedFacts(json: string): z.infer<typeof FactsSchema> {
  try {
    return FactsSchema.parse(JSON.parse(json));
  } catch {
    return { problems: [] };
  }
}
