// The dister.yaml beside which a command runs. It gives the command its service and its hosts.

import { constants, existsSync, lstatSync, statSync } from "node:fs";
import { dirname } from "node:path";
import type { DeployFile } from "@dister/deploy/file";
import { isDisterError, LIMITS } from "@dister/types";
import { pathProblem } from "@dister/types/internal/files";
import { fileName, readInputText } from "../../kv/value.ts";
import { isRoot } from "../../machine/system.ts";
import type { Project } from "../../session/session.ts";
import { usageError } from "../../terminal/failure.ts";
import type { Io } from "../../terminal/io.ts";
import { printable } from "../../terminal/table.ts";
import { installedUnits } from "../units/installed-units.ts";

export const DEFAULT_FILE = "dister.yaml";

/** Names that are meant for {@link DEFAULT_FILE}. Windows hides the ending `.txt`. */
const MISNAMED = ["dister.yml", "dister.yaml.txt", "Dister.yaml"];

/**
 * Reads the named file, or else dister.yaml of the working directory. Returns undefined if there is none. A mistake is an error here
 * only if it leaves the hosts in doubt, so that no other mistake can prevent a rollback.
 */
export async function readProject(named: string | undefined, io: Io): Promise<Project | undefined> {
  if (named === undefined && !existsSync(DEFAULT_FILE)) {
    const other = MISNAMED.find((name) => existsSync(name) && plantingProblem(name, io) === undefined);
    if (other === undefined) return undefined;
    throw usageError(`${other} would be ignored, with its hosts. Rename it to ${DEFAULT_FILE}`);
  }
  const path = named ?? DEFAULT_FILE;
  const distrust = named === undefined ? plantingProblem(path, io) : undefined;
  if (distrust !== undefined) return { path, text: "", service: undefined, hosts: [], distrust };
  const text = await readText(path, io);
  const { readDestination } = await import("@dister/deploy/internal/destination");
  const { service, hosts, problem, isInDoubt } = readDestination(text);
  if (isInDoubt) await parseProject(text, path);
  if (problem !== undefined) throw usageError(printable(`${fileName(path)}: ${problem}`));
  return { path, text, service, hosts };
}

/** Returns all settings of a file. The parser is large, and is loaded on demand. @throws CommandError with the first mistake. */
export async function parseProject(text: string, path: string): Promise<DeployFile> {
  const { parseDeployFile } = await import("@dister/deploy/file");
  try {
    return parseDeployFile(text, fileName(path));
  } catch (error) {
    throw isDisterError(error) ? usageError(error.message.split("\n").map(printable).join("\n")) : error;
  }
}

/** Says why another user may have planted a file: the program of an installed service for root, or anyone in a directory such as /tmp. */
function plantingProblem(path: string, io: Io): string | undefined {
  if (isRoot() && installedUnits().length > 0) return writerProblem(path, io);
  const { uid } = lstatSync(path);
  const isForeign = process.geteuid !== undefined && ![0, process.geteuid(), Number(io.env["SUDO_UID"])].includes(uid);
  const isOpen = (statSync(dirname(path)).mode & constants.S_IWOTH) !== 0;
  return isForeign && isOpen ? "another user owns it, in a directory that everyone can write" : undefined;
}

/** Says why root must not use a file that the program of an installed service may control. Undefined for other users. */
export function rootProblem(path: string, io: Io): string | undefined {
  return isRoot() && installedUnits().length > 0 ? writerProblem(path, io) : undefined;
}

/** Says who else than root and the caller of sudo can change a file, or returns undefined. */
function writerProblem(path: string, { env }: Io): string | undefined {
  const caller = { uid: Number(env["SUDO_UID"] ?? 0), gid: Number(env["SUDO_GID"] ?? 0) };
  return pathProblem(path, { caller, mustExist: true });
}

export async function readText(file: string, io: Io): Promise<string> {
  const text = await readInputText(file, { stdin: io.stdin, field: "file", bytesMax: LIMITS.valueBytesMax }).catch(
    (error: Error) => Promise.reject(usageError(printable(error.message))),
  );
  // Refuse an empty file, because it usually comes from a failed step of a pipeline.
  if (text.trim() === "") throw usageError(printable(`${fileName(file)} is empty`));
  return text;
}
