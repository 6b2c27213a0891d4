import { chmodSync, copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { inspect } from "node:util";
import { parseEnvironment } from "@dister/model/environment";
import { expect, onTestFinished, test } from "vitest";
import { createPrivateKey, keyFileName, keyIdOf, openVariables, publicKeyOf, seal } from "../src/index.ts";

const PASSWORD = "tiger-marker";

async function machine() {
  const directory = mkdtempSync(join(tmpdir(), "dister-keys-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const privateKey = await createPrivateKey();
  const publicKey = await publicKeyOf(privateKey);
  const path = join(directory, keyFileName("shop", keyIdOf(publicKey)));
  writeFileSync(path, privateKey, { mode: 0o600 });
  const sealed = (value: string) => seal({ service: "shop", name: "A", value }, publicKey);
  const open = (text: string, service = "shop") =>
    openVariables(service, parseEnvironment(text).variables!, { directories: [directory] });
  return { directory, path, privateKey, sealed, open, line: `A=${await sealed(PASSWORD)}` };
}
type Machine = Awaited<ReturnType<typeof machine>>;

test("any text comes back as it was sealed, beside the plain values", async () => {
  const { sealed, open } = await machine();
  for (const value of ["", " a\r\nb ", "\"'`$A #\\", "grüße 🔑", "sealed:aaaaaaaa:AAAA", "x".repeat(70_000)]) {
    expect(await open(`A=${await sealed(value)}\nB=sealed:no`)).toEqual({ A: value, B: "sealed:no" });
  }
});

test("a sealed value tells neither the length of a password, nor whether two passwords are equal", async () => {
  const { sealed } = await machine();
  expect((await sealed("a")).length).toBe((await sealed("a".repeat(64))).length);
  expect(await sealed("a")).not.toBe(await sealed("a"));
});

/** Opens the sealed line after a change to the machine. */
const after = (change: (one: Machine) => unknown) => async (one: Machine) => {
  await change(one);
  return await one.open(one.line);
};

test.each<[string, (one: Machine) => Promise<unknown>, string]>([
  ["moved to another variable", ({ open, line }) => open(`GREETING${line.slice(1)}`), "sealed for another variable"],
  [
    "moved to another service with a copy of the key",
    ({ open, line, path }) => {
      copyFileSync(path, path.replace(/shop(?=\.\w+\.key$)/, "blog"));
      return open(line, "blog");
    },
    "another variable or service",
  ],
  ["moved to another service", ({ open, line }) => open(line, "blog"), "dister keypair export blog"],
  ["cut off", ({ open, line }) => open(line.slice(0, -8)), "its value is damaged"],
  ["with a NUL character", async ({ open, sealed }) => open(`A=${await sealed(`${PASSWORD}\0`)}`), "is damaged"],
  ["without its key", after(({ path }) => rmSync(path)), "cannot open A: the private key"],
  ["with a wrong key", after(async ({ path }) => writeFileSync(path, await createPrivateKey())), "the wrong key"],
  ["with a damaged key", after(({ path, privateKey }) => writeFileSync(path, `${privateKey}Q`)), "the wrong key"],
  ["with a key that all can read", after(({ path }) => chmodSync(path, 0o644)), "every user can read"],
  ["with a key that all can replace", after(({ directory }) => chmodSync(directory, 0o777)), "every user can write"],
])("a value %s does not open, and the error quotes no secret", async (_name, attempt, message) => {
  const error = await attempt(await machine()).catch((caught: Error) => caught);
  expect(error).toMatchObject({ message: expect.stringContaining(message) });
  expect(inspect(error)).not.toMatch(/tiger-marker|AGE-SECRET-KEY/i);
});
