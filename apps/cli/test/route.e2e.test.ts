import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startTestNode } from "@dister/daemon/testing";
import { afterAll, expect, test } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";

const node = await startTestNode();
const directory = mkdtempSync(join(tmpdir(), "dister-route-"));
const file = join(directory, "dister.yaml");
writeFileSync(file, "service: shop\nstrategy: canary\nprocesses:\n  web: { command: x, routes: [POST /shop/payment] }");
afterAll(async () => {
  rmSync(directory, { recursive: true });
  await node.stop();
});

async function outputOf(...argv: string[]): Promise<string> {
  const io = new Capture({ DISTER_URL: node.url });
  return `exit ${await run(argv, io)}\n${io.out}${io.err}`;
}

test("rollout route uses the patterns of the file, or else those of the stored version", async () => {
  const requests = ["POST /shop/payment", "https://shop.invalid/shop/hat?a=b"];
  const table = /^exit 0\n.*\n(POST \/shop\/payment\s+){3}GET \/shop\/hat +GET \/shop\/\* +\(default rule\)\n$/;
  expect(await outputOf("rollout", "route", "--file", file, ...requests)).toMatch(table);
  expect(await outputOf("rollout", "route", "shop", ...requests)).toContain("shop has no stored version");
  expect(await outputOf("deploy", "shop", "r1", "--file", file)).toMatch(/^exit 0/);
  expect(await outputOf("rollout", "route", "shop", ...requests)).toMatch(table);
});

test.for([
  [["shop"], "in one argument"],
  [["POST", "/a"], "in one argument"],
  [["shop", "POST", "/a"], "in one argument"],
  [["/a", "--process", "api"], "The types are: web"],
] as const)("rollout route refuses %j", async ([words, message]) => {
  expect(await outputOf("rollout", "route", "--file", file, ...words)).toContain(message);
});
