import type { Client } from "@dister/client";
import type { Command, Option } from "commander";
import { BASH_COMPLETION, FISH_COMPLETION, ZSH_COMPLETION } from "./scripts/index.ts";

export const SHELLS = ["bash", "zsh", "fish"] as const;
export type Shell = (typeof SHELLS)[number];

/**
 * The completion script for each shell. It passes the line up to the cursor to `dister completion`, and falls back to file names
 * if nothing matches.
 */
export const SCRIPTS: Readonly<Record<Shell, string>> = {
  bash: BASH_COMPLETION.trimEnd(),
  zsh: ZSH_COMPLETION.trimEnd(),
  fish: FISH_COMPLETION.trimEnd(),
};

/** A suggestion for the next word of a command line. */
export interface Word {
  readonly text: string;
  readonly description?: string;
}

/** The kinds of names that are completed by asking a node. */
type NameKind = "key" | "service" | "lock";

/** The possible completions at the end of a command line. */
export interface Completion {
  /** The incomplete last word. */
  readonly start: string;
  readonly words: readonly Word[];
  readonly names?: NameKind | undefined;
  /** Values of `--api` in the line. */
  readonly api: readonly string[];
}

/** Says which kind of name an argument or option takes. The key is its name, or the top-level command followed by its name. */
const KINDS: Readonly<Record<string, NameKind>> = {
  key: "key",
  prefix: "key",
  deploy: "service",
  "token run": "service",
  service: "service",
  lock: "lock",
  "service name": "service",
  "service prefix": "service",
  "balance name": "service",
  "lock name": "lock",
  "lock prefix": "lock",
  "elect name": "lock",
};

/** Finds the commands, options, fixed values, and the kind of names that fit at the end of a command line. */
export function completeLine(program: Command, line: string): Completion {
  const [, ...before] = splitLine(line);
  const start = before.pop() ?? "";
  const api = before.filter((_word, at) => before[at - 1] === "--api");
  if (before.includes("--")) return { start, api, words: [] };
  const help = Object.assign(program.createHelp(), { showGlobalOptions: true });
  const optionsOf = (one: Command): Option[] => [...help.visibleOptions(one), ...help.visibleGlobalOptions(one)];
  let group: string | undefined;
  let command = program;
  let position = 0;
  /** The option whose value is the next word. */
  let option: Option | undefined;
  for (const word of before) {
    if (word.startsWith("-")) {
      option = optionsOf(command).find((one) => (one.required || one.optional) && [one.long, one.short].includes(word));
    } else if (option !== undefined) option = undefined;
    else {
      const next = command.commands.find((one) => one.name() === word || one.aliases().includes(word));
      if (next === undefined || position > 0) position++;
      else if (next.name() !== "help") command = next;
      group ??= command === program ? undefined : command.name();
    }
  }
  if (start.startsWith("-")) {
    return { start, api, words: optionsOf(command).map(({ long, description }) => ({ text: long!, description })) };
  }
  const { registeredArguments: all } = command;
  const target = option ?? all[position] ?? all.find(({ variadic }) => variadic);
  const commands = option === undefined && position === 0 ? help.visibleCommands(command) : [];
  const words = [
    ...commands.map((one) => ({ text: one.name(), description: help.subcommandDescription(one) })),
    ...(target?.argChoices ?? []).map((text) => ({ text })),
  ];
  return { start, api, words, names: target && (KINDS[`${group} ${target.name()}`] ?? KINDS[target.name()]) };
}

/** Asks a node for the names that start with a prefix. Keys are completed only up to the next `/`. */
export async function namesOf(client: Client, kind: NameKind, prefix: string): Promise<Word[]> {
  if (kind === "key") {
    const { items, folders = [] } = await client.kv.page(prefix, { separator: "/", consistency: "local" });
    return [...folders, ...items.map(({ key }) => key)].map((text) => ({ text }));
  }
  const named = await (kind === "lock" ? client.locks({ prefix }) : client.services.list({ prefix }));
  return named.map(({ name }) => ({ text: name }));
}

/** Formats the words that start with `start`, one per line, as the completion script of the shell expects them. */
export function completionText(shell: Shell, start: string, words: readonly Word[]): string {
  // Bash replaces only the text after the last `:` or `=`, and does not escape the word that it inserts.
  const kept = Math.max(start.lastIndexOf(":"), start.lastIndexOf("=")) + 1;
  const lineOf = ({ text, description }: Word): string => {
    if (shell === "bash") return text.slice(kept).replace(/[^\p{L}\p{N}_/.,:=+%-]/gu, "\\$&");
    return shell === "fish" && description !== undefined ? `${text}\t${description}` : text;
  };
  return words
    .filter(({ text }) => text.startsWith(start) && !/\p{Cc}/u.test(text))
    .map((word) => `${lineOf(word)}\n`)
    .join("");
}

/** Splits a command line into words, and removes their quotes. If the line ends with a space, the last word is empty. */
function splitLine(line: string): string[] {
  const words = [""];
  for (const [part, single, double, escaped] of line.trimStart().matchAll(/'([^']*)'?|"([^"]*)"?|\\(.)|\s+|./gsu)) {
    if (part.trim() === "") words.push("");
    else words[words.length - 1] += single ?? double ?? escaped ?? part;
  }
  return words;
}
