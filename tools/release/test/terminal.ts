// A shell in which a test types the blocks of a page. It has its own network and its own processes, so that the fixed ports of a
// page are free, and nothing that the page has started outlives the test.

import { spawnSync } from "node:child_process";
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Child, until } from "@dister/testing/internal";

const UNSHARE = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child"] as const;

/** False without root, and without the program `ip`. */
export function canOpenTerminals(): boolean {
  return spawnSync(UNSHARE[0], [...UNSHARE.slice(1), "ip", "link", "set", "lo", "up"]).status === 0;
}

export class Terminal implements AsyncDisposable {
  /** An empty directory, in which the shell starts. Every user may write there. */
  readonly directory = mkdtempSync(join(tmpdir(), "dister-terminal-"));
  readonly #shell: Child;
  #typedCount = 0;

  constructor() {
    chmodSync(this.directory, 0o777);
    this.#shell = new Child([...UNSHARE, "bash"], { cwd: this.directory, hasInput: true });
    this.#shell.process.stdin.write("exec 2>&1; shopt -s expand_aliases; ip link set lo up\n");
  }

  /** Types some lines, and returns what they have printed when the last has ended. Errors are a part of that. */
  async type(...lines: readonly string[]): Promise<string> {
    const name = `.typed-${++this.#typedCount}`;
    writeFileSync(join(this.directory, name), `${lines.join("\n")}\n`);
    this.#shell.process.stdin.write(`echo '<${name}>'; . ./${name} < /dev/null; echo '</${name}>'\n`);
    const pattern = new RegExp(`<${name}>(.*)</${name}>`, "s");
    const [, output] = await until(
      () => pattern.exec(this.#shell.output),
      () => `the end of:\n${lines.join("\n")}`,
    );
    return output!.trim();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#shell.signal("SIGKILL");
    rmSync(this.directory, { recursive: true, maxRetries: 5 });
  }
}
