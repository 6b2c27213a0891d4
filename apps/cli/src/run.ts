import { argumentsProblem } from "@dister/model/text";
import { systemClock } from "@dister/types/system";
import { type Command, CommanderError } from "commander";
import { runDaemonCommand } from "./backup/daemon-command.ts";
import { daemonProgram } from "./own-programs.ts";
import { assertPlatform } from "./platforms.ts";
import { buildProgram } from "./program.ts";
import { Reach } from "./reach.ts";
import type { GlobalOptions } from "./session/connection.ts";
import { DASH_ADVICE, misplacedOption, withLiteralValue } from "./session/operands.ts";
import { EXIT } from "./terminal/exit-code.ts";
import { describeError, type RequestContext, usageError, withoutValues } from "./terminal/failure.ts";
import type { Io } from "./terminal/io.ts";
import { type Reply, showFailure, showReply } from "./terminal/output.ts";
import { up } from "./up/up.ts";
import { followEvents } from "./watch/follow.ts";

/** Default time limit of a call of `dister watch`, short enough to report an unresponsive node soon. */
const WATCH_TIMEOUT_MS = 3_000;

/** The commands that change the machine on which they run. */
const OF_THIS_MACHINE = ["run", "init", "join", "leave", "up"];

/** The commands that change the node of this machine, whichever node `--api` names. */
const OF_THIS_NODE = ["init", "join", "leave", "snapshot restore", "recover", "node reset", "token reset"];

/** The commands that print tokens, private keys, variables, or all values. */
const PRINTING_SECRETS = [
  ...["token bootstrap", "token create", "token reset", "init", "invite"],
  ...["keypair export", "env get", "kv export", "snapshot keys"],
];

/** Options of {@link run}. */
export interface RunOptions {
  /** Path of the `disterd` script for `dister up` and the commands on stopped nodes; default: that of this package. */
  readonly daemon?: string;
}

/**
 * Runs one command.
 * @param argv - the arguments, without the name of the program.
 * @returns the exit code; the output has been written to `io`. Never rejects.
 */
export async function run(argv: readonly string[], io: Io, options: RunOptions = {}): Promise<number> {
  let exitCode: number = EXIT.done;
  let written = "";
  let change = false;
  const globals = (): GlobalOptions => program.opts<GlobalOptions>();
  const show = (reply: Reply): void => showReply(io, globals().json === true, reply);
  const reach = new Reach(io, globals);
  const program: Command = buildProgram(
    {
      io,
      argv,
      get json() {
        return globals().json === true;
      },
      get isFromSsh() {
        return globals().fromSsh === true;
      },
      project: () => reach.project(),
      hosts: () => reach.hosts(),
      isNodeNamed: () => reach.isNodeNamed(),
      clusterText: () => reach.cluster?.text,
      call: (work) => reach.connected(({ client }) => work(client)),
      async stream(work) {
        exitCode = await work();
      },
      async run(work, defaults) {
        exitCode = await reach.connected(work, defaults);
      },
      read(work) {
        return this.run(async (connection) => {
          const reply = await work(connection);
          show(reply);
          return reply.exitCode ?? EXIT.done;
        });
      },
      write(work) {
        change = true;
        return this.read(work);
      },
      async local(work) {
        const reply = await work();
        show(reply);
        exitCode = reply.exitCode ?? EXIT.done;
      },
      follow(watched, flag) {
        return this.run(
          ({ client }) => followEvents(watched, { client, json: this.json, ...flag }, { io, clock: systemClock }),
          { timeout: WATCH_TIMEOUT_MS },
        );
      },
      async up(upOptions) {
        exitCode = await up({ ...upOptions, json: this.json }, io, daemonProgram(options.daemon));
      },
      async daemon(args) {
        exitCode = await runDaemonCommand(this.json ? [...args, "--json"] : args, io, daemonProgram(options.daemon));
      },
      daemonProgram: () => daemonProgram(options.daemon),
      show,
    },
    (root) =>
      root.exitOverride().configureOutput({
        writeOut: (text) => {
          written += text;
        },
        writeErr: (text) => {
          written += text;
        },
        outputError: () => {},
      }),
  );

  program.hook("preAction", async (_root, command) => {
    const name = commandPath(program).join(" ");
    if (command.registeredArguments[0]?.name() === "service") reach.file = command.opts<{ file?: string }>().file;
    assertLocalOptions(program, name);
    await assertPlatform({ name, options: command.opts(), hosts: () => reach.hosts() });
    const isBackup = name === "snapshot save" && command.args[0] === "-";
    if (PRINTING_SECRETS.includes(name) || isBackup) io.restrictOutput?.();
  });

  const words = withLiteralValue(program, argv);
  try {
    const damage = argumentsProblem(argv);
    if (damage !== undefined) throw usageError(damage);
    await program.parseAsync(words, { from: "user" });
    return exitCode;
  } catch (error) {
    const request = { urls: reach.tried, change, command: commandPath(program) };
    return showError(error, { argv: words, program, written, request }, io);
  }
}

