// Handles operands that look like options, as in `dister kv put flags "$VALUE"` with the value `-h`.

import type { Command, CommanderError } from "commander";

export const DASH_ADVICE = "Put -- before a value that starts with a dash";

/**
 * Returns the arguments in a form in which Commander takes the word after `addkv KEY` as the value, whatever it looks like.
 * Scripts for the original system of 2018 have no `--`. Other commands are returned unchanged.
 */
export function withLiteralValue(program: Command, argv: readonly string[]): readonly string[] {
  const [commandAt, keyAt] = wordPositions(program, argv);
  if (keyAt === undefined || argv[commandAt!] !== "addkv") return argv;
  const [value, ...rest] = argv.slice(keyAt + 1);
  if (!value?.startsWith("-") || (value === "--" && rest.length > 0) || rest.includes("--")) return argv;
  return [...argv.slice(0, keyAt + 1), ...rest, "--", value];
}

/**
 * Returns why it is wrong usage that Commander has shown the help or the version; undefined if the user has asked for nothing else.
 * The option may have been meant as a value, and exit code 0 would then tell a script that the command has run.
 * @param command - the command that parsing has reached.
 */
export function misplacedOption(
  { code }: CommanderError,
  command: Command,
  argv: readonly string[],
): string | undefined {
  // Commander handles `--version` before it looks for a subcommand.
  if (code === "commander.version" && wordPositions(command, argv).length > 0) {
    return `the command was not run, because --version is valid only without a command. ${DASH_ADVICE}`;
  }
  const hasOperand = command.registeredArguments.length > 0 && wordPositions(command, command.args).length > 0;
  if (code !== "commander.helpDisplayed" || !hasOperand) return undefined;
  return `the command was not run, because -h and --help ask for help. ${DASH_ADVICE}`;
}

/** Returns the positions of the arguments before `--` that are neither options nor values of the command's options. */
function wordPositions({ options }: Command, argv: readonly string[]): number[] {
  const positions: number[] = [];
  for (let at = 0; at < argv.length && argv[at] !== "--"; at++) {
    const word = argv[at]!;
    if (!word.startsWith("-")) positions.push(at);
    else if (options.some(({ long, required }) => long === word && required)) at++;
  }
  return positions;
}
