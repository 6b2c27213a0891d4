// Reads the public API from the built type declarations. docs/reference/compatibility.md says what is internal.

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Extractor, ExtractorConfig, ExtractorLogLevel } from "@microsoft/api-extractor";
import type TypeScript from "typescript";
import { type Entry, publicEntries, ROOT } from "./public-entries.ts";
import { publicProgram, ts } from "./public-program.ts";

/** The keys of the configuration have descriptions in their schema and in docs/reference/configuration.md, instead of comments. */
const CONFIG_TYPE = "ConfigInput";

/** All public entries in one run of the compiler, so that the types that they share are loaded only once. */
export class PublicApi {
  readonly entries = publicEntries();
  readonly #program = publicProgram(this.entries.map(({ typesFile }) => typesFile));
  readonly #checker = this.#program.getTypeChecker();

  /** Returns the text that the report of an entry should have. */
  report(entry: Entry): string {
    const scratch = mkdtempSync(join(tmpdir(), "dister-api-"));
    try {
      const errors: string[] = [];
      Extractor.invoke(configOf(entry, scratch), {
        compilerState: { program: this.#program },
        localBuild: true,
        messageCallback: (message) => {
          message.handled = true;
          if (message.logLevel === ExtractorLogLevel.Error) errors.push(message.formatMessageWithLocation(ROOT));
        },
      });
      if (errors.length > 0) throw new Error(errors.join("\n"));
      // The tool also marks members that inherit their comment from a contract. `undocumented` finds the real gaps.
      return readFileSync(join(scratch, "report.api.md"), "utf8").replace(/^ +\/\/ \(undocumented\)\n/gm, "");
    } finally {
      rmSync(scratch, { recursive: true });
    }
  }

  /** Returns the names that a report imports from one of our packages, although the main entry of that package lacks them. */
  internalImports(report: string): string[] {
    const imports = [...report.matchAll(/^import (?:type )?(?:\{ )?([\w*]+) [^'\n]*'(@dister\/\w+)/gm)];
    return imports.flatMap(([, name, packageName]) => {
      const main = this.entries.find(({ specifier }) => specifier === packageName);
      const isPublic = main !== undefined && this.#exportsOf(main).some((symbol) => symbol.name === name);
      return isPublic ? [] : [`${name} of ${packageName}`];
    });
  }

  /**
   * Returns the exports, methods, and options for which an editor shows no doc comment. An option is a field of a type whose name
   * ends with `Options`.
   */
  undocumented(entry: Entry): string[] {
    const checker = this.#checker;
    const lacksComment = (symbol: TypeScript.Symbol): boolean => symbol.getDocumentationComment(checker).length === 0;
    return this.#exportsOf(entry).flatMap((exported) => {
      const { name } = exported;
      const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
      const hasOptions = name.endsWith("Options");
      const members = this.#membersOf(symbol).filter(({ flags }) => hasOptions || flags & ts.SymbolFlags.Method);
      const gaps = members.filter(lacksComment).map((member) => `${name}.${member.name}`);
      return lacksComment(symbol) ? [name, ...gaps] : gaps;
    });
  }

  #exportsOf({ typesFile }: Entry): TypeScript.Symbol[] {
    return this.#checker.getExportsOfModule(
      this.#checker.getSymbolAtLocation(this.#program.getSourceFile(typesFile)!)!,
    );
  }

  /** Includes static and inherited members, except those of other people's packages and of the configuration. */
  #membersOf(symbol: TypeScript.Symbol): TypeScript.Symbol[] {
    const members = [
      ...this.#checker.getDeclaredTypeOfSymbol(symbol).getProperties(),
      ...(symbol.exports?.values() ?? []),
    ];
    const needsComment = (node: TypeScript.Node): boolean => {
      const isOfConfig = ts.findAncestor(node, ts.isTypeAliasDeclaration)?.name.text === CONFIG_TYPE;
      return !node.getSourceFile().fileName.includes("/node_modules/") && !isOfConfig;
    };
    return members.filter(({ declarations }) => declarations?.every(needsComment));
  }
}

function configOf({ directory, typesFile }: Entry, reportFolder: string): ExtractorConfig {
  return ExtractorConfig.prepare({
    configObjectFullPath: undefined,
    packageJsonFullPath: join(directory, "package.json"),
    configObject: {
      projectFolder: directory,
      mainEntryPointFilePath: typesFile,
      // The server exports internal parts of raft, such as `IdentityFile`, so its report must spell them out.
      bundledPackages: ["@dister/raft"],
      compiler: { overrideTsconfig: {} },
      newlineKind: "lf",
      apiReport: {
        enabled: true,
        includeForgottenExports: true,
        reportFileName: "report",
        reportFolder,
        reportTempFolder: reportFolder,
      },
      messages: { compilerMessageReporting: { default: { logLevel: ExtractorLogLevel.Error } } },
    },
  });
}
