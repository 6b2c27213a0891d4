// With `recreate`, new code may migrate the data even if it then fails. A machine therefore follows a link in `cwd` once for each
// generation, before any of its code runs, and saves the result. A link that is pointed back then cannot start the old code.

import { releasePart } from "@dister/model/deploys";
import { integer, object, text } from "@dister/model/shape";
import type { ProcessSpec } from "@dister/supervisor";

/** The directory to which the setting `cwd` led when a generation began on this machine. */
export interface LinkPin {
  readonly generation: number;
  readonly cwd: string;
  readonly directory: string;
}

export const LINK_PIN = object<LinkPin>({ generation: integer(), cwd: text, directory: text });

/** Whether the directory of a version is still open, and must be pinned. A rollback returns to the directory that its version had. */
export function needsPin({ program, directory, isRollback }: ProcessSpec): boolean {
  const mayBeLink = program.command.length > 0 && releasePart(program.cwd) === undefined;
  return program.strategy === "recreate" && mayBeLink && directory === undefined && !isRollback;
}

/** Returns a spec with the pinned directory, if the pin belongs to its generation. */
export function pinned(spec: ProcessSpec, pin: LinkPin | undefined): ProcessSpec {
  if (pin === undefined || pin.generation !== spec.generation || pin.cwd !== spec.program.cwd) return spec;
  return { ...spec, directory: spec.directory ?? pin.directory };
}
