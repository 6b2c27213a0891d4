// These tests count the work that a refusal takes. `hostile-refusals.deep.test.ts` measures it on real nodes.

import { describe, expect, it, onTestFinished, vi } from "vitest";
import * as z from "zod";
import { LIMITS } from "../base/limits.ts";
import { isBase64Value, isKey, isValue } from "../keys/schemas.ts";
import { ServicesSchema } from "../services/schemas.ts";
import { parseServices } from "../services/service-problem.ts";
import { parseUntilIssue } from "./first-issue.ts";

const COUNT = 1_000;

/** Returns a list of equal items, and the positions that have been read. */
function watchedList(item: unknown): { list: unknown[]; read: Set<string> } {
  const read = new Set<string>();
  const list = new Proxy(Array.from<unknown>({ length: COUNT }).fill(item), {
    get(target, name) {
      if (typeof name === "string" && /^\d+$/.test(name)) read.add(name);
      return Reflect.get(target, name);
    },
  });
  return { list, read };
}

const Item = z.strictObject({
  name: z.string().max(3).regex(/^a/).optional(),
  port: z.int().min(1).optional(),
  even: z
    .int()
    .refine((value) => value % 2 === 0)
    .optional(),
  meta: z.record(z.string().min(2), z.string()).optional(),
});

const MISTAKES = Object.entries({
  "an unknown field": { nam: "a" },
  "a wrong type": { name: 1 },
  "a text that is too long": { name: "aaaa" },
  "a text that does not match": { name: "b" },
  "a number out of range": { port: 0 },
  "a failed refinement": { even: 1 },
  "an invalid name in a record": { meta: { a: "" } },
});

const PLACES = Object.entries<(list: z.ZodType) => [z.ZodType, (list: unknown) => unknown]>({
  "a list": (list) => [list, (given) => given],
  "a compiled list": (list) => [z.compile(list), (given) => given],
  "an optional field": (list) => [z.object({ list: list.optional() }), (given) => ({ list: given })],
  "a list after a conversion": (list) => [z.preprocess((given) => given, list), (given) => given],
  "a list of lists": (list) => [z.array(list), (given) => [given, given]],
  "a discriminated union": (list) => [
    z.discriminatedUnion("type", [z.object({ type: z.literal("a"), list })]),
    (given) => ({ type: "a", list: given }),
  ],
  "a list before a transform": (list) => [list.transform(() => expect.unreachable()), (given) => given],
  "a record": (list) => [z.record(z.string(), list), (given) => ({ list: given })],
});

describe.each(PLACES)("in %s", (_place, place) => {
  it.each(MISTAKES)("validation stops at the first item with %s", (_mistake, item) => {
    const [schema, inputOf] = place(z.array(Item.clone()));
    const { list, read } = watchedList(item);
    const describeIssue = vi.fn<z.core.$ZodErrorMap>();
    expect(parseUntilIssue(schema, inputOf(list), describeIssue).issue).toBeDefined();
    expect([...read]).toEqual(["0"]);
    expect(describeIssue).toHaveBeenCalledOnce();
  });
});

it.each(MISTAKES)("the issue for %s is the first one that Zod reports by itself", (_mistake, item) => {
  const schema = z.array(Item.clone());
  const input = [{}, item, { port: "" }];
  const [first] = schema.safeParse(input).error!.issues;
  expect(parseUntilIssue(schema, input, () => undefined)).toEqual({ issue: first });
});

it("a plain union has the issue that Zod reports by itself", () => {
  const schema = z.union([z.string().max(3), z.string().regex(/^b/)]);
  const [first] = schema.safeParse("aaaa").error!.issues;
  expect(parseUntilIssue(schema, "aaaa", () => undefined)).toEqual({ issue: first });
});

it("no refinement sees a text that is too long", () => {
  const refinement = vi.fn<() => boolean>();
  const schema = z.object({ name: z.string().max(3).refine(refinement) });
  expect(parseUntilIssue(schema, { name: "aaaa" }, () => undefined).issue?.code).toBe("too_big");
  expect(refinement).not.toHaveBeenCalled();
});

it("a key or a value that is too long is neither searched nor encoded", () => {
  const spies = [
    vi.spyOn(TextEncoder.prototype, "encode"),
    vi.spyOn(String.prototype, "isWellFormed"),
    vi.spyOn(RegExp.prototype, "exec"),
  ];
  onTestFinished(() => void vi.restoreAllMocks());
  const text = "x".repeat(2 * LIMITS.valueBytesMax);
  const results = [isKey(text), isValue(text), isBase64Value(text)];
  const counts = spies.map((spy) => spy.mock.calls.length);
  expect({ results, counts }).toEqual({ results: [false, false, false], counts: [0, 0, 0] });
});

it("of 10,000 instances with an unknown field, only the first is validated (C1)", () => {
  let validated = 0;
  const instance = {
    host: "127.0.0.1",
    port: 8080,
    checks: [],
    ["q".repeat(80)]: 1,
    tags: new Proxy(["a"], {
      get(target, name) {
        if (name === "0") validated++;
        return Reflect.get(target, name);
      },
    }),
  };
  const instances = Array.from({ length: LIMITS.instancesPerWriteMax }, () => instance);
  expect(() => parseServices(ServicesSchema, [{ name: "web", instances }])).toThrow(/^invalid 0\.instances\.0\.q{80} /);
  expect(validated).toBe(1);
});
