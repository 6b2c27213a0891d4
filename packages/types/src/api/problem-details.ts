import * as z from "zod";
import { ERRORS, type ErrorCode } from "../base/errors.ts";

/** The body of an error over HTTP (RFC 9457). */
export const ProblemDetailsSchema = z
  .object({
    title: z.string().describe("The name of the HTTP status."),
    status: z.int().min(400).max(599),
    code: z.enum(Object.keys(ERRORS) as ErrorCode[]).meta({ id: "ErrorCode" }),
    detail: z.string().describe("What has happened, for people. Programs match `code`."),
    details: z.record(z.string(), z.unknown()).optional().describe("The variable parts of `detail`."),
  })
  .meta({ id: "Problem" });
