import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import ts from "typescript";
import { ROOT } from "./programs.ts";
import { runTool } from "./run-tool.ts";

/** The packages whose types a standalone file contains, instead of importing them. */
export const INLINED_PACKAGES = ["types", "testing", "model", "balance"];

/** What TypeScript lacks before 5.4, or without the library `esnext.disposable`, with which the global part merges. */
const POLYFILLS = `type NoInfer<T> = [T][T extends unknown ? 0 : never];
declare global {
  interface SymbolConstructor { readonly dispose: unique symbol; readonly asyncDispose: unique symbol }
  interface Disposable { [Symbol.dispose](): void }
  interface AsyncDisposable { [Symbol.asyncDispose](): PromiseLike<void> }
}`;

/** The compiler prints an instance of this type with all its fields, and without names. */
const SPELLED =
  "type Spelled<T> = T extends string | number | boolean | Uint8Array ? T : T extends object ? { [K in keyof T]: Spelled<T[K]> } : T;";

/**
 * Returns the declarations of an entry as one file that imports neither zod nor `@dister/types`. Types that are inferred from
 * schemas are spelled out, so that users need no zod, and no TypeScript that is new enough for it.
 * @param entry - a declaration file in `declarations`, which also has the declarations of the inlined packages.
 */
export function standaloneTypes(entry: string, declarations: string): string {
  const directory = mkdtempSync(join(declarations, "bundle-"));
  const paths = Object.fromEntries(INLINED_PACKAGES.flatMap(pathsOf));
  // tsup bundles the `paths` of the configuration, and leaves all other packages as imports.
  const config = join(declarations, `${basename(directory)}.json`);
  writeFileSync(config, JSON.stringify({ compilerOptions: { module: "NodeNext", paths } }));
  const args = [`--entry.bundle=${entry}`, "--no-config", "--format=esm", "--dts-only", `--out-dir=${directory}`];
  runTool("tsup", [...args, `--tsconfig=${config}`], declarations);
  return withoutZod(readFileSync(join(directory, "bundle.d.mts"), "utf8"));
}

/** Maps each entry of a package to its compiled declarations, as the option `paths` of TypeScript does. */
function pathsOf(name: string): [string, string[]][] {
  const { exports } = JSON.parse(readFileSync(join(ROOT, "packages", name, "package.json"), "utf8"));
  return Object.keys(exports).flatMap((entry): [string, string[]][] => {
    const source: string | undefined = exports[entry]["@dister/source"];
    if (source === undefined) return [];
    return [[`@dister/${name}${entry.slice(1)}`, [`./packages/${name}${source.slice(1).replace(/\.ts$/, ".d.ts")}`]]];
  });
}

function withoutZod(text: string): string {
  const bundle = new Declarations(text);
  const inferred = bundle.inferredAliases();
  const spelled = new Declarations(replaceBodies(text, inferred));
  const used = spelled.reachableFrom(spelled.statements.filter(ts.isExportDeclaration));
  const result = spelled.statements
    .filter((statement) => used.has(statement))
    .map((statement) => statement.getFullText());
  if ([...used].some(isZodImport))
    throw new Error(`a public type needs zod; give it a type alias:\n${result.join("")}`);
  return `${result.join("").trim()}\n${POLYFILLS}\n`;
}

/** The statements of a declaration file, and which of them refer to which. */
class Declarations {
  readonly statements: readonly ts.Statement[];
  readonly #byName = new Map<string, ts.Statement[]>();

  constructor(text: string) {
    this.statements = ts.createSourceFile("bundle.d.ts", text, ts.ScriptTarget.Latest, true).statements;
    for (const statement of this.statements) {
      for (const name of declaredNames(statement))
        this.#byName.set(name, [...(this.#byName.get(name) ?? []), statement]);
    }
  }

  /** The aliases that name zod or a schema themselves, and that the exports use. */
  inferredAliases(): ts.TypeAliasDeclaration[] {
    const isSchema = (statement: ts.Statement): boolean =>
      !ts.isTypeAliasDeclaration(statement) &&
      !ts.isInterfaceDeclaration(statement) &&
      !ts.isClassDeclaration(statement) &&
      [...this.reachableFrom([statement])].some(isZodImport);
    const isInferred = (statement: ts.Statement): statement is ts.TypeAliasDeclaration =>
      ts.isTypeAliasDeclaration(statement) && this.#usedBy(statement).some(isSchema);
    return [...this.reachableFrom(this.statements.filter(ts.isExportDeclaration), isInferred)].filter(isInferred);
  }

