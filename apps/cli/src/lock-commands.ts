import { hostname } from "node:os";
import { LIMITS } from "@dister/types";
import { type Command, Option } from "commander";
import { filled, readInteger } from "./arguments.ts";
import { type LockRequest, runWithLock, showLeader } from "./commands/lock.ts";
import { examples } from "./help.ts";
import type { Session } from "./session.ts";

type LockOptions = Omit<LockRequest, "name" | "command">;

/** Adds `lock` and `elect`. */
export function addLock(program: Command, session: Session): void {
  const { leaseTtlMsMin, leaseTtlMsMax, watchWaitMsMax } = LIMITS;
  const ttl = new Option(
    "--ttl <ms>",
    "Time until others can get the lock after a crash, in milliseconds (default: 15000)",
  ).argParser((text) => readInteger(text, leaseTtlMsMin, leaseTtlMsMax));
  // A wait can be long, and survives restarts of nodes.
  const run = (request: LockRequest): Promise<void> =>
    session.run(({ client }) => runWithLock(client, request, session.io), {
      client: { transport: "websocket", retries: undefined },
    });
  program
    .command("lock")
    .description("Run a command while holding a lock; the command is ended if the lock is lost")
    .addArgument(filled("<name>", "Name of the lock"))
    .argument("<command...>", "Command and its arguments, after --")
    .addOption(ttl)
    .addOption(
      new Option(
        "--wait <ms>",
        "Time to wait for the lock, in milliseconds; 0 does not wait (default: no limit)",
      ).argParser((text) => readInteger(text, 0, watchWaitMsMax)),
    )
    .option("--value <text>", "Text that others see")
    .addHelpText("after", examples("dister lock backup --wait 0 -- ./backup.sh --full"))
    .action((name: string, command: string[], options: LockOptions) => run({ name, command, ...options }));
  program
    .command("elect")
    .description("Run a command as the leader of an election; without a command, print the leader")
    .addArgument(filled("<name>", "Name of the election, which is a lock"))
    .argument("[command...]", "Command and its arguments, after --")
    .addOption(ttl)
    .option("--value <text>", "Name or address of this candidate (default: the host name)")
    .addHelpText("after", examples("dister elect scheduler -- ./scheduler", "dister elect scheduler"))
    .action((name: string, command: string[], options: LockOptions) =>
      command.length === 0
        ? session.read(({ client }) => showLeader(client, name))
        : run({ name, command, value: hostname(), ...options }),
    );
}
