import { randomUUID } from "node:crypto";
import { mkdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Child } from "@dister/testing/internal";
import { CLEANER } from "./scripts/index.ts";

/** The bundle of `disterd` lies in `dist`. This module runs either from there or from its source file. */
const DISTERD = import.meta.filename.endsWith(".ts")
  ? join(import.meta.filename, "../../../dist/disterd.cjs")
  : join(import.meta.filename, "../disterd.cjs");

/** The command line that runs `disterd`. */
export function daemonCommand(args: readonly string[], program: string = DISTERD): string[] {
  return [process.execPath, "--disable-warning=ExperimentalWarning", program, ...args];
}

/**
 * A temporary directory and the processes that run in it. A separate cleaner process removes both when its input is closed, which
 * also happens if this process gets a SIGKILL.
 */
export class TestDirectory {
  readonly path = join(tmpdir(), `dister-test-${randomUUID()}`);
  readonly #cleaner = new Child([process.execPath, "--eval", CLEANER, this.path], { detached: true, hasInput: true });
  readonly #running = new Set<Child>();

  constructor() {
    mkdirSync(this.path, { mode: 0o700 });
  }

  run(command: readonly string[], env: Readonly<Record<string, string>>): Child {
    const child = new Child(command, { cwd: this.path, env });
    this.#running.add(child);
    this.#sendPids();
    child.process.once("exit", () => {
      this.#running.delete(child);
      this.#sendPids();
    });
    return child;
  }

  async remove(): Promise<void> {
    await Promise.all([...this.#running].map((child) => child.signal("SIGKILL")));
    this.#cleaner.process.stdin.end();
    await this.#cleaner.ended;
  }

  #sendPids(): void {
    this.#cleaner.process.stdin.write(`${JSON.stringify([...this.#running].map(({ pid }) => pid))}\n`);
  }
}