  reachableFrom(roots: readonly ts.Statement[], isEnd?: (statement: ts.Statement) => boolean): Set<ts.Statement> {
    const found = new Set(roots);
    for (const statement of found) if (!isEnd?.(statement)) for (const used of this.#usedBy(statement)) found.add(used);
    return found;
  }

  #usedBy(node: ts.Node): ts.Statement[] {
    const used = ts.isIdentifier(node) && isReference(node) ? [...(this.#byName.get(node.text) ?? [])] : [];
    node.forEachChild((child) => void used.push(...this.#usedBy(child)));
    return used;
  }
}

function declaredNames(statement: ts.Node): string[] {
  if (ts.isExportDeclaration(statement)) return [];
  const name = ts.getNameOfDeclaration(statement as ts.Declaration);
  const names = name !== undefined && ts.isIdentifier(name) && !ts.isIdentifier(statement) ? [name.text] : [];
  if (names.length === 0 || ts.isImportClause(statement))
    statement.forEachChild((child) => void names.push(...declaredNames(child)));
  return names;
}

/** False for the name of a field, a parameter, or a declaration. */
function isReference(name: ts.Identifier): boolean {
  const { parent } = name;
  if (ts.isExportSpecifier(parent)) return name === (parent.propertyName ?? parent.name);
  return !("name" in parent && parent.name === name) && !(ts.isQualifiedName(parent) && parent.right === name);
}

function isZodImport(statement: ts.Statement): boolean {
  return ts.isImportDeclaration(statement) && /^.zod\b/.test(statement.moduleSpecifier.getText());
}

/** Replaces the body of each alias with its fields. An alias with a parameter becomes a table of all its instances. */
function replaceBodies(text: string, aliases: readonly ts.TypeAliasDeclaration[]): string {
  const sorted = aliases.toSorted((a, b) => b.pos - a.pos);
  const parameterOf = (alias: ts.TypeAliasDeclaration) => alias.typeParameters?.[0];
  const types = sorted.map((alias) => {
    const keys = parameterOf(alias)?.constraint?.getText();
    return keys === undefined ? alias.name.text : `{ [Key in ${keys}]: ${alias.name.text}<Key> }`;
  });
  const bodies = spell(text, types);
  return sorted.reduce((result, alias, at) => {
    const index = parameterOf(alias) === undefined ? "" : `[${parameterOf(alias)!.name.text}]`;
    return `${result.slice(0, alias.type.pos)} ${bodies[at]}${index}${result.slice(alias.type.end)}`;
  }, text);
}

function spell(declarations: string, types: readonly string[]): string[] {
  // It is never written. Only its place matters, from which zod is found.
  const path = join(ROOT, "packages/types/spelled.d.ts");
  const text = [declarations, SPELLED, ...types.map((type, at) => `type Spelled${at} = Spelled<${type}>;`)].join("\n");
  const options = { strict: true, exactOptionalPropertyTypes: true, module: ts.ModuleKind.NodeNext, types: [] };
  const host = ts.createCompilerHost(options);
  host.readFile = (file) => (resolve(file) === path ? text : ts.sys.readFile(file));
  const program = ts.createProgram([path], options, host);
  const checker = program.getTypeChecker();
  const file = program.getSourceFile(path)!;
  const flags =
    ts.NodeBuilderFlags.NoTruncation | ts.NodeBuilderFlags.InTypeAlias | ts.NodeBuilderFlags.MultilineObjectLiterals;
  return file.statements.slice(file.statements.length - types.length).map((alias, at) => {
    const node = checker.typeToTypeNode(checker.getTypeAtLocation(alias), undefined, flags)!;
    const body = ts.createPrinter().printNode(ts.EmitHint.Unspecified, node, file);
    // The compiler prints `any` for a recursive type.
    if (/[:|<] ?any\b|Spelled/.test(body)) throw new Error(`cannot spell out ${types[at]}:\n${body}`);
    return body.replaceAll(/Uint8Array<\w+>/g, "Uint8Array");
  });
}
