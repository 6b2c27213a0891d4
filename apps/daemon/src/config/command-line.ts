import { argumentsProblem } from "@dister/model/text";
import { DisterError } from "@dister/types";
import { nearest } from "@dister/types/internal/arguments";
import { CONFIG_FLAGS, isBooleanFlag, nestedFlagAdvice } from "./config.ts";

/** The commands for a stopped node or a backup, each with its flags. A flag is `true` if it takes a value. */
export const COMMANDS = {
  restore: { from: true, othergroup: false, withoutpasswords: false, above: true, force: false, json: false },
  inspect: { from: true, json: false },
  keys: { from: true, prefix: true },
  recover: { yes: false, acceptdamage: false, above: true, json: false },
  reset: { yes: false, delete: false, json: false },
  "token-reset": { json: false },
} as const;
const SHORT: Readonly<Record<string, string>> = { h: "help", v: "version" };

export type OfflineCommand = keyof typeof COMMANDS;

export interface CommandLine {
  /** The offline command to run, or undefined to run a node. */
  readonly command: OfflineCommand | undefined;
  /**
   * The flags that set no configuration key, by their name in lower case: those of `command`, and `cfg`, `help`, and `version`. A
   * flag without a value maps to an empty string.
   */
  readonly options: ReadonlyMap<string, string>;
  /** The flags that set configuration keys, by their name in lower case. */
  readonly config: ReadonlyMap<string, string>;
}

/**
 * Parses `[command] --Key=value --Key value`. Flags are case-insensitive, like configuration keys, and dashes inside them are
 * optional. The library `commander`, which `dister` uses, only supports literal flags.
 * @throws DisterError `DISTER_ERR_CONFIG` naming the flag.
 */
export function parseCommandLine(argv: readonly string[]): CommandLine {
  const damage = argumentsProblem(argv);
  if (damage !== undefined) throw new DisterError("DISTER_ERR_CONFIG", {}, { message: damage });
  const command = (Object.keys(COMMANDS) as OfflineCommand[]).find((name) => name === argv[0]);
  // A backup can be inspected without a configuration, or with a broken one.
  const configFlags = command === "inspect" || command === "keys" ? [] : ["cfg", ...CONFIG_FLAGS];
  const flags = new Map<string, boolean>([
    ...configFlags.map((name) => [name, true] as const),
    ...Object.entries({ help: false, version: false, ...(command === undefined ? {} : COMMANDS[command]) }),
  ]);
  const options = new Map<string, string>();
  const config = new Map<string, string>();
  const words = argv.slice(command === undefined ? 0 : 1);
  while (words.length > 0) {
    const word = words.shift()!;
    const [, name, inline] = /^--?([\w.-]+)(?:=([\s\S]*))?$/.exec(word) ?? [];
    if (name === undefined) {
      throw invalid(
        word,
        "an unknown command",
        `--key=value, or ${Object.keys(COMMANDS).join(", ")} as the first argument`,
        `unknown command ${word}. Flags have the form --key=value, and a command must come first: ${Object.keys(COMMANDS).join(", ")}`,
      );
    }
    const key = SHORT[name] ?? name.toLowerCase().replaceAll("-", "");
    const takesValue = flags.get(key);
    if (takesValue === undefined) {
      const close = nearest(key, [...flags.keys()]);
      const advice =
        nestedFlagAdvice(name) ??
        (close === undefined ? "Run disterd --help for the flags" : `Did you mean --${close}?`);
      const allowed = close === undefined ? "a flag of disterd --help" : `--${close}`;
      throw invalid(`--${name}`, "an unknown flag", allowed, `unknown flag --${name}. ${advice}`);
    }
    if (!takesValue && inline !== undefined)
      throw invalid(`--${name}`, "a value", "no value", `--${name} does not take a value`);
    const value = takesValue ? (inline ?? takeValue(key, words)) : "";
    if (value === undefined) throw invalid(`--${name}`, "nothing", "a value", `--${name} needs a value`);
    const values = CONFIG_FLAGS.includes(key) ? config : options;
    if ((values.get(key) ?? value) !== value) {
      const message = `--${name} is given twice. Give it once; the items of a list are separated by commas`;
      throw invalid(`--${name}`, "two values", "one value", message);
    }
    values.set(key, value);
  }
  return { command, options, config };
}

/** Removes and returns the next word unless it is a flag. A boolean flag without a value is true. */
function takeValue(flag: string, words: string[]): string | undefined {
  if (words[0] !== undefined && !words[0].startsWith("--")) return words.shift();
  return isBooleanFlag(flag) ? "true" : undefined;
}

function invalid(key: string, got: string, allowed: string, message: string): DisterError {
  return new DisterError("DISTER_ERR_CONFIG", { key, got, allowed }, { message });
}
