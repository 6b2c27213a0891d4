import { createHash } from "node:crypto";
import { mkdir, readFile } from "node:fs/promises";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { parseEnv } from "node:util";
import type { Value } from "@dister/client";
import { compareText } from "@dister/model";
import { NewFile } from "../files/new-file.ts";
import type { Io } from "../terminal/io.ts";

/** The variables of a program, sorted by name; or why a value has none, without quoting it. */
export type Environment =
  | { readonly variables: Readonly<Record<string, string>>; readonly problem?: undefined }
  | { readonly variables?: undefined; readonly problem: string };

/** An empty line, a comment, or an assignment, whose quotes can enclose several lines. */
const DOTENV_ENTRY =
  /[ \t]*(?:(?:export +)?[\w.-]+[ \t]*=[ \t]*(?:(["'`])[\s\S]*?\1|(?![ \t"'`])).*|#.*)?\r?(?:\n|$)/gy;
const NAME = /^[A-Za-z_][\w.-]*$/;

/** Reads dotenv text, or a JSON object of strings, numbers, and booleans. */
export function parseEnvironment(value: Value): Environment {
  if (typeof value !== "string") return { problem: "invalid environment: got bytes, expected text" };
  const isJson = /^\s*[{[]/.test(value);
  const line = isJson ? undefined : malformedLine(value);
  if (line !== undefined) return { problem: `invalid environment: got a malformed line ${line}, expected NAME=value` };
  let entries: [string, unknown][];
  try {
    entries = Object.entries(isJson ? JSON.parse(value) : parseEnv(value));
  } catch {
    return { problem: "invalid environment: got malformed JSON" };
  }
  if (entries.some(([name]) => !NAME.test(name))) {
    return { problem: "invalid environment: got a malformed name, expected NAME=value, or a JSON object" };
  }
  const isInvalid = (one: unknown) => typeof one === "object" || (typeof one === "string" && one.includes("\0"));
  const [nested] = entries.find(([, one]) => isInvalid(one)) ?? [];
  if (nested !== undefined) return { problem: `invalid ${nested}: expected text without NUL, a number, or a boolean` };
  const sorted = entries.sort(([a], [b]) => compareText(a, b));
  return { variables: Object.fromEntries(sorted.map(([name, one]) => [name, String(one)])) };
}

/** `parseEnv` skips such a line, or joins it with the next one. */
function malformedLine(text: string): number | undefined {
  const valid = Array.from(text.matchAll(DOTENV_ENTRY), ([entry]) => entry).join("");
  return valid === text ? undefined : valid.split("\n").length;
}

/** The last environment with which a program has passed, for a start without the cluster. Only its owner can read the file. */
export class SavedEnvironment {
  readonly #path: string;
  #saved: string | undefined;
  #saving: Promise<unknown> = Promise.resolve();

  /** @param source - identifies cluster, service, and key, which can share a folder with others. */
  constructor(folder: string, service: string, source: readonly string[]) {
    const hash = createHash("sha256").update(JSON.stringify(source)).digest("hex").slice(0, 16);
    this.#path = join(folder, `${encodeURIComponent(service)}-${hash}.json`);
  }

  /** Returns undefined without a readable file. */
  async read(): Promise<Environment | undefined> {
    this.#saved = await readFile(this.#path, "utf8").catch(() => undefined);
    const environment = this.#saved?.startsWith("{") ? parseEnvironment(this.#saved) : undefined;
    return environment?.variables && environment;
  }

  save({ variables }: Environment): Promise<void> {
    const text = JSON.stringify(variables);
    if (text === this.#saved) return Promise.resolve();
    this.#saved = text;
    const saving = this.#saving.then(() => this.#write(text));
    this.#saving = saving.catch(() => undefined);
    return saving;
  }

  async #write(text: string): Promise<void> {
    await mkdir(dirname(this.#path), { recursive: true, mode: 0o700 });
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

/** The `StateDirectory=` of systemd, or else the folder of the user for such files. */
export function defaultCacheDir(env: Io["env"]): string {
  const stateHome = env["XDG_STATE_HOME"] || join(env["HOME"] || homedir(), ".local", "state");
  return env["STATE_DIRECTORY"]?.split(":")[0] || join(stateHome, "dister");
}
