// What `dister run` remembers between its starts, so that it can come back without the cluster.

import { mkdir } from "node:fs/promises";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import type { SavedVersion } from "@dister/supervisor";
import { isDisterError } from "@dister/types";
import { assertPrivatePath, readPrivateFile } from "@dister/types/system";
import { NewFile } from "../files/new-file.ts";
import type { Io } from "../terminal/io.ts";

export interface RunState {
  /** The address of this machine in the cluster. */
  readonly host?: string | undefined;
  /** The port that `dister run` chose for its local proxy, which passes requests to the program's processes. */
  readonly port?: number | undefined;
  readonly version?: SavedVersion | undefined;
  /**
   * Identifies the cluster, keys, folder, and command for which `version` was saved. If `dister run` is later started with
   * different ones, it ignores the saved version.
   */
  readonly source?: string | undefined;
}

/** Returns the path of the file of one instance. systemd sets STATE_DIRECTORY. */
export function statePath(instance: { service: string; name?: string; stateDir?: string }, env: Io["env"]): string {
  const stateHome = env["XDG_STATE_HOME"] || join(env["HOME"] || homedir(), ".local", "state");
  const folder = instance.stateDir ?? (env["STATE_DIRECTORY"]?.split(":")[0] || join(stateHome, "dister"));
  const names = [instance.service, instance.name].flatMap((name) => (name ? encodeURIComponent(name) : []));
  return join(folder, `${names.join("+")}.json`);
}

/**
 * The file that stores the state of one `dister run`. Only its owner can read it, because it contains the environment. Writes
 * happen one at a time, in order. A failure to read or write the file is logged, and does not stop the program.
 */
export class StateFile {
  readonly #path: string;
  readonly #log: (line: string) => void;
  #state: RunState;
  #writes = Promise.resolve();

  /** @throws DisterError `DISTER_ERR_CONFIG` if another user can change the file, and so choose what the program runs. */
  static open(path: string, log: (line: string) => void): StateFile {
    try {
      return new StateFile(path, log, parseState(readPrivateFile(path)));
    } catch (error) {
      if (isDisterError(error)) throw error;
      const { code } = error as NodeJS.ErrnoException;
      // Do not log the error's message. A syntax error would quote the file's text, which can contain a password.
      if (code !== "ENOENT") log(`ignoring the state file ${path}: ${code ?? "it is damaged"}`);
      return new StateFile(path, log, {});
    }
  }

  private constructor(path: string, log: (line: string) => void, state: RunState) {
    this.#path = path;
    this.#log = log;
    this.#state = state;
  }

  get state(): RunState {
    return this.#state;
  }

  /** Changes some fields, and resolves when this and all earlier changes are on disk, or have been logged as failed. */
  update(change: RunState): Promise<void> {
    const before = JSON.stringify(this.#state);
    this.#state = { ...this.#state, ...change };
    const text = JSON.stringify(this.#state);
    const warn = ({ message }: Error): void =>
      this.#log(`cannot save the state file, so the next start needs the cluster: ${message}`);
    if (text !== before) this.#writes = this.#writes.then(() => this.#write(text)).catch(warn);
    return this.#writes;
  }

  async #write(text: string): Promise<void> {
    await mkdir(dirname(this.#path), { recursive: true, mode: 0o700 });
    assertPrivatePath(dirname(this.#path));
    const file = await NewFile.create(this.#path, { force: true });
    try {
      await file.write(Buffer.from(text));
      await file.finish();
    } catch (error) {
      await file.abandon();
      throw error;
    }
  }
}

function parseState(text: string): RunState {
  const state = JSON.parse(text) as RunState;
  const { host = "", port = 0, version } = state;
  const texts = version ? [version.label, version.folder, ...Object.values(version.variables)] : [];
  const lists = [version?.restarts ?? [], version?.origins ?? []];
  const isValid = [host, ...texts].every((one) => typeof one === "string") && lists.every(Array.isArray);
  if (isValid && Number.isInteger(port)) return state;
  throw new Error("a field has the wrong type");
}
