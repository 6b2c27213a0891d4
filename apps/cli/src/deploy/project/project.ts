// The dister.yaml beside which a command runs. It gives the command its service and its hosts.

import { constants, existsSync, lstatSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { pathProblem } from "@dister/types/internal/files";
import { readValue } from "../../kv/value.ts";
import { isRoot } from "../../machine/system.ts";
import type { Project } from "../../session/session.ts";
import { usageError } from "../../terminal/failure.ts";
import type { Io } from "../../terminal/io.ts";
import { printable } from "../../terminal/table.ts";
import { installedUnits } from "../units/installed-units.ts";

export const DEFAULT_FILE = "dister.yaml";

/**
 * Reads the named file, or else dister.yaml of the working directory. Returns undefined if there is none. A mistake in any other
 * setting than `hosts` is no error here, so that it cannot prevent a rollback.
 */
export async function readProject(named: string | undefined, io: Io): Promise<Project | undefined> {
  if (named === undefined && !existsSync(DEFAULT_FILE)) return undefined;
  const path = named ?? DEFAULT_FILE;
  const distrust = named === undefined ? plantingProblem(path, io) : undefined;
  if (distrust !== undefined) return { path, text: "", service: undefined, hosts: [], distrust };
  const text = await readText(path, io);
  const { readDestination } = await import("@dister/deploy/internal/destination");
  const { service, hosts, problem } = readDestination(text);
  if (problem !== undefined) throw usageError(printable(`${fileName(path)}: ${problem}`));
  return { path, text, service, hosts };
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

export function fileName(path: string): string {
  return path === "-" ? "standard input" : path;
}

/** Says who else than root and the caller of sudo can change a file, or returns undefined. */
function writerProblem(path: string, { env }: Io): string | undefined {
  const caller = { uid: Number(env["SUDO_UID"] ?? 0), gid: Number(env["SUDO_GID"] ?? 0) };
  return pathProblem(path, { caller, mustExist: true });
}

export async function readText(file: string, io: Io): Promise<string> {
  const value = await readValue(file, io);
  if (typeof value === "string" && value.trim() !== "") return value;
  // Refuse an empty file, because it usually comes from a failed step of a pipeline.
  const problem = typeof value === "string" ? "is empty" : "does not contain text";
  throw usageError(printable(`${fileName(file)} ${problem}`));
}
