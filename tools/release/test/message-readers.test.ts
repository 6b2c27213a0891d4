// The rule of CONTRIBUTING.md: no logic reads the text of a message. It reads a code or a typed field, or compares the whole text
// with a constant that the writer shares. The search goes by names, so it finds mistakes, and proves nothing.
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";
import { expect, it } from "vitest";
import { ROOT } from "../src/staged.ts";

/** For each file that reads such a text: the number of lines that do so, and why they must. */
const EXCEPTIONS: Readonly<Record<string, readonly [lines: number, why: string]>> = {
  "apps/cli/src/deploy/project/git-commit.ts": [
    5,
    "splits the output of Git into lines, and shortens its error for display",
  ],
  "apps/cli/src/deploy/project/deploy-file.ts": [1, "escapes each line of a message for display"],
  "apps/cli/src/run.ts": [3, "Commander has the words of the user, which must be hidden, only in its message"],
  "apps/cli/src/terminal/failure.ts": [2, "removes Commander's prefix; `reason` holds a code of Node.js"],
  "apps/cli/src/terminal/json-text.ts": [2, "JSON.parse has the position only in its message"],
  "apps/console/src/editor/syntax.ts": [1, "shortens the message of JSON.parse for display"],
  "apps/console/src/pages/balancing.tsx": [1, "shortens a text for display"],
  "packages/client/src/connection/http-transport.ts": [1, "fetch refuses a port without a code"],
  "packages/consul/src/outage/keeping-relay.ts": [1, "servers of 0.3.0 mark this reply only by its text"],
  "packages/health/src/probes/pgsql-probe.ts": [
    1,
    "pg reports missing TLS without a code; only the output depends on it",
  ],
  "packages/types/src/schema/problem.ts": [1, "shortens the message of zod for display"],
};

const MESSAGE_NAME = /(?:message|reason|output|stderr|problem|summary|notReady|waitingFor|msg|^What|^got|^caller)$/i;
const SEARCHES = /^(?:includes|startsWith|endsWith|match|matchAll|indexOf|search|split|replace|replaceAll)$/;

function isMessage(node: ts.Node | undefined): boolean {
  if (node === undefined) return false;
  if (ts.isIdentifier(node)) return MESSAGE_NAME.test(node.text);
  if (ts.isPropertyAccessExpression(node)) return MESSAGE_NAME.test(node.name.text);
  if (ts.isElementAccessExpression(node)) return isMessageKey(node);
  if (ts.isParenthesizedExpression(node) || ts.isNonNullExpression(node)) return isMessage(node.expression);
  if (ts.isBinaryExpression(node)) return isMessage(node.left);
  return ts.isCallExpression(node) && node.expression.getText() === "String" && isMessage(node.arguments[0]);
}

function isMessageKey({ argumentExpression: key }: ts.ElementAccessExpression): boolean {
  return ts.isStringLiteral(key) && MESSAGE_NAME.test(key.text);
}

/** Whether a node is a text of several words. A single word is a code. */
function isProse(node: ts.Node | undefined): boolean {
  return node !== undefined && ts.isStringLiteralLike(node) && /[a-z] [a-z]/i.test(node.text);
}

function readsMessage(node: ts.Node): boolean {
  if (ts.isBinaryExpression(node)) {
    return /^[!=]==$/.test(node.operatorToken.getText()) && isMessage(node.left) && isProse(node.right);
  }
  if (!ts.isCallExpression(node) || !ts.isPropertyAccessExpression(node.expression)) return false;
  const { name, expression: receiver } = node.expression;
  const [argument] = node.arguments;
  if (name.text === "test" || name.text === "exec") return isMessage(argument);
  if (!SEARCHES.test(name.text)) return false;
  return isMessage(receiver) || /^CANNOT_/.test(argument?.getText() ?? "");
}

function readingLines(path: string, text: string): number[] {
  const source = ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true);
  const lines = new Set<number>();
  const visit = (node: ts.Node): void => {
    if (readsMessage(node)) lines.add(source.getLineAndCharacterOfPosition(node.getStart()).line + 1);
    ts.forEachChild(node, visit);
  };
  visit(source);
  return [...lines];
}

it.each([
  'output.startsWith("timed out")',
  "/refused/.test(error.message)",
  'String(details["got"]).startsWith("none")',
  'error.reason === "the peer closed"',
])("the search finds %s", (code) => {
  expect(readingLines("sample.ts", code)).toEqual([1]);
});

it("no logic reads the text of a message, apart from the listed exceptions", { tags: "slow" }, () => {
  const exclude = ["**/*.test.ts", "packages/testing/**"];
  const paths = globSync("{packages,apps}/*/src/**/*.{ts,tsx}", { cwd: ROOT, exclude });
  const wrong = paths.flatMap((path) => {
    const lines = readingLines(path, readFileSync(join(ROOT, path), "utf8"));
    const [allowed = 0] = EXCEPTIONS[path] ?? [];
    return lines.length === allowed ? [] : [`${path}: lines [${lines.join(", ")}], but ${allowed} are listed`];
  });
  expect(wrong).toEqual([]);
});
