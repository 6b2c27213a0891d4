import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Client } from "@dister/client";
import { isSealed, type Variables } from "@dister/model/environment";
import { createPrivateKey, keyFileName, keyIdOf, openVariables, publicKeyOf } from "@dister/secrets";
import { expect, onTestFinished, test } from "vitest";
import { NO_VERSION } from "../records/version.ts";
import { checkEdits, editedVariables, publishedKeys, type VariableEdits } from "./variables.ts";

const SEALED = "sealed:0123abcd:AAAA";
const privateKey = await createPrivateKey();
const publicKey = await publicKeyOf(privateKey);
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

test("variables are stored in the order of their names, also without an earlier version", async () => {
  expect(Object.keys((await edit([], { variables: { B: "1", A: "" } })).variables)).toEqual(["A", "B"]);
});

test("a sealed variable can be removed", async () => {
  expect(await edit([{ DB: SEALED }], { variables: { DB: undefined } })).toEqual({ variables: {}, warnings: [] });
});

test("a secret is sealed with the current key, for this service and this name", async () => {
  const { variables, warnings } = await edit([{}], { variables: { DB: "password" }, secret: ["DB"] });
  const directory = await mkdtemp(join(tmpdir(), "dister-keys-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  await writeFile(join(directory, keyFileName("shop", keyIdOf(publicKey))), privateKey, { mode: 0o600 });
  expect([await openVariables("shop", variables, { directories: [directory] }), warnings]).toEqual([
    { DB: "password" },
    [],
  ]);
});

test.for([
  { secret: "p w123", copy: "x p w123 x", isRefused: true },
  { secret: "p w123", copy: "x:p%20w123@x", isRefused: true },
  { secret: "pw123", copy: "x pw123 x", isRefused: false },
  { secret: "half \ud800 a pair", copy: "other", isRefused: false },
])("a secret of six or more characters is found in $copy: $isRefused", async ({ secret, copy, isRefused }) => {
  const edited = edit([{}], { variables: { DB: secret, URL: copy }, secret: ["DB"] });
  const outcome = await edited.then(() => "accepted").catch(String);
  expect(outcome).toMatch(isRefused ? /also occurs in URL/ : /accepted/);
});

test.for([
  { why: "it is short", before: { DB: "pw" }, secret: "pw" },
  { why: "it was part of another variable", before: { URL: "x:password@x" }, secret: "password" },
])("sealing a value that was stored as plain text gives a warning, even if $why", async ({ before, secret }) => {
  const edits = { variables: { DB: secret }, secret: ["DB"], prune: true };
  expect((await edit([before as never], edits)).warnings).toEqual([expect.stringContaining("Change that password")]);
});

test.for([
  [{ variables: { A: "a\0b" } }, "NUL"],
  [{ variables: { RELEASE: undefined } }, "only a deploy"],
  [{ variables: { COMMIT: "main" } }, "only a deploy"],
  [{ variables: { A: "1" }, secret: ["A", "toString"] }, /^toString should be sealed/],
  [{ secret: ["A"] }, "A should be sealed"],
] as const)("the edits %j are refused", ([edits, message]) => {
  expect(() => checkEdits(edits as never)).toThrow(message);
});

test("an edit that removes a variable is valid", () => {
  expect(() => checkEdits({ variables: { A: undefined } })).not.toThrow();
});

test("the published keys are read with their ids and their index, and a service may have none", async () => {
  const keysIn = (record: object | undefined) =>
    publishedKeys({ kv: { record: async () => record } } as unknown as Client, "shop");
  const publicKeys = [publicKey, "age1older"];
  const found = await keysIn({ value: ` ${publicKeys.join("\n")}\n`, modifyIndex: 7 });
  expect(found).toEqual({ publicKeys, keyIds: publicKeys.map(keyIdOf), modifyIndex: 7 });
  expect(await keysIn(undefined)).toEqual({ publicKeys: [], keyIds: [], modifyIndex: 0 });
});
