import { expect, test } from "vitest";
import { grantedNames, grantedPrefixes } from "./application-rules.ts";

test("rules grant a right for their shortest prefixes only", () => {
  const rules = ["kv:read a/b", "kv:read a/", "kv:read c d*", "admin"] as const;
  expect(grantedPrefixes(rules, "kv:read")).toEqual(["a/", "c d"]);
});

test("the rule run can read the keys of its application, and write no prefix", () => {
  expect(grantedPrefixes(["run shop"], "kv:read")).toEqual(["@deploy/shop/"]);
  expect(grantedPrefixes(["run shop"], "kv:write")).toEqual([]);
});

test("the rule deploy can write neither the reports of instances nor the public key", () => {
  expect(grantedPrefixes(["deploy shop"], "kv:write")).toEqual([
    "@deploy/shop/now/",
    "@deploy/shop/rollouts/",
    "@deploy/shop/versions/",
  ]);
  expect(grantedNames(["deploy shop"], "kv:read")).toEqual(["shop/@public-key"]);
  expect(grantedNames(["deploy shop"], "kv:write")).toEqual([]);
});

test("the name of an application is granted as a whole, so that shop cannot read shopping", () => {
  const rules = ["run shop", "deploy shop", "run bank", "service:read b*"] as const;
  expect(grantedPrefixes(rules, "service:read")).toEqual(["b", "shop:"]);
  expect(grantedNames(rules, "service:read")).toEqual(["shop"]);
});
