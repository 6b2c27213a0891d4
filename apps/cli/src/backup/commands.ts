import { type Command, Option } from "commander";
import { readPath } from "../session/arguments.ts";
import { examples } from "../session/help.ts";
import type { Session } from "../session/session.ts";
import { usageError } from "../terminal/failure.ts";
import { warn } from "../terminal/output.ts";
import { printSnapshot, type SaveOptions, saveSnapshot } from "./snapshot.ts";

/** Help text for the extra arguments of commands that work on a stopped node. These arguments are passed on to `disterd`. */
export const DAEMON_FLAGS = "Flags of disterd, for example --SavePath or --cfg";

const ABOVE = [
  "--above <logid>",
  "Start the new log ids above this one; needed if the old cluster wrote over 1,000 entries per second",
] as const;

/** A general warning for every restore. It cannot name the affected services, because no node runs that could be asked. */
const RESTORE_WARNING =
  "machines keep the versions that they run. If the backup has another version of a service, changes of that service are " +
  'refused until you decide with "dister reconcile SERVICE"';

interface RestoreFlags {
  readonly force?: boolean;
  readonly otherGroup?: boolean;
  readonly withoutPasswords?: boolean;
  readonly above?: string;
}

interface RecoverFlags extends Pick<RestoreFlags, "above"> {
  readonly yes?: boolean;
  readonly acceptDamage?: boolean;
}

/** Adds the commands for backups, and for the data directories of stopped nodes. */
export function addBackups(program: Command, node: Command, session: Session): void {
  const snapshot = program.command("snapshot").description("Save, inspect, and restore backups");
  snapshot
    .command("save")
    .description("Save a consistent backup of the cluster to a file")
    .argument("<file>", "New file, or - for standard output")
    .option("--force", "Overwrite an existing file")
    .addOption(
      new Option(
        "--consistency <kind>",
        "With local, save this node's copy of the state, which also works without a leader",
      ).choices(["linearizable", "local"]),
    )
    .addHelpText(
      "after",
      examples("dister snapshot save monday.backup", "dister snapshot save now.backup --consistency local"),
    )
    .action((file: string, options: Omit<SaveOptions, "file">) => {
      if (file !== "-") return session.read(({ client }) => saveSnapshot(client, { file, ...options }));
      if (session.json) throw usageError("--json cannot be used with -, because the backup goes to standard output");
      return session.run(({ client }) => printSnapshot(client, options, session.io));
    });
  snapshot
    .command("inspect")
    .description("Verify a backup and show its contents")
    .argument("<file>", "The backup", readPath)
    .addHelpText("after", examples("dister snapshot inspect monday.backup"))
    .action((file: string) => session.daemon(["inspect", "--from", file]));
  snapshot
    .command("keys")
    .description("Print the keys of a backup, as kv export does")
    .argument("<file>", "The backup", readPath)
    .option("--prefix <prefix>", "Only the keys with this prefix")
    .addHelpText("after", examples("dister snapshot keys monday.backup --prefix shop/flags | dister kv import -"))
    .action((file: string, { prefix = "" }: { prefix?: string }) =>
      session.daemon(["keys", "--from", file, `--prefix=${prefix}`]),
    );
  forDaemon(snapshot.command("restore").description("Create a new cluster from a backup, in an empty data directory"))
    .argument("<file>", "The backup", readPath)
    .argument("[flags...]", DAEMON_FLAGS)
    .option("--other-group", "Allow a backup that was made in another group")
    .option("--without-passwords", "Omit the encrypted passwords of checks")
    .option("--force", "Restore although the old cluster still answers")
    .option(...ABOVE)
    .addHelpText("after", examples("dister snapshot restore monday.backup --SavePath=/var/lib/dister"))
    .action((file: string, flags: string[], options: RestoreFlags) => {
      const own = [
        ...(options.otherGroup === true ? ["--other-group"] : []),
        ...(options.withoutPasswords === true ? ["--without-passwords"] : []),
        ...(options.force === true ? ["--force"] : []),
        ...(options.above === undefined ? [] : ["--above", options.above]),
      ];
      warn(session.io, RESTORE_WARNING);
      return session.daemon(["restore", "--from", file, ...own, ...flags]);
    });
  forDaemon(
    program.command("recover").description("Create a new cluster from this stopped node after the majority is lost"),
  )
    .argument("[flags...]", DAEMON_FLAGS)
    .option("--yes", "Skip the confirmation")
    .option("--accept-damage", "Continue with a damaged log, which can lose entries")
    .option(...ABOVE)
    .addHelpText("after", examples("dister recover --cfg dister.json"))
    .action((flags: string[], { yes, acceptDamage, above }: RecoverFlags) => {
      const own = [
        ...(yes === true ? ["--yes"] : []),
        ...(acceptDamage === true ? ["--accept-damage"] : []),
        ...(above === undefined ? [] : ["--above", above]),
      ];
      return session.daemon(["recover", ...own, ...flags]);
    });
  forDaemon(node.command("reset").description("Empty the data directory of this stopped node"))
    .argument("[flags...]", DAEMON_FLAGS)
    .option("--yes", "Skip the confirmation")
    .option("--delete", "Delete the data instead of moving it aside")
    .addHelpText("after", examples("dister node reset --SavePath=/var/lib/dister"))
    .action((flags: string[], { yes, delete: remove }: { yes?: boolean; delete?: boolean }) => {
      const own = [...(yes === true ? ["--yes"] : []), ...(remove === true ? ["--delete"] : [])];
      return session.daemon(["reset", ...own, ...flags]);
    });
}

/** Lets a command accept the flags of `disterd`. */
export function forDaemon(command: Command): Command {
  return command.allowUnknownOption().allowExcessArguments();
}
