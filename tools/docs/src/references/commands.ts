// A section for each command of `dister`, with the texts of its help.

import { buildProgram } from "../../../../apps/cli/src/program.ts";
import { ALIASES_HEADING } from "../../../../apps/cli/src/session/help.ts";
import { noSession } from "../../../../apps/cli/test/no-session.ts";
import { blocks, code, fenced, prose, type Row, table, tableBeyond } from "./markdown.ts";
import type { Regions } from "./regions.ts";

type Command = ReturnType<typeof buildProgram>;

const OPTION_HEADER = ["option", "meaning"];

/** Returns the regions of two pages: the deploy commands have a page of their own. */
export function commandRegions(): { core: Regions; deploys: Regions } {
  const program = buildProgram(noSession, () => {});
  const deploy = program.commands.find((command) => command.name() === "deploy")!;
  const aliases = program.commands.filter((command) => command.helpGroup() === ALIASES_HEADING);
  const commands = runnableCommands(program).filter((command) => !aliases.includes(command));
  const aliasRows = aliases.map((alias) => [code(usageOf(alias)), prose(alias.description())]);
  const regionOf = (command: Command) => [fullName(command), section(command, deploy)] as const;
  const deployCommands = commands.filter((command) => isAboutDeploys(command, deploy));
  const core = new Map([
    ["global options", table(OPTION_HEADER, optionRows(program))],
    ...commands.filter((command) => !deployCommands.includes(command)).map(regionOf),
    ["legacy aliases", table(["command", "meaning"], aliasRows)],
  ]);
  return { core, deploys: new Map(deployCommands.map(regionOf)) };
}

/** The deploy commands are `keypair` and the commands that the help lists with `deploy`, except for `console`. */
function isAboutDeploys(command: Command, deploy: Command): boolean {
  if (command.parent !== deploy.parent) return isAboutDeploys(command.parent!, deploy);
  return command.name() === "keypair" || (command.helpGroup() === deploy.helpGroup() && command.name() !== "console");
}

/** Lists the commands below a command, except the hidden ones and mere groups such as `kv`. */
function runnableCommands(parent: Command): Command[] {
  const visible = parent.createHelp().visibleCommands(parent);
  return parent.commands
    .filter((command) => visible.includes(command))
    .flatMap((command) => {
      const isGroup = command.commands.length > 0 && command.registeredArguments.length === 0;
      return isGroup ? runnableCommands(command) : [command, ...runnableCommands(command)];
    });
}

function section(command: Command, deploy: Command): string {
  const aliases = command.aliases().map((alias) => code(`${fullName(command.parent!)} ${alias}`));
  const examples = examplesOf(command);
  const argumentRows = command.registeredArguments
    .map((argument) => [code(argument.name()), prose(command.createHelp().argumentDescription(argument))])
    .filter(([, meaning]) => meaning !== "");
  return blocks(
    `### ${code(fullName(command))}`,
    `${prose(command.description())}.`,
    fenced("text", [usageOf(command)]),
    aliases.length === 0 ? "" : `Also available as ${aliases.join(", ")}.`,
    table(["argument", "meaning"], argumentRows),
    optionTables(command, deploy),
    examples.join() === usageOf(command) ? "" : blocks("For example:", fenced("sh", examples)),
  );
}

function optionTables(command: Command, deploy: Command): string {
  const startsRollout = command.options.some(({ long }) => long === "--soak");
  if (startsRollout && command !== deploy) {
    return tableBeyond(OPTION_HEADER, optionRows(command), { heading: fullName(deploy), rows: optionRows(deploy) });
  }
  const groups = Map.groupBy(command.options, ({ helpGroupHeading }) => helpGroupHeading ?? "");
  const tables = [...groups].map(([heading, options]) =>
    blocks(heading && `**${prose(heading)}**`, table(OPTION_HEADER, optionRows(command, options))),
  );
  return blocks(...tables);
}

function optionRows(command: Command, options = command.options): Row[] {
  return options
    .filter(({ hidden }) => !hidden)
    .map((option) => [code(option.flags), prose(command.createHelp().optionDescription(option))]);
}

function fullName(command: Command): string {
  return command.parent === null ? command.name() : `${fullName(command.parent)} ${command.name()}`;
}

function usageOf(command: Command): string {
  const [firstForm] = command.usage().split("\n");
  const usage = `${fullName(command)} ${firstForm}`;
  return command.options.length === 0 ? usage.replace(" [options]", "") : usage;
}

/** Commander reveals the text after the options only by printing the help. */
function examplesOf(command: Command): string[] {
  const written: string[] = [];
  command.configureOutput({ writeOut: (text) => written.push(text), getOutHasColors: () => false }).outputHelp();
  const [, examples] = written.join("").split("\nExamples:\n");
  if (examples === undefined) throw new Error(`${fullName(command)} needs examples in its help.`);
  return examples
    .trim()
    .split("\n")
    .map((line) => line.trim());
}
