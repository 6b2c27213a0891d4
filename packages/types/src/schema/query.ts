import * as z from "zod";
import { LIMITS } from "../base/limits.ts";

/** An integer in a query. */
export function integerText(min: number, max: number = Number.MAX_SAFE_INTEGER) {
  const range = max === Number.MAX_SAFE_INTEGER ? `from ${min}` : `from ${min} to ${max}`;
  return z
    .string()
    .refine((text) => /^\d{1,16}$/.test(text) && Number(text) >= min && Number(text) <= max, {
      error: `an integer ${range}`,
    })
    .meta({ type: "integer", minimum: min, ...(max < Number.MAX_SAFE_INTEGER && { maximum: max }) })
    .transform(Number);
}

/** Query of an endpoint without parameters. */
export const NoQuerySchema = z.strictObject({});

export const pageLimit = integerText(1, LIMITS.pageKeysMax).optional();

/** Longest wait of a poll. */
export const waitText = integerText(0, LIMITS.watchWaitMsMax);

/** The query parameters that make a read wait, either for the next change or until the node has applied a given log id. */
export const WAITING_READ = {
  index: integerText(0)
    .optional()
    .describe("Waits for a change after this log id, `x-dister-logid` of an earlier reply."),
  wait: waitText.optional().describe("With `index`: milliseconds to wait, default 60,000."),
  minIndex: integerText(0).optional().describe("Waits until the state includes this log id."),
};
export const maxStale = integerText(0)
  .optional()
  .describe("Maximum age in milliseconds of the state that answers a local read.");

/** Parameters of a read that waits for a state. */
export type WaitingRead = z.output<z.ZodObject<typeof WAITING_READ>>;

/** Milliseconds for which a read waits for a change. */
export function pollMs({ index, wait = 60_000 }: WaitingRead): number {
  return index === undefined ? 0 : wait;
}

/** `linearizable` includes every acknowledged write, `local` what this node has applied. */
export const ConsistencySchema = z
  .enum(["linearizable", "local"])
  .describe("`linearizable` includes every acknowledged write, and `local` what this node has applied.");
export type Consistency = z.output<typeof ConsistencySchema>;
