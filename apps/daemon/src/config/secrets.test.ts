import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type LogFields, type Logger, NO_LOGGER } from "@dister/types";
import { CONFIG_DEFAULTS } from "@dister/types/internal/schemas";
import { afterAll, beforeEach, describe, expect, it } from "vitest";
import { warnSecretFlags, withSecretFiles } from "./secrets.ts";

const directory = mkdtempSync(join(tmpdir(), "dister-secrets-"));
afterAll(() => rmSync(directory, { recursive: true }));

const path = join(directory, "secret");
const config = { ...CONFIG_DEFAULTS, SecretFile: path };
const warnings: (LogFields | undefined)[] = [];
const logger: Logger = { ...NO_LOGGER, warn: (_message, fields) => void warnings.push(fields) };

beforeEach(() => {
  warnings.length = 0;
  writeFileSync(path, "  a long and random text\n", { mode: 0o600 });
  chmodSync(path, 0o600);
});

describe("SecretFile", () => {
  it("sets Secret, without surrounding white space", () => {
    expect(withSecretFiles(config, logger)).toEqual({ ...config, Secret: ["a long and random text"] });
    expect(warnings).toEqual([]);
  });

  it("has one key per line", () => {
    writeFileSync(path, "new, key \r\n\n old\n");
    expect(withSecretFiles(config, logger).Secret).toEqual(["new, key", "old"]);
  });

  it("causes a warning if all users can read it", () => {
    chmodSync(path, 0o644);
    withSecretFiles(config, logger);
    expect(warnings).toEqual([{ key: "SecretFile", path, allowed: "mode 0600" }]);
  });

  it("is rejected if it is missing, empty, too long, or set in addition to Secret", () => {
    const refused = (changed: object, message: RegExp): void =>
      expect(() => withSecretFiles({ ...config, ...changed }, logger)).toThrow(message);
    refused(
      { SecretFile: join(directory, "none") },
      /^invalid SecretFile: got .*none \(ENOENT\), expected a readable file$/,
    );
    refused({ Secret: "x" }, /^both Secret and SecretFile are set\. Remove one of them$/);
    writeFileSync(path, " \n");
    refused({}, /with 0 characters/);
    writeFileSync(path, "x".repeat(1_025));
    refused({}, /with 1025 characters/);
  });
});

describe("ClientSecret", () => {
  const read = (Role: 0 | 1, Secret: string | string[], ClientSecret: string | string[]) => () =>
    withSecretFiles({ ...CONFIG_DEFAULTS, Role, Secret, ClientSecret }, logger);

  it("is allowed with Secret on a server, and without it on a client node", () => {
    expect(read(0, "a", "b")()).toMatchObject({ Secret: "a", ClientSecret: "b" });
    expect(read(1, "", "b")()).toMatchObject({ ClientSecret: "b" });
  });

  it("is rejected if it equals Secret, or if servers have no Secret", () => {
    expect(read(0, "a", "a")).toThrow("ClientSecret is the same as Secret. A server needs both, with different values");
    expect(read(0, ["a", "b"], ["c", "b"])).toThrow("ClientSecret is the same as Secret");
    expect(read(0, "", "b")).toThrow("ClientSecret is set, but Secret is not");
    expect(read(1, "a", "b")).toThrow("both Secret and ClientSecret are set");
  });
});

it("a secret on the command line causes a warning without its value", () => {
  warnSecretFlags(new Map([["secret", "hunter2"]]), logger);
  warnSecretFlags(new Map([["secretfile", path]]), logger);
  expect(warnings).toEqual([{ flag: "--Secret", allowed: "SecretFile, the configuration file, or the environment" }]);
});
