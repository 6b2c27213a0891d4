import { LIMITS } from "@dister/types";
import { Argument, Command, CommanderError } from "commander";
import { addAudit, addRole, addToken } from "./access-commands.ts";
import { durationOption, filled, readInteger, readList } from "./arguments.ts";
import { addBackups } from "./backup-commands.ts";
import { addCert } from "./cert/program.ts";
import { finishUpgrade, showStatus, transferLeadership } from "./commands/cluster.ts";
import { allPairs, deleteKeys, getValue, setValue } from "./commands/kv.ts";
import { addNodes, listMembers, listNodes, removeNodes } from "./commands/nodes.ts";
import { getService, listServices, removeServices, replaceServices } from "./commands/services.ts";
import { completeLine, completionText, namesOf, SCRIPTS, SHELLS, type Shell, type Word } from "./completion.ts";
import { type Connection, readApi } from "./connection.ts";
import { EXIT } from "./exit-code.ts";
import { examples } from "./help.ts";
import { addKv } from "./kv-commands.ts";
import { addLock } from "./lock-commands.ts";
import { addMigrate } from "./migrate/migrate.ts";
import { addOwner } from "./owner-commands.ts";
import { addRollout, addRun } from "./rollout-commands.ts";
import { addService } from "./service-commands.ts";
import type { Session } from "./session.ts";
import { addSetup } from "./setup/program.ts";
import type { UpOptions } from "./up/up.ts";
import { VERSION } from "./version.ts";
import { addWatch } from "./watch-commands.ts";

/** 24 days: a timer holds 31 bits. */
const TIMEOUT_MS_MAX = 2_073_600_000;

/** A shell blocks while it waits for names. */
const COMPLETION_MS = 1_000;

/** Other names of subcommands, in every group. */
const SYNONYMS: Readonly<Record<string, readonly string[]>> = { ls: ["list"], rm: ["delete", "remove"] };

/** Builds the command line. `prepare` runs before the commands are added, because they inherit its settings. */
export function buildProgram(session: Session, prepare: (program: Command) => void): Command {
  const program = new Command("dister");
  prepare(program);
  program
    .description(
      "Manages a dister cluster.\n\nRun `dister up` to start a cluster on this machine.\nRun `dister help COMMAND` for help with a command.",
    )
    .version(VERSION, "--version", "Show the version")
    .helpOption("-h, --help", "Show help")
    .helpCommand(false)
    .option("--json", "Print one JSON document")
    .option(
      "--api <url>",
      "API address of a node, repeatable or comma-separated (default: $DISTER_URL or the local node)",
      readApi,
    )
    .addOption(durationOption("--timeout", "Time limit of a call, including retries (default: 10s)", 1, TIMEOUT_MS_MAX))
    .option("--request-id <id>", "Id of a write; repeating the write with this id applies it once");
  program.commandsGroup("Keys and services:");
  addKv(program, session);
  addService(program, session);
  addRun(program, session);
  addRollout(program, session);
  addLock(program, session);
  addWatch(program, session);
  program.commandsGroup("Cluster:");
  addSetup(program, session);
  addCluster(program, session);
  const node = addNode(program, session);
  program.commandsGroup("Access control:");
  addToken(program, session);
  addRole(program, session);
  addOwner(program, session);
  addAudit(program, session);
  program.commandsGroup("Backup and recovery:");
  addBackups(program, node, session);
  program.commandsGroup("Other commands:");
  addMigrate(program, session);
  addCert(program, session);
  addCompletion(program, session);
  program
    .command("version")
    .description("Show the version of this program; node ls shows those of the nodes")
    .addHelpText("after", examples("dister version"))
    .action(() => session.show({ data: VERSION, text: VERSION }));
  addHelp(program);
  for (const group of program.commands.filter(({ commands }) => commands.length > 0)) {
    if (group.registeredArguments.length === 0) group.helpCommand("help [command]", "Show help for a command");
    for (const command of group.commands) command.aliases(SYNONYMS[command.name()] ?? []);
  }
  program.commandsGroup("Legacy aliases:");
  addOriginal(program, session);
  return program;
}

