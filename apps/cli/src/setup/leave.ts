// `dister leave` undoes `dister join`. It deletes nothing until the cluster has confirmed that it no longer counts on the node.

import { renameSync } from "node:fs";
import type { Client } from "@dister/client";
import { commandLine } from "@dister/model/text";
import { isDisterError } from "@dister/types";
import { nodeTokenName, REMOVED_REASON } from "@dister/types/internal";
import { onDisk } from "@dister/types/internal/files";
import { confirmDrain, type DrainRequest, drainMachine } from "../cluster/machines.ts";
import { exists, readText } from "../files/files.ts";
import { asideSuffix, Machine } from "../machine/machine.ts";
import { setupError } from "../machine/setup-error.ts";
import { hasSystemd, System } from "../machine/system.ts";
import { daemonProgram } from "../own-programs.ts";
import { noteAcknowledgments } from "../service/instances.ts";
import type { Applications } from "../session/applications.ts";
import { confirm } from "../terminal/confirm.ts";
import type { Io } from "../terminal/io.ts";
import type { Reply } from "../terminal/output.ts";
import { isRemovedClient } from "./removed-client.ts";
import { Service } from "./service.ts";

export interface LeaveOptions {
  readonly dir?: string;
  /** Removes the node without draining the machine and without telling the cluster. A member's data is only moved aside. */
  readonly force?: boolean;
  readonly yes?: boolean;
  readonly drain: DrainRequest;
}

/**
 * Takes this machine out of its cluster, and deletes its node. The command can be repeated after an interruption: the node's
 * token file is renamed once the node has left, and the configuration file is among the last files to be deleted.
 */
export async function leave(options: LeaveOptions, io: Io, applications: Applications): Promise<Reply> {
  const machine = new Machine(options, io);
  const { paths, name } = machine;
  if (machine.config === undefined)
    return { data: null, text: `there is no node here: ${paths.config} does not exist` };
  const suffix = options.force && machine.isMember ? asideSuffix() : undefined;
  const action = suffix === undefined ? "delete" : "move aside";
  if (!options.yes)
    await confirm(`Take ${name} out of its cluster, and ${action} its data, its secrets, and its configuration?`, io);
  const service = new Service(machine, daemonProgram(), io.env);
  const hasLeft = exists(paths.revokedToken) && !exists(paths.nodeToken);
  if (!hasLeft && !options.force) {
    await using client = service.connect(readText(paths.nodeToken).trim());
    await leaveCluster(client, machine, options, { io, applications }).catch((error: unknown) => {
      throw explained(error, name);
    });
    onDisk("write", paths.revokedToken, () => renameSync(paths.nodeToken, paths.revokedToken));
  }
  await disableRunUnits(machine, io, applications);
  await service.remove();
  machine.removeFiles(suffix);
  machine.report("stop the programs that you have started here yourself, or they will register again at the servers");
  const isKnown = !hasLeft && options.force === true;
  const text = isKnown
    ? `${name} is removed here, but its cluster was not told. Unless this machine was a copy of another one, run this in the cluster: ${commandLine("node rm", name)}`
    : `${name} has left its cluster`;
  const aside = suffix === undefined ? [] : asideLines(machine, suffix);
  return { data: { name, hasLeft: !isKnown, suffix: suffix ?? null }, text: [text, ...aside].join("\n") };
}

function asideLines({ paths, dirOption }: Machine, suffix: string): string[] {
  return [
    `Its data and its configuration were moved aside, and contain secrets: ${paths.data}/*${suffix} ${paths.configDirectory}/*${suffix}`,
    `To undo this instead, remove ${suffix} from those names, and run dister join${dirOption} without a token.`,
  ];
}

async function leaveCluster(
  client: Client,
  machine: Machine,
  options: LeaveOptions,
  { io, applications }: { readonly io: Io; readonly applications: Applications },
): Promise<void> {
  if ((await client.health()).reason === REMOVED_REASON) return;
  try {
    await client.nodes.leave({ dryRun: true });
  } catch (error) {
    // If a client node's token is invalid, the node has already been removed. A member with an invalid token may still be a
    // voter.
    if (isDisterError(error, "DISTER_ERR_TOKEN") && machine.config?.Role === "client") return;
    if (await isRemovedClient(machine)) return;
    throw error;
  }
  // Take the node's name from its token, because the name in the configuration may have been edited since the join.
  const name = (await client.tokens.self()).name.slice(nodeTokenName("").length);
  await confirmDrain(client, name, io, options.yes);
  try {
    using _note = noteAcknowledgments(io, options.drain.waitMs);
    machine.report((await drainMachine(client, name, { ...options.drain, reason: "leaving" })).text);
  } catch (error) {
    if (!isDisterError(error, "DISTER_ERR_MACHINE_NOT_FOUND")) throw error;
  }
  await disableRunUnits(machine, io, applications);
  await client.nodes.leave();
}

function explained(error: unknown, name: string): unknown {
  if (!isDisterError(error) || error.code === "DISTER_ERR_INVALID") return error;
  const remedies: Record<string, string> = {
    DISTER_ERR_MEMBERSHIP: "First add a server, or bring back those that are down.",
    DISTER_ERR_CONFLICT: "Leaving would remove the other machine from the cluster.",
    DISTER_ERR_TOKEN: `Run ${commandLine("node rm", name)} with the token of an operator, and repeat this command.`,
  };
  const lines = [
    `${name} cannot leave, and no file was deleted: ${error.message}`,
    remedies[error.code] ?? "Repeat this command when the node is running and reaches its cluster.",
    "To remove the node without the cluster, add --force, which moves the data of a member aside.",
  ];
  return setupError(lines.join("\n"));
}

/**
 * Stops and disables the systemd units that `dister run --install` wrote. Once the node is gone, they would send their tokens to
 * any local user who listens on the node's port.
 */
async function disableRunUnits(machine: Machine, io: Io, applications: Applications): Promise<void> {
  if (!machine.isSystem || !hasSystemd()) return;
  const system = new System(io.env);
  for (const unit of applications.unitNames()) {
    const file = `${unit}.service`;
    const isStopped = (await system.unitProperty(unit, "ActiveState")) === "inactive";
    if (isStopped && (await system.unitProperty(unit, "UnitFileState")) === "disabled") continue;
    await system.run("systemctl", ["disable", "--now", file]);
    machine.report(`stopped and disabled ${file}; its files remain until dister run --uninstall`);
  }
}
