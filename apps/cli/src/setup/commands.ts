import { isIP } from "node:net";
import { commandLine } from "@dister/model/text";
import { LIMITS, ROLE } from "@dister/types";
import { DEFAULT_PORTS, NODE_NAME, type RoleName } from "@dister/types/internal";
import { type Command, InvalidArgumentError, Option } from "commander";
import { CONSUL_PORTS } from "../machine/consul-ports.ts";
import { readMeta, type WaitFlags, withWait } from "../service/commands.ts";
import type { Applications } from "../session/applications.ts";
import { accumulating, durationOption, readInteger, readPath } from "../session/arguments.ts";
import { examples } from "../session/help.ts";
import type { Session } from "../session/session.ts";
import { readSecretInput } from "../terminal/secret-input.ts";
import { DEFAULT_GROUP } from "./default-group.ts";
import { isDnsName } from "./dns-name.ts";
import type { InitOptions } from "./init.ts";
import type { JoinOptions } from "./join.ts";
import { joinLine } from "./join-line.ts";
import type { LeaveOptions } from "./leave.ts";

interface InviteFlags {
  readonly role?: RoleName;
  readonly service?: string[];
  readonly reusable?: true;
  readonly ttl?: number;
}

const TTL_MS_MAX = 3_650 * 86_400_000;

/** Adds `init`, `invite`, `join`, and `leave`, which load their code on demand. */
export function addSetup(program: Command, session: Session, applications: Applications): void {
  const { io } = session;
  withMachine(program.command("init"), "its only address")
    .description("Make this machine the first server of a cluster with TLS and tokens")
    .option("--group <name>", `Name of the cluster, in the form of a host name (default: ${DEFAULT_GROUP})`, readGroup)
    .addHelpText("after", examples("dister init", "dister init --dir ./node1 --address 127.0.0.1"))
    .action(async (options: InitOptions) => {
      const { init } = await import("./init.ts");
      session.show(await init(options, io, session.daemonProgram(), applications));
    });
  program
    .command("invite")
    .description("Print the command that another machine runs to join the cluster")
    .argument(
      "[name]",
      "Name of the node; with --reusable, the start of each name (default: chosen at the join)",
      readName,
    )
    .addOption(roleOption("Role of the new node (default: server; with --reusable, client)"))
    .option("--service <name...>", "Services that the node can register from its service files")
    .option("--reusable", "Let any number of client nodes join, for an image or a scaling group")
    .addOption(
      durationOption("--ttl", "Time until it expires (default: 1h; with --reusable, never)", 1_000, TTL_MS_MAX),
    )
    .addHelpText(
      "after",
      examples("dister invite db1 --role client --service postgres", "dister invite web- --reusable --service web"),
    )
    .action(
      (name: string | undefined, { reusable, role = reusable ? "client" : "server", service = [], ttl }: InviteFlags) =>
        session.write(async ({ client }) => {
          const data = await client.nodes.invite({
            name,
            role,
            services: service,
            ...(reusable && { reusable }),
            ...(ttl && { ttlMs: ttl }),
          });
          const uses = reusable ? "for any number of client nodes" : `once, for a ${role}`;
          const note = `works ${uses}, until ${data.expires ?? "it is revoked"}; to revoke it: ${commandLine("token rm", data.id)}`;
          return { data, text: joinLine(data.token), note };
        }),
    );
  withMachine(program.command("join"), "the address from which it reaches the cluster")
    .description("Make this machine a node of the cluster that has issued the token")
    .argument(
      "[token]",
      "Join token from dister init or dister invite (default: read from standard input, where other users cannot see it). An existing node needs none",
    )
    .addOption(roleOption("Fail unless the token is for this role (default: any)"))
    .addHelpText("after", examples("dister join < join.token", "dister join --address 10.0.0.7"))
    .action(async (given: string | undefined, options: Omit<JoinOptions, "token">) => {
      const { hasNode, join } = await import("./join.ts");
      const isArgument = given !== undefined && given !== "-";
      if (isArgument)
        io.stderr.write("warning: other users can see this token; next time, pass it on standard input\n");
      const isOptional = given === undefined && hasNode(options, io);
      const line = isArgument ? given : await readSecretInput("the join token", io, { isOptional });
      const token = line.trim().replace(/^dister join (--consul )?(<<< )?/, "");
      session.show(await join({ ...options, token }, io, session.daemonProgram(), applications));
    });
  withWait(program.command("leave"))
    .description("Drain this machine, take it out of its cluster, and delete its node")
    .option("--dir <directory>", "The directory that was given to init or join", readPath)
    .option("--force", "Neither drain nor tell the cluster, and move a member's data aside")
    .option("-y, --yes", "Do not ask for confirmation")
    .addHelpText("after", examples("dister leave"))
    .action(async ({ wait: waitMs, minWait: minWaitMs, ...options }: WaitFlags & Omit<LeaveOptions, "drain">) => {
      const { leave } = await import("./leave.ts");
      session.show(await leave({ ...options, drain: { waitMs, minWaitMs } }, io, applications));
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
    .option("--name <name>", "Name of the node (default: from the invitation, or the host name)", readName)
    .option("--address <host>", `Address of this machine for other nodes (default: ${defaultAddress})`, readAddress)
    .option(
      "--meta <name=value>",
      "Comma-separated metadata of this machine; zone=NAME sets its zone",
      accumulating(readMeta),
    )
    .option(
      "--base-port <port>",
      `First of the node's three consecutive ports (default: ${DEFAULT_PORTS.raft})`,
      (port) => readInteger(port, 1, 65_533),
    )
    .option(
      "--consul",
      `Also serve the Consul API (port ${CONSUL_PORTS.Consul}) and DNS (${CONSUL_PORTS.Dns}) on 127.0.0.1`,
    )
    .option("--consul-port <port>", "Serve the Consul API on this port", readPort)
    .option("--dns-port <port>", "Serve DNS on this port", readPort)
    .option(
      "--dir <directory>",
      "Keep all files in this directory, and run as the current user instead of as a service",
      readPath,
    );
}

function roleOption(description: string): Option {
  return new Option("--role <role>", description).choices(Object.keys(ROLE));
}

/** The user of the service cannot listen on lower ports. */
function readPort(port: string): number {
  return readInteger(port, 1_024, 65_535);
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
  if (isIP(host) !== 0 || (isDnsName(host) && !/^[\d.]+$/.test(host))) return host;
  throw new InvalidArgumentError(`Got ${JSON.stringify(host)}, expected an address or a DNS name.`);
}
