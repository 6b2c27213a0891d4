import type { MachineFilter } from "@dister/client";
import { type Command, Option } from "commander";
import { type WaitFlags, withWait } from "../service/commands.ts";
import { noteAcknowledgments } from "../service/instances.ts";
import type { Applications, InstancePlace } from "../session/applications.ts";
import { readNonEmpty } from "../session/arguments.ts";
import { clientOfUnreadyNode } from "../session/connection.ts";
import { examples } from "../session/help.ts";
import type { Session } from "../session/session.ts";
import { finishUpgrade, showStatus, transferLeadership } from "./cluster.ts";
import { confirmDrain, drainMachine, listMachines, resumeMachine } from "./machines.ts";
import { addNodes, listAll, removeNodes } from "./nodes.ts";
import { drainZone, resumeZone } from "./zones.ts";

interface DrainFlags extends WaitFlags {
  readonly zone?: string;
  readonly reason?: string;
  readonly yes?: true;
  readonly force?: true;
}

/** Adds the command `node`, and returns it. */
export function addNode(program: Command, session: Session, applications: Applications): Command {
  const node = program.command("node").description("Manage the members and other machines of the cluster");
  addList(node, session);
  addDrain(node, session, applications);
  addResume(node, session);
  node
    .command("add")
    .description("Add nodes by address")
    .argument("<address...>", "host, host:raftPort, [IPv6], or [IPv6]:raftPort")
    .addHelpText("after", examples("dister node add 10.0.0.4 10.0.0.5:4166"))
    .action((addresses: string[]) => session.write(({ client, write }) => addNodes(client, addresses, write)));
  node
    .command("rm")
    .description("Remove members or other machines, with the instances of their agents")
    .argument("<node...>", "Id or name")
    .addHelpText("after", examples("dister node rm node4"))
    .action((names: string[]) => session.write(({ client, write }) => removeNodes(client, names, write)));
  return node;
}

function addDrain(node: Command, session: Session, applications: Applications): void {
  withWait(node.command("drain"))
    .description("Take all instances of a machine or a zone out of use, and wait for their callers")
    .argument("[machine]", "Name of the machine")
    .option("--zone <name>", "Drain this zone, with its present and future machines", readNonEmpty)
    .option("--reason <text>", "Reason for the drain, shown by node ls (default: that of its present drain)")
    .option("-y, --yes", "Do not ask before the drain of a machine takes the last instance of a service")
    .option("--force", "Drain the zone even if that leaves a service without instances")
    .addHelpText("after", examples("dister node drain web1 --reason 'new kernel'", "dister node drain --zone east"))
    .action((machine: string | undefined, flags: DrainFlags, command: Command) => {
      const { wait: waitMs, minWait: minWaitMs, zone, reason, yes, force = false } = flags;
      const name = targetOf(machine, zone, command);
      if (force && zone === undefined) command.error("--force needs --zone. For a machine, use --yes");
      return session.write(async ({ client, write }) => {
        const oldReason = zone === undefined ? await confirmDrain(client, name, session.io, yes) : undefined;
        using _note = noteAcknowledgments(session.io, waitMs);
        const request = { ...write, waitMs, minWaitMs, reason: reason ?? oldReason };
        if (zone !== undefined) return await drainZone(client, zone, { ...request, force }, applications);
        const reply = await drainMachine(client, name, request);
        const machines = await client.nodes.machines({ name }).catch(() => []);
        const isDrained = ({ id, address }: InstancePlace): boolean =>
          id === name || machines.some((one) => one.address === address);
        return await applications.withArrivals(reply, client, { isDrained, waitMs });
      });
    });
}

function addResume(node: Command, session: Session): void {
  withWait(node.command("resume"))
    .description("Put the instances of a drained machine or zone back into use")
    .argument("[machine]", "Name of the machine")
    .option(
      "--zone <name>",
      "End the drain of this zone; machines that were drained one by one stay drained",
      readNonEmpty,
    )
    .addHelpText("after", examples("dister node resume web1", "dister node resume --zone east"))
    .action((machine: string | undefined, { wait: waitMs, minWait: minWaitMs, zone }: DrainFlags, command: Command) => {
      const name = targetOf(machine, zone, command);
      const resume = zone === undefined ? resumeMachine : resumeZone;
      return session.write(async ({ client, write }) => {
        using _note = noteAcknowledgments(session.io, waitMs);
        return await resume(client, name, { ...write, waitMs, minWaitMs });
      });
    });
}

/** Returns the name of the machine or of the zone. A command takes exactly one of them. */
function targetOf(machine: string | undefined, zone: string | undefined, command: Command): string {
  if (machine !== undefined && zone !== undefined)
    command.error("a machine and --zone are both given. Give one of them");
  return machine ?? zone ?? command.error("missing required argument 'machine'. Name a machine, or a zone with --zone");
}

function addList(node: Command, session: Session): void {
  node
    .command("ls")
    .description("List the members, and all machines with their services")
    .option("--machines", "List only the machines; without this option or a filter, --json prints only the members")
    .option("--contains <text>", "List only the machines whose name or address contains this text")
    .addOption(
      new Option("--state <state>", "List only the machines in this state").choices(["alive", "away", "unknown"]),
    )
    .addOption(new Option("--mode <mode>", "List only the machines in this mode").choices(["active", "draining"]))
    .option("--zone <name>", "List only the machines in this zone", readNonEmpty)
    .addHelpText("after", examples("dister node ls", "dister node ls --state away", "dister node ls --machines --json"))
    .action(({ machines, contains, state, mode, zone }: MachineFilter & { machines?: true }) => {
      const hasMembers = (machines ?? contains ?? state ?? mode ?? zone) === undefined;
      return session.read(({ client }) =>
        hasMembers ? listAll(client) : listMachines(client, { contains, state, mode, zone }),
      );
    });
}

/** Adds `status`, `leader`, and `upgrade`. */
export function addCluster(program: Command, session: Session, applications: Applications): void {
  program
    .command("status")
    .description(
      "Show the leader, the members, and problems; exits with 6 without a leader, and with 13 for a warning or a critical problem",
    )
    .addHelpText("after", examples("dister status --json"))
    .action(() =>
      session.read(async (connection) => {
        await using asNode = await clientOfUnreadyNode(connection, session.io.env);
        return await showStatus(asNode ?? connection.client, applications);
      }),
    );
  program
    .command("leader")
    .description("Manage the leadership")
    .command("transfer")
    .description("Transfer the leadership to another member, and wait until that member leads")
    .argument("[node]", "Id or name of the next leader (default: chosen by the leader)", readNonEmpty)
    .addHelpText("after", examples("dister leader transfer node2"))
    .action((to: string | undefined) => session.write((connection) => transferLeadership(connection, to, session.io)));
  program
    .command("upgrade")
    .description("Manage a rolling upgrade")
    .command("finish")
    .description("Enable the features of the new release; afterwards no member can be downgraded")
    .addHelpText("after", examples("dister upgrade finish"))
    .action(() => session.write(({ client, write }) => finishUpgrade(client, write)));
}
