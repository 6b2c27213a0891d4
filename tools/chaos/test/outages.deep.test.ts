import { join } from "node:path";
import { Child } from "@dister/testing/internal";
import { test } from "vitest";
import { CANNOT_RUN } from "../src/lan.ts";

// Five tests run at once, so the short ones follow each other beside the four that take 15 minutes.
test.concurrent.for([
  ["no request is lost while the only observer is cut off from the instances", "outages.ts", "cut-off-1"],
  ["no request is lost while all three observers are cut off from the instances", "outages.ts", "cut-off-3"],
  ["no request is lost while the only observer lacks a script", "outages.ts", "missing-script-1"],
  ["no request is lost while one of three observers lacks a script", "outages.ts", "missing-script-3"],
  ["only the survivor is chosen after two of three machines are shut down", "outages.ts", "shutdown"],
  ["a program that is removed together with its script is critical", "outages.ts", "removed-program"],
  ["a machine's failing check takes out the only instance for all callers", "outages.ts", "machine-check"],
  ["a dead machine is one warning that names it", "outages.ts", "dead-machine"],
  ["a last resort ends when a machine of another service gets its address", "outages.ts", "reused-address"],
  ["callers follow a failover of Patroni by DNS, and never get the old primary again", "patroni.ts"],
  ["a check of the machine's own name works as one of localhost, and needs the same right", "own-name.ts"],
])("%s", async ([, file, ...args], { expect, skip, onTestFinished }) => {
  const run = new Child([process.execPath, "--conditions=@dister/source", join(import.meta.dirname, file!), ...args]);
  onTestFinished(async () => void (await run.signal("SIGTERM")));
  for (const stream of [run.process.stdout, run.process.stderr])
    stream.on("data", (text) => process.stderr.write(text));
  const { code } = await run.ended;
  skip(code === CANNOT_RUN, "this machine allows no network namespaces, or lacks a program");
  expect(code, run.output).toBe(0);
});
