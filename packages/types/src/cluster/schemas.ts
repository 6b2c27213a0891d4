import * as z from "zod";
import { isHexId } from "../base/ids.ts";
import { LIMITS } from "../base/limits.ts";
import { count } from "../schema/reply.ts";
import { RAFT_ROLE, ROLE, STATUS } from "./node-info.ts";

/*
 * JSON messages between servers. The sender can be older, newer, faulty, or hostile: unknown fields are ignored, known
 * fields have bounds.
 */

const hexId = z.string().refine(isHexId, { error: "16 hexadecimal digits" });
const text = z.string().max(LIMITS.nameCharsMax * 4);
const port = z.int().min(0).max(65_535);

/** Information from a node about itself and others. */
export const NodeInfoSchema = z
  .object({
    name: text,
    group: text,
    id: hexId,
    ip: text,
    status: z.literal(Object.values(STATUS)).describe("1: alive; 0: it does not answer."),
    role: z.literal(Object.values(ROLE)).describe("0: server; 1: client node; 2: monitor."),
    raft: z.literal(Object.values(RAFT_ROLE)).describe("0: follower; 1: candidate; 2: leader."),
    logid: count,
    serviceid: count,
    version: text,
    ports: z.object({ raft: port, repl: port, api: port }),
    cluster: z.union([hexId, z.literal("")]),
    stateVersion: z
      .int()
      .min(1)
      .max(255)
      .describe("The newest version of the replicated state that its software supports."),
    boot: hexId.describe("Changes with each start of the process."),
  })
  .meta({ id: "NodeInfo" });

/** Names, ids, or addresses of nodes. */
export const NamesSchema = z.array(z.string().min(1).max(255)).min(1).max(1_000);

/** The optional body of a transfer of leadership. */
export const TransferSchema = z
  .strictObject({ to: z.string().min(1).max(255).nullish().describe("Id of the voter to become the leader.") })
  .meta({ id: "Transfer" })
  .nullish();

/** A member in replies. */
export const MemberSchema = z.object({
  id: z.string(),
  name: z.string(),
  role: z.enum(["server", "client", "monitor"]),
  voter: z.boolean(),
  address: z.object({ host: z.string(), ports: NodeInfoSchema.shape.ports }),
});
