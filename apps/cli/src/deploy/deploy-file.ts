// Finds and reads the dister.yaml of a deploy. Commands load this module on demand, because the parser is large.

import { existsSync } from "node:fs";
import { type DeployFile, parseDeployFile } from "@dister/deploy/file";
import { isDisterError } from "@dister/types";
import { pathProblem } from "@dister/types/system";
import { installedUnits, isRoot } from "../setup/installed-units.ts";
import { usageError } from "../terminal/failure.ts";
import type { Io } from "../terminal/io.ts";
import { printable } from "../terminal/table.ts";
import { readText } from "./change.ts";

const DEFAULT_FILE = "dister.yaml";

/**
 * Returns the named file, or else dister.yaml of the working folder, or undefined if there is none.
 * @throws CommandError if the file is wrong, or belongs to another service.
 */
export async function readDeployFile(
  service: string,
  named: string | undefined,
  io: Io,
): Promise<DeployFile | undefined> {
  if (named === undefined && !existsSync(DEFAULT_FILE)) {
    if (!existsSync("dister.yml")) return undefined;
    throw usageError(`dister.yml would be ignored. Rename it to ${DEFAULT_FILE}, or name it with --file`);
  }
  const path = named ?? DEFAULT_FILE;
  const name = path === "-" ? "standard input" : path;
  const text = await readText(path, io);
  let file: DeployFile;
  try {
    file = parseDeployFile(text, name);
  } catch (error) {
    throw isDisterError(error) ? usageError(printable(error.message)) : error;
  }
  if (path !== "-" && isRoot()) assertRootMayUse(path, { isNamed: named !== undefined, file }, io);
  if (file.service === service) return file;
  throw usageError(
    printable(`${name} is for the service ${file.service}, and not for ${service}. Name another file with --file`),
  );
}

/**
 * Refuses a file that others than root and the caller of sudo can change, in two cases: its `verify` would run as root, or nobody
 * has named the file, and the program of an installed service may have planted it.
 */
function assertRootMayUse(path: string, { isNamed, file }: { isNamed: boolean; file: DeployFile }, { env }: Io): void {
  const hasCommand = file.verify !== undefined;
  if (!hasCommand && (isNamed || installedUnits().length === 0)) return;
  const caller = { uid: Number(env["SUDO_UID"] ?? 0), gid: Number(env["SUDO_GID"] ?? 0) };
  const problem = pathProblem(path, { caller, mustExist: true });
  if (problem === undefined) return;
  const refusal = hasCommand
    ? `root does not run the verify command of ${path}`
    : `root does not deploy ${path} unasked`;
  throw usageError(printable(`${refusal}, because ${problem}. If you trust the file, add: --file - < ${path}`));
}
