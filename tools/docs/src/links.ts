import { posix } from "node:path";
import Slugger from "github-slugger";
import MarkdownIt from "markdown-it";

/** All files of a repository, by their path from its root, with the text of those in Markdown. */
export type Tree = ReadonlyMap<string, string | undefined>;

interface Page {
  readonly links: readonly string[];
  /** As GitHub makes them. */
  readonly anchors: ReadonlySet<string>;
  /** Text in backticks. */
  readonly code: readonly string[];
}

const markdown = new MarkdownIt({ html: true });
const SOURCE_FILE = /^[\w./-]+\.(?:tsx?|md)$/;

/**
 * Returns each link that leads to no file or heading, and each source file in backticks that does not exist. Links to other hosts are
 * not followed. Case matters, also where the file system ignores it.
 */
export function brokenLinks(tree: Tree): string[] {
  const pages = new Map(
    [...tree].flatMap(([path, text]) => (text === undefined ? [] : [[path, parse(text)] as const])),
  );
  const paths = [...tree.keys()];
  const isTarget = (from: string, link: string): boolean => {
    if (/^[a-z]+:/.test(link)) return true;
    const [file = "", anchor] = decodeURI(link).split("#");
    const path = file === "" ? from : posix.join(posix.dirname(from), file).replace(/\/$/, "");
    if (anchor !== undefined) return (pages.get(path) ?? pages.get(`${path}/README.md`))?.anchors.has(anchor) ?? false;
    return tree.has(path) || paths.some((one) => one.startsWith(`${path}/`));
  };
  return [...pages].flatMap(([from, { links, code }]) =>
    [
      ...links.filter((link) => !isTarget(from, link)),
      ...code.filter((name) => SOURCE_FILE.test(name) && !paths.some((path) => isShortFor(name, path))),
    ].map((target) => `${from}: ${target}`),
  );
}

/** Pages leave out directories: `store/ledger.ts` is short for `packages/store/src/core/ledger.ts`. */
function isShortFor(name: string, path: string): boolean {
  if (posix.basename(name) !== posix.basename(path)) return false;
  const missing = name.split("/");
  for (const part of path.split("/")) if (part === missing[0]) missing.shift();
  return missing.length === 0;
}

function parse(text: string): Page {
  const blocks = markdown.parse(text, {});
  const inline = blocks.flatMap(({ children }) => children ?? []);
  const slugger = new Slugger();
  const headings = blocks
    .filter((_, at) => blocks[at - 1]?.type === "heading_open")
    .map(({ children }) => slugger.slug(children!.map(({ content }) => content).join("")));
  const ids = [...text.matchAll(/<a id="([^"]+)"/g)].map(([, id]) => id!);
  return {
    links: inline.flatMap((token) => token.attrGet("href") ?? token.attrGet("src") ?? []).map(String),
    anchors: new Set([...headings, ...ids]),
    code: inline.filter(({ type }) => type === "code_inline").map(({ content }) => content),
  };
}
