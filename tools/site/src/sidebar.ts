import { readFileSync } from "node:fs";
import { join } from "node:path";
import MarkdownIt, { type Token } from "markdown-it";
import type { DefaultTheme } from "vitepress";
import { resolveLink } from "./links.ts";
import { pageOf, ROOT } from "./pages.ts";

interface Section {
  readonly text: string;
  readonly items: DefaultTheme.SidebarItem[];
}

/** Reads the sidebar from the index of the documentation. Its section "Deploys" gets the index of deploys, as collapsed groups. */
export function sidebar(): DefaultTheme.SidebarItem[] {
  const sections = sectionsOf("docs/README.md");
  const groups = sectionsOf("docs/deploys/README.md").map((section) => ({ ...section, collapsed: true }));
  sections.find(({ text }) => text === "Deploys")!.items.push(...groups);
  return sections;
}

/** Each heading of the second level is a section, with the links of its lists. A list item that starts with a bold label is a collapsed group. */
function sectionsOf(file: string): Section[] {
  const blocks = new MarkdownIt().parse(readFileSync(join(ROOT, file), "utf8"), {});
  const sections: Section[] = [];
  for (const [index, { content, children }] of blocks.entries()) {
    if (children === null) continue;
    if (blocks[index - 1]?.tag === "h2") sections.push({ text: content, items: [] });
    if (blocks[index - 2]?.type !== "list_item_open") continue;
    const label = /^\*\*([^*]+):\*\*/.exec(content)?.[1];
    const links = linksIn(file, children);
    const items = label === undefined ? links : [{ text: label, collapsed: true, items: links }];
    sections.at(-1)?.items.push(...items);
  }
  return sections;
}

function linksIn(file: string, tokens: readonly Token[]): DefaultTheme.SidebarItem[] {
  return tokens.flatMap((token, start) => {
    if (token.type !== "link_open") return [];
    const { path, hash } = resolveLink(file, String(token.attrGet("href")));
    const page = pageOf(path);
    if (page === undefined) return [];
    const end = tokens.findIndex(({ type }, index) => index > start && type === "link_close");
    const parts = tokens.slice(start, end).map(({ content }) => content);
    return { text: parts.join(""), link: `/${page.replace(/index\.md$/, "")}${hash}` };
  });
}
