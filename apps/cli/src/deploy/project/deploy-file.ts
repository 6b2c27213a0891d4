// Reads the settings of a deploy from its dister.yaml. Commands load this module on demand, because the parser is large.

import { existsSync } from "node:fs";
import { type DeployFile, parseDeployFile } from "@dister/deploy/file";
import { isDisterError } from "@dister/types";
import { isRoot } from "../../machine/system.ts";
import type { Project } from "../../session/session.ts";
import { usageError } from "../../terminal/failure.ts";
import { printable } from "../../terminal/table.ts";
import { DEFAULT_FILE, fileName } from "./project.ts";

/**
 * Returns undefined if there is no file.
 * @throws CommandError if the file is wrong, belongs to another service, or must not be used by root.
 */
export function readDeployFile(project: Project | undefined, service: string | undefined): DeployFile | undefined {
  if (project === undefined) {
    if (!existsSync("dister.yml")) return undefined;
    throw usageError(`dister.yml would be ignored. Rename it to ${DEFAULT_FILE}, or name it with --file`);
  }
  const { path, text, distrust } = project;
  if (distrust !== undefined) {
    const refusal = `${isRoot() ? "root" : "dister"} does not deploy ${path} unasked, because ${distrust}`;
    throw usageError(printable(`${refusal}. If you trust the file, add: --file - < ${path}`));
  }
  let file: DeployFile;
  try {
    file = parseDeployFile(text, fileName(path));
  } catch (error) {
    throw isDisterError(error) ? usageError(error.message.split("\n").map(printable).join("\n")) : error;
  }
  if (file.service === (service ?? file.service)) return file;
  throw usageError(
    printable(
      `${fileName(path)} is for the service ${file.service}, and not for ${service}. Name another file with --file`,
    ),
  );
}
