import { text } from "node:stream/consumers";
import { DEFAULT_PORTS, NODE_NAME, ROLE, type RoleName } from "@dister/types";
import { type Command, InvalidArgumentError, Option } from "commander";
import { groupOption, readHost } from "../cert/commands.ts";
import { durationOption, readInteger } from "../session/arguments.ts";
import { examples } from "../session/help.ts";
import type { Session } from "../session/session.ts";
import type { InitOptions } from "./init.ts";
import type { JoinOptions } from "./join.ts";

const WEEK_MS = 7 * 86_400_000;

/** Adds `init`, `invite`, and `join`, which load their code on demand. */
export function addSetup(program: Command, session: Session): void {
  const { io } = session;
  withMachine(program.command("init"), "its only one")
    .description("Make this machine the first server of a cluster with TLS and tokens")
    .addOption(groupOption())
    .addHelpText("after", examples("dister init", "dister init --dir ./node1 --address 127.0.0.1"))
    .action(async (options: InitOptions) => {
      const { init } = await import("./init.ts");
      session.show(await init(options, io, await session.daemonScript()));
    });
  program
    .command("invite")
    .description("Print the command with which one more machine joins")
    .addOption(roleOption("Role of the new node").default("server"))
    .addOption(durationOption("--ttl", "Time until it expires (default: 1h)", 1_000, WEEK_MS))
    .addHelpText("after", examples("dister invite --role client"))
    .action(({ role, ttl }: { role: RoleName; ttl?: number }) =>
      session.write(async ({ client }) => {
        const data = await client.nodes.invite({ role, ...(ttl && { ttlMs: ttl }) });
        const note = `works once, for a ${role}, until ${data.expires}; to revoke it: dister token rm ${data.id}`;
        return { data, text: `dister join ${data.token}`, note };
      }),
    );
  withMachine(program.command("join"), "that of its connections")
    .description("Make this machine a node of the cluster that has issued the token")
    .argument("<token>", "From dister init or dister invite; -: from standard input")
    .addOption(roleOption("Role that the token must be for (default: any)"))
    .addHelpText("after", examples("dister join dister_join_c2VydmVy"))
    .action(async (given: string, options: Omit<JoinOptions, "token">) => {
      const { join } = await import("./join.ts");
      const token = given === "-" ? (await text(io.stdin)).trim().replace(/^dister join /, "") : given;
      session.show(await join({ ...options, token }, io, await session.daemonScript()));
    });
}

function withMachine(command: Command, defaultAddress: string): Command {
  return command
    .option("--name <name>", "Name of the node (default: that of the host)", readName)
    .option("--address <host>", `Address of this machine for other nodes (default: ${defaultAddress})`, readAddress)
    .option(
      "--base-port <port>",
      "First of its three ports",
      (port) => readInteger(port, 1, 65_533),
      DEFAULT_PORTS.raft,
    )
    .option("--dir <folder>", "Keep all files in this folder, and run as the current user instead of as a service");
}

function roleOption(description: string): Option {
  return new Option("--role <role>", description).choices(Object.keys(ROLE));
}

function readName(name: string): string {
  if (NODE_NAME.test(name)) return name;
  throw new InvalidArgumentError("Expected 1 to 64 lower-case letters, digits, dots, dashes, and underscores.");
}

function readAddress(given: string): string {
  const host = readHost(given);
  if (!["0.0.0.0", "::"].includes(host) && !host.startsWith("*")) return host;
  throw new InvalidArgumentError("Expected the address of this machine.");
}
