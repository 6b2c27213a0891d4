import { OPERATIONS, RequestIdSchema, SocketMessageSchema } from "@dister/types/internal/api";
import { expect, test } from "vitest";
import { z } from "zod";
import { compiled } from "./compiled.ts";

const VALUES = [
  undefined,
  null,
  "",
  "0",
  "1",
  "20000",
  "local",
  "a:1",
  "/api/v1/keys",
  "GET",
  "AUTH",
  "\0",
  1,
  -1,
  [],
  {},
];
const STARTS = [{}, { name: "a", id: "b" }, { key: "a" }, { name: "a" }, { id: "1" }, { id: 1, op: "kv.value" }];

/** Objects with each value in each field of a schema, and in unknown ones. */
function* inputsOf(schema: z.ZodType): Generator {
  const described = JSON.stringify(z.toJSONSchema(schema, { io: "input", unrepresentable: "any" }));
  const fields = new Set(Array.from(described.matchAll(/"(\w+)":\{/g), ([, name]) => name!));
  yield* VALUES;
  for (const start of STARTS) {
    for (const field of [...fields, "unknown", "__proto__"]) {
      for (const value of VALUES) yield { ...start, [field]: value };
    }
  }
}

test("a compiled schema accepts the same queries and messages, with the same results", () => {
  const queries = Object.values(OPERATIONS).map(({ query }): z.ZodType => query);
  let acceptedCount = 0;
  for (const schema of new Set([...queries, SocketMessageSchema, RequestIdSchema])) {
    for (const input of inputsOf(schema)) {
      const { data } = compiled(schema).safeParse(input);
      // A rejection is that of the plain schema.
      if (data === undefined) continue;
      expect(data).toStrictEqual(schema.parse(input));
      acceptedCount++;
    }
  }
  expect(acceptedCount).toBeGreaterThan(500);
});

test("the schemas of frequent calls can be compiled, once", () => {
  for (const schema of [SocketMessageSchema, OPERATIONS["kv.value"].query, OPERATIONS["kv.setMany"].query]) {
    expect(compiled(schema)).not.toBe(schema);
    expect(compiled(schema)).toBe(compiled(schema));
  }
});
