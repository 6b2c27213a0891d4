// The commands and options of 0.3.0 that are gone. This module is loaded only after a command line has been refused.

import type { CommanderError } from "commander";

interface OldName {
  /** The commands that had this option or subcommand. */
  readonly commands: readonly string[];
  readonly name: string;
  readonly advice: string;
}

const ROLLOUTS = ["deploy", "restart", "env set", "env unset", "env import", "env reseal"];

export const OLD_NAMES: readonly OldName[] = [
  { commands: ["owner"], name: "end", advice: "Use dister owner rm" },
  { commands: ["token create", "role set"], name: "--share", advice: "Use --quota" },
  { commands: ["kv get", "service get"], name: "--followers", advice: "Use --subscribers" },
  { commands: ROLLOUTS, name: "--canary", advice: "Use --strategy canary" },
  { commands: ROLLOUTS, name: "--no-canary", advice: "Use --strategy rolling" },
  { commands: ROLLOUTS, name: "--probation", advice: "Use --bake, whose modes are rollback, warn, and off" },
  { commands: ROLLOUTS, name: "--reply-timeout", advice: "Use --response-timeout" },
  { commands: ["console"], name: "--port", advice: "The command chooses a free port, and prints the link" },
];

/** Returns the message for a command line that was refused because of an old name, and otherwise undefined. */
export function oldNameMessage(error: CommanderError, command: string, args: readonly string[]): string | undefined {
  if (error.code !== "commander.unknownCommand" && error.code !== "commander.unknownOption") return undefined;
  const typed = args.map((word) => word.split("=")[0]);
  const old = OLD_NAMES.find(({ commands, name }) => commands.includes(command) && typed.includes(name));
  return old && `"${command} ${old.name}" was removed in 0.4.0. ${old.advice}`;
}
