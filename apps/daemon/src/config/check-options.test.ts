import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LIMITS } from "@dister/types";
import { CONFIG_DEFAULTS } from "@dister/types/internal/schemas";
import { expect, onTestFinished, test } from "vitest";
import { checkOptions } from "./check-options.ts";

const { Checks } = CONFIG_DEFAULTS;

test("by default, all targets are allowed, and the certificates of Node.js and of the system are trusted", () => {
  const options = checkOptions({ Checks });
  expect(options).toMatchObject({ custom: "off", targets: [], secureContext: null, observers: 1 });
  expect(options.openMax).toBeGreaterThan(0);
  expect(options.openMax).toBeLessThanOrEqual(LIMITS.checksOpenMax);
});

test.each([
  ["does not exist", undefined, "ENOENT"],
  ["has no certificate", "a text", "ERR_OSSL_PEM_NO_START_LINE"],
])("a Checks.ca that %s is rejected with the name of the key", (_what, text, code) => {
  const directory = mkdtempSync(join(tmpdir(), "dister-check-options-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const ca = join(directory, "ca.pem");
  if (text !== undefined) writeFileSync(ca, text);
  expect(() => checkOptions({ Checks: { ...Checks, ca } })).toThrow(`invalid Checks.ca: got ${ca} (${code})`);
});

test("checks get at most a quarter of the file descriptors", () => {
  expect(checkOptions({ Checks }, 256).openMax).toBe(64);
});
