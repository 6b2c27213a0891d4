// The OpenAPI document is a committed file, and has what generators of clients need.

import { readFileSync } from "node:fs";
import { type OperationName, ROUTES } from "@dister/types/internal";
import { operationNamed } from "@dister/types/internal/api";
import { Ajv2020 } from "ajv/dist/2020.js";
import { afterAll, expect, test } from "vitest";
import type { ApiDocument } from "./api-document.ts";
import { MemoryCluster } from "./memory-cluster.ts";

/** Any object in the document, with the fields that these tests read. */
interface Part {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly format?: string;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly const?: number;
  readonly enum?: readonly number[];
  readonly schema?: Part;
  readonly oneOf?: readonly Part[];
  readonly discriminator?: { readonly propertyName: string };
  readonly description?: string;
  readonly summary?: string;
}

const cluster = new MemoryCluster();
afterAll(() => cluster.close());
const [node] = await cluster.bootstrap(1);
const document = (await (await fetch(`${node!.url}/openapi.json`)).json()) as ApiDocument & { info: object };

function* walk(value: unknown, path: string): Generator<{ path: string; part: Part }> {
  if (typeof value !== "object" || value === null) return;
  yield { path, part: value };
  for (const [key, child] of Object.entries(value)) yield* walk(child, `${path} ${key}`);
}

const parts = [...walk(document, "")];
const hasType = (part: Part, type: string) => [part.type].flat().includes(type);
const ofType = (type: string) => parts.filter(({ part }) => hasType(part, type));
const at = (pattern: RegExp) => parts.filter(({ path }) => pattern.test(path));

function expectAll(found: typeof parts, isValid: (part: Part) => boolean): void {
  expect(found).not.toEqual([]);
  expect(found.filter(({ part }) => !isValid(part)).map(({ path }) => path)).toEqual([]);
}

test("docs/reference/openapi.json is what a node serves; pnpm docs:update rewrites it", async () => {
  // The nodes of these tests have the version 0.0.0.
  const { version } = JSON.parse(readFileSync(new URL("../package.json", import.meta.url), "utf8"));
  const text = JSON.stringify({ ...document, info: { ...document.info, version } }, null, 2);
  await expect(`${text}\n`).toMatchFileSnapshot("../../../docs/reference/openapi.json");
});

test("every integer is an int64, unless its limits show that it fits an int32", () => {
  expectAll(ofType("integer"), (part) => {
    const limits = part.enum ?? [part.const ?? part.minimum, part.const ?? part.maximum];
    const fits = limits.every((limit) => limit !== undefined && Math.abs(limit) < 2 ** 31);
    return part.format === (fits ? "int32" : "int64");
  });
});

test("every other number is a double", () => {
  expectAll(ofType("number"), ({ format }) => format === "double");
});

test("no log id, index, lease, or fencing token is a double or an int32", () => {
  const found = at(/ properties (logId|[a-z]+LogId|index|[a-z]+Index|lease|token)( anyOf \d+)?$/);
  const numbers = found.filter(({ part }) => hasType(part, "number") || hasType(part, "integer"));
  expectAll(numbers, ({ format }) => format === "int64");
});

test("every body and every reply is a named schema", () => {
  expectAll(at(/ content \S+$/), ({ schema }) => schema?.$ref !== undefined);
});

test("every branch of a union is a named schema or a scalar", () => {
  const scalars = ["string", "integer", "number", "boolean", "null"];
  expectAll(at(/ (anyOf|oneOf) \d+$/), (part) => "$ref" in part || scalars.some((type) => hasType(part, type)));
});

test("an object has a name if it is an item of a reply or a body", () => {
  expectAll(at(/(Reply properties items items|(Body|Reply) items)$/), (part) => !hasType(part, "object"));
});

test("exactly the operations that take a body have a schema for it", () => {
  for (const name of Object.keys(ROUTES) as OperationName[]) {
    const [method, path] = ROUTES[name].route.split(" ");
    const { requestBody } = document.paths[path!]![method!.toLowerCase()]!;
    const hasSchema = [...walk(requestBody, "")].some(({ part }) => part.schema !== undefined);
    expect(hasSchema, name).toBe(operationNamed(name).body !== undefined);
  }
});

/** Yields each part of a value and of the components to which it refers. */
function* reach(value: unknown, path: string, seen = new Set<string>()): Generator<{ path: string; part: Part }> {
  for (const found of walk(value, path)) {
    yield found;
    const target = found.part.$ref?.slice(1).replaceAll("/", " ");
    if (target === undefined || seen.has(target)) continue;
    yield* reach(parts.find((one) => one.path === target)!.part, target, seen.add(target));
  }
}

const replies = at(/^ paths \S+ \S+ responses$/).map(({ part }) => part);
const inReplies = [...reach(replies, "replies")];
const ajv = new Ajv2020({ strict: false, validateSchema: false, validateFormats: false }).addSchema(document, "api");
const accepts = (path: string, value: unknown) => ajv.validate(`api#${path.replaceAll(" ", "/")}`, value);

test("no list of values in a reply is closed, except the field that selects a branch of a union", () => {
  const selectors = inReplies.flatMap(({ part: { oneOf = [], discriminator } }) =>
    oneOf.map(({ $ref }) => `${$ref?.slice(1).replaceAll("/", " ")} properties ${discriminator?.propertyName}`),
  );
  const closed = inReplies.filter(({ part }) => ("enum" in part || "const" in part) && !hasType(part, "boolean"));
  expect(closed.map(({ path }) => path.replace(/ not$/, "")).filter((path) => !selectors.includes(path))).toEqual([]);
  expect(accepts(" components schemas ErrorCode", "DISTER_ERR_OF_A_LATER_RELEASE")).toBe(true);
});

test("every union in a reply accepts an unknown branch, but no known one that lacks its fields", () => {
  const unions = inReplies.filter(({ part }) => part.oneOf !== undefined);
  expect(unions.map(({ path }) => path)).toContain(" components schemas Event");
  for (const { path, part } of unions)
    expect(accepts(path, { [part.discriminator?.propertyName ?? ""]: "later", more: 1 }), path).toBe(true);
  expect(accepts(" components schemas Event", { type: "progress", logId: 1 })).toBe(true);
  expect(accepts(" components schemas Event", { type: "put" })).toBe(false);
});

test("a list that only requests have stays closed", () => {
  expect(accepts(" components schemas KeyComparison properties is", "=")).toBe(true);
  expect(accepts(" components schemas KeyComparison properties is", "~")).toBe(false);
});

test("exactly the internal operations of the route table are marked, and every mark is also in the text", () => {
  const marked = parts.filter(({ part }) => "x-internal" in part);
  expect(marked.flatMap(({ part }) => ("x-operation" in part ? [part["x-operation"]] : []))).toEqual(
    Object.entries(ROUTES).flatMap(([name, { isInternal }]) => (isInternal ? [name] : [])),
  );
  expectAll(marked, ({ summary, description }) => (summary ?? description ?? "").startsWith("Internal."));
});
