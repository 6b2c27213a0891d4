// Generates two clients from the committed OpenAPI document, with the commands that docs/reference/http-api.md shows.

import { execFile } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { startTestNode } from "@dister/daemon/testing";
import ts from "typescript";
import { afterAll, beforeAll, expect, test } from "vitest";

const DOCUMENT = join(import.meta.dirname, "../../../../docs/reference/openapi.json");
const project = mkdtempSync(join(tmpdir(), "dister-openapi-"));
const runNode = (...args: string[]) => promisify(execFile)(process.execPath, args, { cwd: project });
let program: ts.Program;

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
  await runNode("node_modules/@hey-api/openapi-ts/bin/run.js", "-i", DOCUMENT, "-o", "hey");
  const config: unknown = JSON.parse(readFileSync(join(project, "tsconfig.json"), "utf8"));
  const { fileNames, options } = ts.parseJsonConfigFileContent(config, ts.sys, project);
  program = ts.createProgram(fileNames, options);
  program.emit();
});
afterAll(() => rmSync(project, { recursive: true }));

/** Calls a function of a compiled program in a process of its own. */
async function resultOf(file: string, name: string, url: string): Promise<unknown> {
  const script = `import { ${name} } from "./${file}"; console.log(JSON.stringify(await ${name}("${url}")));`;
  return JSON.parse((await runNode("--input-type=module", "--eval", script)).stdout);
}

test("the programs with the generated clients compile strictly, without a cast, a value of type any, or a non-null assertion", () => {
  const host = ts.createCompilerHost(program.getCompilerOptions());
  // These directories are the same for every document, and were not written for `exactOptionalPropertyTypes`.
  const problems = ts
    .getPreEmitDiagnostics(program)
    .filter(({ file }) => !/\/hey\/(client|core)\//.test(file?.fileName ?? ""));
  expect(ts.formatDiagnostics(problems, host)).toBe("");

  const checker = program.getTypeChecker();
  const unchecked: string[] = [];
  const visit = (node: ts.Node): void => {
    const isAny = ts.isIdentifier(node) && checker.getTypeAtLocation(node) === checker.getAnyType();
    if (isAny || ts.isAssertionExpression(node) || ts.isNonNullExpression(node)) unchecked.push(node.getText());
    ts.forEachChild(node, visit);
  };
  for (const file of ["program.mts", "hey-program.mts"]) visit(program.getSourceFile(join(project, file))!);
  expect(unchecked).toEqual([]);
});

test("no reply but an event is a union, which a program would have to narrow", () => {
  const { paths, components } = JSON.parse(readFileSync(DOCUMENT, "utf8"));
  const routes = Object.values<object>(paths).flatMap((methods) => Object.values(methods));
  for (const { operationId, responses } of routes) {
    const contents = Object.values<{ schema: { $ref: string } }>(responses[200]?.content ?? {});
    expect(contents, operationId).toHaveLength(responses[204] ? 0 : 1);
    for (const { schema } of contents.filter((one) => !one.schema.$ref.endsWith("/Event")))
      expect(components.schemas[schema.$ref.split("/").at(-1)!].type, operationId).toMatch(/^(object|array|string)$/);
  }
});

test("the program uses the keys, services, balancing, and locks of a node", async () => {
  await using node = await startTestNode();
  expect(await resultOf("program.mjs", "main", node.url)).toEqual({
    keys: { values: ["blue", "large"], watched: ["blue"], afterDelete: "DISTER_ERR_KEY_NOT_FOUND" },
    services: { weights: [5] },
    balance: { id: "127.0.0.1:8080", port: 8080 },
    lock: { second: "DISTER_ERR_LOCK_HELD", lateWrite: "DISTER_ERR_CONFLICT" },
  });
});

test("the program with the client of hey-api takes a lock, registers an instance, and follows watches", async () => {
  await using node = await startTestNode();
  expect(await resultOf("hey-program.mjs", "main", node.url)).toEqual({
    lock: { second: "DISTER_ERR_LOCK_HELD" },
    services: { port: 8080 },
    watch: {
      keys: ["shop/color is BLUE"],
      service: ["web exists", "web-1 is passing"],
      lock: ["backup is held"],
      polled: ["shop/color is BLUE"],
    },
  });
});

test("the client of hey-api passes on an error code and an event of a later release", async () => {
  await using server = createServer((request, response) => {
    const problem = { title: "Conflict", status: 409, code: "DISTER_ERR_OF_A_LATER_RELEASE", detail: "new" };
    const events = ["renamed", "progress"].map((type) => `data: ${JSON.stringify({ type, logId: 1 })}\n\n`);
    if (request.url!.startsWith("/api/v1/watch"))
      response.writeHead(200, { "content-type": "text/event-stream" }).end(events.join(""));
    else response.writeHead(409, { "content-type": "application/problem+json" }).end(JSON.stringify(problem));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  expect(await resultOf("hey-program.mjs", "later", url)).toEqual({ isNewCode: true, events: ["ignored renamed"] });
});
