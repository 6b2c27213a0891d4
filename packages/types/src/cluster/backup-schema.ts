import * as z from "zod";
import { isHexId } from "../base/ids.ts";
import { LIMITS } from "../base/limits.ts";
import { ConsistencySchema } from "../schema/query.ts";
import { count } from "../schema/reply.ts";

const id = z.string().refine(isHexId, { error: "16 hexadecimal digits" });

/** What was done to the passwords and headers of checks. Only 0.6.0 writes `omitted`. */
const SecretsSchema = z.enum(["none", "omitted", "encrypted"]);

/** The head of a backup, see packages/store/docs/backup.md. Fields may be added without a new format version. */
export const BackupHeadSchema = z
  .object({
    group: z.string().max(LIMITS.nameCharsMax).describe("Group of the cluster."),
    cluster: id.describe("Id of the cluster."),
    node: id.describe("Id of the node that created the backup."),
    version: z.string().max(LIMITS.nameCharsMax).describe("Version of the software that created the backup."),
    timeMs: count.describe("When the backup was started, in milliseconds since 1970 by that node's clock."),
    index: count.describe("Log index of the state."),
    term: count.describe("Term of the entry at the index."),
    logId: count.describe("Log id of the entry at the index."),
    keys: count,
    services: count,
    membership: z.looseObject({ members: z.array(z.unknown()) }).describe("Membership as of the index, as in the log."),
    addresses: z
      .array(z.object({ host: z.string(), raftPort: z.int().min(0).max(65_535) }))
      .optional()
      .describe("Addresses of the members, including the initial members of the cluster."),
    stale: z
      .object({ ageMs: count.optional(), unappliedEntries: count })
      .optional()
      .describe("For a local backup of a stale state: its age if known, and the entries of the log that it lacks."),
    secrets: SecretsSchema.describe("How the passwords and headers of checks are stored."),
    salt: z
      .string()
      .regex(/^[0-9a-f]{32}$/)
      .optional()
      .describe("Salt for the key of encrypted secrets, in hexadecimal."),
  })
  .refine(({ secrets, salt }) => (secrets === "encrypted") === (salt !== undefined));
export type BackupHead = z.output<typeof BackupHeadSchema>;

/** Query of `GET /api/v1/cluster/snapshot`. */
export const SnapshotQuerySchema = z.strictObject({
  consistency: ConsistencySchema.default("linearizable"),
});
