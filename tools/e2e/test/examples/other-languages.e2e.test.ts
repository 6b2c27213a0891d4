import { join } from "node:path";
import { startTestNode, type TestNode } from "@dister/daemon/testing";
import { beforeAll, expect, it } from "vitest";
import { EXAMPLES, isInstalled, outcomeOf } from "../programs.ts";

let node: TestNode;
beforeAll(async () => {
  node = await startTestNode();
  return node.stop;
});

for (const [program, ...args] of [
  ["python3", "python/follow_and_lock.py"],
  ["go", "run", "go/follow_and_lock.go"],
] as const) {
  it.skipIf(!isInstalled(program))(`${args.at(-1)} holds a lock and follows a key`, async () => {
    const file = join(EXAMPLES, args.at(-1)!);
    const outcome = await outcomeOf(program, [...args.slice(0, -1), file, node.url]);
    expect(outcome).toEqual({ code: 0, output: "color is blue\ncolor is red\n" });
  });
}
