import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";

const ROOT = join(import.meta.dirname, "../../..");
const TRANSCRIPTS = join(ROOT, "packages/raft/test/scenarios");
const PAGE = readFileSync(join(ROOT, "docs/internals/scenarios.md"), "utf8");

/** Number of scenarios per letter. */
const COUNTS = { E: 16, R: 14, Q: 6, T: 3, M: 10, S: 8, C: 5, P: 5 };

const rows = [...PAGE.matchAll(/^\| ([A-Z]\d+) \| ([^|]+) \| (.+) \|$/gm)].map(([, id, what, where]) => ({
  id: id!,
  what: what!,
  where: where!,
}));

const transcripts = readdirSync(TRANSCRIPTS).filter((name) => name.endsWith(".txt"));

/** Returns the paths of tests in backticks. */
function references(text: string): string[] {
  return [...text.matchAll(/`([\w/.-]+\.(?:txt|ts))`/g)].map(([, path]) => path!);
}

function fileOf(path: string): string {
  return path.endsWith(".txt") ? join(TRANSCRIPTS, path) : join(ROOT, path);
}

describe("scenario table", () => {
  it("contains every id once, in order", () => {
    const all = Object.entries(COUNTS).flatMap(([letter, count]) =>
      Array.from({ length: count }, (_, i) => `${letter}${i + 1}`),
    );
    expect(rows.map(({ id }) => id)).toEqual(all);
  });

  it.each(rows)("the row of $id names a test, or explains why it does not apply", ({ where }) => {
    if (/^Does not apply: \w/.test(where)) expect(references(where)).toEqual([]);
    else expect(references(where).length).toBeGreaterThan(0);
  });

  it.each(rows)("the row of $id names only files with tests of this id", ({ id, where }) => {
    for (const path of references(where)) {
      expect([path, existsSync(fileOf(path))]).toEqual([path, true]);
      expect(readFileSync(fileOf(path), "utf8"), path).toMatch(new RegExp(`\\b${id}\\b`));
    }
  });

  it("explains every command of the transcripts", () => {
    const texts = transcripts.map((name) => readFileSync(fileOf(name), "utf8"));
    const commands = texts.flatMap((text) => [...text.matchAll(/^> (?:[a-z]: )?([\w-]+)/gm)].map(([, word]) => word!));
    const explained = new Set([...PAGE.matchAll(/`(?:[a-z]: )?([a-z][\w-]*)[^`]*`/g)].map(([, word]) => word!));
    expect([...new Set(commands)].filter((word) => !explained.has(word))).toEqual([]);
  });

  it("names every transcript in the row of its id", () => {
    for (const name of transcripts) {
      const row = rows.find(({ id }) => id === name.split("-")[0]);
      expect([name, row?.where.includes(`\`${name}\``)]).toEqual([name, true]);
    }
    expect(rows.flatMap(({ where }) => references(where)).filter((path) => path.endsWith(".txt"))).toHaveLength(
      transcripts.length,
    );
  });
});
