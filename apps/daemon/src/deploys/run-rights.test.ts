import type { Command, StateReader } from "@dister/types";
import type { Right } from "@dister/types/internal";
import { expect, test } from "vitest";
import { SAMPLES } from "../../test/upgrade/samples.ts";
import { RunRights } from "./run-rights.ts";

/** Confines a command without its fields. That is enough for the commands about which the type alone decides. */
function confine(type: string, ...otherRights: Right[]): Command {
  const has = (right: Right): boolean => otherRights.includes(right);
  const rights = new RunRights({ rules: ["run shop"], applications: ["shop"], owner: "vm1", description: "vm1", has });
  return rights.confine({ type } as Command, {} as StateReader);
}

/** application-rights.test.ts attacks these commands through the APIs. */
const EXAMINED = /^(kv(Set|Add|Delete|Purge)|service(Set|Delete)|instance(Set|Delete|Mode)|lease(Add|End)|txn)$/;

test.each(Object.keys(SAMPLES).filter((type) => !EXAMINED.test(type)))(
  "the rule run does not allow the command %s",
  (type) => {
    expect(() => confine(type)).toThrow(`the command ${type}, which the rule run does not allow`);
  },
);

test("a command that is not listed is refused, whatever other rights the caller has", () => {
  expect(() => confine("planted", "admin", "operate", "kv:write")).toThrow("the rule run does not allow");
});

test.each([
  ["tokenAdd", "admin"],
  ["machineJoin", "agent"],
  ["machineMode", "operate"],
] as const)("the rule run does not take %s away from a caller with the right %s", (type, right) => {
  expect(confine(type, right)).toEqual({ type });
});
