import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, closeSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

export const CLI = fileURLToPath(new URL("../../../../apps/cli/dist/dister.cjs", import.meta.url));
export const PROGRAM = fileURLToPath(new URL("program.ts", import.meta.url));
const LAST_CHARS_MAX = 2_000;

/** A process of `dister`, or a program. */
export interface Child {
  /** Resolves with its exit code, or with null after a signal. */
  readonly ended: Promise<number | null>;
  signal(signal: NodeJS.Signals): void;
}

/** Starts processes with the addresses of a cluster. Each has a file for its output, and `journal.log` has the order of all acts. */
export class Children {
  readonly directory: string;
  readonly #urls: readonly string[];

  constructor(directory: string, urls: readonly string[]) {
    this.directory = directory;
    this.#urls = urls;
  }

  start(name: string, args: readonly string[], variables: Readonly<Record<string, string>> = {}): Child {
    const inherited = Object.entries(process.env).filter(([variable]) => !variable.startsWith("DISTER_"));
    const own = { DISTER_URL: this.#urls.join(","), NODE_COMPILE_CACHE: join(this.directory, "compiled") };
    const output = openSync(join(this.directory, `${name}.log`), "a");
    const flags = ["--conditions=@dister/source", "--disable-warning=ExperimentalWarning"];
    const env = { ...Object.fromEntries(inherited), ...own, ...variables };
    const child = spawn(process.execPath, [...flags, ...args], { env, stdio: ["ignore", output, output] });
    closeSync(output);
    this.note(`${name} starts`);
    const ended = once(child, "exit").then(([code, signal]) => {
      this.note(`${name} has ended with ${code ?? signal}`);
      return code as number | null;
    });
    return { ended, signal: (signal) => void (child.kill(signal) && this.note(`${name} gets ${signal}`)) };
  }

  /** Returns the end of the output of a process, for a report that outlasts the directory. */
  lastOutput(name: string): string {
    return readFileSync(join(this.directory, `${name}.log`), "utf8").slice(-LAST_CHARS_MAX);
  }

  note(line: string): void {
    appendFileSync(join(this.directory, "journal.log"), `${Date.now()} ${line}\n`);
  }
}