function addCompletion(program: Command, session: Session): void {
  program
    .command("completion")
    .description("Print a script that completes commands, options, and names in a shell")
    .addArgument(new Argument("<shell>").choices(SHELLS))
    .option("--line <text>", "For the script: print the words that complete this command line")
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
      await session.run(printNames, { timeout: COMPLETION_MS });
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

function addNode(program: Command, session: Session): Command {
  program
    .command("members")
    .description("Same as node ls")
    .addHelpText("after", examples("dister members"))
    .action(() => session.read(({ client }) => listMembers(client)));
  const node = program.command("node").description("Manage the members of the cluster");
  node
    .command("ls")
    .description("List the members with role, status, replication lag, and version")
    .addHelpText("after", examples("dister node ls"))
    .action(() => session.read(({ client }) => listMembers(client)));
  node
    .command("add")
    .description("Add nodes by address")
    .argument("<address...>", "host, host:raftPort, [IPv6], or [IPv6]:raftPort")
    .addHelpText("after", examples("dister node add 10.0.0.4 10.0.0.5:4166"))
    .action((addresses: string[]) => session.write(({ client, write }) => addNodes(client, addresses, write)));
  node
    .command("rm")
    .description("Remove members or client nodes from the cluster")
    .argument("<node...>", "Id or name")
    .addHelpText("after", examples("dister node rm node4"))
    .action((names: string[]) => session.write(({ client, write }) => removeNodes(client, names, write)));
  return node;
}

function addCluster(program: Command, session: Session): void {
  program
    .command("status")
    .description("Show the leader, the members, and problems; exits with 6 if there is no leader")
    .addHelpText("after", examples("dister status --json"))
    .action(() => session.read(({ client }) => showStatus(client)));
  program
    .command("leader")
    .description("Manage the leadership")
    .command("transfer")
    .description("Transfer the leadership to another member")
    .argument("[node]", "Id or name of the next leader (default: chosen by the leader)")
    .addHelpText("after", examples("dister leader transfer node2"))
    .action((to: string | undefined) =>
      session.write(({ client, write }) => transferLeadership(client, to === "" ? undefined : to, write)),
    );
  program
    .command("upgrade")
    .description("Manage a rolling upgrade")
    .command("finish")
    .description("Enable the features of the new release; no member can go back afterwards")
    .addHelpText("after", examples("dister upgrade finish"))
    .action(() => session.write(({ client, write }) => finishUpgrade(client, write)));
  program
    .command("up")
    .description("Run a cluster on this machine until Ctrl-C")
    .option("--nodes <count>", "Number of nodes", (text) => readInteger(text, 1, LIMITS.membersMax), 3)
    .option("--data <folder>", "Folder for the data of the nodes", "./dister-data")
    .option(
      "--base-port <port>",
      "First port; each node uses three ports, and the next node starts 10 ports higher",
      readPort,
      4166,
    )
    .option("--host <address>", "Address of this machine on which all nodes listen", "127.0.0.1")
    .option("--consul", "Also open the Consul API (ports 8500, 8501, …) and DNS (8600, 8601, …)")
    .addHelpText("after", examples("dister up --nodes 5 --data /tmp/cluster"))
    .action((options: UpOptions) => session.up(options));
}

/** Adds the commands of the system of 2018 with their arguments: lists are comma-separated. */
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
  add("kvs", "Same as kv ls").action(() => session.read(({ client }) => allPairs(client)));
  add("getkv color", "Same as kv get")
    .addArgument(filled("<key>"))
    .action((key: string) => session.read(({ client }) => getValue(client, key)));
  add("addkv color blue", "Same as kv set, without @FILE and -")
    .addArgument(filled("<key>"))
    .argument("<value>")
    .action((key: string, value: string) =>
      session.write(({ client, write }) => setValue(client, { key, value }, write)),
    );
  add("delkv color,size", "Same as kv del")
    .addArgument(list("<keys>", "KEY,..."))
    .action((names: string[]) => session.write(({ client, write }) => deleteKeys(client, names, write)));
  add("services", "Same as service ls, as JSON").action(() => session.read(({ client }) => listServices(client)));
  add("getservice web", "Same as service get")
    .addArgument(filled("<name>"))
    .action((name: string) => session.read(({ client }) => getService(client, name)));
  add("addservice web.json", "Same as service add --replace")
    .argument("[file]")
    .action((file: string | undefined) => session.write(({ client, write }) => replaceServices(client, file, write)));
  add("delservice web,db", "Same as service rm")
    .addArgument(list("<services>", "NAME,..."))
    .action((names: string[]) => session.write(({ client, write }) => removeServices(client, names, write)));
}

const readPort = (text: string): number => readInteger(text, 1, 65_535);
