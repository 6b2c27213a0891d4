// What holds for all routes of /api/v1: names in paths, pages, and errors that lead to the right call.

import { get } from "node:http";
import { json } from "node:stream/consumers";
import { type CallParameters, type OperationName, ROUTES, requestTarget } from "@dister/types/internal";
import { operationNamed } from "@dister/types/internal/api";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import * as z from "zod";
import { type JsonSchema, jsonSchemaOf } from "../src/features/admin/json-schema.ts";
import { Router } from "../src/transport/router.ts";
import { request } from "./memory-cluster.ts";
import { bearer, securedCluster, type TestToken } from "./secured-cluster.ts";

const OPERATIONS = Object.keys(ROUTES) as OperationName[];
const ODD_NAMES = [
  ".",
  "..",
  "-",
  "self",
  "a/b",
  "/a",
  "a/",
  "a//b",
  "a/../b",
  "a/mode",
  "%",
  "%2F",
  "%252F",
  "%2e%2e",
  "a b",
  "a+b",
  "a?b",
  "a#b",
  "a;b",
  "a\\b",
  "a&b=c",
  "ключ",
  "鍵/🔑",
  "__proto__",
  "x".repeat(120),
];
const INSTANCE = { host: "127.0.0.1", port: 1, checks: [] };

let secured: Awaited<ReturnType<typeof securedCluster>>;
beforeAll(async () => {
  secured = await securedCluster();
});
afterAll(() => secured.cluster.close());

function call<T>(
  operation: OperationName,
  parameters: CallParameters,
  body?: unknown,
  token: TestToken = secured.root,
) {
  const { method, path } = requestTarget(operation, parameters);
  return request<T>(secured.client, method, path, body, bearer(token));
}

it("each operation has a route of its own, GET only reads, and DELETE has no body", () => {
  expect(new Set(OPERATIONS.map((name) => ROUTES[name].route)).size).toBe(OPERATIONS.length);
  for (const name of OPERATIONS) {
    const { route, effect } = ROUTES[name];
    if (route.startsWith("GET")) expect(effect, route).toBe("read");
    if (/^(GET|DELETE)/.test(route)) expect(operationNamed(name).body, route).toBeUndefined();
  }
});

it("only the routes below /batch take a list or a map of resources", () => {
  const isMany = ({ type, properties }: JsonSchema) =>
    type === "array" || (type === "object" && properties === undefined);
  for (const name of OPERATIONS) {
    const { route } = ROUTES[name];
    const { body } = operationNamed(name);
    if (body?.limits.valuesMax === undefined) continue;
    const schema = jsonSchemaOf(body.schema);
    const fields = Object.values(schema.properties ?? {});
    const isBatch = isMany(schema) || (fields.length === 1 && isMany(fields[0]!));
    expect(isBatch, route).toBe(route.startsWith("POST /api/v1/batch/"));
  }
});

describe("names in paths", () => {
  const router = new Router();

  it.each(OPERATIONS.filter((name) => ROUTES[name].route.includes("{")))("each name reaches %s", (operation) => {
    const { route } = ROUTES[operation];
    const [method, template] = route.split(" ") as [string, string];
    for (const name of ODD_NAMES) {
      const query = Object.fromEntries(Array.from(template.matchAll(/\{(\w+)\}/g), ([, field]) => [field!, name]));
      // A proxy may decode the path before it resolves the dots.
      const [path, search = ""] = requestTarget(operation, query).path.split("?");
      const { pathname } = new URL(decodeURIComponent(path!), "http://node.invalid");
      expect(router.find(method, `${pathname}?${search}`), name).toEqual({ operation, route, query });
      expect(router.find(method, template.replace(/\{\w+\}/g, encodeURIComponent(name))), name).toEqual({
        operation,
        route,
        query,
      });
    }
    for (const [parameter] of template.matchAll(/\{\w+\}/g))
      expect(router.find(method, template.replace(parameter, ""))).toBeUndefined();
  });

  it("keys, locks, services, and instances are stored under the name that was given", async () => {
    for (const name of ODD_NAMES) {
      await call("kv.set", { key: name }, "7");
      expect((await call("kv.get", { key: name })).body).toMatchObject({ key: name, version: 1 });
      expect((await call("lock.acquire", { name }, { ttlMs: 600_000 })).body).toMatchObject({ name });
    }
    const ids = ODD_NAMES.filter((id) => !id.includes(" "));
    for (const name of ["..", "%2F", "магазин"]) {
      await Promise.all(ids.map((id) => call("instance.set", { name, id }, INSTANCE)));
      expect((await call("instance.delete", { name, id: ".." })).body).toMatchObject({ changed: 1 });
      const { body } = await call<{ instances: { id: string }[] }>("service.get", { name });
      expect(body.instances.map(({ id }) => id).sort()).toEqual(ids.filter((id) => id !== "..").sort());
    }
  });

  it("rights are checked for the name that is used", async () => {
    const token = await secured.tokenWith(["kv:read team/", "service:write team"]);
    await call("kv.setMany", {}, { secret: "hidden", "team/../secret": "own" });
    const read = (rest: string) =>
      new Promise((resolve) =>
        get(secured.nodes[0]!.url, { path: `/api/v1/keys/${rest}`, headers: bearer(token) }, (reply) =>
          resolve(json(reply)),
        ),
      );
    for (const path of ["team/../secret", "team%2F..%2Fsecret", "team/%2e%2e/secret", "-?key=team/../secret"])
      expect(await read(path), path).toMatchObject({ value: "own" });
    for (const path of ["secret", "-?key=secret", "team%252F..%252Fsecret"])
      expect(await read(path), path).toMatchObject({ status: 403 });
    for (const path of ["team/a?key=secret", "-?key=team/a&key=secret"])
      expect(await read(path), path).toMatchObject({ status: 400 });
    expect((await call("service.delete", { name: ["team", "other"] }, undefined, token)).status).toBe(403);
    expect((await call("service.set", { name: "team" }, { name: "other", lastResort: false }, token)).status).toBe(400);
  });

  it("an empty list of names is refused, and does not mean the name that is a dash", async () => {
    expect((await call("service.delete", { name: [] })).status).toBe(400);
  });
});

