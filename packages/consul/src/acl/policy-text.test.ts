import { translatedRules } from "@dister/model/access";
import { expect, test } from "vitest";
import { parsePolicy } from "./policy-text.ts";

const rule = (target: string, level: string): string => `${target} { policy = "${level}" }\n`;
const NODES = rule('node_prefix ""', "read");

test.each([
  ["", []],
  [rule('key "a"', "write"), ["kv:read a", "kv:write a"]],
  [rule('key_prefix "a"', "list"), ["kv:read a*"]],
  [rule('key_prefix ""', "read") + rule('key_prefix "a/"', "write"), ["kv:read", "kv:read a/", "kv:write a/"]],
  [rule('key "a"', "read") + rule('key "a"', "write"), ["kv:read a", "kv:write a"]],
  [rule('key ""', "write"), []],
  [rule('service "web"', "write"), ["service:write web", "checks"]],
  [rule('service "web"', "read") + NODES, ["service:read web", "service:read consul."]],
  [rule('node_prefix ""', "write"), ["service:read consul.", "service:write consul.checks", "checks"]],
  [`operator = "write"\r\n${rule('agent_prefix ""', "write")}${rule('session_prefix ""', "write")}`, []],
  ['acl = "write"', ["admin"]],
  [
    ' {"key_prefix": {"a/": {"policy": "read"}}, "key": [{"b:\\"": [{"policy": "read"}]}]}',
    ["kv:read a/", 'kv:read b:"'],
  ],
])("the policy %j becomes %j", (text, rules) => {
  expect(translatedRules(parsePolicy(text))).toEqual(rules);
});

test.each([
  [rule('key_prefix "a/"', "deny"), 'key_prefix "a/" { policy = "deny" } is not supported'],
  ['operator = "deny"', 'operator = "deny" is not supported'],
  ['acl = "read"', 'acl = "read" is not supported'],
  ['mesh = "write"', '"mesh" is not supported'],
  [rule('query_prefix ""', "read"), '"query_prefix" is not supported'],
  [rule('operator_prefix ""', "read"), '"operator_prefix" is not supported'],
  [`namespace "a" { ${NODES} }`, '"namespace" is not supported'],
  ['service "a" { policy = "read", intentions = "read" }', '"intentions" in service "a"'],
  [rule('key "a/"', "read"), "use key_prefix"],
  [rule('service "a-"', "read"), "use service_prefix"],
  [rule('key_prefix "a*"', "read"), "end in *"],
  [rule('key_prefix " "', "read"), "start with a space"],
  [rule('service "my app"', "read"), 'service "my app" is not supported'],
  [rule('service "consul.checks"', "write"), "stand for nodes"],
  [rule(`key "${"a".repeat(1_020)}"`, "read"), "at most 1009 bytes"],
  [rule('service "a"', "list"), 'expected "read" or "write"'],
  ['key "a" {}', 'expected "read" or "write"'],
  ['key = "read"', "expected a block for key"],
  ['{"key": ', "Rules starts with {, but is not JSON"],
  ['key "a" {', "invalid HCL in line 1"],
  [
    rule('key_prefix "a"', "write") + rule('key "a"', "read"),
    'key "a" { policy = "read" } limits key_prefix "a" { policy = "write" }',
  ],
  ['{"key_prefix": {"a/b": {"policy": "read"}}, "key_prefix": {"a": {"policy": "write"}}}', "has a field twice"],
  [Array.from({ length: 101 }, (_, at) => rule(`key "${at}"`, "read")).join(""), "more than 100 rules"],
])("a policy is refused with a text that names the reason (%#)", (text, reason) => {
  expect(() => parsePolicy(text)).toThrow(reason);
});
