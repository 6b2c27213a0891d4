import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createNode } from "../src/node/node.ts";

const STRONG = "a-random-key-0123456789abcdef";
const OTHER = "another-random-key-0123456789";

/** Starts a node whose files have these texts, and returns the error. */
async function refusalOf(files: Record<string, string>, config: object = {}): Promise<Error> {
  const directory = mkdtempSync(join(tmpdir(), "dister-secrets-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const [key, text] of Object.entries(files)) writeFileSync(join(directory, key), text, { mode: 0o600 });
  const paths = Object.fromEntries(Object.keys(files).map((key) => [key, join(directory, key)]));
  const starting = createNode({ ...paths, ...config, SavePath: directory, Ports: { raft: 0, repl: 0, api: 0 } });
  const error = await starting.then((node) => node.stop()).catch((reason) => reason);
  expect(error).toMatchObject({ code: "DISTER_ERR_CONFIG" });
  expect(readdirSync(directory).sort()).toEqual(Object.keys(files).sort());
  return error;
}

test.for([
  [`# Managed by a tool, do not edit\n${STRONG}\n`, /^non-empty line 1 of \S+File is a comment/],
  [`\ufeff${STRONG}\r\n\r\n  #the key of last year\r\n`, /^non-empty line 2 of \S+File is a comment/],
  [`${STRONG}\n; the key of the whole cluster`, /line 2 of \S+File is a comment/],
  [`// the key of the whole cluster\n${STRONG}`, /line 1 of \S+File is a comment/],
  [`//TODO rotate this key soon\n${STRONG}`, /line 1 of \S+File is a comment/],
  [`--managed by a tool, do not edit\n${STRONG}`, /line 1 of \S+File is a comment/],
  [`;cluster secret for production\n${STRONG}`, /line 1 of \S+File is a comment/],
  [`//${STRONG}\n--${STRONG}\n;${STRONG}`, /line 3 of \S+File is a comment/],
  [`${STRONG}\nhunter2\n`, /line 2 of \S+File is shorter than 16 characters/],
] as const)("the secret file %j stops the start, and its line is named", async ([text, problem]) => {
  for (const files of [{ SecretFile: text }, { SecretFile: OTHER, ClientSecretFile: text }]) {
    const { message } = await refusalOf(files);
    expect(message).toMatch(problem);
    expect(message).toContain("rotate it");
    expect(message).not.toMatch(/hunter2|Managed|0123456789/);
  }
});

test.for([
  [{ Secret: "x" }, /^key 1 of Secret is shorter.*FormerSecretFile/],
  [{ Secret: [STRONG, "fifteen-letters"] }, /^key 2 of Secret is shorter/],
  [{ Secret: STRONG, ClientSecret: "x" }, /^key 1 of ClientSecret is shorter/],
] as const)("the setting %j stops the start", async ([config, problem]) => {
  expect((await refusalOf({}, config)).message).toMatch(problem);
});
