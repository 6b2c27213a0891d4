import { describe, expect, test } from "vitest";
import { NewTokenSchema, RoleSchema } from "./schemas.ts";

describe.each([
  ["a token", NewTokenSchema],
  ["a role", RoleSchema],
])("a rule of %s", (_, schema) => {
  const problemOf = (rule: string) => schema.safeParse({ name: "team", rules: [rule] }).error?.issues[0]?.message;

  test.each([
    "kv:read shop/ kv:write shop/",
    "kv:read shop/,kv:write shop/",
    "kv:read shop/; observe",
    "kv:read shop/\tadmin",
    "kv:read kv:write",
    "kv:write shop/ deploy shop",
    "service:read service:write web",
    "service:read web api",
    "service:read web,api",
    "agent vm- checks",
  ])("is refused if it is several rules: %j", (rule) => {
    expect(problemOf(rule)).toContain("one rule");
  });

  test.each([
    "kv:read my documents/",
    "kv:read admin",
    "kv:read site admin*",
    "kv:read a,b",
    "service:read agent",
    "deploy checks",
    "observe",
  ])("can be %j", (rule) => {
    expect(problemOf(rule)).toBeUndefined();
  });
});
