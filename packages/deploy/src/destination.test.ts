import { expect, test } from "vitest";
import { readDestination } from "./destination.ts";

test.for([
  ["hosts: [deploy@vm1.invalid, 'root@[::1]:2222', vm1]", ["deploy@vm1.invalid", "root@[::1]:2222", "vm1"]],
  ["hosts: vm1", ["vm1"]],
  ["hosts:\n  - vm1\n  - vm1\nsook: [1s", ["vm1"]],
  ["processes: 7", []],
] as const)("the hosts of %j are read, whatever else is wrong", ([text, hosts]) => {
  expect(readDestination(`service: shop\n${text}`)).toEqual({ service: "shop", hosts });
});

test.for(["[-oProxyCommand=id]", "['a@-b']", "['$(id)']", "['a b']", "[]", "", "{ a: b }", "[[a]]"])(
  "the hosts %s are refused, so that a command goes nowhere else",
  (hosts) => expect(readDestination(`service: shop\nhosts: ${hosts}`).problem).toContain("hosts must list"),
);

test.for(["host: vm1", "Hosts: vm1", "servers: [vm1]", "hosts vm1", "hosts=vm1"])(
  "without hosts, the line %j leaves the destination in doubt",
  (line) => expect(readDestination(`service: shop\n${line}`).isInDoubt).toBe(true),
);
