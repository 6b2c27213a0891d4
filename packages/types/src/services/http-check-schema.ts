import * as z from "zod";
import { REDACTED } from "../base/redacted.ts";
import { CHECK_HEADERS_MAX, parseCheckHeaders, parseExpectedStatus } from "./http-check.ts";

/** Fields that only `http` checks use. */
export const HTTP_CHECK_FIELDS = {
  method: z
    .string()
    .regex(/^[A-Za-z-]{1,20}$/, { error: "a method such as GET or POST" })
    .toUpperCase()
    .refine((value) => value !== "CONNECT", { error: "a method other than CONNECT" })
    .optional()
    .describe("Method of an `http` check; default: GET."),
  headers: z
    .string()
    .max(4_096)
    .refine((value) => value === REDACTED || parseCheckHeaders(value) !== undefined, {
      error: `at most ${CHECK_HEADERS_MAX} lines 'name: value', without connection headers`,
    })
    .optional()
    .describe("Headers of an `http` check, one per line; never returned. `******` keeps the stored ones."),
  expect: z
    .string()
    .max(100)
    .refine((value) => parseExpectedStatus(value) !== undefined, {
      error: "comma-separated statuses and ranges, for example 200 or 200-299,401",
    })
    .optional()
    .describe("Expected statuses of an `http` check; default: 200. With the default and with `2xx`, 429 is a warning."),
  contains: z
    .string()
    .min(1)
    .max(1_024)
    .optional()
    .describe("Text that the response body of an `http` check must contain."),
  equals: z.string().max(1_024).optional().describe("Exact response body of an `http` check."),
};
