import { hostname } from "node:os";
import { LIMITS } from "@dister/types";
import { type Command, InvalidArgumentError, Option } from "commander";
import { durationOption, filled, readInteger } from "../session/arguments.ts";
import { examples } from "../session/help.ts";
import type { Session } from "../session/session.ts";
import { listLeases, listLocks } from "./lists.ts";
import { type LockRequest, runWithLock, showLeader } from "./lock.ts";

type LockOptions = Omit<LockRequest, "name" | "command">;

/** Adds `lock`, `elect`, and `lease`. */
export function addLock(program: Command, session: Session): void {
  const { leaseTtlMsMin, leaseTtlMsMax, watchWaitMsMax } = LIMITS;
  const ttl = durationOption(
    "--ttl",
    "Time until others can get the lock after a crash or a lost connection, from 1s to 1d (default: 15s)",
    leaseTtlMsMin,
    leaseTtlMsMax,
  );
  // Use a WebSocket and unlimited retries, because the wait for a lock can be long, and must survive restarts of nodes.
  const run = (request: LockRequest): Promise<void> =>
    session.run(({ client }) => runWithLock(client, request, session.io), {
      client: { transport: "websocket", retries: undefined },
    });
  const lock = program
    .command("lock")
    .usage("[options] <name> -- <command...>\n       dister lock <subcommand>")
    .description("Run a command while holding a lock; the command is ended if the lock is lost")
    .addArgument(filled("<name>", "Name of the lock"))
    .argument("<command...>", "Command and its arguments, after --")
    .addOption(ttl)
    .addOption(
      durationOption(
        "--wait",
        "Time to wait for the lock, up to 10m; 0 does not wait (default: no limit)",
        0,
        watchWaitMsMax,
      ),
    )
    .option("--value <text>", "Text that others see next to the holder of the lock, up to 1,024 bytes")
    .addHelpText("after", examples("dister lock backup --wait 0 -- ./backup.sh --full"))
    .action((name: string, command: string[], options: LockOptions) => run({ name, command, ...options }));
  // With `--` there are no subcommands: in `lock ls -- ./job`, `ls` is the name of a lock. Only `release` has `--if-token`.
  const end = session.argv.indexOf("--");
  if (end === -1 || session.argv.slice(0, end).includes("--if-token")) addLockSubcommands(lock, session);
  program
    .command("elect")
    .description("Run a command as the leader of an election; without a command, print the leader")
    .addArgument(filled("<name>", "Name of the election, which is a lock"))
    .argument("[command...]", "Command and its arguments, after --")
    .addOption(ttl)
    .option("--value <text>", "Name or address of this candidate (default: the host name)")
    .addHelpText("after", examples("dister elect scheduler -- ./scheduler", "dister elect scheduler"))
    .action((name: string, command: string[], options: LockOptions) => {
      if (command.length > 0) return run({ name, command, value: hostname(), ...options });
      // An empty variable in `elect job -- $COMMAND` must not look like a command that has succeeded.
      if (session.argv.at(-1) === "--" || Object.keys(options).length > 0)
        throw new InvalidArgumentError("the command is missing. To print the leader, give only the name");
      return session.read(({ client }) => showLeader(client, name));
    });
  addLease(program, session);
}

function addLockSubcommands(lock: Command, session: Session): void {
  lock
    .command("ls")
    .description("List the locks that are in use")
    .argument("[prefix]", "Only locks with this prefix", "")
    .addHelpText("after", examples("dister lock ls"))
    .action((prefix: string) => session.read(({ client }) => listLocks(client, prefix)));
  lock
    .command("release")
    .description("Take a stuck lock from its holder; the next waiter gets it after the holder has had time to stop")
    .addArgument(filled("<name>", "Name of the lock"))
    .addOption(
      new Option("--if-token <n>", "Only if it is held with this fencing token, as shown by lock ls").argParser(
        (text) => readInteger(text, 1, Number.MAX_SAFE_INTEGER),
      ),
    )
    .addHelpText("after", examples("dister lock release backup --if-token 50123"))
    .action((name: string, { ifToken: token }: { ifToken?: number }) =>
      session.write(async ({ client }) => {
        const holder = await client.releaseLock(name, token === undefined ? {} : { token });
        return { data: holder, text: holder === null ? "the lock is not held" : `released, token ${holder.token}` };
      }),
    );
}

function addLease(program: Command, session: Session): void {
  program
    .command("lease")
    .description("Inspect leases, which keep locks, temporary keys, and instances alive")
    .command("ls")
    .description("List the leases")
    .addHelpText("after", examples("dister lease ls"))
    .action(() => session.read(({ client }) => listLeases(client)));
}
