import { APPLICATION_RIGHTS, NO_ACCESS_CONTROL, RIGHTS, type Token } from "@dister/types/internal";
import { expect, test } from "vitest";
import { type LeaseOwners, Policy } from "./policy.ts";

test.each(APPLICATION_RIGHTS)("the rule %s allows nothing at a node that was given no definition of it", (name) => {
  const token: Token = {
    id: "1",
    hash: "",
    name: "vm1",
    rules: [`${name} shop`],
    roles: [],
    expiresMs: 0,
  };
  const policy = new Policy(token, { ...NO_ACCESS_CONTROL, tokens: { ...NO_ACCESS_CONTROL.tokens, size: 1 } });
  const unread = {} as LeaseOwners;
  for (const right of RIGHTS) {
    expect([...policy.prefixes(right), ...policy.names(right)]).toEqual([]);
    expect(policy.allows({ right, name: "shop" }, unread)).toBe(false);
  }
  expect(policy.allows({ right: "lease" }, unread)).toBe(false);
});
