import { Help, type HelpConfiguration } from "commander";

const COLUMNS_MAX = 100;
/** The help lists only the names of the commands in this group. */
export const ALIASES_HEADING = "Aliases from the original dister:";

/** How the help is laid out. A list of commands leaves their arguments to the help of each command. */
export const HELP: HelpConfiguration & ThisType<Help> = {
  minWidthToWrap: 20,
  prepareContext({ helpWidth }) {
    this.helpWidth = Math.min(helpWidth || COLUMNS_MAX, COLUMNS_MAX);
  },
  subcommandTerm: (command) => [command.name(), ...command.aliases().slice(0, 1)].join("|"),
  formatItemList(heading, items, helper) {
    if (heading !== ALIASES_HEADING) return new Help().formatItemList(heading, items, helper);
    const names = items.map((item) => item.trim().split(" ", 1)[0]);
    return [helper.boxWrap(`${heading} ${names.join(", ")}`, this.helpWidth!), ""];
  },
};

/** Examples for the help of a command; each one is a complete command line. */
export function examples(...lines: readonly string[]): string {
  return `\nExamples:\n${lines.map((line) => `  ${line}`).join("\n")}`;
}
