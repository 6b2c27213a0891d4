import { isIP } from "node:net";
import { DEFAULT_PORTS, LIMITS, NODE_NAME, ROLE, type RoleName } from "@dister/types";
import { type Command, InvalidArgumentError, Option } from "commander";
import { durationOption, readInteger } from "../session/arguments.ts";
import { examples } from "../session/help.ts";
import type { Session } from "../session/session.ts";
import { readSecretInput } from "../terminal/secret-input.ts";
import { DEFAULT_GROUP } from "./default-group.ts";
import type { InitOptions } from "./init.ts";
import type { JoinOptions } from "./join.ts";
import { joinLine } from "./join-line.ts";

const WEEK_MS = 7 * 86_400_000;
const LABEL = "[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?";
const DNS_NAME = new RegExp(`^${LABEL}(\\.${LABEL})*$`);

/** Adds `init`, `invite`, and `join`, which load their code on demand. */
export function addSetup(program: Command, session: Session): void {
  const { io } = session;
  withMachine(program.command("init"), "its only one")
    .description("Make this machine the first server of a cluster with TLS and tokens")
    .option("--group <name>", "Name of the cluster", readGroup, DEFAULT_GROUP)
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
        return { data, text: joinLine(data.token), note };
      }),
    );
  withMachine(program.command("join"), "that of its connections")
    .description("Make this machine a node of the cluster that has issued the token")
    .argument("[token]", "From dister init or dister invite (default: from standard input, which hides it)")
    .addOption(roleOption("Role that the token must be for (default: any)"))
    .addHelpText("after", examples("dister join < join.token"))
    .action(async (given: string | undefined, options: Omit<JoinOptions, "token">) => {
      const { join } = await import("./join.ts");
      const isArgument = given !== undefined && given !== "-";
      if (isArgument)
        io.stderr.write("warning: other users can see this token; next time, pass it on standard input\n");
      const line = isArgument ? given : await readSecretInput("the join token", io);
      const token = line.trim().replace(/^dister join (<<< )?/, "");
      session.show(await join({ ...options, token }, io, await session.daemonScript()));
    });
}

/** Adds `cert rotate`. */
export function addCert(program: Command, session: Session): void {
  program
    .command("cert")
    .description("Manage the CA of the cluster")
    .command("rotate")
    .description("Replace the CA of a cluster from dister init, and print the new one")
    .addHelpText("after", examples("dister cert rotate > ca.pem"))
    .action(() =>
      session.write(async ({ client }) => {
        const data = await client.nodes.rotateAuthority();
        const note = `created CA ${data.generation}; servers use it within seconds, client nodes within five minutes`;
        return { data, text: data.ca.trimEnd(), note };
      }),
    );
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

function readGroup(group: string): string {
  if (group !== "" && group.length <= LIMITS.nameCharsMax) return group;
  throw new InvalidArgumentError(`Expected 1 to ${LIMITS.nameCharsMax} characters.`);
}

function readAddress(given: string): string {
  const host = given.trim().replace(/^\[(.*)\]$/, "$1");
  if (host === "0.0.0.0" || host === "::") throw new InvalidArgumentError("Expected the address of this machine.");
  if (isIP(host) !== 0 || (host.length <= 253 && DNS_NAME.test(host) && !/^[\d.]+$/.test(host))) return host;
  throw new InvalidArgumentError(`Got ${JSON.stringify(host)}, expected an address or a DNS name.`);
}
