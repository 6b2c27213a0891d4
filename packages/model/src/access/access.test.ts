import { nodeTokenName } from "@dister/types/internal";
import { expect, test } from "vitest";
import { accessOf } from "../../test/samples.ts";
import { isExpired, rulesOf, tokenOfNode } from "./access.ts";

test("a token expires at its time, and never without one", () => {
  expect([0, 100, 101].map((expiresMs) => isExpired({ expiresMs }, 100))).toEqual([false, true, false]);
});

test("a token has the rules of its roles, and a missing role adds none", () => {
  const access = accessOf([], { reader: { rules: ["kv:read"] }, other: { rules: ["admin"] } });
  expect(rulesOf({ rules: ["observe"], roles: ["reader", "removed"] }, access)).toEqual(["observe", "kv:read"]);
});

test("only a token from a join belongs to a node, even if others have the same name", () => {
  const name = nodeTokenName("box");
  const access = accessOf([{ name }, { name, node: { joinedMs: 0 } }, { name, node: { joinedMs: 5 } }]);
  expect(tokenOfNode("Box", access)?.node).toEqual({ joinedMs: 5 });
  expect(tokenOfNode("other", access)).toBeUndefined();
});
