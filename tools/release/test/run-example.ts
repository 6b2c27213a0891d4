import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Child, isLocalAddress, reservePorts } from "@dister/testing/internal";
import { expect, onTestFinished } from "vitest";
import { readmeExample } from "../src/readme-example.ts";
import { run } from "../src/run.ts";
import type { Staged } from "../src/staged.ts";

type Env = Readonly<Record<string, string>>;

/** Runs the first example of a package's README in a project that has installed the package. */
export async function runExample(staged: Staged, project: string, env: Env = {}): Promise<void> {
  const directory = mkdtempSync(join(project, "example-"));
  writeFileSync(join(directory, "example.mjs"), readmeExample(staged.directory));
  if (staged.name === "@dister/raft") await runCounter(directory, env);
  else expect((await run("node", ["example.mjs"], directory, env)).trim()).not.toBe("");
}

/** Types into the three terminals of the replicated counter, and kills and restarts each of them. */
async function runCounter(cwd: string, env: Env): Promise<void> {
  const hasManyAddresses = await isLocalAddress("127.0.0.2");
  const addresses = (await reservePorts(3)).map((port, at) => `127.0.0.${hasManyAddresses ? at + 2 : 1}:${port}`);
  function open(own: string): Child {
    const others = addresses.filter((address) => address !== own);
    const terminal = new Child(["node", "example.mjs", own, ...others], { cwd, env, hasInput: true });
    onTestFinished(async () => void (await terminal.signal("SIGKILL")));
    return terminal;
  }
  let count = 0;
  async function addFive(terminal: Child): Promise<void> {
    count += 5;
    terminal.process.stdin.write("5\n");
    await terminal.prints(new RegExp(`The count is ${count}\\.`));
  }

  const terminals = addresses.map(open);
  for (const terminal of terminals) await addFive(terminal);
  for (const [at, address] of addresses.entries()) {
    await terminals[at]!.signal("SIGKILL");
    await addFive(terminals.at(at - 1)!);
    terminals[at] = open(address);
    await addFive(terminals[at]);
  }
  expect(await terminals.pop()!.signal("SIGINT")).toMatchObject({ code: 0 });
  for (const terminal of terminals) {
    terminal.process.stdin.end();
    expect(await terminal.ended).toMatchObject({ code: 0 });
  }
}
