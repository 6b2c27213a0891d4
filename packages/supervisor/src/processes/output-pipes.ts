// Real pipes for the output of a program. What Node.js calls a pipe is a socket, on which `open("/dev/stdout")` fails.

import { execFile } from "node:child_process";
import { closeSync, constants, openSync } from "node:fs";
import { mkdtemp, rmdir, unlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { isResourceExhaustion } from "../core/blame.ts";

/** The three file descriptors of a pipe that carries a child process's output. The caller must close all three. */
export interface OutputPipe {
  /** The non-blocking read end, for this process. */
  readonly reader: number;
  readonly writer: number;
  /** A blocking read end, for the shell that cleans up if this process is killed. */
  readonly spareReader: number;
}

/**
 * Returns pipes for standard output and standard error, or undefined without `mkfifo` or a writable temporary directory. Rejects on
 * resource exhaustion.
 */
export async function openOutputPipes(): Promise<OutputPipe[] | undefined> {
  const directory = await mkdtemp(join(tmpdir(), "dister-output-")).catch(() => undefined);
  if (directory === undefined) return undefined;
  const opened: number[] = [];
  const open = (path: string, flags: number): number => {
    opened.push(openSync(path, flags));
    return opened.at(-1)!;
  };
  const paths = ["stdout", "stderr"].map((name) => join(directory, name));
  try {
    await promisify(execFile)("mkfifo", paths);
    // Open the ends in this order, so that no `open` blocks while it waits for the other end.
    return paths.map((path) => ({
      reader: open(path, constants.O_RDONLY | constants.O_NONBLOCK),
      writer: open(path, constants.O_WRONLY),
      spareReader: open(path, constants.O_RDONLY),
    }));
  } catch (error) {
    for (const descriptor of opened) closeSync(descriptor);
    if (isResourceExhaustion(error)) throw error;
    return undefined;
  } finally {
    // These calls need no descriptor, unlike a recursive removal.
    await Promise.allSettled(paths.map((path) => unlink(path)));
    await rmdir(directory).catch(() => {});
  }
}