it("no call removes an instance unless it says replace", async () => {
  const ids = async () =>
    (await call<{ instances: { id: string }[] }>("service.get", { name: "mailer" })).body.instances.map(({ id }) => id);
  await call("instance.set", { name: "mailer", id: "a" }, INSTANCE);
  await call("service.set", { name: "mailer" }, { instances: [{ ...INSTANCE, id: "b" }] });
  await call("service.setMany", {}, [{ name: "mailer", instances: [{ ...INSTANCE, id: "c" }] }]);
  await call("service.set", { name: "mailer", replace: false }, { lastResort: false });
  expect(await ids()).toEqual(["a", "b", "c"]);
  await call("service.set", { name: "mailer", replace: true }, { instances: [{ ...INSTANCE, id: "b" }] });
  expect(await ids()).toEqual(["b"]);
});

describe("lists", () => {
  type Page = { items: Record<string, unknown>[]; next: string | null };
  const isPaged = (name: OperationName): boolean => {
    const { reply } = operationNamed(name);
    return reply instanceof z.ZodObject && "items" in reply.shape && "next" in reply.shape;
  };
  const namesIn = ({ items }: Page) => items.map(({ id, key, name, owner }) => id ?? key ?? name ?? owner);

  beforeAll(async () => {
    for (const name of ["one", "two", "three"]) {
      const token = await secured.tokenWith(["kv:write"], { name });
      await call("kv.set", { key: name }, "7", token);
      await call("lock.acquire", { name }, { ttlMs: 600_000 });
      await call("instance.set", { name, id: "a" }, { ...INSTANCE, meta: { zone: name } });
      await call("role.set", { name }, { rules: [] });
    }
  });

  // Each read of the audit trail adds to it. This cluster has one client node, so fleet.test.ts walks the pages of those.
  it.each(OPERATIONS.filter((name) => isPaged(name) && name !== "audit.list" && name !== "cluster.clients"))(
    "the pages of %s add up to the list",
    async (operation) => {
      const whole = (await call<Page>(operation, {})).body;
      expect(whole.items.length).toBeGreaterThan(2);
      const found: unknown[] = [];
      for (let after: string | null | undefined; after !== null;) {
        const page: Page = (await call<Page>(operation, { limit: 2, after })).body;
        expect(page.items.length).toBeOneOf([1, 2]);
        found.push(...namesIn(page));
        after = page.next;
      }
      expect(found).toEqual(namesIn(whole));
    },
  );

  it.each(["lease.list", "owner.list", "audit.list"] as const)(
    "%s refuses a cursor that is not a number",
    async (operation) => {
      expect((await call(operation, { after: "null" })).body).toMatchObject({ code: "DISTER_ERR_INVALID" });
    },
  );
});

it.each([
  ["GET /api/v1/service/shop/check", undefined, "routes: GET /api/v1/services/{name}/checks"],
  ["POST /api/v1/services/shop/instances/a/heartbeat", undefined, "/instances/{id}/report"],
  ["GET /lease", undefined, "GET /api/v1/leases"],
  ["GET /api/v1/everything", undefined, "keys, values"],
  ["PUT /api/v1/keys/a?version=3", "7", "such as ifModifyIndex"],
  ["PUT /api/v1/keys/a?ifVersion=3", "7", "such as ifModifyIndex"],
  ["DELETE /api/v1/keys/a?ifVersion=3", undefined, "such as ifModifyIndex"],
  ["POST /api/v1/batch/set-keys?ifVersion=3", { a: "7" }, "such as ifModifyIndex"],
  ["POST /api/v1/batch/delete-keys?ifVersion=3", ["a"], "such as ifModifyIndex"],
  ["POST /api/v1/transactions", { compare: [{ key: "a", version: 3 }] }, "modifyIndex in place of version"],
  ["GET /api/v1/keys/a?raw", undefined, "/api/v1/values/{key}"],
  ["PUT /api/v1/services/shop/instances/a", { ...INSTANCE, interval: 5 }, "intervalMs belongs to a check"],
  ["PUT /api/v1/services/shop/instances/a", { ...INSTANCE, priority: 5 }, "weight"],
  ["DELETE /api/v1/owners/one", { dryRun: true }, "into the query"],
])("the error of %s leads to the right call", async (route, body, advice) => {
  const [method, path] = route.split(" ") as [string, string];
  const reply = await secured.asRoot(method, path, body);
  expect(reply.headers.get("content-type")).toBe("application/problem+json");
  expect(reply.body).toMatchObject({ status: reply.status, detail: expect.stringContaining(advice) });
});

it.each(["if-match", "if-none-match"])(
  "a write with %s is refused, and not applied without its condition",
  async (header) => {
    const reply = await request(secured.client, "PUT", "/api/v1/keys/guarded", "7", {
      ...bearer(secured.root),
      [header]: "*",
    });
    expect(reply.body).toMatchObject({ status: 400, detail: expect.stringContaining("ifModifyIndex") });
    expect((await call("kv.get", { key: "guarded" })).status).toBe(404);
  },
);
