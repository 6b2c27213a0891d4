import { readdirSync, readFileSync } from "node:fs";
import type { Profiler } from "node:inspector";
import { join } from "node:path";
import { reservePorts, until } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { daemonCommand, TestDirectory } from "../src/testing/test-directory.ts";

/** A class of Raft, of the log, of the state machine, and of the code of members. */
const MEMBER_CLASSES = ["RaftCore", "DiskLog", "Store", "MemberNode", "Gateway"];

/** Runs `disterd`, and returns which of these classes it has defined. V8's coverage lists a class only if its module has run. */
async function definedClasses(...args: string[]): Promise<string[]> {
  const directory = new TestDirectory();
  onTestFinished(() => directory.remove());
  const ports = await reservePorts(5);
  const flags = [
    ...["--Ip=127.0.0.1", `--SavePath=${join(directory.path, "data")}`],
    ...["Raft", "Repl", "Api", "Consul", "Dns"].map((name, at) => `--${name}Port=${ports[at]}`),
  ];
  const coverage = join(directory.path, "coverage");
  const daemon = directory.run(daemonCommand([...args, ...flags]), { NODE_V8_COVERAGE: coverage });
  await until(
    async () => daemon.output.includes("node started"),
    () => daemon.output,
  );
  await daemon.signal("SIGTERM");
  const names = readdirSync(coverage)
    .flatMap((file): Profiler.ScriptCoverage[] => JSON.parse(readFileSync(join(coverage, file), "utf8")).result)
    .filter(({ url }) => url.endsWith("disterd.cjs"))
    .flatMap(({ functions }) => functions.map(({ functionName }) => functionName));
  // The bundler may put an underscore before a name, or a number after it.
  return MEMBER_CLASSES.filter((name) => names.some((found) => found.replace(/^_|\d+$/g, "") === name));
}

test("a client node loads neither Raft, nor the log, nor the state machine, nor the code of members", async () => {
  expect(await definedClasses("--MinNode=1")).toEqual(MEMBER_CLASSES);
  expect(await definedClasses("--Role=client", "--Peers=127.0.0.1:1")).toEqual([]);
});
