// Writes the reference of `@dister/client` from its doc comments: `pnpm reference`.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  Application,
  type Context,
  Converter,
  type DeclarationReflection,
  ReflectionKind,
  type SignatureReflection,
  type TypeDocOptions,
  UnknownType,
} from "typedoc";
import type { PluginOptions } from "typedoc-plugin-markdown";
import ts from "typescript";

const ROOT = join(import.meta.dirname, "../../..");
const NOTICE =
  "<!-- Generated from the doc comments in packages/client/src. Change those, and run `pnpm reference`. -->";

const INFERRED = /^OperationReply<|typeof (?!ERRORS)/;

/** Path of the page. */
export const REFERENCE: string = join(ROOT, "docs/reference/client.md");

const OPTIONS: TypeDocOptions & PluginOptions = {
  plugin: [import.meta.resolve("typedoc-plugin-markdown")],
  entryPoints: [join(ROOT, "packages/client/src/index.ts")],
  tsconfig: join(import.meta.dirname, "../tsconfig.reference.json"),
  skipErrorChecking: true,
  logLevel: "Warn",
  validation: { notDocumented: true, notExported: false },
  requiredToBeDocumented: ["Class", "Function", "Interface", "Method", "TypeAlias", "Variable"],
  excludeExternals: true,
  disableSources: true,
  name: "The library: `@dister/client`",
  readme: "none",
  router: "module",
  sort: ["alphabetical"],
  groupOrder: ["Functions", "Interfaces", "Properties", "Methods", "Type Aliases", "*"],
  hidePageHeader: true,
  useCodeBlocks: true,
  expandObjects: true,
  expandParameters: true,
  parametersFormat: "table",
  interfacePropertiesFormat: "table",
  classPropertiesFormat: "table",
  typeDeclarationFormat: "table",
  tableColumnSettings: { hideModifiers: true, hideInherited: true, hideOverrides: true, hideDefaults: true },
};

/** Returns the page. Throws if an export or a method has no comment, or a comment names what does not exist. */
export async function clientReference(): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), "dister-reference-"));
  try {
    const app = await Application.bootstrapWithPlugins({ ...OPTIONS, out: folder });
    app.converter.on(Converter.EVENT_CREATE_SIGNATURE, typeSignature);
    app.converter.on(Converter.EVENT_CREATE_DECLARATION, typeDeclaration);
    app.converter.on(Converter.EVENT_RESOLVE_END, removeInherited);
    const project = await app.convert();
    if (project !== undefined) {
      app.validate(project);
      await app.generateOutputs(project);
    }
    if (app.logger.hasWarnings() || app.logger.hasErrors()) throw new Error("the doc comments have the problems above");
    const page = withoutRepetitions(readFileSync(join(folder, "README.md"), "utf8"));
    return `${NOTICE}\n\n${page.replace(/\b(docs|packages)\/[\w/-]+\.md\b/g, "[$&](../../$&)")}`;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Uses the types as they are written. The compiler loses the names of those that come from schemas. */
function typeSignature(context: Context, signature: SignatureReflection, node?: ts.Node): void {
  if (node === undefined || !ts.isFunctionLike(node)) return;
  const typeOf = (type: ts.TypeNode) => context.converter.convertType(context, type);
  if (node.type !== undefined) signature.type = typeOf(node.type);
  for (const [at, parameter] of signature.parameters?.entries() ?? []) {
    const written = node.parameters[at]?.type;
    if (written !== undefined && ts.isTypeReferenceNode(written)) parameter.type = typeOf(written);
  }
}

/** Spells out an alias that only refers to a schema or a constant, which the reader cannot see. The error codes have their own page. */
function typeDeclaration(context: Context, declaration: DeclarationReflection): void {
  const node = context.getSymbolFromReflection(declaration)?.declarations?.[0];
  if (node === undefined) return;
  if (declaration.name === "ERRORS") {
    declaration.type = new UnknownType("Record<ErrorCode, ErrorKind>");
  } else if (ts.isPropertyDeclaration(node) && node.type !== undefined) {
    declaration.type = context.converter.convertType(context, node.type);
  } else if (ts.isTypeAliasDeclaration(node) && INFERRED.test(node.type.getText())) {
    const type = new UnknownType(spelled(context.checker, node));
    // TypeDoc sets the type of an alias after this event.
    context.converter.deferConversion(() => {
      declaration.type = type;
    });
  }
}

function spelled(checker: ts.TypeChecker, alias: ts.TypeAliasDeclaration): string {
  const { InTypeAlias, MultilineObjectLiterals, NoTruncation } = ts.NodeBuilderFlags;
  const flags = InTypeAlias | MultilineObjectLiterals | NoTruncation;
  const node = checker.typeToTypeNode(checker.getTypeAtLocation(alias), undefined, flags)!;
  return ts.createPrinter().printNode(ts.EmitHint.Unspecified, node, alias.getSourceFile());
}

/** A member is described once, at the type that declares it. */
function removeInherited({ project }: Context): void {
  const members = project.getReflectionsByKind(ReflectionKind.SomeMember);
  const inherited = members.filter((member) => member.isDeclaration() && member.inheritedFrom?.reflection);
  for (const member of inherited) project.removeReflection(member);
}

/** Removes the sections that only repeat a signature, or name only internal types. */
function withoutRepetitions(page: string): string {
  const isRepetition = (section: string): boolean => {
    const [heading, ...blocks] = section.trim().split("\n\n");
    const title = heading!.replace(/^#+ /, "");
    if (/^(Type )?Parameters$/.test(title)) return !section.includes("| Description |");
    if (title === "Returns") return blocks.length === 1;
    if (title === "Extends") return !/\]\(#|Disposable|Error/.test(section);
    return ["Extended by", "Inherited from", "Overrides"].includes(title);
  };
  const sections = page.replaceAll("\n***\n", "").split(/^(?=#+ )/m);
  return `${sections
    .filter((section) => !isRepetition(section))
    .join("")
    .trimEnd()}\n`;
}

if (import.meta.main) writeFileSync(REFERENCE, await clientReference());
