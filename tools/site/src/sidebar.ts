import { readFileSync } from "node:fs";
import { join } from "node:path";
import MarkdownIt from "markdown-it";
import type { DefaultTheme } from "vitepress";
import { resolveLink } from "./links.ts";
import { pageOf, ROOT } from "./pages.ts";

type Token = ReturnType<MarkdownIt["parse"]>[number];

const INDEX = "docs/README.md";

/**
 * Reads the sidebar from the index of the documentation. Each heading of the second level is a section, with the links of its
 * lists. A list item that starts with a bold label is a collapsed group.
 */
export function sidebar(): DefaultTheme.SidebarItem[] {
  const blocks = new MarkdownIt().parse(readFileSync(join(ROOT, INDEX), "utf8"), {});
  const sections: { text: string; items: DefaultTheme.SidebarItem[] }[] = [];
  for (const [index, { content, children }] of blocks.entries()) {
    if (children === null) continue;
    if (blocks[index - 1]?.tag === "h2") sections.push({ text: content, items: [] });
    if (blocks[index - 2]?.type !== "list_item_open") continue;
    const label = /^\*\*([^*]+):\*\*/.exec(content)?.[1];
    const links = linksIn(children);
    const items = label === undefined ? links : [{ text: label, collapsed: true, items: links }];
    sections.at(-1)?.items.push(...items);
  }
  return sections;
}

function linksIn(tokens: readonly Token[]): DefaultTheme.SidebarItem[] {
  return tokens.flatMap((token, start) => {
    if (token.type !== "link_open") return [];
    const { path, hash } = resolveLink(INDEX, token.attrGet("href")!);
    const page = pageOf(path);
    if (page === undefined) return [];
    const end = tokens.findIndex(({ type }, index) => index > start && type === "link_close");
    const parts = tokens.slice(start, end).map(({ content }) => content);
    return { text: parts.join(""), link: `/${page.replace(/index\.md$/, "")}${hash}` };
  });
}
