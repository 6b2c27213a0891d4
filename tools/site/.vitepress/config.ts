import { join } from "node:path";
import { slug } from "github-slugger";
import { defineConfig } from "vitepress";
import { RepositoryLinks } from "../src/links.ts";
import { ROOT, SITE_DIRECTORY, STAGE_DIRECTORY } from "../src/pages.ts";
import { INDEX_OPTIONS } from "../src/search.ts";
import { sidebar } from "../src/sidebar.ts";

/** The search ignores these headings of the API reference, so that a method is one result. */
const SIGNATURE_HEADINGS =
  /<h[4-6] id="(?:call-signature|parameters|type-parameters|returns|throws|example|inherited-from|implementation-of).*/g;

const links = new RepositoryLinks();

export default defineConfig({
  title: "dister",
  description: "Service discovery and replicated configuration for plain machines.",
  head: [["link", { rel: "icon", href: "/icon.svg" }]],
  srcDir: STAGE_DIRECTORY,
  outDir: SITE_DIRECTORY,
  cacheDir: "dist/cache",
  buildEnd: () => links.copyLinkedFiles(),
  markdown: {
    // The pages are in GitHub's Markdown: they have its anchors, and braces are only text.
    anchor: { slugify: (heading) => slug(heading) },
    attrs: false,
    config: (markdown) => links.install(markdown),
  },
  themeConfig: {
    logo: "/icon.svg",
    nav: [
      { text: "Tutorial", link: "/docs/guides/tutorial" },
      { text: "All pages", link: "/docs/" },
      { text: "Changelog", link: "/CHANGELOG" },
    ],
    sidebar: sidebar(),
    outline: [2, 3],
    search: {
      provider: "local",
      options: {
        detailedView: true,
        miniSearch: { options: INDEX_OPTIONS },
        _render: async (source, env, markdown) =>
          (await markdown.renderAsync(source, env)).replace(SIGNATURE_HEADINGS, ""),
      },
    },
  },
  vite: {
    // VitePress sends the functions of its search options to the browser as text, so they could not import a stemmer.
    resolve: { alias: { "../support/local-search": join(ROOT, "tools/site/src/search.ts") } },
    // The search index is one large chunk, which is loaded only for a search.
    build: { chunkSizeWarningLimit: 4_000 },
  },
});
