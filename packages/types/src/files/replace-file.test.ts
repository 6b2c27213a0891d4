import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { replaceFile } from "./replace-file.ts";

let directory: string;
let path: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "dister-replace-"));
  path = join(directory, "file");
});
afterEach(() => rmSync(directory, { recursive: true }));

test.for([0o600, 0o666])("a file is replaced as a whole, with exactly the mode %i", async (mode) => {
  writeFileSync(path, "an old text");
  await replaceFile(path, "new", { mode });
  expect([readFileSync(path, "utf8"), statSync(path).mode & 0o777]).toEqual(["new", mode]);
  expect(readdirSync(directory)).toEqual(["file"]);
});

test("a link in the place of the draft is not followed", async () => {
  const victim = join(directory, "victim");
  writeFileSync(victim, "safe");
  symlinkSync(victim, `${path}.tmp`);
  await replaceFile(path, "new");
  expect([readFileSync(path, "utf8"), readFileSync(victim, "utf8")]).toEqual(["new", "safe"]);
});

test("several writers of a shared file all succeed, and one of their texts remains", async () => {
  const texts = Array.from({ length: 8 }, (_, at) => String(at).repeat(10_000));
  await Promise.all(texts.map((text) => replaceFile(path, text, { isShared: true })));
  expect(texts).toContain(readFileSync(path, "utf8"));
  expect(readdirSync(directory)).toEqual(["file"]);
});

test("a failure names the file, and leaves no draft", async () => {
  mkdirSync(path);
  await expect(replaceFile(path, "new")).rejects.toMatchObject({ code: "DISTER_ERR_DISK", details: { path } });
  expect(readdirSync(directory)).toEqual(["file"]);
});
