// Says which files of the repository are pages of the site, and where. All relative paths have forward slashes.

import { globSync } from "node:fs";
import { join, relative, sep } from "node:path";
import { publicEntries, ROOT } from "../../docs/src/public-entries.ts";

export { ROOT };

/** The input of VitePress: copies of the written pages, and the output of TypeDoc. */
export const STAGE_DIRECTORY = join(ROOT, "tools/site/dist/pages");
export const SITE_DIRECTORY = join(ROOT, "tools/site/dist/site");

const withSlashes = (path: string): string => path.replaceAll(sep, "/");

/** The Markdown files that become pages, from the root of the repository. */
export const WRITTEN_PAGES = globSync(
  [
    "*.md",
    "docs/**/*.md",
    "examples/*.md",
    "{apps,examples,packages,tools}/*/*.md",
    "{apps,packages,tools}/*/docs/*.md",
  ],
  { cwd: ROOT },
).map(withSlashes);

/** The pages that TypeDoc writes. A link to the `source` of an entry leads to its `page` on the site. */
export const API_PAGES = publicEntries().map(({ specifier, sourceFile }) => ({
  specifier,
  source: withSlashes(relative(ROOT, sourceFile)),
  page: `api/${specifier}.md`,
}));

/** Returns the page that shows a file or directory of the repository, if there is one. A README is the index of its directory. */
export function pageOf(path: string): string | undefined {
  const written = WRITTEN_PAGES.find((file) => file === path || file === `${path}/README.md`);
  return written?.replace(/README\.md$/, "index.md") ?? API_PAGES.find(({ source }) => source === path)?.page;
}
