import * as z from "zod";
import { count, WrittenSchema } from "../schema/reply.ts";

export const KeyRecordSchema = z
  .object({
    key: z.string(),
    value: z.string(),
    encoding: z.literal("base64").exactOptional().describe("The value is bytes in base64."),
    lease: count.exactOptional().describe("Lease that deletes or releases the key when it ends."),
    flags: z.string().exactOptional().describe("A number from 1 to 2^64 - 1."),
    lockIndex: count.exactOptional().describe("How often sessions of the Consul API have acquired the key."),
    owner: z.string().exactOptional().describe("Name of the first token that wrote the key."),
    author: z.string().exactOptional().describe("Name of the token that wrote this version."),
    message: z.string().exactOptional().describe("Why this version was written."),
    autoPurge: z
      .literal(true)
      .exactOptional()
      .describe("The key is purged when it is deleted, or written without this attribute."),
    viaConsul: z
      .literal(true)
      .exactOptional()
      .describe("Consul's API wrote this version, and keeps none in the history when it replaces or deletes it."),
    createIndex: count.describe("Log entry that created the key."),
    modifyIndex: count.describe("Log entry that last wrote the key. `ifModifyIndex` takes this number."),
    version: count.describe("Number of writes since the key was created. No condition takes this number."),
  })
  .meta({ id: "KeyRecord" });

export const KeysWrittenSchema = WrittenSchema.extend({
  modifyIndex: count.describe("The `modifyIndex` that the written keys now have. `ifModifyIndex` takes this number."),
}).meta({ id: "KeyWriteResult" });
