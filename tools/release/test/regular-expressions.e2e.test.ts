// Finds regular expressions in the shipped source that can take more than linear time. Any text may come from a visitor or from a
// program, and one slow match stalls the whole event loop.
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { check } from "recheck";
import ts from "typescript";
import { expect, it } from "vitest";
import { ROOT } from "../src/staged.ts";

/** Without time limits, the result does not depend on the speed of the machine. The checker still limits its steps. */
const NO_TIME_LIMITS = { timeout: null, seedingTimeout: null, incubationTimeout: null, attackTimeout: null };

interface Pattern {
  /** Undefined if it cannot be read from the code. */
  readonly source: string | undefined;
  readonly flags: string;
  readonly line: number;
}

/** Returns the value of a text that is built from constants of its file. Two words stand for a list of alternatives. */
function textOf(node: ts.Node | undefined): string | undefined {
  if (node === undefined) return undefined;
  if (ts.isStringLiteralLike(node)) return node.text;
  if (ts.isCallExpression(node)) return node.getText().endsWith('.join("|")') ? "one|other" : undefined;
  if (ts.isIdentifier(node)) {
    const statements = node.getSourceFile().statements.filter(ts.isVariableStatement);
    const constants = statements.flatMap(({ declarationList }) => declarationList.declarations);
    return textOf(constants.find(({ name }) => name.getText() === node.text)?.initializer);
  }
  if (!ts.isTemplateExpression(node)) return undefined;
  const parts = node.templateSpans.flatMap(({ expression, literal }) => [textOf(expression), literal.text]);
  return parts.includes(undefined) ? undefined : node.head.text + parts.join("");
}

function patternsIn(path: string, text: string): Pattern[] {
  const file = ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true);
  const patterns: Pattern[] = [];
  const lineOf = (node: ts.Node): number => file.getLineAndCharacterOfPosition(node.getStart()).line + 1;
  const visit = (node: ts.Node): void => {
    if (ts.isRegularExpressionLiteral(node)) {
      const end = node.text.lastIndexOf("/");
      patterns.push({ source: node.text.slice(1, end), flags: node.text.slice(end + 1), line: lineOf(node) });
    } else if ((ts.isNewExpression(node) || ts.isCallExpression(node)) && node.expression.getText() === "RegExp") {
      const [source, flags] = node.arguments ?? [];
      patterns.push({ source: textOf(source), flags: textOf(flags) ?? "", line: lineOf(node) });
    }
    ts.forEachChild(node, visit);
  };
  visit(file);
  return patterns;
}

async function problemOf({ source, flags }: Pattern): Promise<string | undefined> {
  if (source === undefined)
    return "this pattern cannot be checked. Build it from constants, or use the methods of strings";
  const result = await check(source, flags, NO_TIME_LIMITS);
  if (result.status === "safe") return undefined;
  const why = result.status === "vulnerable" ? `is slow for ${result.attack.pattern}` : "cannot be checked";
  return `/${source}/${flags} ${why}`;
}

async function problemsIn(path: string, text: string): Promise<string[]> {
  const problems: string[] = [];
  for (const pattern of patternsIn(path, text)) {
    const problem = await problemOf(pattern);
    if (problem !== undefined) problems.push(`${path}:${pattern.line}: ${problem}`);
  }
  return problems;
}

it.for([
  String.raw`/\s*,\s*/`,
  "/^(?:a+)+$/",
  String.raw`/\/\*.*?\*\//`,
  `new RegExp(\`\${SPACE}+$\`)`,
  "new RegExp(text)",
])("the check of regular expressions reports %s", async (code) => {
  expect(await problemsIn("sample.ts", `const SPACE = " "; text.split(${code});`)).toHaveLength(1);
});

it.for(globSync("{apps,packages}/*", { cwd: ROOT }))(
  "no regular expression of %s is slower than linear",
  async (directory) => {
    const paths = globSync(`${directory}/{src,bin}/**/*.{ts,tsx,js,mjs}`, {
      cwd: ROOT,
      exclude: ["**/*.test.{ts,tsx}"],
    });
    const problems: string[] = [];
    for (const path of paths) problems.push(...(await problemsIn(path, readFileSync(join(ROOT, path), "utf8"))));
    expect([paths.length > 0, problems]).toEqual([true, []]);
  },
);
