import * as z from "zod";

export const count = z.int().min(0);
export const logId = count.describe("Log id of the state or the write.");
export const next = z.string().nullable().describe("The next page starts `after` this cursor; null on the last one.");

/** Reply to a write. */
export const WrittenSchema = z
  .object({
    logId,
    changed: count.describe("Number of changed keys, services, or instances."),
    lease: count.exactOptional().describe("With `ttlMs`: id of the new lease."),
  })
  .meta({ id: "WriteResult" });

/**
 * Marks a parameter, a field, or an event that only dister's own programs use. OpenAPI and the references then promise nothing
 * about it.
 */
export function internal<Schema extends z.ZodType>(schema: Schema, description = schema.description ?? ""): Schema {
  return schema.meta({ "x-internal": true, description: `Internal. ${description}`.trim() });
}

/** One page of a list. */
export function pagedListOf<Item extends z.ZodType>(item: Item) {
  return z.object({ items: listOf(item), next });
}

/** One page of a list, with the length of the whole list. */
export function countedListOf<Item extends z.ZodType>(item: Item) {
  return pagedListOf(item).extend({ total: count.describe("Number of matching items on all pages.") });
}

/** A list in a reply. */
export function listOf<Item extends z.ZodType>(item: Item): z.ZodType<readonly z.output<Item>[]> {
  return z.array(item);
}
