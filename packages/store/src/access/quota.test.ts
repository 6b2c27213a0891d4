import { ANONYMOUS } from "@dister/types/internal";
import { expect, test } from "vitest";
import { quotaOf } from "./quota.ts";

function accessOf(given: readonly { name: string }[], roles: Record<string, object>) {
  const all = given.map((token) => ({ roles: [], ...token }));
  const tokens = { named: (name: string) => all.filter((token) => token.name === name) };
  return { tokens, roles: new Map(Object.entries(roles)) } as unknown as Parameters<typeof quotaOf>[1];
}

test("an owner gets the highest limit of all its tokens and their roles", () => {
  const tokens = [
    { name: "shop", quota: { bytes: 5 }, roles: ["large"] },
    { name: "shop", quota: { bytes: 7 } },
    { name: "blocked", quota: { bytes: 0 } },
    { name: "plain", roles: ["removed"] },
  ];
  const access = accessOf(tokens, { large: { quota: { bytes: 9 } } });
  expect(["shop", "blocked", "plain"].map((owner) => quotaOf(owner, access))).toEqual([{ bytes: 9 }, { bytes: 0 }, {}]);
});

test("the quota of the anonymous role applies only to callers without a token", () => {
  const access = accessOf([{ name: "shop" }], { [ANONYMOUS]: { quota: { bytes: 1 } } });
  expect([quotaOf(ANONYMOUS, access), quotaOf("shop", access)]).toEqual([{ bytes: 1 }, {}]);
});
