// Finds the units that `dister run --install` has written, and runs commands as the user of such a unit.

import { readdirSync } from "node:fs";
import { join } from "node:path";
import { onDisk } from "@dister/types/internal/files";
import { exists, readText } from "../../files/files.ts";
import { runAsUser, runOnTerminal } from "../../machine/as-user.ts";
import { isRoot, System } from "../../machine/system.ts";
import { cliProgram } from "../../own-programs.ts";
import { EXIT } from "../../terminal/exit-code.ts";
import { CommandError, refused } from "../../terminal/failure.ts";
import type { Io } from "../../terminal/io.ts";
import { type Installation, readInstallation, UNIT_DIRECTORY, unitPaths } from "./run-unit.ts";

export interface InstalledUnit extends Installation {
  /** The name of the systemd unit, without `.service`. */
  readonly unit: string;
}

/** Returns the installed units of all services, in the order of their names. */
export function installedUnits(): InstalledUnit[] {
  const files = exists(UNIT_DIRECTORY) ? onDisk("read", UNIT_DIRECTORY, () => readdirSync(UNIT_DIRECTORY)) : [];
  const names = files.flatMap((file) => /^(dister-.+)\.service$/.exec(file)?.[1] ?? []);
  return names.sort().flatMap((unit) => {
    const path = join(UNIT_DIRECTORY, `${unit}.service`);
    const installation = exists(path) ? readInstallation(readText(path)) : undefined;
    return installation === undefined ? [] : { ...installation, unit };
  });
}

export function unitsOf(service: string): InstalledUnit[] {
  return installedUnits().filter((unit) => unit.service === service);
}

/** @throws CommandError if this is root, and the service is installed for another user. A deploy would otherwise reach root. */
export function assertNotInPlaceOfUser(service: string): void {
  const unit = isRoot() ? unitsOf(service).find(({ user }) => user !== "root") : undefined;
  if (unit === undefined) return;
  throw refused(
    `${service} is installed for the user ${unit.user}, so root does not run its program. Run this command as that user, or add --install`,
  );
}

export function notInstalled(
  service: string,
  { isFromSsh }: { isFromSsh: boolean },
  types?: readonly string[],
): CommandError {
  const subject = types === undefined ? service : `the process type ${types.join(" or ")} of ${service}`;
  const advice = isFromSsh ? "" : ". To reach other machines, add --ssh, or hosts to dister.yaml";
  const message = `${subject} is not installed on this machine${advice}`;
  return new CommandError("DISTER_ERR_SERVICE_NOT_FOUND", message, EXIT.notFound);
}

export function stateDirectoryOf(unit: Installation): string {
  return unit.stateDir ?? unitPaths(unit).state;
}

/**
 * Runs dister as the user of a unit, with the unit's `PATH`, and returns its exit code. This process must be root's.
 * @param job.isInteractive - if true, it gets the input of this process, and a terminal of its own if this process has one.
 */
export async function repeatAsUserOf(
  unit: Installation,
  job: {
    readonly args: readonly string[];
    readonly env: Readonly<Record<string, string>>;
    readonly isInteractive?: boolean;
  },
  io: Io,
): Promise<number> {
  const account = await new System(io.env).account(unit.user);
  if (account === undefined) throw refused(`the user ${unit.user} of ${unit.service} no longer exists`);
  const passed = { PATH: unit.environment["PATH"], LANG: io.env["LANG"], TERM: io.env["TERM"] };
  const env = {
    ...Object.fromEntries(Object.entries(passed).filter((pair): pair is [string, string] => Boolean(pair[1]))),
    ...job.env,
  };
  const command = { account, env, command: [...cliProgram(), ...job.args] };
  const { stdout, stderr, outputLost } = io;
  const streams = { stdout, stderr, ...(outputLost && { outputLost }), onSignal: io.onSignal.bind(io) };
  if (!job.isInteractive) return await runAsUser(command, streams);
  const exitCode = io.stdin.isTTY && stdout.isTTY ? await runOnTerminal(command, io) : undefined;
  return exitCode ?? (await runAsUser(command, { ...streams, stdin: io.stdin }));
}

/** Returns the variables with which a unit reaches its cluster. They contain the token of the unit, and never that of root. */
export function clusterVariables(unit: Installation): Record<string, string> {
  const insecure = unit.environment["DISTER_INSECURE"];
  return {
    DISTER_URL: unit.urls.join(","),
    DISTER_TOKEN: unit.token === undefined ? "" : readText(unitPaths(unit).token).trim(),
    ...(unit.caFile && { DISTER_CA_FILE: unit.caFile }),
    ...(insecure && { DISTER_INSECURE: insecure }),
  };
}
