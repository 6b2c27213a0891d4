// Builds every command that dister suggests. Names and values come from the cluster and are not trusted, so none of them can
// become code, an option, or a file name, and each command is one line without hidden characters.

import { toBase64 } from "./base64.ts";

/** Options by their long names. `true` is a flag, a list repeats its option, and `false` and `undefined` leave it out. */
export type CommandOptions = Readonly<Record<string, string | number | boolean | readonly string[] | undefined>>;
type Argument = string | CommandOptions;

/** What the command line and the console show as an escape, and what a terminal changes when it is pasted. */
const UNSHOWN_PATTERN = "[\\p{Cc}\\p{Cf}\\p{Default_Ignorable_Code_Point}]|[^\\S ]|#(?=#[a-z]*\\[)";
const UNSHOWN = new RegExp(UNSHOWN_PATTERN, "u");
const ESCAPED_FOR_PRINTF = new RegExp(`${UNSHOWN_PATTERN}|[\\\\%'!]|^-`, "gu");
const SHORT_ESCAPES: Readonly<Record<string, string>> = {
  "\n": "\\n",
  "\r": "\\r",
  "\t": "\\t",
  "\\": "\\\\",
  "%": "%%",
};
/** Linux limits an argument to 128 KiB. */
const ARGUMENT_CHARS_MAX = 30_000;

/**
 * Returns a `dister` command line for a POSIX shell.
 * @param command - fixed words, such as `kv put`.
 */
export function commandLine(command: string, ...args: readonly Argument[]): string {
  return `dister ${command} ${argumentsText(...args)}`.trimEnd();
}

/** Returns the operands and the options of a command. They keep their order, unless an operand needs `--` before it. */
export function argumentsText(...args: readonly Argument[]): string {
  const operands = args.filter((one) => typeof one === "string");
  const needsEnd = operands.some((one) => one.startsWith("-") && one !== "-");
  const ordered = needsEnd ? [...args.filter((one) => typeof one !== "string"), "--", ...operands] : args;
  return ordered.flatMap((one) => (typeof one === "string" ? shownWord(one) : optionTexts(one))).join(" ");
}

/** Returns the command that sets a key to exactly this value. */
export function putCommand(key: string, value: string | Uint8Array, options: CommandOptions): string {
  const put = (operand: string): string => commandLine("kv put", options, key, operand);
  if (typeof value !== "string") return `${printCommand(toBase64(value))} | base64 -d | ${put("-")}`;
  // As an operand, `@FILE` means a file, and `-` means standard input.
  const isOperand =
    !value.startsWith("@") && value !== "-" && !UNSHOWN.test(value) && value.length <= ARGUMENT_CHARS_MAX;
  return isOperand ? put(value) : `${printCommand(value)} | ${put("-")}`;
}

/** Returns a command that prints exactly this text. */
export function printCommand(text: string): string {
  return `printf '${text.replace(ESCAPED_FOR_PRINTF, (char) => SHORT_ESCAPES[char] ?? octal(char))}'`;
}

/** Quotes a word of a command that a person reads and pastes. The word must not contain NUL, which no argument can. */
export function shownWord(text: string): string {
  if (!UNSHOWN.test(text)) return shellQuoted(text);
  // A shell drops the line feeds at the end of a command's output. Only they need `$'…'`, which an old `sh` lacks.
  let end = text.length;
  while (text[end - 1] === "\n") end--;
  if (end === text.length) return `"$(${printCommand(text)})"`;
  return `${shownWord(text.slice(0, end))}$'${"\\n".repeat(text.length - end)}'`;
}

/** Quotes a word for a POSIX shell, unless the word needs no quotes. Control characters stay as they are. */
export function shellQuoted(text: string): string {
  return /^[\w./:,-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

function optionTexts(options: CommandOptions): string[] {
  return Object.entries(options).flatMap(([name, value = false]) => {
    if (typeof value === "boolean") return value ? [`--${name}`] : [];
    const texts = [value].flat().map(String);
    return texts.map((text) => `--${name}${text.startsWith("-") ? "=" : " "}${shownWord(text)}`);
  });
}

function octal(char: string): string {
  return Array.from(new TextEncoder().encode(char), (byte) => `\\${byte.toString(8).padStart(3, "0")}`).join("");
}
