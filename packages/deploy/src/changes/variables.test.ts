import type { Client } from "@dister/client";
import { isSealed, type Variables } from "@dister/model";
import { createPrivateKey, publicKeyOf } from "@dister/secrets";
import { expect, test } from "vitest";
import { NO_VERSION } from "../records/version.ts";
import { editedVariables, type VariableEdits } from "./variables.ts";

const SEALED = "sealed:0123abcd:AAAA";
const publicKey = await publicKeyOf(await createPrivateKey());
const client = { kv: { record: async () => ({ value: `${publicKey}\nage1older` }) } } as unknown as Client;

/** @param history - the variables of the stored versions, the current ones first. */
function edit(history: Variables[], edits: VariableEdits) {
  const versions = history.map((variables) => ({ ...NO_VERSION, variables }));
  return editedVariables({ client, service: "shop" }, versions, edits);
}

test("edits set and remove variables, and prune removes the others", async () => {
  const variables = { C: "3", B: undefined };
  expect((await edit([{ A: "1", B: "2" }], { variables })).variables).toEqual({ A: "1", C: "3" });
  expect((await edit([{ A: "1", B: "2" }], { variables, prune: true })).variables).toEqual({ C: "3" });
});

test.for([
  { why: "it is named", history: [{}], secret: ["DB"], isSecret: true },
  { why: "it is sealed now", history: [{ DB: SEALED }], isSecret: true },
  { why: "a rollback has made it plain", history: [{ DB: "plain" }, { DB: SEALED }], isSecret: true },
  { why: "it was removed in between", history: [{ DB: "plain" }, {}, { DB: SEALED }], isSecret: false },
  { why: "it was never sealed", history: [{ DB: "plain" }], isSecret: false },
])("a value is sealed ($isSecret) if $why", async ({ history, secret, isSecret }) => {
  const { variables } = await edit(history as Variables[], { variables: { DB: "password" }, secret });
  expect(isSealed(variables["DB"]!)).toBe(isSecret);
});

test("a value that is already sealed is stored as it is", async () => {
  expect((await edit([{}], { variables: { DB: SEALED }, secret: ["DB"] })).variables).toEqual({ DB: SEALED });
});

test("a new secret that also occurs in a plain value is refused, and an old one gets warnings", async () => {
  const edits = { variables: { DB: "pass word", URL: "pg://shop:pass%20word@db.invalid" }, secret: ["DB"] };
  await expect(edit([{}], edits)).rejects.toThrow("the value of DB also occurs in URL");
  const { warnings } = await edit([{ DB: "pass word" }], edits);
  expect(warnings).toEqual([
    expect.stringContaining("also occurs in URL"),
    expect.stringContaining("Change that password"),
  ]);
});
