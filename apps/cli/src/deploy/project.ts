// The dister.yaml beside which a command runs. It gives the command its service and its hosts.

import { existsSync } from "node:fs";
import { pathProblem } from "@dister/types/system";
import { readValue } from "../kv/value.ts";
import type { Project } from "../session/session.ts";
import { installedUnits, isRoot } from "../setup/installed-units.ts";
import { usageError } from "../terminal/failure.ts";
import type { Io } from "../terminal/io.ts";
import { printable } from "../terminal/table.ts";

export const DEFAULT_FILE = "dister.yaml";

/**
 * Reads the named file, or else dister.yaml of the working folder. Returns undefined if there is none. A mistake in any other
 * setting than `hosts` is no error here, so that it cannot prevent a rollback.
 */
export async function readProject(named: string | undefined, io: Io): Promise<Project | undefined> {
  if (named === undefined && !existsSync(DEFAULT_FILE)) return undefined;
  const path = named ?? DEFAULT_FILE;
  // The program of an installed service may have planted the file.
  const distrust = named === undefined && isRoot() && installedUnits().length > 0 ? writerProblem(path, io) : undefined;
  if (distrust !== undefined) return { path, text: "", service: undefined, hosts: [], distrust };
  const text = await readText(path, io);
  const { readDestination } = await import("@dister/deploy/destination");
  const { service, hosts, problem } = readDestination(text);
  if (problem !== undefined) throw usageError(printable(`${fileName(path)}: ${problem}`));
  return { path, text, service, hosts };
}

export function fileName(path: string): string {
  return path === "-" ? "standard input" : path;
}

/** Says who else than root and the caller of sudo can change a file, or returns undefined. */
export function writerProblem(path: string, { env }: Io): string | undefined {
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
