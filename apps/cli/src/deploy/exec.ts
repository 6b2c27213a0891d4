import type { Client } from "@dister/client";
import type { Variables } from "@dister/model";
import { keyFolders, openVariables } from "@dister/secrets";
import { type ProcessTree, startTree } from "@dister/supervisor/processes";
import { connect, inheritedVariables } from "../session/connection.ts";
import { clusterVariables, isRoot, runAsUserOf, unitsOf } from "../setup/installed-units.ts";
import { refused } from "../terminal/failure.ts";
import { type Io, PASSED_SIGNALS } from "../terminal/io.ts";
import { readVariables } from "./environment.ts";

/** Milliseconds between SIGTERM and SIGKILL for the command if this process is killed. */
const GRACE_MS = 5_000;

export interface ExecRequest {
  readonly service: string;
  readonly command: readonly string[];
  readonly passToken?: boolean;
}

/** Runs a command with the variables of a service, and returns its exit code. Processes that it leaves behind are stopped. */
export async function execute(client: Client, request: ExecRequest, io: Io): Promise<number> {
  if (isRoot()) return await executeAsServiceUser(request, io);
  const inherited = Object.fromEntries(inheritedVariables(io.env, request));
  return await executeHere(request.command, { ...inherited, ...(await openedVariables(client, request, io)) }, io);
}

/** Reads the variables as the unit does, from its cluster and with its token. They take effect only once root has become the user. */
async function executeAsServiceUser(request: ExecRequest, io: Io): Promise<number> {
  const { service, command, passToken } = request;
  const [unit] = unitsOf(service);
  if (unit === undefined) {
    throw refused(
      `${service} is not installed on this machine, and root does not use variables that a deploy can change. Run this command as another user`,
    );
  }
  const cluster = clusterVariables(unit);
  await using client = connect({ env: cluster }, unit.urls).client;
  const env = { ...(passToken && cluster), ...(await openedVariables(client, request, io)) };
  return await runAsUserOf(unit, { command, env, cwd: process.cwd() }, io);
}

async function openedVariables(client: Client, { service }: ExecRequest, io: Io): Promise<Variables> {
  return await openVariables(service, await readVariables(client, service), { folders: keyFolders(io.env) });
}

async function executeHere(command: readonly string[], env: Io["env"], io: Io): Promise<number> {
  let tree: ProcessTree | undefined;
  // The listener comes first, so that no signal ends this process while the command already runs.
  const endListening = io.onSignal((signal) => tree?.signal(signal), PASSED_SIGNALS);
  try {
    tree = await startTree(command, { env, stdin: "inherit", graceMs: GRACE_MS });
    await tree.exited;
    return await tree.stop();
  } finally {
    endListening();
  }
}
