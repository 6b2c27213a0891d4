import type { Rule } from "@dister/types/internal";
import { expect, test } from "vitest";
import { missingRight } from "./rights.ts";

test.each<Rule>(["run shop", "deploy shop"])("the rule %s shows exactly the services of its application", (rule) => {
  const names = [undefined, "", "shop", "shop:mailer", "shop-db"];
  const readable = names.filter((name) => missingRight([rule], "service:read", name) === undefined);
  expect(readable).toEqual([undefined, "shop", "shop:mailer"]);
  expect(missingRight([rule], "kv:read", "@deploy/shop/reports/")).toBeUndefined();
  expect(missingRight([rule], "service:write", "shop")).toBeDefined();
});