interface EarlyEnd {
  readonly argv: readonly string[];
  readonly program: Command;
  /** What Commander wanted to print. */
  readonly written: string;
  readonly request: RequestContext;
}

/** Prints why a command has ended early, and returns the exit code. Commander also throws after it has written the help. */
function showError(error: unknown, { argv, program, written, request }: EarlyEnd, io: Io): number {
  // Look for `--json` directly in the arguments, because parsing may have failed before it reached that option.
  const json = argv.slice(0, endOfOptions(argv)).includes("--json");
  if (error instanceof CommanderError && error.exitCode === 0) {
    const problem = misplacedOption(error, reachedCommands(program).at(-1) ?? program, argv);
    if (problem === undefined) {
      showReply(io, json, { data: written.trimEnd(), text: written.trimEnd() });
      return EXIT.done;
    }
    if (!json) io.stderr.write(written);
    showFailure(io, json, describeError(new CommanderError(EXIT.usage, error.code, problem), request));
    return EXIT.usage;
  }
  if (error instanceof CommanderError && written !== "" && !json) {
    // A command group without a subcommand: show the help of the group.
    io.stderr.write(written);
    return EXIT.usage;
  }
  const failure = describeError(asUsageError(error), request);
  showFailure(io, json, withoutValues(failure, argv));
  return failure.exitCode;
}

/** The names of the commands that parsing has reached: `["kv", "put"]`. */
function commandPath(program: Command): string[] {
  return reachedCommands(program)
    .map((command) => command.name())
    .filter((name) => name !== "help");
}

function reachedCommands({ args: [first = ""], commands }: Command): Command[] {
  const next = commands.find((command) => command.name() === first || command.aliases().includes(first));
  return next === undefined ? [] : [next, ...reachedCommands(next)];
}

function endOfOptions(argv: readonly string[]): number {
  const end = argv.indexOf("--");
  return end === -1 ? argv.length : end;
}

/** Rewrites the errors of Commander that say too little, or that quote what may be a part of a password. */
function asUsageError(error: unknown): unknown {
  if (!(error instanceof CommanderError)) return error;
  const saying = (message: string) => new CommanderError(EXIT.usage, error.code, message);
  if (error.code === "commander.help") return saying("missing command");
  if (error.code === "commander.excessArguments") return saying(error.message.replace(/(got \d+):.*/s, "$1."));
  if (error.code === "commander.unknownOption" && !/^[^']*'(--[a-z-]+|-\w)'(?:\n|$)/.test(error.message)) {
    const option = /^[^']*'(--[a-z-]+)=/.exec(error.message)?.[1];
    return saying(option ? `unknown option '${option}'` : `unknown option. ${DASH_ADVICE}`);
  }
  return error;
}

/** Refuses an option that names another machine for a command that acts on this one. */
function assertLocalOptions(program: Command, name: string): void {
  const { ssh, api } = program.opts<GlobalOptions>();
  if (ssh !== undefined && OF_THIS_MACHINE.includes(name))
    program.error(
      "this command acts on the machine on which it runs, so it cannot use --ssh. Log in, and run it there",
    );
  if (api !== undefined && OF_THIS_NODE.includes(name))
    program.error("this command changes the node of this machine, so it cannot use --api. Run it where that node is");
}
