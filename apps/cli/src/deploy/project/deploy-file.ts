// Reads the settings of a deploy from its dister.yaml.

import type { DeployFile } from "@dister/deploy/file";
import { fileName } from "../../kv/value.ts";
import { isRoot } from "../../machine/system.ts";
import type { Project } from "../../session/session.ts";
import { usageError } from "../../terminal/failure.ts";
import { printable } from "../../terminal/table.ts";
import { parseProject } from "./project.ts";

/**
 * Returns undefined if there is no file.
 * @throws CommandError if the file is wrong, belongs to another service, or must not be used by root.
 */
export async function readDeployFile(
  project: Project | undefined,
  service: string | undefined,
): Promise<DeployFile | undefined> {
  if (project === undefined) return undefined;
  const { path, text, distrust } = project;
  if (distrust !== undefined) {
    const refusal = `${isRoot() ? "root" : "dister"} does not deploy ${path} unasked, because ${distrust}`;
    throw usageError(printable(`${refusal}. If you trust the file, add: --file - < ${path}`));
  }
  const file = await parseProject(text, path);
  if (file.service === (service ?? file.service)) return file;
  throw usageError(
    printable(
      `${fileName(path)} is for the service ${file.service}, and not for ${service}. Name another file with --file`,
    ),
  );
}
