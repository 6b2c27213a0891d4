import { isSea } from "node:sea";
import { Argument, Command, CommanderError, InvalidArgumentError, Option } from "commander";
import { addAudit, addRole, addToken } from "./access/commands.ts";
import { addOwner } from "./access/owner-commands.ts";
import { addBackups } from "./backup/commands.ts";
import { addCluster, addNode } from "./cluster/commands.ts";
import { addNodes, listNodes, removeNodes } from "./cluster/nodes.ts";
import { completeLine, completionText, namesOf, SCRIPTS, SHELLS, type Shell, type Word } from "./completion.ts";
import { addConsole } from "./console/commands.ts";
import {
  addDailyCommands,
  addDeploy,
  addEnv,
  addInspection,
  addKeypair,
  addRareCommands,
  addRun,
  applications,
  HOSTS_RULE,
  isSshHost,
} from "./deploy/index.ts";
import { addKv } from "./kv/commands.ts";
import { SHOW_VALUES, type ShowFlag } from "./kv/hidden.ts";
import { allPairs, deleteKeys, getValue, setValue } from "./kv/kv.ts";
import { addLock } from "./lock/commands.ts";
import { addRelay } from "./relay/commands.ts";
import { originalText } from "./service/balance.ts";
import { addService, defineBalance } from "./service/commands.ts";
import { asOriginal, getService, listServices, removeServices, replaceOriginal } from "./service/services.ts";
import { accumulating, durationOption, filled, readList, refuseRepeatedOptions } from "./session/arguments.ts";
import { type Connection, readApi } from "./session/connection.ts";
import { ALIASES_HEADING, examples, HELP } from "./session/help.ts";
import type { Session } from "./session/session.ts";
import { addCert, addSetup } from "./setup/commands.ts";
import { FROM_SSH } from "./ssh/ssh.ts";
import { EXIT } from "./terminal/exit-code.ts";
import { done, type Reply } from "./terminal/output.ts";
import { addUp } from "./up/commands.ts";
import { VERSION } from "./version.ts";
import { addWatch } from "./watch/commands.ts";

/** The longest `--timeout` is 24 days, because the delay of a timer must fit into 31 bits. */
const TIMEOUT_MS_MAX = 2_073_600_000;

/** The executable handles these words before the command line sees them. */
const OF_THE_EXECUTABLE = `
This file is also the daemon, and has the licenses of its parts:
  dister disterd --help
  dister --licenses`;

/** The time limit for asking a node for names to complete. It is short, because the shell blocks meanwhile. */
const COMPLETION_MS = 1_000;

/** Aliases that these subcommands get in every command group. */
const SYNONYMS: Readonly<Record<string, readonly string[]>> = { ls: ["list"], rm: ["delete", "remove"] };

/**
 * Builds the command line. `prepare` runs before the commands are added, because they inherit its settings.
 * Every command pays for all that this file imports, so a command loads large modules, above all zod, with `await import`.
 */
export function buildProgram(session: Session, prepare: (program: Command) => void): Command {
  const program = new Command("dister").configureHelp(HELP);
  prepare(program);
  if (isSea()) program.addHelpText("after", OF_THE_EXECUTABLE);
  program
    .description(
      "Service discovery and replicated configuration for plain machines.\n\nRun `dister up` to start a cluster on this machine.\nRun `dister help COMMAND` for help with a command.",
    )
    .version(VERSION, "--version", "Show the version")
    .helpOption("-h, --help", "Show help")
    .helpCommand(false)
    .option("--json", "Print one JSON document")
    .option(
      "--api <url>",
      "API address of a node, repeatable or comma-separated (default: $DISTER_URL or the local node)",
      accumulating(readApi),
    )
    .addOption(
      new Option(
        "--ssh <hosts>",
        "Go through SSH to USER@HOST; repeatable or comma-separated (default: hosts in dister.yaml)",
      )
        .argParser(accumulating(readHosts))
        .conflicts("api"),
    )
    .addOption(new Option(FROM_SSH, "Used through SSH: read no dister.yaml, and use sudo where needed").hideHelp())
    .addOption(durationOption("--timeout", "Time limit of a call, including retries (default: 10s)", 1, TIMEOUT_MS_MAX))
    .option(
      "--request-id <id>",
      "Request id of a write; a write that is repeated with the same id is applied only once",
    );
  program.commandsGroup("Cluster:");
  addUp(program, session);
  addSetup(program, session, applications);
  addCluster(program, session, applications);
  const node = addNode(program, session, applications);
  program.commandsGroup("Keys and services:");
  addKv(program, session);
  addService(program, session, applications);
  addLock(program, session);
  addWatch(program, session);
  program.commandsGroup("Access control:");
  addKeypair(program, session);
  addToken(program, session, applications);
  addRole(program, session);
  addOwner(program, session);
  addAudit(program, session);
  program.commandsGroup("Backup and recovery:");
  addBackups(program, node, session);
  program.commandsGroup("Run and deploy:");
  addDeploy(program, session);
  addEnv(program, session);
  addDailyCommands(program, session);
  addInspection(program, session);
  addConsole(program, session);
  addRelay(program, session);
  addRun(program, session);
  addRareCommands(program, session);
  program.commandsGroup("Other commands:");
  addCert(program, session);
  addCompletion(program, session);
  program
    .command("version")
    .description("Show the version of this program; node ls shows the versions of the nodes")
    .addHelpText("after", examples("dister version"))
    .action(() => session.show({ data: VERSION, text: VERSION }));
  addHelp(program);
  for (const group of program.commands.filter(({ commands }) => commands.length > 0)) {
    if (group.registeredArguments.length === 0) group.helpCommand("help [command]", "Show help for a command");
    for (const command of group.commands) command.aliases(SYNONYMS[command.name()] ?? []);
  }
  program.commandsGroup(ALIASES_HEADING);
  addOriginal(program, session);
  refuseRepeatedOptions(program);
  return program;
}

