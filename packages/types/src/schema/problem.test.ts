import { describe, expect, it } from "vitest";
import * as z from "zod";
import { isDisterError } from "../base/errors.ts";
import { ConfigSchema } from "../config/config.ts";
import { InstancesSchema, ServicesSchema } from "../services/schemas.ts";
import { parseServices } from "../services/service-problem.ts";
import { firstProblem, type Problem, parseOrThrow } from "./problem.ts";

function problemOf(schema: z.ZodType, input: unknown): Problem {
  const read = schema.safeParse(input);
  if (read.success) throw new Error("expected an error");
  return firstProblem(read.error, input, "body");
}

function messageOf(schema: z.ZodType, services: unknown): string {
  try {
    parseServices(schema, services);
  } catch (error) {
    return (error as Error).message;
  }
  throw new Error("expected an error");
}

/** Nests a value in lists to the given depth, without recursion. */
function nested(depth: number): unknown {
  let value: unknown = 1;
  for (let level = 0; level < depth; level++) value = [value];
  return value;
}

describe("the first problem of an input", () => {
  it.each<[string, z.ZodType, unknown, Problem]>([
    ["the whole", z.string(), 5, { field: "body", got: "5", allowed: "string" }],
    [
      "a field",
      z.object({ a: z.object({ b: z.number() }) }),
      { a: { b: "x" } },
      { field: "a.b", got: '"x"', allowed: "number" },
    ],
    [
      "a field of a list",
      z.array(z.object({ b: z.number() })),
      [{ b: 1 }, {}],
      { field: "1.b", got: "nothing", allowed: "number" },
    ],
    ["null", z.string(), null, { field: "body", got: "null", allowed: "string" }],
    ["a list", z.string(), [1, 2], { field: "body", got: "a list of 2", allowed: "string" }],
    ["an object", z.string(), { a: 1 }, { field: "body", got: "an object", allowed: "string" }],
    [
      "an unknown field",
      z.strictObject({ a: z.string().optional() }),
      { b: "x" },
      { field: "b", got: '"x"', allowed: "a known field" },
    ],
    [
      "a number that JSON does not have",
      z.number(),
      Number.POSITIVE_INFINITY,
      { field: "body", got: "Infinity", allowed: "number" },
    ],
    [
      "text that is too long",
      z.string().max(3),
      "a".repeat(500),
      { field: "body", got: `"${"a".repeat(76)}...`, allowed: "string to have <=3 characters" },
    ],
    [
      "an invalid name",
      z.record(z.string().regex(/^a/, { error: "a name with an a" }), z.string()),
      { b: "x" },
      { field: "b", got: '"b"', allowed: "a name with an a" },
    ],
    [
      "a list instead of an object",
      z.record(z.string(), z.string()),
      [],
      { field: "body", got: "a list of 0", allowed: "object" },
    ],
    ["control characters", z.number(), "a\u0000\n", { field: "body", got: '"a\\u0000\\n"', allowed: "number" }],
  ])("firstProblem reports %s with the received and the expected value", (_name, schema, input, problem) => {
    expect(problemOf(schema, input)).toEqual(problem);
  });

  it("parseOrThrow throws an error with the field, the received value, and the expected one", () => {
    try {
      parseOrThrow(z.strictObject({ port: z.number() }), { port: "x" }, "query");
      expect.unreachable();
    } catch (error) {
      expect(isDisterError(error, "DISTER_ERR_INVALID")).toBe(true);
      expect((error as Error).message).toBe('invalid port: got "x", expected number');
    }
  });

  it("firstProblem reports a value with 100,000 levels without a stack overflow (X3)", () => {
    const deep = nested(100_000);
    expect(problemOf(z.string(), deep)).toEqual({ field: "body", got: "a list of 1", allowed: "string" });
    expect(problemOf(ServicesSchema, [deep])).toMatchObject({ field: "0", got: "a list of 1" });
    expect(problemOf(ServicesSchema, [{ name: deep, instances: [] }])).toMatchObject({ field: "0.name" });
  });

  it("an error is short for inputs of megabytes: text, a list, or a field name (X3)", () => {
    const huge = "x".repeat(4_000_000);
    const problems = [
      problemOf(z.number(), huge),
      problemOf(
        z.string(),
        Array.from({ length: 1_000_000 }, () => 1),
      ),
      problemOf(z.strictObject({}), { [huge]: 1 }),
    ];
    for (const problem of problems) expect(JSON.stringify(problem).length).toBeLessThan(500);
  });

  it.each<[string, z.ZodType, unknown]>([
    ["in its field", ConfigSchema, { Secret: ["hunter2", 1] }],
    [
      "in the field of a service",
      ServicesSchema,
      [{ name: "a", instances: [{ host: "h", port: 1, checks: [{ type: "tcp", pass: { a: "hunter2" } }] }] }],
    ],
    [
      "under a misspelled name",
      ServicesSchema,
      [{ name: "a", instances: [{ host: "h", port: 1, password: "hunter2" }] }],
    ],
    ["one level too high", ServicesSchema, [{ name: "a", instances: { pass: "hunter2" } }]],
    [
      "in an address",
      ServicesSchema,
      [{ name: "a", instances: [{ checks: [{ type: "http", url: "ftp://me:hunter2@host/" }] }] }],
    ],
    [
      "in the body of a check",
      ServicesSchema,
      [{ name: "a", instances: [{ checks: [{ type: "http", body: "hunter2\0" }] }] }],
    ],
    [
      "in a URL after a password with special characters",
      ServicesSchema,
      [{ name: "a", instances: [{ checks: [{ type: "http", url: "ftp://me:hunter2@x?#@host/" }] }] }],
    ],
    [
      "in a URL after a password with a slash",
      ServicesSchema,
      [{ name: "a", instances: [{ checks: [{ type: "http", url: "http://me:hunter2/2@host/" }] }] }],
    ],
    [
      "in a URL without a scheme",
      ServicesSchema,
      [{ name: "a", instances: [{ checks: [{ type: "http", url: "me:hunter2@host/" }] }] }],
    ],
    [
      "in a URL after a password longer than the printed part",
      ServicesSchema,
      [{ name: "a", instances: [{ checks: [{ type: "http", url: `ftp://me:hunter2${"x".repeat(500)}@host/` }] }] }],
    ],
    [
      "before a host",
      ServicesSchema,
      [{ name: "a", instances: [{ host: "root:hunter2@db", port: 1, checks: [{ type: "mysql", user: "u" }] }] }],
    ],
    [
      "under a name from other programs",
      ServicesSchema,
      [{ name: "a", instances: [{ host: "db", port: 1, pwd: "hunter2", checks: [{ type: "mysql", user: "u" }] }] }],
    ],
    [
      "in a URL in the wrong field",
      ServicesSchema,
      [{ name: "a", instances: [{ host: "http://me:hunter2@host/", port: 1 }] }],
    ],
  ])("errors never include a secret %s (X11)", (_name, schema, input) => {
    expect(JSON.stringify(problemOf(schema, input))).not.toContain("hunter2");
    expect(messageOf(schema, input)).not.toContain("hunter2");
  });
});

describe("a validation error of a service", () => {
  it.each<[string, object, string]>([
    ["its id", { id: "i", host: "h" }, '"i"'],
    ["its host and port", { host: "h", port: 81 }, '"h:81"'],
    ["its host alone", { host: "h" }, '"h"'],
    ["an address of IPv6", { host: "::1", port: 81 }, '"[::1]:81"'],
  ])("a validation error identifies the instance by %s", (_what, node, name) => {
    expect(
      messageOf(ServicesSchema, [{ name: "a", instances: [{ ...node, checks: [{ type: "http", rise: 0 }] }] }]),
    ).toBe(
      `invalid 0.instances.0.checks.0.rise (service "a", instance ${name}): got 0, expected a count from 1 to 100`,
    );
  });

  it.each([ServicesSchema, InstancesSchema])(
    "a validation error concerns the instance itself if it is not an object",
    (schema) => {
      for (const node of [5, "x", null, []]) {
        expect(messageOf(schema, [{ name: "a", instances: [node] }])).toMatch(
          /^invalid 0\.instances\.0 \(service "a"\): got .*, expected object$/,
        );
      }
    },
  );
});
