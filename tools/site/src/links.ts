// The links of the pages are written for GitHub. This file makes them work on the site, which needs no address of the repository.

import { cpSync, statSync } from "node:fs";
import { join, posix } from "node:path";
import type { MarkdownRenderer } from "vitepress";
import { pageOf, ROOT, SITE_DIRECTORY } from "./pages.ts";

type Token = ReturnType<MarkdownRenderer["parse"]>[number];

/** The ending makes every web server deliver a source file as text, which a browser shows. */
const copyOf = (file: string): string => `/source/${file}.txt`;

/** Leads each relative link to a page, or else to a copy of its file. A link to a directory without a README becomes text. */
export class RepositoryLinks {
  readonly #linkedFiles = new Set<string>();

  /** From now on, rendering a page throws if the page links to a file that does not exist. */
  install(markdown: MarkdownRenderer): void {
    markdown.core.ruler.push("repository-links", ({ tokens, env }) => {
      const page: string | undefined = env.relativePath;
      if (page === undefined || page.startsWith("api/")) return;
      const inline = tokens.flatMap(({ children }) => children ?? []);
      const closings = inline.filter(({ type }) => type === "link_close");
      const openings = inline.filter(({ type }) => type === "link_open");
      for (const [index, opening] of openings.entries()) this.#rewrite(page, opening, closings[index]!);
    });
  }

  /** Copies the files to which the rendered pages link into the built site. */
  copyLinkedFiles(): void {
    for (const file of this.#linkedFiles) cpSync(join(ROOT, file), join(SITE_DIRECTORY, copyOf(file)));
  }

  #rewrite(from: string, opening: Token, closing: Token): void {
    const href = String(opening.attrGet("href"));
    if (/^(?:[a-z]+:|#)/.test(href)) return;
    const { path, hash } = resolveLink(from, href);
    const page = pageOf(path);
    const stats = statSync(join(ROOT, path), { throwIfNoEntry: false });
    if (stats === undefined) throw new Error(`The page ${from} has a dead link: ${href}`);

    if (page !== undefined) {
      opening.attrSet("href", `/${page}${hash}`);
    } else if (stats.isFile()) {
      this.#linkedFiles.add(path);
      opening.attrSet("href", copyOf(path));
      opening.attrSet("target", "_blank");
    } else {
      opening.tag = "abbr";
      closing.tag = "abbr";
      opening.attrs = [["title", `The directory ${path} of the repository`]];
    }
  }
}

/** Returns the path from the root of the repository to which a relative link leads, and its anchor with the `#`. */
export function resolveLink(from: string, href: string): { path: string; hash: string } {
  const [file = "", anchor] = decodeURI(href).split("#");
  const path = posix.join(posix.dirname(from), file).replace(/\/$/, "");
  return { path, hash: anchor === undefined ? "" : `#${anchor}` };
}