function readHosts(text: string, before: readonly string[] = []): string[] {
  const hosts = readList(text);
  if (hosts.every(isSshHost)) return [...new Set([...before, ...hosts])];
  throw new InvalidArgumentError(`The ${HOSTS_RULE}.`);
}

function addCompletion(program: Command, session: Session): void {
  program
    .command("completion")
    .description("Print a script that completes commands, options, and names in a shell")
    .addArgument(new Argument("<shell>").choices(SHELLS))
    .option("--line <text>", "Used by the script: print the words that complete this command line")
    .addHelpText(
      "after",
      examples("source <(dister completion bash)", "dister completion fish > ~/.config/fish/completions/dister.fish"),
    )
    .action(async (shell: Shell, { line }: { line?: string }) => {
      if (line === undefined) return session.show({ data: SCRIPTS[shell], text: SCRIPTS[shell] });
      const { start, words, names, api } = completeLine(program, line);
      const print = (found: readonly Word[]): void => void session.io.stdout.write(completionText(shell, start, found));
      print(words);
      if (names === undefined) return;
      if (api.length > 0) program.setOptionValue("api", readApi(api.join(",")));
      const printNames = async ({ client }: Connection): Promise<number> => {
        print(await namesOf(client, names, start));
        return EXIT.done;
      };
      await session.run(printNames, { timeout: COMPLETION_MS, isDirect: true });
    });
}

function addHelp(program: Command): void {
  program
    .command("help")
    .alias("?")
    .description("Show help for a command")
    .argument("[command...]", "Command, for example: kv put")
    .addHelpText("after", examples("dister help kv put"))
    .action((names: string[]) => {
      let found = program;
      for (const name of names) {
        const next = found.commands.find((one) => one.name() === name || one.aliases().includes(name));
        if (next === undefined) program.error(`unknown command '${names.join(" ")}'`);
        found = next;
      }
      found.outputHelp();
      throw new CommanderError(0, "commander.help", "(outputHelp)");
    });
}

/** Adds the legacy commands of the original system of 2018. They keep their old arguments, in which lists are comma-separated. */
function addOriginal(program: Command, session: Session): void {
  const add = (example: string, description: string): Command => {
    const [name = ""] = example.split(" ");
    return program
      .command(name)
      .description(description)
      .addHelpText("after", examples(`dister ${example}`));
  };
  const list = (name: string, description: string): Argument => new Argument(name, description).argParser(readList);

  add("nodes", "Same as node ls, with other columns").action(() => session.read(({ client }) => listNodes(client)));
  add("addnode 10.0.0.4,10.0.0.5", "Same as node add")
    .addArgument(list("<addresses>", "IP/DOMAIN[:raftPort],..."))
    .action((names: string[]) => session.write(({ client, write }) => addNodes(client, names, write)));
  add("delnode node4,node5", "Same as node rm")
    .addArgument(list("<nodes>", "Id or name,..."))
    .action((names: string[]) => session.write(({ client, write }) => removeNodes(client, names, write)));
  add("kvs", "Same as kv ls")
    .option(...SHOW_VALUES)
    .action((flag: ShowFlag) => session.read(({ client }) => allPairs(client, flag)));
  add("getkv color", "Same as kv get")
    .addArgument(filled("<key>"))
    .action((key: string) => session.read(({ client }) => getValue(client, key)));
  add("addkv color blue", "Same as kv put, but the value is stored as it is")
    .addArgument(filled("<key>"))
    .argument("<value>")
    .action((key: string, value: string) =>
      session.write(({ client, write }) => setValue(client, { key, value, ...write })),
    );
  add("delkv color,size", "Same as kv del")
    .addArgument(list("<keys>", "KEY,..."))
    .action((names: string[]) => session.write((connection) => deleteKeys(connection, names).then(justOk)));
  add("services", "Same as service ls, as JSON").action(() => session.read(({ client }) => listServices(client)));
  add("getservice web", "Same as service get, in the words of 2018")
    .addArgument(filled("<name>"))
    .action((name: string) => session.read(({ client }) => getService(client, name, asOriginal)));
  add("addservice web.json", "Same as service add --replace, in the words of 2018")
    .argument("[file]")
    .action((file: string | undefined) => session.write(({ client, write }) => replaceOriginal(client, file, write)));
  add("delservice web,db", "Same as service rm")
    .addArgument(list("<services>", "NAME,..."))
    .action((names: string[]) =>
      session.write(({ client, write }) => removeServices(client, names, write).then(justOk)),
    );
  defineBalance(add("balance web", "Same as service balance, as JSON in the words of 2018"), session, originalText);
}

/** The original's commands print `ok`, whatever they have removed. Names that did not exist get a note on standard error. */
function justOk({ data, text }: Reply): Reply {
  const reply = done(data);
  return text === reply.text ? reply : { ...reply, note: text.replace(/^ok, /, "") };
}
