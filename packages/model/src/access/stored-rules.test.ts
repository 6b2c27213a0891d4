import { PREFIX_RIGHTS, type Rule } from "@dister/types/internal";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { namesOf, prefixesOf } from "./rules.ts";
import { storedRule, writtenRules } from "./stored-rules.ts";

const readBack = (rule: Rule, version: number): Rule => writtenRules({ rules: [storedRule(rule, version > 5)] })[0]!;

test.for([
  ["service:write orders", "service:write=orders", "service:write orders"],
  ["service:write orders*", "service:write orders", "service:write orders*"],
  ["kv:read shop/", "kv:read shop/", "kv:read shop/"],
  ["kv:read shop/*", "kv:read shop/", "kv:read shop/"],
  ["kv:read a=b c", "kv:read=a=b c", "kv:read a=b c"],
  ["kv:read a=b*", "kv:read a=b", "kv:read a=b*"],
  ["kv:read a *", "kv:read a ", "kv:read a *"],
  ["kv:read *", "kv:read", "kv:read"],
  ["run shop", "run shop", "run shop"],
  ["admin", "admin", "admin"],
] as const)("the rule %s is stored as %s, and shown as %s", ([rule, stored, shown]) => {
  expect([storedRule(rule, true), readBack(rule, 6)]).toEqual([stored, shown]);
});

test("the token of a node has exact names as it is stored", () => {
  expect(writtenRules({ rules: ["agent web1"], node: { role: 1, joinedMs: 1 } })).toEqual(["agent web1"]);
});

const right = fc.constantFrom(...PREFIX_RIGHTS);
const name = fc
  .string({ unit: fc.constantFrom(..."ab*=/.:-_ ".split("")) })
  .filter((text) => /^\S/.test(text) && !text.endsWith("*"));

test("a name that state version 5 has stored is a prefix, and is stored unchanged when it is written back", async () => {
  const property = fc.property(right, name, (one, prefix) => {
    const rules = writtenRules({ rules: [`${one} ${prefix}`] });
    expect([prefixesOf(rules, one), namesOf(rules, one)]).toEqual([[prefix], []]);
    for (const version of [5, 6]) expect(storedRule(rules[0]!, version > 5)).toBe(`${one} ${prefix}`);
  });
  await fc.assert(property);
});

test("a name is exact unless it ends in a separator, or the state version is 5", async () => {
  const property = fc.property(right, name, fc.constantFrom(5, 6), (one, text, version) => {
    const rules = [readBack(`${one} ${text}`, version)];
    const isPrefix = version === 5 || "/.:-_".includes(text.at(-1)!);
    expect([prefixesOf(rules, one), namesOf(rules, one)]).toEqual(isPrefix ? [[text], []] : [[], [text]]);
  });
  await fc.assert(property);
});
