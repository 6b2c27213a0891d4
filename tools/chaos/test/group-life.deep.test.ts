import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import type { Mistake } from "./group-life.ts";

const LIFE = fileURLToPath(new URL("group-life.ts", import.meta.url));

it.for<[string, Mistake]>([
  [
    "a server with a copy of the leader's configuration is refused, and joins once it has its own",
    "copiedConfiguration",
  ],
  ["two halves that have founded two clusters both report it, and the guide's steps make them one", "healedPartition"],
  ["servers that get their addresses late join the running cluster", "lateAddresses"],
  ["servers that all restart with new addresses find each other", "newAddresses"],
  ["of three servers with the same restored backup, at most one serves", "restoreOnEveryServer"],
])("%s", async ([, mistake], test) => {
  const { stdout } = await promisify(execFile)(process.execPath, ["--conditions=@dister/source", LIFE, mistake]);
  test.skip(stdout === "", "this machine allows no network namespaces");
  expect(stdout).toBe("passed\n");
});
