// Loads built declarations without the members that are tagged as internal. The build cannot leave those members out, because
// internal declarations refer to them. With them, API Extractor would also report all the types that only they reach.

import { createRequire } from "node:module";
import type TypeScript from "typescript";

const extractorPath = createRequire(import.meta.url).resolve("@microsoft/api-extractor");

/** The compiler of API Extractor, which cannot read the syntax trees of another version. */
export const ts: typeof TypeScript = createRequire(extractorPath)("typescript");

export function publicProgram(files: readonly string[]): TypeScript.Program {
  const options = {
    module: ts.ModuleKind.NodeNext,
    lib: ["lib.es2024.d.ts"],
    types: ["node"],
    strict: true,
    skipLibCheck: true,
  };
  const host = ts.createCompilerHost(options);
  host.readFile = (path) => {
    const text = ts.sys.readFile(path);
    return text?.includes("@internal") ? withoutInternalMembers(path, text) : text;
  };
  return ts.createProgram(files, options, host);
}

function withoutInternalMembers(path: string, text: string): string {
  const internal: TypeScript.Node[] = [];
  const visit = (node: TypeScript.Node): void => {
    const isMember = ts.isClassElement(node) || ts.isTypeElement(node);
    if (isMember && ts.getJSDocTags(node).some(({ tagName }) => tagName.text === "internal")) internal.push(node);
    else node.forEachChild(visit);
  };
  visit(ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true));
  return internal.reduceRight((rest, { pos, end }) => rest.slice(0, pos) + rest.slice(end), text);
}
