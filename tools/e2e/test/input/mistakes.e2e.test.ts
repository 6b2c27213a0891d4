// Mistakes of a hurried operator, each of which once passed without a word.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "@dister/testing/internal";
import { afterEach, beforeEach, expect, it } from "vitest";
import { run } from "../../../../apps/cli/src/index.ts";
import { Capture } from "../../../../apps/cli/test/capture.ts";
import { type CreateNodeOptions, createNode, type RunningNode } from "../../../../apps/daemon/src/index.ts";

const Ports = { raft: 0, repl: 0, api: 0 };
const nodes: RunningNode[] = [];
let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "dister-mistakes-"));
});

afterEach(async () => {
  for (const node of nodes.splice(0).reverse()) await node.stop();
  rmSync(directory, { recursive: true });
});

async function start(data: string, options: CreateNodeOptions = {}): Promise<RunningNode> {
  const node = await createNode({ Name: data, SavePath: join(directory, data), Ports, ...options });
  nodes.push(node);
  await until(() => node.node.notReady === undefined, `${data} is ready`);
  return node;
}

async function dister({ url }: RunningNode, ...argv: string[]): Promise<string> {
  const io = new Capture({ DISTER_URL: url });
  const code = await run(argv, io);
  return `exit ${code}\n${io.out}${io.err}`;
}

it("backups inside the data directory are refused", async () => {
  await expect(start("b", { Backups: { directory: join(directory, "b/dister.db/backups") } })).rejects.toThrow(
    "inside the data directory",
  );
});

it("commands that miss or replace something say so", async () => {
  const node = await start("a");
  const file = join(directory, "keys.jsonl");
  for (const key of ["shop/a", "shopping"]) await dister(node, "kv", "put", key, "1");
  await dister(node, "kv", "export", file);
  expect(await dister(node, "kv", "import", file, "--prefix", "staging/")).toMatch(/^exit 2\n.*none of the 2 keys/);
  expect(await dister(node, "kv", "rm", "--prefix", "shop")).toMatch(/^exit 2\n.*also matches shopping/);
  expect(await dister(node, "kv", "rm", "shop/a", "shop/typo")).toBe("exit 0\nok, 1 of 2 existed\n");
  expect(await dister(node, "service", "rm", "wbe")).toBe("exit 0\nok, 0 of 1 existed\n");
  writeFileSync(file, "");
  expect(await dister(node, "kv", "put", "shopping", `@${file}`)).toContain("warning: the input is empty");
  const add = (address: string) => dister(node, "service", "add", "web", address, "--id", "web1", "--check", "none");
  expect([await add("127.0.0.1:1"), await add("127.0.0.1:1")]).toEqual(["exit 0\nok\n", "exit 0\nok\n"]);
  expect(await add("127.0.0.1:2")).toContain("replaced the instance with the same id at 127.0.0.1:1");
});
