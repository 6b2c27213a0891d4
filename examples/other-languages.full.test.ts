import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { createNode, type RunningNode } from "@dister/daemon";
import { reservePorts } from "@dister/daemon/testing";
import { afterAll, beforeAll, expect, it } from "vitest";
import { isInstalled } from "./needs.mjs";
import { outcomeOf } from "./programs.ts";

const SavePath = mkdtempSync(join(tmpdir(), "dister-languages-"));
let node: RunningNode;
beforeAll(async () => {
  const [raft, repl, api] = (await reservePorts(3)) as [number, number, number];
  const address = { Ip: "127.0.0.1", Listen: "127.0.0.1", Ports: { raft, repl, api } };
  node = await createNode({ SavePath, MinNode: 1, ...address });
});
afterAll(async () => {
  await node?.stop();
  rmSync(SavePath, { recursive: true });
});

for (const [program, ...args] of [
  ["python3", "python/follow_and_lock.py"],
  ["go", "run", "go/follow_and_lock.go"],
] as const) {
  it.skipIf(!isInstalled(program))(`${args.at(-1)} holds a lock and follows a key`, async () => {
    const file = fileURLToPath(new URL(args.at(-1)!, import.meta.url));
    const outcome = await outcomeOf(program, [...args.slice(0, -1), file, node.url]);
    expect(outcome).toEqual({ code: 0, output: "color is blue\ncolor is red\n" });
  });
}
