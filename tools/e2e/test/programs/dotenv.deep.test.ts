// biome-ignore-all lint/suspicious/noTemplateCurlyInString: dotenv files contain that text.
// `dister env import` against the real loaders of dotenv files.

import { execFile } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { disputedLines, parseEnvironment } from "@dister/model/environment";
import { SeededRng } from "@dister/testing";
import { afterAll, describe, expect, test } from "vitest";
import { LOADERS } from "../../../../apps/cli/src/deploy/env/dotenv-advice.ts";
import { ROOT } from "../programs.ts";

const PHP_LOADER = "/usr/share/php/Dotenv/autoload.php";
const PACKAGES = [PHP_LOADER, "/usr/share/doc/ruby-dotenv", "/usr/lib/python3/dist-packages/dotenv"];

/** For each loader, a command that reads the texts in texts.json. It prints the value of V in each, or null after an error. */
const BATCHES: Record<keyof typeof LOADERS, string> = {
  "Node.js": `node -p 'JSON.stringify(require("./texts.json").map((text) => require("dotenv").parse(text).V))'`,
  "node --env-file": `node -p 'JSON.stringify(require("./texts.json").map((text) => util.parseEnv(text).V))'`,
  PHP: `php -r 'require "vendor/autoload.php"; echo json_encode(array_map(function ($text) {
    try { return Dotenv\\Dotenv::parse($text)["V"] ?? null; } catch (Exception) { return null; }
  }, json_decode(file_get_contents("texts.json"))));'`,
  Ruby: `ruby -rdotenv -rjson -e 'puts JSON.parse(File.read("texts.json")).map { |text| Dotenv::Parser.call(text)["V"] rescue nil }.to_json'`,
  Python: `python3 -c 'import dotenv, io, json
print(json.dumps([dotenv.dotenv_values(stream=io.StringIO(text)).get("V") for text in json.load(open("texts.json"))]))'`,
};
const PARTS = [..."abn1=:/{}#$\\\"'` \té-".split(""), "  ", " #", "${A}", "$A", "\\n"];

const directory = mkdtempSync(join(tmpdir(), "dister-dotenv-"));
afterAll(() => rmSync(directory, { recursive: true }));
mkdirSync(join(directory, "vendor"));
writeFileSync(join(directory, "vendor/autoload.php"), `<?php require "${PHP_LOADER}";`);
symlinkSync(join(ROOT, "tools/e2e/node_modules"), join(directory, "node_modules"));

async function jsonOf<T>(command: string): Promise<T> {
  // Debian's packages are only for Debian's interpreters.
  const env = { PATH: `/usr/bin:${process.env["PATH"]}`, LANG: "C.UTF-8" };
  const own = command.replace(/^node/, process.execPath);
  return JSON.parse((await promisify(execFile)("sh", ["-c", own], { cwd: directory, env })).stdout) as T;
}

function acceptedTexts(): string[] {
  const rng = new SeededRng(1);
  const pick = <T>(items: readonly T[]): T => items[Math.floor(rng.next() * items.length)]!;
  const texts = Array.from({ length: 12_000 }, () => {
    const quote = pick(["", "", '"', "'"]);
    const value = Array.from({ length: pick([0, 1, 2, 3, 4]) }, () =>
      pick([...PARTS, ...(quote === "" ? [] : ["\n"])]),
    ).join("");
    const line = `${pick(["", "", "export ", " "])}V${pick(["=", "=", " = "])}${quote}${value}${quote}${pick(["", "", " # note"])}`;
    return `A=first\n${line}\nZ=last\n`.replaceAll("\n", pick(["\n", "\n", "\r\n"]));
  });
  return [...new Set(texts)].filter((text) => parseEnvironment(text).variables && disputedLines(text).length === 0);
}

describe.skipIf(!PACKAGES.every(existsSync)).for(Object.keys(LOADERS) as (keyof typeof LOADERS)[])("%s", (loader) => {
  test("gives the value that dister gives, for each line that dister accepts", async () => {
    const texts = acceptedTexts();
    writeFileSync(join(directory, "texts.json"), JSON.stringify(texts));
    const values = await jsonOf<(string | null)[]>(BATCHES[loader]);
    const read = texts.flatMap((text, at) => (values[at] === null ? [] : { text, theirs: values[at] }));
    expect(read.length).toBeGreaterThan(1_500);
    const differing = read.filter(({ text, theirs }) => parseEnvironment(text).variables!["V"] !== theirs);
    const shortest = differing.map((one) => JSON.stringify(one)).sort((a, b) => a.length - b.length);
    expect(shortest.slice(0, 20)).toEqual([]);
  });

  test("reads a refused file with the command that dister offers", async () => {
    const text = 'A=/srv\nB="${A}/x"\nSECRET=abc#def\n';
    expect(disputedLines(text)).toEqual([
      expect.stringMatching(/^line 2, B/),
      expect.stringMatching(/^line 3, SECRET/),
    ]);
    writeFileSync(join(directory, ".env"), text);
    const json = JSON.stringify(await jsonOf(`${LOADERS[loader]} .env`));
    expect([disputedLines(json), parseEnvironment(json).variables]).toEqual([
      [],
      { A: "/srv", B: /^node/i.test(loader) ? "${A}/x" : "/srv/x", SECRET: loader === "Python" ? "abc#def" : "abc" },
    ]);
  });
});
