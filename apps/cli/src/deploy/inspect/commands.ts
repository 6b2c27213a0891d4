// `exec` and `logs`: the commands that look into a running application.

import { parseDuration } from "@dister/model/text";
import { type Command, InvalidArgumentError } from "commander";
import { readInteger, readNonEmpty } from "../../session/arguments.ts";
import { examples } from "../../session/help.ts";
import type { Session } from "../../session/session.ts";
import { forService, serviceOf } from "../project/service-argument.ts";
import { readTypes } from "../run/commands.ts";
import type { ExecFlags } from "./exec.ts";
import type { LogQuery } from "./journal.ts";

const LINES_MAX = 1_000_000;

export function addInspection(program: Command, session: Session): void {
  addLogs(program, session);
  addExec(program, session);
}

function addLogs(program: Command, session: Session): void {
  forService(program.command("logs"))
    .description("Show the log of a service on this machine, or on all hosts")
    .option("-f, --follow", "Keep printing new lines")
    .option("-n, --lines <count>", "Print only the last lines (default: 100, or all with --since)", (text) =>
      readInteger(text, 0, LINES_MAX),
    )
    .option("--since <time>", "Start this long ago, such as 10m, or at a time, such as '2026-12-30 14:00'", readTime)
    .option("--process <types>", "Only these process types, comma-separated", readTypes)
    .option("--release <name>", "Only the output of this release, or of a version such as '#12'", readNonEmpty)
    .addHelpText("after", examples("dister logs shop -f", "dister logs shop --since 1h --process mailer --release v18"))
    .action(async (given: string | undefined, flags: Omit<LogQuery, "service">) => {
      const query = { ...flags, service: await serviceOf(given, session) };
      const { showLogs } = await import("./logs.ts");
      await session.stream(() => showLogs(query, session));
    });
}

function addExec(program: Command, session: Session): void {
  forService(program.command("exec"))
    .description("Run a command as the user of a service, in its current release, and with its variables")
    .argument("[command...]", "The command and its arguments, after --")
    .option("--pass-token", "Pass the dister token on to the command")
    .option("--dry-run", "Only print where the command would run")
    .addHelpText("after", examples("dister exec shop -- bash", "dister exec -- bin/rails console"))
    .action(async (_first: unknown, _rest: unknown, flags: ExecFlags, { args }: Command) => {
      const { argv } = session;
      const isServiceLeftOut = argv.includes("--") && argv.length - argv.indexOf("--") - 1 === args.length;
      const command = args.slice(isServiceLeftOut ? 0 : 1);
      if ((command.length === 0 || !argv.includes("--")) && !flags.dryRun)
        throw new InvalidArgumentError("add -- and the command, such as: -- bash");
      const service = await serviceOf(isServiceLeftOut ? undefined : args[0], session);
      const { execute } = await import("./exec.ts");
      await session.stream(() => execute({ ...flags, service, command }, session));
    });
}

/** Returns milliseconds since 1970. A time without a zone is in that of this machine. */
function readTime(text: string): number {
  const agoMs = parseDuration(text);
  if (agoMs !== undefined) return Math.max(0, Math.round(Date.now() - agoMs));
  const [, day, time = "00:00"] = /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d.*))?$/.exec(text) ?? [];
  const ms = day === undefined ? Number.NaN : Date.parse(`${day}T${time}`);
  if (Number.isNaN(ms))
    throw new InvalidArgumentError("Expected a duration such as 10m, or a time such as '2026-12-30 14:00'.");
  return ms;
}
