import type { Access } from "@dister/types/internal";
import { expect, test } from "vitest";
import { isExpired, rulesOf } from "./access.ts";

test("a token expires at its time, and never without one", () => {
  expect([0, 100, 101].map((expiresMs) => isExpired({ expiresMs }, 100))).toEqual([false, true, false]);
});

test("a token has the rules of its roles, and a missing role adds none", () => {
  const roles = { reader: { rules: ["kv:read"] }, other: { rules: ["admin"] } };
  const access = { roles: new Map(Object.entries(roles)) } as unknown as Access;
  expect(rulesOf({ rules: ["observe"], roles: ["reader", "removed"] }, access)).toEqual(["observe", "kv:read"]);
});
