// Generates a client from the committed OpenAPI document, with the command that docs/reference/http-api.md shows.

import { execFile } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { startTestNode } from "@dister/daemon/testing";
import ts from "typescript";
import { afterAll, beforeAll, expect, test } from "vitest";

const DOCUMENT = join(import.meta.dirname, "../../../../docs/reference/openapi.json");
const project = mkdtempSync(join(tmpdir(), "dister-openapi-"));
const runNode = (...args: string[]) => promisify(execFile)(process.execPath, args, { cwd: project });

beforeAll(async () => {
  cpSync(join(import.meta.dirname, "project"), project, { recursive: true });
  symlinkSync(join(import.meta.dirname, "../../node_modules"), join(project, "node_modules"), "junction");
  await runNode(
    "node_modules/openapi-typescript/bin/cli.js",
    DOCUMENT,
    "--default-non-nullable=false",
    "-o",
    "api.mts",
  );
});
afterAll(() => rmSync(project, { recursive: true }));

test("a program with the generated client compiles strictly, without a cast, a value of type any, or a non-null assertion", () => {
  const config: unknown = JSON.parse(readFileSync(join(project, "tsconfig.json"), "utf8"));
  const { fileNames, options } = ts.parseJsonConfigFileContent(config, ts.sys, project);
  const program = ts.createProgram(fileNames, options);
  expect(ts.formatDiagnostics(ts.getPreEmitDiagnostics(program), ts.createCompilerHost(options))).toBe("");

  const checker = program.getTypeChecker();
  const unchecked: string[] = [];
  const visit = (node: ts.Node): void => {
    const isAny = ts.isIdentifier(node) && checker.getTypeAtLocation(node) === checker.getAnyType();
    if (isAny || ts.isAssertionExpression(node) || ts.isNonNullExpression(node)) unchecked.push(node.getText());
    ts.forEachChild(node, visit);
  };
  visit(program.getSourceFile(join(project, "program.mts"))!);
  expect(unchecked).toEqual([]);
});

test("no reply is a union, which a program would have to narrow", () => {
  const { paths, components } = JSON.parse(readFileSync(DOCUMENT, "utf8"));
  const routes = Object.values<object>(paths).flatMap((methods) => Object.values(methods));
  for (const { operationId, responses } of routes) {
    const contents = Object.values<{ schema: { $ref: string } }>(responses[200]?.content ?? {});
    expect(contents, operationId).toHaveLength(responses[204] ? 0 : 1);
    for (const { schema } of contents)
      expect(components.schemas[schema.$ref.split("/").at(-1)!].type, operationId).toMatch(/^(object|array|string)$/);
  }
});

test("the program uses the keys, services, balancing, and locks of a node", async () => {
  await using node = await startTestNode();
  const script = `import { main } from "./program.mts"; console.log(JSON.stringify(await main("${node.url}")));`;
  const { stdout } = await runNode("--input-type=module", "--eval", script);
  expect(JSON.parse(stdout)).toEqual({
    keys: { values: ["blue", "large"], afterDelete: "DISTER_ERR_KEY_NOT_FOUND" },
    services: { weights: [5] },
    balance: { id: "127.0.0.1:8080", port: 8080 },
    lock: { second: "DISTER_ERR_LOCK_HELD", lateWrite: "DISTER_ERR_CONFLICT" },
  });
});
