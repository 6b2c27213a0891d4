import { readdirSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { expect, test } from "vitest";
import { brokenLinks } from "../src/links.ts";

const ROOT = join(import.meta.dirname, "../../..");
const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");

/** Without what `.gitignore` names, which a reader of the repository does not have. */
function filesBelow(directory: string, ignored: ReadonlySet<string>): string[] {
  return readdirSync(join(ROOT, directory), { withFileTypes: true })
    .filter(({ name }) => !ignored.has(name))
    .flatMap((entry) => {
      const path = posix.join(directory, entry.name);
      return entry.isDirectory() ? filesBelow(path, ignored) : [path];
    });
}

const files = filesBelow("", new Set([".git", ...read(".gitignore").replaceAll("/", "").split(/\s+/)]));

test("every link and every source file that a page names exists", () => {
  expect(files).toContain("docs/guides/backup.md");
  expect(brokenLinks(new Map(files.map((path) => [path, path.endsWith(".md") ? read(path) : undefined])))).toEqual([]);
});

test("the index of the documentation, or that of deploys, has every page", () => {
  const pages = files.filter((path) => /^docs\/.+\.md$/.test(path) && path !== "docs/README.md");
  const isListed = (path: string): boolean => {
    const directory = /^docs\/deploys\/(?!README\.md)/.test(path) ? "docs/deploys/" : "docs/";
    return read(`${directory}README.md`).includes(`](${path.slice(directory.length)})`);
  };
  expect(pages.filter((path) => !isListed(path))).toEqual([]);
});

test("a missing file, heading, image, or source file is found", () => {
  const good = "[a](b.md#the-get-kv-1) [a](#own) [a](../src/) [a](https://example.invalid) `src/one.ts` `one.ts`";
  const bad = "[a](c.md) [a](B.md) [a](b.md#own) ![a](a.png) [a](/docs/b.md) `deep/src/one.ts` `two.ts`";
  const tree = new Map([
    ["docs/a.md", `# Own\n${good}\n\n| a |\n| - |\n| ${bad} |\n\n\`\`\`\n[a](in-code.md)\n\`\`\``],
    ["docs/b.md", "# The `GET /kv`\n# The `GET /kv`"],
    ["src/deep/one.ts", undefined],
  ]);
  const broken = ["c.md", "B.md", "b.md#own", "a.png", "/docs/b.md", "deep/src/one.ts", "two.ts"];
  expect(brokenLinks(tree)).toEqual(broken.map((target) => `docs/a.md: ${target}`));
});
