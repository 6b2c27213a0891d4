import type { Watched } from "@dister/client";
import { type Command, InvalidArgumentError } from "commander";
import { SHOW_VALUES, type ShowFlag } from "../kv/hidden.ts";
import { readNonEmpty } from "../session/arguments.ts";
import { examples } from "../session/help.ts";
import type { Session } from "../session/session.ts";

interface WatchFlags {
  readonly key?: string;
  readonly prefix?: string;
  /** The name of the service, or true if `--service` is given without a name. */
  readonly service?: string | true;
  readonly lock?: string;
  readonly members?: true;
}

/** Adds `watch`. */
export function addWatch(program: Command, session: Session): void {
  program
    .command("watch")
    .description("Print the current state of one target, and then each change until Ctrl-C")
    .option("--key <key>", "A key", readNonEmpty)
    .option("--prefix <prefix>", "All keys with this prefix; an empty prefix means all keys")
    .option("--service [name]", "A service (default: all services)")
    .option("--lock <name>", "A lock or an election", readNonEmpty)
    .option("--members", "The members of the cluster")
    .option(...SHOW_VALUES)
    .addHelpText(
      "after",
      examples("dister watch --prefix app/", "dister watch --lock backup", "dister watch --service web --json"),
    )
    .action(({ showValues, ...flags }: WatchFlags & ShowFlag) => session.follow(watchTarget(flags), { showValues }));
}

function watchTarget(flags: WatchFlags): Watched {
  const given = Object.keys(flags).map((name) => `--${name}`);
  if (given.length === 1) return flags.service === true ? { services: true } : (flags as Watched);
  const got = given.length === 0 ? "none" : given.join(" and ");
  throw new InvalidArgumentError(`expected one of --key, --prefix, --service, --lock, and --members, got ${got}`);
}
