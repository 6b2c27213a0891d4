import * as z from "zod";
import { LIMITS } from "../base/limits.ts";

/** An integer in a query. */
export function integerText(min: number, max: number = Number.MAX_SAFE_INTEGER) {
  const range = max === Number.MAX_SAFE_INTEGER ? `from ${min}` : `from ${min} to ${max}`;
  return z
    .string({ error: `an integer ${range}` })
    .refine((text) => /^\d{1,16}$/.test(text) && Number(text) >= min && Number(text) <= max, {
      error: `an integer ${range}`,
    })
    .meta({ type: "integer", minimum: min, ...(max < Number.MAX_SAFE_INTEGER && { maximum: max }) })
    .transform(Number);
}

/** A boolean in a query. */
export const booleanText = z
  .stringbool({ truthy: ["true", "1"], falsy: ["false", "0"], error: "true or false" })
  .meta({ type: "boolean" })
  .optional();

/** A name in a path, which a query can give several times instead. The handler always gets a list. */
export function several<Name extends z.ZodType>(name: Name, max: number) {
  type Given = string | readonly (string | number)[];
  const names = z.array(name).min(1).max(max);
  return z.preprocess<unknown, typeof names, Given>((given) => [given].flat(), names);
}

/** Query of an endpoint without parameters. */
export const NoQuerySchema = z.strictObject({});

export const after = z.string().optional().describe("Continues a list: `next` of the previous page.");

/** The parameters of a list that can also be read as a whole. */
export const PAGE = {
  limit: integerText(0, LIMITS.pageKeysMax).optional().describe("Items in one page; default: 1,000. 0: all of them."),
  after,
};
export const PageQuerySchema = z.strictObject(PAGE);
export type PageQuery = z.output<typeof PageQuerySchema>;

/** Longest wait of a poll. */
export const waitText = integerText(0, LIMITS.watchWaitMsMax);

/** The query parameters that make a read wait, either for the next change or until the node has applied a given log id. */
export const WAITING_READ = {
  from: integerText(0)
    .optional()
    .describe("Waits for a change after this log id, `x-dister-logid` of an earlier reply."),
  waitMs: waitText.optional().describe("With `from`: milliseconds to wait, default 60,000."),
  minLogId: integerText(0).optional().describe("Waits until the state includes this log id."),
};
export const maxStaleMs = integerText(0)
  .optional()
  .describe("Maximum age in milliseconds of the state that answers a local read.");

/** Parameters of a read that waits for a state. */
export type WaitingRead = z.output<z.ZodObject<typeof WAITING_READ>>;

/** Milliseconds for which a read waits for a change. */
export function pollMs({ from, waitMs = 60_000 }: WaitingRead): number {
  return from === undefined ? 0 : waitMs;
}

/** `linearizable` includes every acknowledged write, `local` what this node has applied. */
export const ConsistencySchema = z
  .enum(["linearizable", "local"])
  .describe("`linearizable` includes every acknowledged write, and `local` what this node has applied.");
export type Consistency = z.output<typeof ConsistencySchema>;
