import { rmSync } from "node:fs";
import { join } from "node:path";
import { Application, Converter, ReflectionKind, Renderer, type TypeDocOptions } from "typedoc";
import type { PluginOptions } from "typedoc-plugin-markdown";
import { CLASS_GROUP, CLASS_ROUTER, installClassPages } from "./class-pages.ts";
import { API_PAGES, pageOf, ROOT, STAGE_DIRECTORY } from "./pages.ts";

const OUTPUT = join(STAGE_DIRECTORY, "api");

const OPTIONS: TypeDocOptions & PluginOptions = {
  entryPoints: API_PAGES.map(({ source }) => `../../${source}`),
  tsconfig: join(ROOT, "tools/site/tsconfig.typedoc.json"),
  plugin: ["typedoc-plugin-markdown"],
  out: OUTPUT,
  router: CLASS_ROUTER,
  name: "dister",
  readme: "none",
  logLevel: "Warn",
  // `pnpm typecheck` checks the types.
  skipErrorChecking: true,
  excludeInternal: true,
  excludeExternals: true,
  disableSources: true,
  groupOrder: [CLASS_GROUP, "Functions", "Interfaces", "Constructors", "Properties", "*"],
  indexFormat: "table",
  pageTitleTemplates: { member: "{name}" },
  // TypeDoc numbers equal names differently from VitePress, so its links need anchors of their own.
  useHTMLAnchors: true,
  anchorPrefix: "api-",
  hidePageHeader: true,
  hideBreadcrumbs: true,
  useCodeBlocks: true,
  expandObjects: true,
  expandParameters: true,
  sanitizeComments: true,
  parametersFormat: "table",
  interfacePropertiesFormat: "table",
  classPropertiesFormat: "table",
  typeAliasPropertiesFormat: "table",
  typeDeclarationFormat: "table",
  propertyMembersFormat: "table",
  tableColumnSettings: { hideInherited: true, hideModifiers: true, hideOverrides: true },
};

/** Writes one Markdown page for each public entry and each class, from the sources and their doc comments. */
export async function writeApiReference(): Promise<void> {
  const typedoc = await Application.bootstrapWithPlugins(OPTIONS);
  installClassPages(typedoc);
  // TypeDoc names a module after its file, but a reader knows it by the name in an import.
  typedoc.converter.on(Converter.EVENT_CREATE_DECLARATION, (_context, reflection) => {
    if (!reflection.kindOf(ReflectionKind.Module)) return;
    const files = [`${reflection.name}.ts`, `${reflection.name}/index.ts`];
    reflection.name = API_PAGES.find(({ source }) => files.includes(source))!.specifier;
  });
  typedoc.renderer.on(Renderer.EVENT_END_PAGE, (page) => {
    page.contents = withLinksToPages(page.contents ?? "");
  });
  const project = await typedoc.convert();
  if (project !== undefined) await typedoc.generateOutputs(project);
  if (project === undefined || typedoc.logger.hasErrors()) throw new Error("TypeDoc has failed; its errors are above.");
  // docs/README.md already lists the entries.
  rmSync(join(OUTPUT, "README.md"));
}

/** Doc comments name a page by its path in the repository, such as docs/reference/limits.md. */
function withLinksToPages(text: string): string {
  return text.replace(/(?<=\s)(?:docs|packages)\/[\w/-]{1,80}\.md/g, (path) => {
    const page = pageOf(path);
    return page === undefined ? path : `[${path}](/${page})`;
  });
}
